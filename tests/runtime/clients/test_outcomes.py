"""Outcomes of HTTP statuses, and the effect of `absent when` in any protocol."""

from typing import Any

import pytest

import planc_runtime.api as planc
from planc_runtime.clients import ClientSpec
from planc_runtime.clients.outcome import build_reply, outcome_of_status
from planc_runtime.engine.clients import factory
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.plan.declarations.entities import Operation
from planc_runtime.plan.values.scope import Scope

OK, FAIL, UNKNOWN = Outcome.OK, Outcome.FAIL, Outcome.UNKNOWN
OUTPUT = planc.var("output")


@pytest.mark.parametrize("status", [408, 418, 424, 444, 460, 499, 500, 501, 600])
def test_a_status_without_proof_is_unknown(status: int) -> None:
    assert outcome_of_status(ClientSpec("c", "http", {}), status) is UNKNOWN


def test_a_status_takes_precedence_over_its_class() -> None:
    spec = ClientSpec("c", "http", {}, fail_on=frozenset({"503"}), unknown_on=frozenset({"5xx"}))
    assert [outcome_of_status(spec, status) for status in (502, 503)] == [UNKNOWN, FAIL]


@pytest.mark.parametrize(
    ("name", "condition", "status", "wanted"),
    [
        ("read", planc.var("exit") == 1, 1, (OK, None)),
        ("contains", planc.var("exit") == 1, 1, (OK, False)),
        ("delete", planc.var("exit") == 1, 1, (FAIL, None)),
        ("write", planc.var("exit") == 1, 1, (UNKNOWN, None)),
        ("read", OUTPUT == "", 0, (OK, None)),
        ("read", OUTPUT == "", 2, (UNKNOWN, None)),
        ("delete", OUTPUT == "", 0, (OK, "")),
    ],
)
def test_absent_needs_a_response_that_says_so(
    name: str, condition: Any, status: int, wanted: tuple[Outcome, Any]
) -> None:
    operation = factory._operation(Operation(name, ("k",), None, OUTPUT), Scope(), condition)
    fields = {"exit": status, "output": "", "errors": ""}
    reply = build_reply(operation, UNKNOWN if status else OK, {**fields, "k": "a"}, fields)
    assert (reply.outcome, reply.value) == wanted
