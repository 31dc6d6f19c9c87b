"""Expressions as functions: the same values and the same complaints as those of the trees."""

from __future__ import annotations

import json
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

import planc_runtime.api as planc
from planc_runtime.plan.compiled_expr import ExprCompiler, NotCompilable, compile_expr
from planc_runtime.plan.compound_expr import deep_value
from planc_runtime.plan.expr import value_of
from planc_runtime.plan.scope import Missing, Scope

PLAIN = st.none() | st.booleans() | st.integers(-3, 3) | st.floats(-2, 2) | st.text(max_size=3)
DATA = st.recursive(
    PLAIN,
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.sampled_from("abA"), inner),
    max_leaves=6,
)
K, JSON = planc.var("k"), planc.var("json")
EXPRESSIONS: list[Any] = [
    7,
    K,
    JSON["a"],
    JSON["A"]["b"],
    JSON[0],
    JSON["a"][-1],
    planc.text("<", K, JSON["a"], ">"),
    JSON["a"] == K,
    JSON["a"] != None,  # noqa: E711
    JSON["a"] < 2,
    JSON["a"] + K,
    planc.both(JSON["a"], JSON["b"]),
    planc.either(JSON["a"], K == "x"),
    planc.negate(JSON["a"]),
    planc.if_else(JSON["a"], JSON["b"], K),
    planc.or_none(JSON["a"]),
    planc.contains(JSON, K),
    planc.matches(JSON["a"], "^a"),
    planc.base64(K),
    planc.int_(JSON["a"]),
    planc.let("x", JSON["a"]),
    planc.var("nobody"),
]


def told(compute: Any) -> Any:
    try:
        return repr(compute())
    except (Missing, TypeError, ValueError) as problem:
        return type(problem), str(problem)


@given(st.sampled_from(EXPRESSIONS), PLAIN, DATA)
def test_a_function_says_what_its_tree_says(expression: Any, k: Any, data: Any) -> None:
    names = {"k": k, "json": data}
    function, _ = compile_expr(expression, None)
    assert told(lambda: function(names)) == told(lambda: value_of(expression, Scope(names)))


def test_it_is_known_at_what_a_function_looks() -> None:
    assert compile_expr(JSON["a"] == K, None)[1] == {"json", "k"}
    assert compile_expr(planc.or_none(JSON["a"]), None)[1] is None


LITERALS: list[Any] = [
    {},
    {"value": K, "more": [1, K, {"json": JSON}], "none": None},
    planc.record({"a": K, "b": planc.items([K, 2.5])}),
    [JSON, "\ue000-x"],
    K,
]


@given(st.sampled_from(LITERALS), DATA, DATA)
def test_a_body_is_written_as_json_writes_it(literal: Any, k: Any, data: Any) -> None:
    names = {"k": k, "json": data}
    assert ExprCompiler().json(literal)(names).decode() == json.dumps(
        deep_value(literal, Scope(names))
    )


def test_what_asks_the_cluster_is_not_quick() -> None:
    with pytest.raises(NotCompilable):
        ExprCompiler().function(planc.count(planc.cluster("store")))
