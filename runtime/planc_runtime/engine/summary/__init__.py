"""Assembly of a scenario's summary, and the wording of its verdict."""
