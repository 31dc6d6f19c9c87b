"""The validation of values against JSON Schemas."""
