"""The scenarios that a hunt attacks, without their faults, and the faults that they tolerate."""
