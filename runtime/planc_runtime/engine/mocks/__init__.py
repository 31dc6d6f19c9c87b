"""The mock servers of a scenario, which answer as its plan declares."""
