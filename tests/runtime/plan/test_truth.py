"""Tests of the comparisons and conditions of a claim, for each operator and pair of types."""

from base64 import urlsafe_b64encode
from datetime import date
from decimal import Decimal
from itertools import permutations, product
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from planc_runtime.interfaces.http_headers import Headers
from planc_runtime.plan.expressions.compound_expr import (
    between,
    both,
    if_else,
    is_in,
    negate,
    or_none,
)
from planc_runtime.plan.expressions.expr import Binary, let, var
from planc_runtime.plan.expressions.status_code_extraction import awaited_statuses
from planc_runtime.plan.expressions.truth import is_true
from planc_runtime.plan.functions import builtin_functions as functions
from planc_runtime.plan.values.comparisons import STRICT, NodeTexts
from planc_runtime.plan.values.evaluation_errors import Incomparable, Missing
from planc_runtime.plan.values.nodeset import Each, NodeSet
from planc_runtime.plan.values.ranges import Range
from planc_runtime.plan.values.scope import Scope
from support.running import ran


def nodes(*names: str) -> NodeSet:
    members: Any = tuple(SimpleNamespace(name=name, display_name=name) for name in names)
    return NodeSet(members, single=len(names) == 1)


ERROR, NO_VALUE = "error", "no value"
ONE_OF_EACH_TYPE = (True, 1, "1", [1], {"1": 1}, Range(1, 2), nodes("n1"), date(2020, 1, 1))


def result(condition: Any) -> bool | str:
    try:
        return is_true(condition, Scope(strict_types=True))
    except Missing as missing:
        return ERROR if isinstance(missing, Incomparable) else NO_VALUE


@pytest.mark.parametrize("symbol", ["==", "!=", "<", "<=", ">", ">="])
def test_no_two_types_can_be_compared(symbol: str) -> None:
    for left, right in permutations(ONE_OF_EACH_TYPE, 2):
        if symbol in ("==", "!=") and {type(left), type(right)} == {list, Range}:
            continue  # A range of whole numbers is also the list of them.
        assert result(negate(or_none(Binary(symbol, left, right)))) == ERROR, (left, right)


def test_a_negation_is_the_opposite_or_just_as_undecided() -> None:
    values = (*ONE_OF_EACH_TYPE, None, [], {}, "", b"1", [None], [{"1": "1"}], nodes())
    for symbol, left, right in product(STRICT, values, values):
        found = result(comparison := Binary(symbol, left, right))
        assert result(negate(comparison)) == (found if isinstance(found, str) else not found)


@pytest.mark.parametrize(
    ("left", "symbol", "right", "expected"),
    [
        ("first", "==", None, False),
        (None, "<", 1, NO_VALUE),
        (Decimal(2), "==", 2.0, True),
        ((b"a",), "==", ["a"], True),
        (["1"], "!=", [1], ERROR),
        ({"ok": 1}, "==", {"ok": True}, ERROR),
        ({"result": "", "done": False}, "!=", {"result": 5, "done": True}, True),
        (nodes("n1", "n2"), "==", [nodes("n2"), nodes("n1")], True),
        (nodes(), "!=", [], False),
        (Each([2, 1]), ">", Each([1, 5]), ERROR),
        (1, "in", Range(1, 5), True),
        (5, "in", Range(1, 5), True),
        (5.5, "in", Range(1, 5), False),
        ("3", "in", Range(1, 5), ERROR),
        (503, "in", [404, Range(500, 599)], True),
        (2, "in", ["a", 1], False),
        ("n1", "in", nodes("n1", "n2"), ERROR),
        (nodes("n1", "n2"), "in", nodes("n1", "n2", "n3"), True),
        (nodes("n1", "n2"), "in", nodes("n1", "n3"), ERROR),
        ({"a": 1, "b": {"c": 2, "d": 3}}, "contains", {"b": {"c": 2}}, True),
        ({"a": 1}, "contains", {"a": 1, "b": 2}, False),
        ({"a": 1, "b": "2"}, "contains", {"a": 2, "b": 2}, ERROR),
        ({"1": 1}, "contains", 1, ERROR),
        (Headers(etag="a"), "contains", {"ETag": "a"}, True),
        ([{"a": 1}, {"a": 2, "b": 3}], "contains", {"a": 2}, True),
        ([{"a": 1}, {"b": 3}], "contains", {"a": 1, "b": 3}, False),
        ([{"a": 1}], "contains", {}, False),
        ({"a": 2}, "in", [{"a": 2, "b": 3}], ERROR),
        ("order 12", "contains", 12, True),
        ("a b", "contains", ["a", "b"], ERROR),
        (12, "contains", 1, ERROR),
        (NodeTexts(["a panic", "fine"]), "contains", "panic", ERROR),
        (NodeTexts(["fine", "fine"]), "contains", "panic", False),
        (None, "matches", r"\w+", False),
    ],
)
def test_a_comparison(left: Any, symbol: str, right: Any, expected: bool | str) -> None:
    assert result(Binary(symbol, left, right)) == expected


