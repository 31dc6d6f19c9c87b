"""Tests that splitting a command into arguments is unaffected by the substituted values."""

import pytest

import planc_runtime.api as planc
from planc_runtime.engine.nodes.template_rendering import render_argv
from planc_runtime.plan.values.scope import Scope

SCOPE = Scope({"peers": [{"name": "a b"}, {"name": "c"}]})
NAME = planc.var("name")


@pytest.mark.parametrize(
    ("each", "between", "wanted"),
    [
        (planc.text("--join ", NAME), " ", ("--join", "a b", "--join", "c")),
        (planc.text("--join=", NAME), " ", ("--join=a b", "--join=c")),
        (planc.text("--join=", NAME), ",", ("--join=a b,--join=c",)),
        (NAME, " ", ("a b c",)),
    ],
)
def test_options_for_each_node_are_separate_arguments(
    each: object, between: str, wanted: tuple[str, ...]
) -> None:
    command = planc.text("run ", planc.peers(each, between), " now")
    assert render_argv(command, SCOPE) == ("run", *wanted, "now")
