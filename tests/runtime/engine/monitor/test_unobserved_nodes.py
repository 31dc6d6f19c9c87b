"""Tests that a condition is inconclusive if it depends on nodes that reported no status."""

import textwrap
from collections.abc import Callable
from typing import Any

import pytest
from tests.runtime.engine.conftest import HEAD

from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict

MOODY = """
import tiny

class Moody(tiny.Tiny):
    hushed = False

    def answer(self, method, path, body):
        mood = self.node.params["greeting"]
        if path == "/hush":
            Moody.hushed = True
            return 200, {}
        if path == "/status" and self.hushed:
            return 503, {"error": "gone quiet"}
        if path == "/status" and mood in ("busy", f"busy n{self.node.index}"):
            return 429, {"error": "ask again later"}
        if path == "/status" and mood == "prose":
            return 200, "all is well"
        return super().answer(method, path, body)

async def main(node):
    tiny.Tiny = Moody
    await tiny.main(node)
"""
LEADERS = "planc.count(planc.leaders(store))"
STATUS = 'planc.status(planc.http("GET", "/status", port="http"))'
LEADS = 'planc.var("status")["role"] == "leader"'
Play = Callable[..., ScenarioSummary]


def greeting(word: str) -> dict[str, str]:
    """Change the behaviour of the service."""
    return {'"greeting": "hello"': f'"greeting": "{word}"'}


@pytest.fixture
def play(project: Any) -> Play:
    """Run a scenario with some declarations of the service replaced."""
    (project.plans / "systems" / "moody.py").write_text(MOODY)

    def run(body: str, declared: dict[str, str] | None = None) -> ScenarioSummary:
        head = HEAD
        for words, others in {"tiny:main": "moody:main", **(declared or {})}.items():
            assert words in head, words
            head = head.replace(words, others)
        lines = textwrap.indent(textwrap.dedent(body).strip(), "    ")
        text = f"""
@planc.scenario(PLAN, "it works", clusters=[store])  # tiny.plan:10
async def test_it_works(s: planc.Scenario) -> None:
{lines}
"""
        return project.run(project.module(text, head))

    return run


@pytest.mark.parametrize(
    ("declared", "expected"),
    [
        (greeting("busy"), 'GET /status on http answered 429, {"error": "ask again later"}'),
        (greeting("prose"), "answered 200, all is well: that is not JSON"),
        ({'"/status"': '"/statsu"'}, "GET /statsu on http answered 404"),
        ({'["role"]': '["rolle"]'}, "there is no 'rolle'"),
        (
            {STATUS: STATUS.replace("))", '), returns=planc.var("json")["state"]["role"])')},
            "GET /status on http answered 200",
        ),
        ({STATUS: 'planc.status(planc.python("asking:status"))'}, "ZeroDivisionError"),
        ({f"status={STATUS},": ""}, "tiny declares no `status`"),
    ],
    ids=["refused", "no JSON", "not found", "no such field", "no such part", "raises", "not asked"],
)
def test_roles_that_were_never_known_are_inconclusive(
    play: Play, project: Any, declared: dict[str, str], expected: str
) -> None:
    (project.plans / "asking.py").write_text("def status(node):\n    return 1 / 0\n")
    summary = play(
        f"""
        async with s.over(1.0) as run:
            run.always({LEADERS} <= 1)
            run.never({LEADERS} > 1)
            run.always({LEADERS} == 1)
            run.always(planc.count(planc.leaders(store), by="term") <= 1)
        await s.stays({LEADERS} <= 1, seconds=1.0)
        await s.eventually({LEADERS} <= 1, within=1.0)
        await s.eventually({LEADERS} == 1, within=1.0)
        await s.expect({LEADERS} <= 1)
        await s.expect(planc.role(planc.node(store, "n1")) != "leader")
        await s.expect(planc.or_none(planc.role(planc.node(store, "n1"))) != "leader")
        """,
        declared=declared,
    )
    assert summary.verdict is ScenarioVerdict.INCONCLUSIVE, summary.because
    for expectation in summary.expectations:
        assert expectation.result.value == "inconclusive", expectation
        assert expected in "\n".join([expectation.measured, *expectation.evidence]), expectation


def test_one_silent_node_may_be_a_second_leader_but_no_third_of_two(play: Play) -> None:
    summary = play(
        f"""
        async with s.over(1.0) as run:
            run.always({LEADERS} <= 1)
            run.always({LEADERS} <= 2)
            run.always({LEADERS} == 0)
            run.always({LEADERS} >= 1)
        """,
        declared=greeting("busy n3"),
    )
    found = [expectation.result.value for expectation in summary.expectations]
    assert found == ["inconclusive", "passed", "failed", "passed"]
    assert "of the time" in summary.expectations[1].measured
    assert summary.expectations[1].data["known"] == {"n1": 1.0, "n2": 1.0, "n3": 0.0}


