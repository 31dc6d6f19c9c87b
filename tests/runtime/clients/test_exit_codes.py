"""Classification of the exit codes of a command-line client."""

import asyncio

import pytest

import planc_runtime.api as planc
from planc_runtime.clients import ClientSpec, Endpoint, OperationSpec
from planc_runtime.clients.programs.command_transport import CommandTransport
from planc_runtime.clients.spec import Command
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.plan.expressions.compiled_expr import compile_expr
from planc_runtime.plan.expressions.status_code_extraction import statuses_in

pytestmark = pytest.mark.process

RETURNS = planc.if_else(planc.var("exit") == 27, "empty", planc.var("output"))


def ended(script: str) -> Reply:
    read = OperationSpec(
        "read",
        (),
        lambda _: Command(("sh", "-c", script)),
        returns=compile_expr(RETURNS, None)[0],
        value_statuses=statuses_in(RETURNS),
    )
    transport = CommandTransport(ClientSpec("tool", "exec", {"read": read}))
    return asyncio.run(transport.ask(Endpoint("n1", "127.0.0.1", 1), read, {}))


def test_an_exit_code_that_returns_tests_is_ok() -> None:
    reply = ended("exit 27")
    assert (reply.outcome, reply.value) == (Outcome.OK, "empty")


def test_another_exit_code_is_reported_with_the_last_line_of_stderr() -> None:
    reply = ended("echo connecting >&2; echo not authorised >&2; exit 5")
    assert (reply.outcome, reply.error) == (Outcome.UNKNOWN, "exit 5: not authorised")