def test_a_list_is_no_condition_except_where_a_response_is_classified() -> None:
    flags = let("flags", [False])
    uses = (flags, both(True, flags), if_else(flags, True, False), functions.all_([[False]]))
    for condition in (*uses, functions.all_({"db": False}), functions.same({"a": [1, 2]})):
        assert result(condition) == ERROR
        assert is_true(condition, Scope())


def test_true_is_not_the_same_as_one() -> None:
    assert result(functions.same(1, True)) is False


def test_an_empty_page_adds_no_ids_but_has_no_field() -> None:
    ids = let("page", {"items": []})["items"]["id"]
    assert result(Binary("+", (1,), ids) == [1]) is True
    assert result(ids != None) == NO_VALUE  # noqa: E711


def test_a_poll_can_wait_for_a_range_of_statuses() -> None:
    assert awaited_statuses(is_in(var("code"), between(403, 404))) == {403, 404}


@pytest.mark.parametrize("text", ["", "???>>>", "???>>>a", "???>>>ab"])
def test_unbase64_reads_the_parts_of_a_jwt(text: str) -> None:
    padded = urlsafe_b64encode(text.encode()).decode()
    for encoded in (padded, padded.rstrip("="), functions.base64(text)):
        assert functions.unbase64(encoded).value(Scope()) == text


@pytest.mark.process
def test_no_statement_lets_an_invalid_comparison_pass(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    bodies = (
        "expect BAD",
        "never not (BAD)\n wait 1s",
        "stays for 1s BAD",
        "eventually within 1s BAD",
        "abort when not (BAD)\n wait 1s",
        "let ok = BAD\n expect ok",
        "let ok = false\n set ok = BAD\n expect ok",
        "holds(BAD)",
        "for ok in [BAD] { expect ok }",
        "when BAD { expect true }",
        "repeat until BAD within 1s { wait 1ms }",
        "over 1s { at 0s when BAD { expect true } }",
        "over 1s { at 0s {\n let ok = BAD\n expect ok\n } }",
        "over 1s { at 0s for ok in [BAD] { expect ok } }",
        'expect json("\\"false\\"") and same(1, 1)',
    )
    scenarios = "".join(f'scenario "s{i}" {{\n {body}\n}}\n' for i, body in enumerate(bodies))
    text = 'plan "x"\nsteps holds(claim) { expect claim }\n' + scenarios
    (tmp_path / "plans").mkdir()
    monkeypatch.chdir(tmp_path)
    *invalid, untyped = ran(tmp_path, text.replace("BAD", 'json("5") != "5"'))
    unnoticed = [
        body
        for body, each in zip(bodies, invalid, strict=False)
        if each.verdict.value != "inconclusive" or "compares a number" not in each.because
    ]
    assert unnoticed == []
    assert untyped.verdict.value == "inconclusive"
    assert "which is no condition" in untyped.because