def test_leaders_without_a_term_cannot_be_grouped_by_it(play: Play) -> None:
    summary = play(
        """
        async with s.over(1.0) as run:
            run.always(planc.count(planc.leaders(store), by="epoch") <= 1)
        """,
        declared={LEADS: 'planc.var("status")["state"] == "idle"'},
    )
    (expectation,) = summary.expectations
    assert expectation.result.value == "inconclusive"
    assert "n1: its status has no 'epoch'" in "\n".join(expectation.evidence)


def test_a_role_that_no_node_ever_had_is_inconclusive(play: Play) -> None:
    summary = play(
        f"""
        async with s.over(1.0) as run:
            run.always({LEADERS} <= 1)
            run.always({LEADERS} == 1)
        await s.expect({LEADERS} == 0)
        await s.expect(planc.role(planc.node(store, "n1")) != "leader")
        await s.eventually({LEADERS} == 1, within=1.0)
        """,
        declared={'["role"] == "leader"': '["role"] == "laeder"'},
    )
    found = [expectation.result.value for expectation in summary.expectations]
    assert found == ["inconclusive", "failed", "inconclusive", "inconclusive", "failed"]
    assert "no node of store was ever seen as leader" in summary.expectations[0].measured


def test_a_status_field_named_role_is_not_a_role(play: Play) -> None:
    """A status field is compared as it is, although no role `other` is declared."""
    role = 'planc.node(store, "n2")["status"]["role"]'
    summary = play(f'await s.eventually({role} == "other", within=1.0)')
    assert summary.expectations[0].result.value == "passed", summary.because


def test_a_node_that_the_plan_took_down_is_not_called_unknown(play: Play) -> None:
    summary = play(
        f"""
        async with s.over(6.0) as run:
            run.at(1.0, planc.crash(planc.node(store, "n2"), seconds=4.0))
            run.always({LEADERS} == 1)
        """
    )
    (expectation,) = summary.expectations
    assert expectation.result.value == "passed"
    assert "known all the time, 4." in expectation.measured
    assert expectation.data["known"] == {"n1": 1.0, "n2": 1.0, "n3": 1.0}


def test_a_system_that_falls_silent_is_not_excused(play: Play) -> None:
    """The nodes responded and then stopped, so the missed deadline is their failure."""
    summary = play(
        f"""
        await s.http("POST", planc.text(planc.url(planc.node(store, "n1"), "http"), "/hush"))
        await s.wait(0.5)
        await s.eventually({LEADERS} == 1, within=2.0)
        """
    )
    assert summary.verdict is ScenarioVerdict.FAILED
    assert "answered 503" in "\n".join(summary.expectations[0].evidence)


def test_a_missing_status_field_is_inconclusive(play: Play) -> None:
    lag = 'planc.max_(planc.nodes_of(store)["status"]["lag"])'
    summary = play(
        f"""
        async with s.over(1.0) as run:
            run.always({lag} < 10)
        await s.eventually({lag} < 10, within=1.0)
        await s.expect(planc.node(store, "n1")["status"]["lag"] < 10)
        await s.expect(planc.node(store, "n1")["status"]["term"] == 1)
        """
    )
    found = [expectation.result.value for expectation in summary.expectations]
    assert found == ["inconclusive", "inconclusive", "inconclusive", "passed"]
    assert "there is no 'lag'; there is role, term" in summary.expectations[1].measured


def test_waiting_for_an_unreported_state_is_inconclusive(play: Play) -> None:
    summary = play(f"await s.wait_until({LEADERS} == 1, within=1.0)", declared=greeting("busy"))
    assert summary.verdict is ScenarioVerdict.INCONCLUSIVE
    assert "answered 429" in summary.because


@pytest.mark.parametrize("symbol", ["==", "!="])
def test_values_of_unlike_types_are_neither_equal_nor_different(play: Play, symbol: str) -> None:
    summary = play(
        f"""
        await s.expect(planc.node(store, "n1")["status"]["term"] {symbol} "1")
        async with s.over(1.0) as run:
            run.always(planc.node(store, "n1")["status"]["role"] {symbol} 3)
        """
    )
    assert [each.result.value for each in summary.expectations] == ["failed"] * 2
    assert "compares a number, 1, with a string" in str(summary.expectations[0])
