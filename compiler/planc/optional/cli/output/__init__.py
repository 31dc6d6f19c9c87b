"""The terminal output of the optional commands."""
