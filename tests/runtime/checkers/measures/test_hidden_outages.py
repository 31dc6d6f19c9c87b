"""Recovery is not shown by an outage that a restart has ended, or by a moment of service."""

from collections.abc import Callable
from math import inf

import pytest

from planc_runtime.checkers.measures import Measurement, measure
from planc_runtime.history import FaultWindow, Outcome, Timeline, Window, WindowKind
from planc_runtime.history.windows import Load
from support.histories import history, op

IsDown = Callable[[float, str, str], bool]
END = 12.0


def crash(cluster: str, start: float, end: float | None = None) -> FaultWindow:
    end = start + 0.5 if end is None else end
    return FaultWindow(f"crash {cluster}", start, end, clusters=(cluster,), restarts=True)


def pause(cluster: str, start: float, end: float) -> FaultWindow:
    return FaultWindow(f"pause {cluster}", start, end, clusters=(cluster,))


def down(*spans: tuple[float, float], f: str = "", node: str = "") -> IsDown:
    return lambda at, name, target: (
        any(start <= at < end for start, end in spans) and f in ("", name) and node in ("", target)
    )


def recovery(is_down: IsDown, *faults: FaultWindow, window: Window | None = None) -> Measurement:
    operations = []
    for number in range(int(END * 40)):
        at, name, node = number / 40, ("read", "write")[number % 2], f"n{number // 2 % 2 + 1}"
        outcome = Outcome.UNKNOWN if is_down(at, name, node) else Outcome.OK
        error = "500" if outcome is Outcome.UNKNOWN else None
        operations.append(
            op(0, name, "k", at=(at, at + 0.002), outcome=outcome, error=error, node=node)
        )
    timeline = Timeline(
        0.0,
        END,
        sorted(faults, key=lambda each: each.start),
        {"a": 0.5, "b": 5.0, "c": END},
        workloads={"load": Load("site", "web", END)},
        links={("web", "db"), ("worker", "db")},
    )
    return measure("recovery", history(*operations), timeline, window=window)


DB, WEB = crash("db", 1), crash("web", 6)
STUCK = down((1, 6.7))
CASES = {
    "never reconnects": (STUCK, [DB, WEB], "unproven"),
    "only writes": (down((1, 6.7), f="write"), [DB, WEB], "unproven"),
    "only one node": (down((1, 6.7), node="n2"), [DB, WEB], "unproven"),
    "a worker that shares the database": (STUCK, [DB, crash("worker", 6)], "unproven"),
    "an undeclared dependency": (STUCK, [crash("cache", 1), WEB], "unproven"),
    "a moment of service": (down((1, 1.6), (3, 6.7)), [DB, WEB], "unproven"),
    "a moment of service, then down for good": (down((1, 1.6), (3, END)), [DB], "unproven"),
    "the second of two restarts": (down((1, 7.7)), [DB, WEB, crash("web", 7)], "unproven"),
    "an unrelated fault in between": (STUCK, [DB, pause("other", 0.8, 6), WEB], "unproven"),
    "recovers by itself": (down((1, 2), (6, 6.7)), [DB, WEB], "shown"),
    "slow, beside an unrelated restart": (STUCK, [DB, crash("other", 6)], "shown"),
    "slow, beside two unrelated restarts": (
        STUCK, [DB, crash("other", 1.2), crash("other", 6)], "shown"
    ),
    "slow, and paused meanwhile": (STUCK, [DB, pause("web", 6, 6.5)], "shown"),
    "a restart within the first fault": (down((1, 8)), [crash("db", 1, 7.8), WEB], "shown"),
    "back to back": (down((1, 2.7)), [DB, crash("web", 2)], "unproven"),
    "overlapping": (STUCK, [crash("db", 1, 6.2), WEB], "unproven"),
    "as slow after the restart": (down((1, 9)), [DB, crash("web", 4)], "unproven"),
    "ended by another heal": (down((1, 8)), [DB, pause("db", 5, 8), WEB], "unproven"),
}  # fmt: skip


@pytest.mark.parametrize(("is_down", "faults", "expected"), CASES.values(), ids=CASES)
def test_what_the_run_shows(is_down: IsDown, faults: list[FaultWindow], expected: str) -> None:
    found = recovery(is_down, *faults)

    shown = "unproven" if found.interval.high == inf else "shown"
    assert shown == expected, found


def test_the_reason_names_both_faults_and_the_outage_still_counts() -> None:
    found = recovery(STUCK, DB, WEB)

    assert found.interval.low > 5
    assert "after crash db at 1.000 s" in found.reason
    assert "only after crash web at 6.000 s" in found.reason


@pytest.mark.parametrize(("marks", "is_bounded"), [(("a", "b"), False), (("b", "c"), True)])
def test_a_window_selects_the_first_fault(marks: tuple[str, str], is_bounded: bool) -> None:
    found = recovery(STUCK, DB, WEB, window=Window(WindowKind.BETWEEN, *marks))

    assert (found.interval.high < inf) == is_bounded
