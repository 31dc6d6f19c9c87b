"""Tests that `ruff format` leaves the layout unchanged, at its default width and a wider one."""

import subprocess
import sys

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from planc.emit.pretty_printer import Statement, fits, lay_out
from planc.emit.python_tree import (
    Argument,
    Code,
    Constant,
    Dict,
    Lambda,
    List,
    Negative,
    Operation,
    Quantity,
    Subscript,
    Tuple,
    Variable,
    entry,
    keyword,
    planc,
    positional,
)

names = st.sampled_from(["store", "x", "n" * 12, "a_rather_long_name_of_a_cluster"])
leaves: st.SearchStrategy[Code] = st.one_of(
    st.sampled_from([5, 1.5, None, True, "text", 'a"b', "a'b\"", "\u202e", "ä" * 12, "x" * 60]).map(
        Constant
    ),
    names.map(Variable),
    st.just(planc("others")),
    st.just(Quantity(0.08, "80ms")),
)


def argument(value: Code, comment: bool) -> Argument:
    return Argument(value, comment="first.plan:12" if comment else None)


def grow(inner: st.SearchStrategy[Code]) -> st.SearchStrategy[Code]:
    arguments = st.lists(
        st.builds(argument, inner, st.sampled_from([True, False, False, False, False])), max_size=3
    )
    calls = st.builds(
        lambda name, given, last: planc(
            name, *given, *([keyword("seconds", last)] if last else [])
        ),
        st.sampled_from(["crash", "partition", "no_acknowledged_write_is_lost"]),
        arguments,
        st.one_of(st.none(), inner),
    )
    return st.one_of(
        calls,
        st.builds(lambda given: List(tuple(given)), arguments),
        st.builds(lambda given: Tuple(positional(*given)), st.lists(inner, min_size=1, max_size=3)),
        st.builds(
            lambda given: Dict(tuple(entry(f"k{i}", each) for i, each in enumerate(given))),
            st.lists(inner, max_size=3),
        ),
        calls.map(lambda call: Subscript(call, Constant("field"))),
        st.builds(Operation, st.sampled_from(["==", "<=", "+", "*", "-"]), calls, inner),
        calls.map(Negative),
        calls.map(lambda call: planc("for_each", Constant("x"), Lambda("x", call))),
        calls.map(lambda call: planc("history").method("is_", Argument(call))),
    )


A, B, C = Variable("a"), Variable("b"), Variable("c")
codes = st.recursive(leaves, grow, max_leaves=14)


@pytest.mark.process
@pytest.mark.parametrize("width", [88, 100])
@settings(max_examples=15, deadline=None)
@given(st.lists(codes, min_size=5, max_size=20))
def test_the_formatter_changes_nothing(width: int, expressions: list[Code]) -> None:
    lines = ["async def body(s):"]
    for number, code in enumerate(expressions):
        statement = Statement(planc("do", code), "x = await ", "", f"first.plan:{number}")
        lines += lay_out(statement, 1)
    text = "\n".join(lines) + "\n"

    command = [sys.executable, "-m", "ruff", "format", "--isolated", f"--line-length={width}", "-"]
    done = subprocess.run(command, input=text.encode(), capture_output=True, check=True)

    assert done.stdout.decode() == text


def test_a_comment_is_above_its_call_and_does_not_change_the_layout() -> None:
    code = planc("crash", Constant("x" * 61))

    [line] = lay_out(Statement(code, "await s.do(", ")"))

    assert len(line) == 88
    assert lay_out(Statement(code, "await s.do(", ")", ":1000")) == ["# :1000", line]


def test_a_line_that_cannot_be_split_is_marked_fmt_skip() -> None:
    name = Variable("n" * 60)
    lines = lay_out(Statement(planc("do", Operation("==", name, name)), "", "", "a.plan:1"))

    assert lines[-1].endswith("# fmt: skip")


def test_wide_characters_count_twice() -> None:
    assert fits("x" * 88)
    assert not fits("x" * 89)
    assert not fits("漢" * 45)


@pytest.mark.parametrize(
    ("code", "printed"),
    [
        (Operation("-", A, Operation("-", B, C)), "a - (b - c)"),
        (Operation("-", Operation("-", A, B), C), "a - b - c"),
        (Operation("*", Operation("+", A, B), C), "(a + b) * c"),
        (Operation("+", Operation("*", A, B), C), "a * b + c"),
        (Operation("==", Operation("==", A, B), C), "(a == b) == c"),
        (Operation("/", A, Operation("*", B, C)), "a / (b * c)"),
        (Negative(Operation("+", A, B)), "-(a + b)"),
        (Negative(Negative(A)), "-(-a)"),
        (Subscript(Operation("+", A, B), Constant(0)), "(a + b)[0]"),
        (Subscript(Negative(A), Constant(0)), "(-a)[0]"),
        (Operation("*", Negative(A), Constant(2)), "-a * 2"),
        (Tuple(positional(Constant(1))), "(1,)"),
    ],
)  # fmt: skip
def test_parentheses_follow_python_precedence(code: Code, printed: str) -> None:
    assert code.flat == printed
