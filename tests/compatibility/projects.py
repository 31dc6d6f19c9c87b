"""Readers of what the current planc writes in a copy of a stored project."""

import json
import sqlite3
from contextlib import closing

STORED_MODULES = ("-p", "no:planc_files")
"""Turns off the compiler's plug-in, which would run the plans in place of their stored modules."""


def verdicts(reports):
    """Return the verdict of each scenario, by plan and test."""
    found = {}
    for path in reports.glob("*/*/scenarios/*/summary.json"):
        summary = json.loads(path.read_text(encoding="utf-8"))
        found[summary["plan"], summary["test"]] = summary["verdict"]
    return found


def recorded_runs(reports):
    """Return the verdict of each run in the trend database."""
    with closing(sqlite3.connect(reports / "trends.sqlite")) as trends:
        return dict(trends.execute("SELECT id, verdict FROM runs"))
