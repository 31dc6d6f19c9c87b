"""Severity levels of a failure, in ascending order."""

from __future__ import annotations

SEVERITIES = ("low", "medium", "high", "critical")
