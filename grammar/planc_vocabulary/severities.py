"""Severity levels of a failure, in ascending order."""

SEVERITIES = ("low", "medium", "high", "critical")
