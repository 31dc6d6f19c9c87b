"""Tests that the operations on long lists take linear time, and mean what they do on short ones."""

from collections.abc import Callable
from decimal import Decimal
from random import Random
from typing import Any
from unittest import mock

import pytest

from planc_runtime import api as planc
from planc_runtime.interfaces.http_headers import Headers
from planc_runtime.plan.expressions import comprehensions
from planc_runtime.plan.expressions.expr import Expr, let
from planc_runtime.plan.statements.variables import variable
from planc_runtime.plan.values import comparisons
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.nodeset import Requests
from planc_runtime.plan.values.ranges import Range
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_formatting import as_text, show
from planc_vocabulary.decimals import divide, parse_decimal
from support.call_counts import growth_of_calls

X, Y = planc.item("x"), planc.item("y")
SCALARS = (
    *(0, 1, 1.0, True, False, None, "1", b"1", "a", "A", 0.1, Decimal("0.1"), float("nan")),
    *(divide(1, 3), 1 / 3, parse_decimal("0.10000000000000000001")),
    *(
        10**23,
        1e23,
        parse_decimal("1e23"),
        10**20,
        1e20,
        2**53 + 1,
        parse_decimal(f"{2**53 + 1}.0"),
    ),
)
VALUES = (
    *SCALARS,
    *([each] for each in SCALARS[:8]),
    *({"id": each} for each in SCALARS),
    *([1, 2], (1, 2), Range(1, 2), [], {}, {"id": Range(0, 1)}, {"ID": "a"}, {1: 1}, {True: 1}),
    *(Headers(id="a"), {"id": 1, "more": {"id": "a"}}, {"more": {"ID": "a"}}, {"more": {}}),
    {"more": Headers(id="a")},
)


def outcome(expression: Expr, *, is_strict: bool = True) -> Any:
    try:
        return expression.value(Scope(strict_types=is_strict))
    except Missing as missing:
        return type(missing), missing.message


def assert_index_changes_nothing(expressions: list[Expr], *, is_strict: bool) -> None:
    expected = [repr(outcome(each, is_strict=is_strict)) for each in expressions]
    with (
        mock.patch.object(comparisons, "LONG_LIST", 1),
        mock.patch.object(comprehensions, "LONG_LIST", 1),
    ):
        for each, wanted in zip(expressions, expected, strict=True):
            assert repr(outcome(each, is_strict=is_strict)) == wanted, each.describe()


@pytest.mark.parametrize("is_strict", [True, False])
def test_an_index_changes_no_search(is_strict: bool) -> None:
    """A list gets its index at its second search."""
    rng = Random(1)
    lists = ([each, rng.choice(VALUES)] for each in VALUES)
    searches = [
        search
        for items in lists
        for part in VALUES
        for search in (planc.is_in(part, items), planc.contains(items, part))
    ]
    assert_index_changes_nothing(searches, is_strict=is_strict)


def test_the_methods_of_a_long_list_agree_with_python() -> None:
    items = Random(5).choices(VALUES, k=2 * len(VALUES))
    for part in VALUES:
        assert outcome(planc.method(items, "count", part)) == items.count(part)
        position = outcome(planc.method(items, "index", part))
        assert position == items.index(part) if part in items else position[0] is Missing


@pytest.mark.parametrize("is_strict", [True, False])
def test_an_index_changes_no_nested_loop(is_strict: bool) -> None:
    rng = Random(2)
    for _ in range(50):
        some = rng.sample(VALUES[: len(SCALARS) + 2], 2)
        rows = [rng.choice([{"id": rng.choice(some)}] * 9 + [{}]) for _ in range(4)]
        inner = planc.loop("y", let("rows", rows))
        for each in (
            planc.of_items("any", planc.comprehension(Y["id"] == X, inner)),
            planc.of_items("all", planc.comprehension(Y["id"] == X, inner)),
            planc.sum_(planc.comprehension(Y["id"] == X, inner)),
            planc.comprehension(Y, inner._replace(conditions=(X == Y["id"],))),  # noqa: SIM300
        ):
            whole = planc.comprehension(each, planc.loop("x", [*some, rng.choice(SCALARS)]))
            assert_index_changes_nothing([whole], is_strict=is_strict)


