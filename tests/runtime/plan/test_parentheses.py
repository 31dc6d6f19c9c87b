"""The text of an expression means what the expression does. Python has the same precedence."""

from hypothesis import given
from hypothesis import strategies as st

from planc_runtime.plan.expressions.compound_expr import Both, Either, Negate
from planc_runtime.plan.expressions.expr import Binary, describe, value_of
from planc_runtime.plan.values.ambiguous_names import stable_text
from planc_runtime.plan.values.scope import Scope

NUMBERS = st.recursive(
    st.integers(0, 9),
    lambda inner: st.builds(Binary, st.sampled_from("+-*"), inner, inner),
    max_leaves=6,
)
CONDITIONS = st.recursive(
    st.builds(Binary, st.just("<"), NUMBERS, NUMBERS),
    lambda inner: (
        st.builds(Both, inner, inner) | st.builds(Either, inner, inner) | st.builds(Negate, inner)
    ),
    max_leaves=4,
)


@given(NUMBERS | CONDITIONS)
def test_python_computes_the_same_value_from_the_text(expression):
    assert eval(describe(expression)) == value_of(expression, Scope())


def test_the_key_of_a_random_stream_stays_as_released():
    product = Binary("*", 2, Binary("-", 5, 1))
    assert (product.describe(), stable_text(product.describe)) == ("2 * (5 - 1)", "2 * 5 - 1")
