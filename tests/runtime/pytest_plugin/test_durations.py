"""The stored durations, and the order that they give to the workers of pytest-xdist."""

from pathlib import Path

import pytest

from planc_runtime.pytest_plugin import durations


def test_a_run_replaces_only_the_durations_of_its_scenarios(tmp_path: Path) -> None:
    assert durations.read_durations([tmp_path]) == {}
    durations.store_durations(tmp_path, {"a.plan::test_a": 3.0, "a.plan::test_b": 4.0})
    durations.store_durations(tmp_path, {"a.plan::test_b": 9.0})
    assert durations.read_durations([tmp_path]) == {"a.plan::test_a": 3.0, "a.plan::test_b": 9.0}


@pytest.mark.parametrize(
    ("seconds", "order"),
    [({}, "abcde"), ({"b": 10, "c": 20, "d": 40, "e": 30}, "dbeca")],
    ids=["unknown", "known"],
)
def test_each_worker_begins_with_one_of_the_longest(monkeypatch, seconds, order) -> None:
    monkeypatch.setattr(durations, "rank_of", lambda item, known: -known.get(item, 0))
    assert "".join(durations.for_workers(list("abcde"), seconds, workers=2)) == order