def test_distinct_keeps_the_first_of_equal_values() -> None:
    rng = Random(3)
    for _ in range(30):
        values = rng.sample(VALUES, len(VALUES))
        expected: list[Any] = []
        expected += (each for each in values if each not in expected)
        assert list(map(id, outcome(planc.distinct(values)))) == list(map(id, expected))


def each_of(item: Any, values: Any, *conditions: Any, name: str = "x") -> Expr:
    return planc.comprehension(item, planc.loop(name, values, *conditions))


FORMS: dict[str, Callable[[Expr, Expr], Expr]] = {
    "distinct": lambda a, b: planc.count(planc.distinct(a + b)) == planc.count(a),
    "short form": lambda a, b: planc.of_items("all", planc.is_in(a["id"], b["id"])),
    "records": lambda a, b: planc.of_items("all", each_of(planc.is_in(X, b), a)),
    "part of a record": lambda a, b: planc.of_items(
        "all", each_of(planc.contains(b, planc.record({"id": X["id"]})), a)
    ),
    "absent": lambda a, b: each_of(X, a, planc.is_in(-1 - X["id"], each_of(X["id"], b))) == [],
    "count": lambda a, b: planc.of_items("all", each_of(planc.method(b, "count", X) == 1, a)),
    "index": lambda a, b: planc.of_items("all", each_of(planc.method(b, "index", X) == X["id"], a)),
    "aggregate": lambda a, b: planc.of_items("all", each_of(X["id"] <= planc.max_(b["id"]), a)),
    "join": lambda a, b: planc.of_items(
        "all", each_of(planc.of_items("any", each_of(Y["id"] == X["id"], b, name="y")), a)
    ),
    "groups": lambda a, b: planc.of_items(
        "all", each_of(planc.sum_(each_of(Y["tag"] == X["tag"], b, name="y")) == 2, a)
    ),
}


@pytest.mark.parametrize("is_strict", [True, False])
@pytest.mark.parametrize("form", FORMS)
def test_a_form_over_two_lists_is_linear(form: str, is_strict: bool) -> None:
    class Counted(int):
        """Python's own searches make no other calls."""

        __hash__ = int.__hash__

        def __eq__(self, other: object) -> bool:
            return int(self) == other

    def work(size: int) -> None:
        number = Counted if form in ("distinct", "count", "index") else int
        a, b = ([{"id": number(i), "tag": f"t{i // 2}"} for i in range(size)] for _ in "ab")
        assert outcome(FORMS[form](let("a", a), let("b", b)), is_strict=is_strict) is True

    assert growth_of_calls(work, 40) < 1.1


def test_each_round_draws_its_own_value() -> None:
    view = mock.Mock(unique_number=iter(range(100)).__next__)
    drawn = each_of(planc.unique_number() + 1, list(range(100)))
    assert drawn.value(Scope(view=view)) == list(range(1, 101))


def test_a_watched_comprehension_follows_its_list_and_its_names() -> None:
    rng, requests, limit = Random(4), variable("requests"), variable("limit")

    def forms() -> list[Expr]:
        return [
            each_of(X["code"], requests, X["code"] > limit),
            planc.of_items("all", each_of(X["code"] > limit, requests)),
            planc.of_items("any", requests["code"] < limit),
            planc.of_items("count", requests["code"] > limit),
            planc.contains(requests, {"code": 0}),
        ]

    watched, sent = forms(), list[Any]()
    limit.store(let("limit", 1))
    for _ in range(120):
        sent.append({"code": rng.randrange(100)})
        sent[-rng.randrange(min(4, len(sent))) - 1] = {"code": rng.randrange(100)}
        if rng.random() < 0.1:
            limit.store(let("limit", rng.randrange(4)))
        requests.store(let("requests", Requests(sent)))
        found = list(map(outcome, watched))
        requests.store(let("requests", [dict(each) for each in sent]))
        assert found == list(map(outcome, forms()))


def test_a_long_value_is_shown_from_its_start_alone() -> None:
    def rows(size: int) -> list[Any]:
        return [{"id": parse_decimal(f"{i}.10000000000000000001"), "of": [i]} for i in range(size)]

    assert show(rows(500)) == f"{as_text(rows(500))[:199]}…"
    with mock.patch(
        "planc_runtime.plan.values.value_formatting.json_text", return_value=""
    ) as written:
        show({"rows": rows(500)})
    assert len(written.call_args.args[0]["rows"]) < 100
