"""The arguments and the terminal output of the optional commands."""
