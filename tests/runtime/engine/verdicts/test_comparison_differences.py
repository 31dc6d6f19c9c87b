"""Tests that a failed comparison reports the first difference exactly once."""

from typing import Any

import pytest

from planc_runtime.checkers.operation_formatting import value_text
from planc_runtime.interfaces.unit_formatting import show_apart
from planc_runtime.plan.expressions.value_diff import hidden_difference
from planc_runtime.results.known_secrets import SECRETS

LONG = list(range(100))
RECORD = {f"k{number}": number for number in LONG}
PAIRS: list[tuple[Any, Any, str]] = [
    (1, 2, "a was 1; b was 2"),
    (12345.67, 12345.68, "a was 12345.67; b was 12345.68"),
    (0.1 + 0.2, 0.3, "a was 0.30000000000000004; b was 0.3"),
    (1799072537.0, 1799072534.5, "a was 1799072537; b was 1799072534.5"),
    ("a b", "a\N{NO-BREAK SPACE}b", 'a was "a b"; b was "a\\u00a0b"'),
    (
        "a b",
        "a  b",
        'a was "a b", but b was "a \\u0020b"; they differed from character 3 on',
    ),
    (
        "\N{LATIN SMALL LETTER E WITH ACUTE}",
        "e\N{COMBINING ACUTE ACCENT}",
        'a was "\\u00e9", but b was "e\\u0301"; they differed from character 1 on',
    ),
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


def test_a_long_list_shows_its_duplicate(play: Any) -> None:
    a = f"planc.let('a', {[*LONG[:-1], 7]})"
    repeated, missing, of_range, far = expected(
        play,
        f"planc.count(planc.distinct({a})) == 100",
        f"planc.count(planc.distinct(planc.let('b', {LONG}))) == 101",
        f"{a} == planc.between(0, 99)",
        f"{a} == planc.between(0, 10**12)",
    )
    assert repeated.endswith("; a repeated 7 (2 times)")
    assert "repeated" not in missing
    assert of_range == "a[99] was 7, but (right side)[99] was 99"
    assert far.startswith("a was [0, 1, ")


def test_a_search_in_a_long_text_shows_the_line_that_matched(play: Any) -> None:
    text = "banner\n" * 50 + "elected in term 7\nmore"
    log = f"planc.let('out', {text!r})"
    found = expected(play, f"planc.contains({log}, 'term')", f"planc.matches({log}, 'term [0-9]')")
    assert found == ['line 51 of out was "elected in term 7"'] * 2


@pytest.mark.parametrize("condition", ["{a} > {b}", "planc.contains({a}, {b})"])
def test_any_comparison_shows_a_difference_that_is_cut_off(play: Any, condition: str) -> None:
    a, b = (f"planc.let('{name}', '{'-' * 300}{name}')" for name in "ab")
    [measured] = expected(play, condition.format(a=a, b=b))
    assert measured.startswith('a was "…----------a", but b was "…----------b"')


@pytest.mark.parametrize(
    ("left", "right"),
    [
        (b"-" * 300 + b"x", b"-" * 300 + b"y"),
        ({*LONG, 700}, {*LONG, 800}),
        ((*LONG, 1), [*LONG, 2]),
    ],
)
def test_the_values_of_a_python_step_show_their_difference(left: Any, right: Any) -> None:
    first, second = hidden_difference("a", left, "a", right).split(";")[0].split(", but ")
    assert first != second


def test_a_difference_does_not_show_the_end_of_a_secret() -> None:
    secret = "Zq81" * 60 + "madeUpEnding7"
    SECRETS.add([secret])
    try:
        assert "Ending7" not in hidden_difference("a", secret, "b", "Zq81" * 60 + "other")
    finally:
        SECRETS.begin_scenario([])


@pytest.mark.parametrize(
    ("one", "other", "unit", "texts"),
    [
        (0.10004, 0.1, "s", ("0.10004 s", "0.1 s")),
        (0.99996, 0.99999, "ratio", ("99.996 %", "99.999 %")),
        (1799072537, 1799072534, "", ("1799072537", "1799072534")),
        (99.97, 100, "/s", ("99.97/s", "100/s")),
        (0.2, 0.1, "s", ("200 ms", "100 ms")),
        (0.1, 0.1, "s", ("100 ms", "100 ms")),
    ],
)
def test_a_measure_never_looks_like_its_limit(
    one: float, other: float, unit: str, texts: tuple[str, str]
) -> None:
    assert show_apart(one, other, unit) == texts


def test_long_values_of_a_history_look_different() -> None:
    first, second, same = (value_text("-" * 300 + each) for each in "xyx")
    assert second != first == same
