"""The environment variables with which planc marks the processes that it starts."""

GUARD_VARIABLE = "PLANC_GUARD"
"""Tells a Python process the allowed hosts, and the file in which it records refusals."""
RUNNER_NAME_VARIABLE = "PLANC_RUNNER_NAME"
"""Set in every runner container."""
