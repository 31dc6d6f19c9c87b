"""Tests of calls as conditions, made once or retried."""

import asyncio
from types import SimpleNamespace
from typing import Any

import pytest

import planc_runtime.api as planc
from planc_runtime.engine.calls.outcome_capture import ending_of
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.plan.values.scope import Scope

CALL = 'planc.do_call(kv, "read", "k", on=planc.node(store, "n1"))'
GONE = 'planc.do_http("GET", planc.text(planc.url(planc.node(store, "n1"), "http"), "/nowhere"))'


def results(summary: Any) -> list[str]:
    return [each.result.value for each in summary.expectations]


@pytest.mark.parametrize(
    ("wanted", "result"),
    [
        (f"planc.succeeds({CALL})", "passed"),
        (f"planc.fails({CALL})", "failed"),
        (f"planc.times_out({CALL})", "failed"),
        (f'planc.answers({CALL}, planc.var("value") == "v")', "passed"),
        (f'planc.answers({CALL}, planc.var("value") == "w")', "failed"),
        (f'planc.answers({CALL}, planc.var("outcome") == "ok")', "passed"),
        (f"planc.succeeds({GONE})", "failed"),
        (f"planc.fails({GONE})", "passed"),
        (f'planc.answers({GONE}, planc.var("status") == 404)', "passed"),
    ],
)
def test_an_expected_call_is_made_once(play: Any, wanted: str, result: str) -> None:
    summary = play(
        f"""
        await s.call(kv, "write", "k", "v", on=planc.node(store, "n1"))
        await s.expect({wanted})
        """
    )
    assert results(summary) == [result]


def test_a_call_is_made_again_until_its_node_is_back(play: Any) -> None:
    summary = play(
        f"""
        await s.do(planc.crash(planc.node(store, "n1")))
        await s.expect(planc.fails({CALL}))
        async with s.over(3.0) as run:
            run.at(1.0, planc.start(planc.node(store, "n1")))
            run.do(planc.do_eventually(planc.succeeds({CALL}), within=2.0))
        await s.wait_until(planc.succeeds({CALL}), within=0.1)
        """
    )
    assert results(summary) == ["passed", "passed"], summary.because


def test_a_paused_node_times_out(play: Any) -> None:
    summary = play(
        f"""
        async with s.over(4.0) as run:
            run.do(planc.pause(planc.node(store, "n1"), seconds=3.0))
            run.at(0.5, planc.do_expect(planc.times_out({CALL})))
            run.at(0.5, planc.do_eventually(planc.succeeds({CALL}), within=0.4))
        await s.expect(planc.answers({CALL}, planc.var("outcome") != "timeout"))
        """
    )
    assert sorted(results(summary)) == ["failed", "passed", "passed"]
    late = next(each for each in summary.expectations if each.result.value == "failed")
    assert "had not completed" in late.evidence[0]


def test_what_never_succeeds_ends_the_wait_with_the_last_answer(play: Any) -> None:
    summary = play(f"await s.wait_until(planc.succeeds({GONE}), within=1.0)")
    assert "answered 404" in summary.because


def test_a_fix_is_suggested_only_if_the_call_was_expected_to_succeed() -> None:
    class Refusing:
        def now(self) -> float:
            return 0.0

        async def reply(self, *asked: Any) -> Reply:
            return Reply(Outcome.FAIL, error="no TLS: the server's certificate is for another name")

    steps: Any = Refusing()
    call: Any = planc.do_call(planc.client("kv", over="http"), "read", "k")
    faults: Any = SimpleNamespace(all=[])
    topology: Any = SimpleNamespace(nodes=list, mocks={})
    ending = asyncio.run(ending_of(steps, call, topology, faults))
    for wanted, expected in ((planc.succeeds(call), True), (planc.fails(call), False)):
        seen = wanted.witness(Scope(readings={id(wanted): ending}))
        assert ("{tls.cert}" in " ".join(seen)) is expected
