"""The outcome of a flow follows from the replies to its requests."""

import itertools
import pickle
from typing import Any

import pytest

import planc_runtime.api as planc
from planc_runtime.clients.flows.flow_steps import flow_steps
from planc_runtime.history.operation_kinds import CHECKPOINTS, VACUOUS
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.plan.values.scope import Scope
from support.histories import class_of_error
from support.web import client_spec

OK, FAIL, UNKNOWN = Outcome.OK, Outcome.FAIL, Outcome.UNKNOWN
CODE = planc.var("code")
REQUESTS = [planc.operation(name, (), planc.http("GET", "/")) for name in ("read", "add", "other")]


def status(code: int, outcome: Outcome = OK, value: Any = None) -> Reply:
    error = None if outcome is OK else str(code)
    return Reply(
        outcome,
        value,
        error,
        fields={"status": code, "code": code},
        error_class=class_of_error(outcome, error),
    )


def run(
    steps: list[Any], replies: list[Reply], name: str = "task", latency: float = 0.0
) -> tuple[Reply, int]:
    """Return the reply of a flow and the number of its requests. The last reply repeats."""
    spec = client_spec("http", *REQUESTS, planc.operation(name, (), planc.flow(*steps)))
    operation, now, sent, reply = spec.operations[name], [0.0], 0, None
    generator = flow_steps(operation, operation.flow, (), lambda: now[0])
    try:
        while True:
            action = generator.send(reply)
            if isinstance(action, tuple):
                reply, sent = replies[min(sent, len(replies) - 1)], sent + 1
                now[0] += latency
            else:
                now[0] += action
    except StopIteration as end:
        return end.value, sent


def test_a_flow_fails_only_if_no_request_can_have_had_an_effect() -> None:
    answers = [status(200), status(409, FAIL), status(503, UNKNOWN), status(302, UNKNOWN)]
    failures = 0
    for names in itertools.product(("read", "add", "other"), repeat=3):
        for replies in itertools.product(answers, repeat=3):
            reply, sent = run([planc.flow_call(name) for name in names], list(replies))
            made = list(zip(names, replies, strict=True))[:sent]
            effect = any(name != "read" and each.outcome is not FAIL for name, each in made)
            assert (reply.outcome is FAIL) == (made[-1][1].outcome is FAIL and not effect), made
            assert (reply.outcome is OK) == all(r.fields["code"] < 400 for r in replies)
            failures += reply.outcome is FAIL
    assert failures


def poll(name: str, condition: Any) -> Any:
    return planc.flow_call(name, until=condition, every=1.0, within=3.0)


@pytest.mark.parametrize(
    ("steps", "replies", "outcome", "sent"),
    [
        ([poll("read", CODE == 200)], [status(202), status(503, UNKNOWN), status(200)], OK, 3),
        ([poll("read", CODE == 200)], [status(202)], FAIL, 3),
        ([planc.flow_call("add"), poll("read", CODE == 200)], [status(202)], UNKNOWN, 4),
        ([poll("other", CODE != 202)], [status(500, UNKNOWN)], UNKNOWN, 3),
        ([poll("read", CODE != 202)], [status(404, FAIL)], FAIL, 3),
        ([poll("read", CODE == 404)], [status(200), status(404, FAIL)], OK, 2),
    ],
)
def test_polling(steps: list[Any], replies: list[Reply], outcome: Outcome, sent: int) -> None:
    reply, count = run(steps, replies)
    assert (reply.outcome, count) == (outcome, sent)


@pytest.mark.parametrize(
    ("name", "polls", "outcome"),
    [("write", False, UNKNOWN), ("write", True, OK), ("publish", False, OK), ("task", False, OK)],
)
def test_an_accepted_write_needs_a_confirmation(name: str, polls: bool, outcome: Outcome) -> None:
    last = poll("read", CODE == 200) if polls else planc.flow_call("read")
    assert (
        run([planc.flow_call("other"), last], [status(202), status(200)], name)[0].outcome
        is outcome
    )


def test_a_false_expectation_stops_the_flow_and_shows_its_values() -> None:
    steps = [planc.flow_call("read", name="x"), planc.flow_expect(planc.var("x") == 1)]
    reply, sent = run([*steps, planc.flow_call("add")], [status(200, value=2)])
    assert (reply.outcome, reply.error, sent) == (UNKNOWN, "expectation failed: x == 1: x was 2", 1)


@pytest.mark.parametrize(("latency", "outcome"), [(2.99, OK), (3.01, FAIL)])
def test_a_response_after_the_deadline_is_a_miss(latency: float, outcome: Outcome) -> None:
    assert run([poll("read", CODE == 200)], [status(200)], latency=latency)[0].outcome is outcome


@pytest.mark.parametrize(
    ("lists", "sent", "is_vacuous"),
    [([[]], 3, True), ([[], [True]], 2, False), ([[False], []], 2, False)],
)
def test_eventually_waits_for_items(lists: list[Any], sent: int, is_vacuous: bool) -> None:
    condition = planc.all_(planc.var("r")["value"])
    asking = planc.flow_call("read", name="r", until=condition, every=1, within=3, is_checked=True)
    replies = [status(200, value=each) for each in lists]
    reply, count = run([asking, planc.flow_expect(condition)], replies)
    assert (reply.outcome, count, VACUOUS in (reply.extra or {})) == (OK, sent, is_vacuous)


@pytest.mark.parametrize("first", [status(201, value=1), status(409, FAIL)])
def test_a_checkpoint_keeps_its_responses_in_another_process(first: Reply) -> None:
    code = planc.var("kept")[0]["code"]
    steps = [
        planc.flow_call("add", name="r", accepts="response"),
        planc.flow_let("kept", planc.items([planc.var("r")])),
        planc.flow_call("read"),
        planc.flow_expect(code == 201),
    ]
    reply, _ = run(steps, [first, status(503, UNKNOWN)])
    names = pickle.loads(pickle.dumps(reply.extra))[CHECKPOINTS][2].names
    assert code.value(Scope(names)) == first.fields["code"]
