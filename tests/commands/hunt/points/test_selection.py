"""Tests of the steps that count as an operation's points, and of the trials at them."""

from planc_runtime.hunt.load_selection import PhaseTrace, select_load_points
from planc_runtime.hunt.point_selection import Trace, select_points
from planc_runtime.hunt.trial_planning import plan_trials
from planc_runtime.interfaces.io_steps import IoStep
from planc_runtime.results.failure_points import Assignment, Phase, Point, PointTrial
from planc_vocabulary.hunt_faults import POINT_KINDS
from planc_vocabulary.io_steps import Verb


def sends(label: str, time: float, **fields: int) -> IoStep:
    return IoStep("api", Verb.SENDS, label, "db", (label,), time, **fields)


def planned(points: list[Point], faults: dict, **options: object) -> list[PointTrial]:
    assignment = Assignment(
        loop_line=1, workload="", follow_up="", faults=faults, seconds=1, **options
    )
    return plan_trials(points, assignment)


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

    points, background, delay = select_points(traces, idle, str)

    assert [(e.label, e.occurrence, e.is_marked, e.is_rare) for e in points] == [
        ("INSERT", 1, False, False),
        ("COMMIT", 1, False, False),
        ("POLL", 1, True, False),
        ("VACUUM", 1, False, True),
    ]
    assert ([each.label for each in background], delay) == (["PING"], 2.0)


def test_each_step_gets_the_faults_that_its_node_may_get() -> None:
    points = [
        Point(node="api", verb="sends", label="SET", peer="db"),
        Point(node="db", verb="syncs", label="log"),
        Point(node="api", verb="answers", label="POST /"),
    ]
    trials = planned(points, {"api": POINT_KINDS, "db": {"cut", "crash"}})
    assert [(each.kind, each.target, each.moment, each.point) for each in trials] == [
        ("crash", "api", "before", 0),
        ("crash", "api", "before", 2),
        ("crash", "api", "after", 2),
        ("crash", "db", "before", 1),
        ("crash", "db", "after", 1),
        ("cut", "db", "before", 0),
        ("cut", "api", "before", 2),
    ]


def test_a_disk_error_is_followed_by_a_restart_that_can_show_its_damage() -> None:
    points = [Point(node="db", verb=verb, label="log") for verb in ("writes", "syncs")]

    def restarts(kinds: frozenset[str]) -> list[tuple[str, bool, str]]:
        trials = planned(points, {"db": kinds})
        trials.sort(key=lambda each: each.point)
        return [(e.kind, e.goes_on, e.restart) for e in trials if e.restart and not e.partial]

    full_disk = [("fill_disk", False, "crash"), ("fill_disk", True, "crash")]
    assert restarts(POINT_KINDS) == [
        *full_disk,
        ("fail_fsync", False, "lose_unsynced"),
        ("fail_fsync", True, "lose_unsynced"),
    ]
    assert restarts(POINT_KINDS - {"lose_unsynced"}) == [*full_disk, ("fail_fsync", True, "crash")]


def test_the_lines_of_a_log_neither_use_up_nor_delay_the_trials_of_a_recovery() -> None:
    labels = ["LOG"] * 20 + ["state"] + ["LOG"] * 20
    points = [Point(node="db", verb="writes", label=each) for each in labels]

    trials = planned(points, {"db": POINT_KINDS}, recovering="db")

    crashes = [each.point for each in trials if (each.kind, each.moment) == ("crash", "before")]
    assert (crashes[:3], 21 in crashes, 22 in crashes) == ([20, 0, 1], True, False)
    errors = {each.partial for each in trials if (each.point, each.kind) == (20, "fill_disk")}
    assert errors == {"", "short write", "one failure"}


def test_stock_servers_come_last() -> None:
    points = [Point(node=each, verb="removes", label="pid") for each in ("db", "api")]
    trials = planned(points, {"api": POINT_KINDS, "db": POINT_KINDS}, stock=["db"])
    assert [each.target for each in trials] == sorted(each.target for each in trials)


def test_the_points_of_a_load_are_the_steps_that_no_single_operation_makes() -> None:
    def trace(phase: Phase, steps: list[str]) -> PhaseTrace:
        made = [
            IoStep("db", Verb(verb), label, "", (label,), i, ordinal=steps[: i + 1].count(steps[i]))
            for i, (verb, label) in enumerate(map(str.split, steps))
        ]
        return PhaseTrace(phase, made, 0.0)

    put = ["writes log", "answers PUT"]
    compacting = ["writes log", "truncates log", *put]
    traces = [
        trace(Phase.FIRST_LOAD, ["creates log", *put]),
        trace(Phase.LOAD, [*put, *compacting, "syncs log", "sends PING"] * 3),
        trace(Phase.IDLE, ["syncs log", "sends PING"]),
        trace(Phase.OPERATIONS, [*put, "syncs log"]),
        trace(Phase.OPERATIONS, [*compacting, "syncs log"]),
        trace(Phase.STOP, ["writes log"]),
    ]

    assert [*map(str, select_load_points(traces, str))] == [
        'db creates "log" in the first load',
        'db truncates "log" #2 under load',
        'db writes "log" #6 under load',
        'db syncs "log" #2 under load',
        'db writes "log" #7 under load',
        'db writes "log" in a stop',
    ]
