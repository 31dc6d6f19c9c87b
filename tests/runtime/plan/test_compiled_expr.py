"""Compiled expressions give the same values and errors as tree evaluation."""

import json
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

import planc_runtime.api as planc
from planc_runtime.plan.expressions.compiled_expr import ExprCompiler, NotCompilable, compile_expr
from planc_runtime.plan.expressions.compound_expr import deep_value
from planc_runtime.plan.expressions.expr import value_of
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.scope import Scope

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


def outcome_of(compute: Any) -> Any:
    try:
        return repr(compute())
    except (Missing, TypeError, ValueError) as problem:
        return type(problem), str(problem)


@given(st.sampled_from(EXPRESSIONS), PLAIN, DATA)
def test_a_compiled_expression_agrees_with_its_tree(expression: Any, k: Any, data: Any) -> None:
    names = {"k": k, "json": data}
    function, _ = compile_expr(expression, None)
    assert outcome_of(lambda: function(names)) == outcome_of(
        lambda: value_of(expression, Scope(names))
    )


def test_the_compiler_reports_the_names_in_use() -> None:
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


def test_an_expression_that_reads_the_cluster_is_not_compiled() -> None:
    with pytest.raises(NotCompilable):
        ExprCompiler().function(planc.count(planc.cluster("store")))
