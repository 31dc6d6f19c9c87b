"""Analysis of the system under test: `service`, `cluster` and `mock`, with their settings."""
