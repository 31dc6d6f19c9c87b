"""Tests that a failed comparison reports the first difference exactly once."""

from __future__ import annotations

from typing import Any

LONG = list(range(100))
RECORD = {f"k{number}": number for number in LONG}
PAIRS: list[tuple[Any, Any, str]] = [
    (1, 2, "a was 1; b was 2"),
    ([1], [2], "a was [1]; b was [2]"),
    ([*LONG, "x"], [*LONG, "y"], 'a[100] was "x", but b[100] was "y"'),
    (
        LONG,
        LONG[:-1],
        "a[99] was 99, but b[99] was not there; a had a length of 100 and b of 99",
    ),
    (
        LONG,
        [*LONG[:80], *LONG[87:], 0],
        "a[80] was 80, but b[80] was 87; a had a length of 100 and b of 94; "
        "only a had 80, 81, 82, 83, 84 and 2 more; only b had another 0",
    ),
    (
        LONG,
        LONG[::-1],
        "a[0] was 0, but b[0] was 99; a and b had the same elements in another order",
    ),
    (
        {**RECORD, "a b": [{"n": None}]},
        {"a b": [{}], **RECORD},
        'a["a b"][0].n was none, but b["a b"][0].n was not there',
    ),
    (
        {**RECORD, "x": 1},
        {**RECORD, "y": 1},
        'a.x was 1, but b.x was not there; only a had "x"; only b had "y"',
    ),
    (
        "-" * 300 + "x",
        "-" * 300,
        'a was "…----------x", but b was "…----------"; they differed from character 301 on',
    ),
]


def expected(play: Any, *conditions: str) -> list[str]:
    summary = play("\n".join(f"await s.expect({each})" for each in conditions))
    assert not any(each.evidence for each in summary.expectations)
    return [each.measured for each in summary.expectations]


def test_the_first_difference_is_named_once(play: Any) -> None:
    conditions = (f"planc.let('a', {a!r}) == planc.let('b', {b!r})" for a, b, _ in PAIRS)
    assert expected(play, *conditions) == [words for _, _, words in PAIRS]


def test_other_conditions_also_report_the_first_difference(play: Any) -> None:
    a, other = f"planc.let('a', {LONG})", [*LONG[:-1], 7]
    same, literal, equal, nodes = expected(
        play,
        f"planc.same(planc.let('all', {[LONG, LONG, other]}))",
        f"planc.both(True, {a} == {other})",
        f"{a} != planc.let('b', {LONG})",
        "planc.same(planc.status_of(store))",
    )
    assert same == "same(all) was false: all[0][99] was 99, but all[2][99] was 7"
    assert literal == "a[99] was 99, but (right side)[99] was 7"
    assert equal.startswith("a and b were both [0, 1, ")
    assert "false: status(n1)." in nodes
    assert ", but status(n2)." in nodes
