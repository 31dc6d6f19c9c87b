"""The exit statuses of all commands."""

CLEAN = 0
FINDINGS = 1
CANNOT_RUN = 2
INCONCLUSIVE = 3
"""Nothing failed, but a scenario or a gate was inconclusive."""
SKIPPED = 4
"""Every scenario was skipped."""
