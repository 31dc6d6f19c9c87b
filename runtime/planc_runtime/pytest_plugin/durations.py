"""The stored durations of scenarios on real nodes, by which the longest ones start first."""

import json
from collections.abc import Iterable, Mapping
from pathlib import Path

import pytest

from planc_host.cache_files import ProjectCache
from planc_runtime.pytest_plugin.scenario_items import declaration_of, test_name

_ENTRY, _VERSION = "durations", 1
_STEP = 2.0
"""Scenarios whose durations fall into the same step of this many seconds keep their order."""

Durations = Mapping[str, float]
"""The seconds of each `PLAN::TEST`."""


def read_durations(roots: Iterable[Path]) -> dict[str, float]:
    found: dict[str, float] = {}
    for root in roots:
        found |= json.loads(ProjectCache(root).read(_ENTRY, _VERSION) or "{}")
    return found


def store_durations(root: Path, latest: Durations) -> None:
    ProjectCache(root).write(_ENTRY, _VERSION, json.dumps({**read_durations([root]), **latest}))


def rank_of(item: pytest.Item, durations: Durations) -> float:
    """Return a key that sorts the longest tests first."""
    if (declaration := declaration_of(item)) is None:
        return 0.0
    return -(durations.get(f"{declaration.plan.source}::{test_name(item)}", 0.0) // _STEP)


def for_workers(items: list[pytest.Item], durations: Durations, workers: int) -> list[pytest.Item]:
    """Return the tests in the order in which pytest-xdist starts the longest first."""
    ordered = sorted(items, key=lambda item: rank_of(item, durations))
    if len(ordered) < 2 * workers or not rank_of(ordered[0], durations):
        return ordered
    # Each worker begins with two adjacent tests, and executes them in turn.
    pairs = zip(ordered[:workers], reversed(ordered[workers : 2 * workers]), strict=True)
    return [*(item for pair in pairs for item in pair), *ordered[2 * workers :]]
