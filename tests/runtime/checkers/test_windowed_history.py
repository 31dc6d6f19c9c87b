"""Windowed histories, which must accept valid runs and keep the violations inside the window."""

from random import Random
from typing import Any

import pytest

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.checkers.windowed_history import windowed
from planc_runtime.history import History, Operation, Outcome, Result
from planc_runtime.history.windows import Timeline, Window, WindowKind
from planc_vocabulary.windowed_properties import SESSION_PROPERTIES, WINDOWED_PROPERTIES

Step = tuple[str, tuple[Any, ...], Any]


def checked(prop: str, steps: list[Step], first: int, last: int) -> Result:
    history = History()
    for at, (f, args, value) in enumerate(steps):
        history.end(history.begin(Operation(-1, 0, f, args, at, at, at + 0.5, Outcome.OK, value)))
    timeline = Timeline(0, len(steps), marks={"a": first, "b": last})
    part = windowed(history, timeline, Window(WindowKind.BETWEEN, "a", "b"), prop)
    return HISTORY_CHECKS[prop](part, options={}, budget=Budget()).result


def serial(rng: Random, kind: str) -> list[Step]:
    steps: list[Step] = []
    held: list[int] = []
    for number in range(1, 17):
        last, new = held[-1] if held else None, rng.choice([number, number, 1])
        if kind == "lists":
            asked = [["r", "k", None], ["append", "k", number]]
            steps.append(("txn", (asked,), [["r", "k", held[:]], asked[1]]))
            held.append(number)
        elif rng.random() < 0.5:
            steps.append(("read", ("k",), last))
        else:
            swaps = held and rng.random() < 0.5
            steps.append(("cas", ("k", last, new), True) if swaps else ("write", ("k", new), None))
            held.append(new)
    return steps


@pytest.mark.parametrize("prop", sorted(WINDOWED_PROPERTIES - {"unique-ids"}))
def test_a_property_of_a_run_holds_for_its_windows(prop: str) -> None:
    rng = Random(prop)
    kind = "register" if prop in {"linearizable", "sequential", *SESSION_PROPERTIES} else "lists"
    for _ in range(30):
        first, last = sorted(rng.sample(range(17), 2))
        assert checked(prop, serial(rng, kind), first, last) is not Result.FAILED


@pytest.mark.parametrize("prop", ["linearizable", "read-your-writes"])
def test_an_earlier_write_may_be_seen_until_one_within_replaces_it(prop: str) -> None:
    steps: list[Step] = [("write", ("k", 1), None), ("write", ("k", 2), None)]
    old, write = ("read", ("k",), 1), ("write", ("k", 3), None)
    assert checked(prop, [*steps, old, write, ("read", ("k",), 3), old], 2, 5) is Result.PASSED
    assert checked(prop, [*steps, write, old], 2, 5) is Result.FAILED
