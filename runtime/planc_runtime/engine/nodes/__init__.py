"""The nodes of a scenario: their state, topology, certificates, templates and dependencies."""
