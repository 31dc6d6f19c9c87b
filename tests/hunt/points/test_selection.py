"""Tests of the steps that count as an operation's points, and of the trials at them."""

from __future__ import annotations

from planc_runtime.engine.points.point_selection import Trace, select_points
from planc_runtime.engine.points.trial_planning import plan_trials
from planc_runtime.interfaces.io_steps import IoStep
from planc_runtime.results.failure_points import Point
from planc_vocabulary.hunt_faults import POINT_KINDS
from planc_vocabulary.io_steps import Verb


def sends(label: str, time: float, **fields: int) -> IoStep:
    return IoStep("api", Verb.SENDS, label, "db", (label,), time, **fields)


def test_a_step_of_the_idle_cluster_is_a_point_only_if_the_operation_causes_it() -> None:
    idle = [sends(label, 0).pattern for label in ("PING", "POLL", "COMMIT")]
    usual = [
        sends("INSERT", 0.1),
        sends("COMMIT", 0.2),
        sends("POLL", 1.5),
        sends("POLL", 3.0, marked=True, ordinal=2, marked_ordinal=1),
        sends("PING", 4.0),
    ]
    unusual = [sends("PING", 0.05), *usual[:-1], sends("VACUUM", 3.0)]
    traces = [Trace(steps, 0.0, 1.0) for steps in (unusual, usual, usual)]

    points, background, aftermath = select_points(traces, idle, str)

    assert [(e.label, e.occurrence, e.is_marked, e.is_rare) for e in points] == [
        ("INSERT", 1, False, False),
        ("COMMIT", 1, False, False),
        ("POLL", 1, True, False),
        ("VACUUM", 1, False, True),
    ]
    assert ([each.label for each in background], aftermath) == (["PING"], 2.0)


def test_each_step_gets_the_faults_that_its_node_may_get() -> None:
    points = [
        Point(node="api", verb="sends", label="SET", peer="db"),
        Point(node="db", verb="syncs", label="log"),
        Point(node="api", verb="answers", label="POST /"),
    ]
    trials = plan_trials(points, {"api": POINT_KINDS, "db": {"cut", "crash"}}, is_start=False)
    assert [(each.kind, each.target, each.moment, each.point) for each in trials] == [
        ("crash", "api", "before", 0),
        ("crash", "api", "before", 2),
        ("crash", "api", "after", 2),
        ("cut", "db", "before", 0),
        ("cut", "api", "before", 2),
        ("crash", "db", "before", 1),
        ("crash", "db", "after", 1),
    ]


def test_a_disk_error_is_followed_by_a_restart_that_can_show_its_damage() -> None:
    points = [Point(node="db", verb=verb, label="log") for verb in ("writes", "syncs")]

    def restarts(kinds: frozenset[str]) -> list[tuple[str, bool, str]]:
        trials = plan_trials(points, {"db": kinds}, is_start=False)
        return [(each.kind, each.goes_on, each.restart) for each in trials if each.restart]

    full_disk = [("fill_disk", False, "crash"), ("fill_disk", True, "crash")]
    assert restarts(POINT_KINDS) == [
        *full_disk,
        ("fail_fsync", False, "lose_unsynced"),
        ("fail_fsync", True, "lose_unsynced"),
    ]
    assert restarts(POINT_KINDS - {"lose_unsynced"}) == [*full_disk, ("fail_fsync", True, "crash")]
