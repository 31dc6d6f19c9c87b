"""Tokens from the environment, and loads that a server rejects."""

import asyncio
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.engine.statements import first_success
from planc_runtime.history import History

from .conftest import Project
from .server import BASIC, TOKEN

pytestmark = [pytest.mark.process, pytest.mark.realtime]

BEARER = 'header Authorization "Bearer {env.API_TOKEN}"'
FAULT = "inject maintenance into n1"


def private(credentials: str = BEARER, option: str = "") -> str:
    """Declare a client whose responses repeat its credentials."""
    return f"""
client api over http {{
  read(k) GET "/private/{{k}}" {option} returns json.value
  {credentials}
}}
workload readers on staging {{
  client api
  think 10ms
}}"""


@pytest.mark.parametrize(
    "declarations", [private(), private('auth "user" "{env.API_TOKEN}"'), private("", BEARER)],
    ids=["client", "basic", "operation"],
)  # fmt: skip
def test_a_token_is_sent_and_reaches_no_file(
    declarations: str, project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("API_TOKEN", f"{TOKEN}\n")
    body = 'run readers for 200ms; expect availability == 100%; let v = call api.read("a")'
    project.write(f'{body}; expect v == "hidden"', declarations)
    summary = project.run()
    assert [each.result for each in summary.expectations] == ["passed", "failed"], summary.because
    assert "********" in summary.because
    files = [each for each in Path().rglob("*") if each.is_file()]
    assert any("history" in each.name for each in files)
    for file in files:
        assert b"canary" not in file.read_bytes(), file
        assert BASIC[8:20].encode() not in file.read_bytes(), file


@pytest.mark.parametrize("declarations", [private(), private("", BEARER)], ids=["client", "op"])
def test_a_missing_variable_is_named(
    declarations: str, project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("API_TOKEN", "")
    project.write(f"{FAULT} for 10ms; run readers for 200ms; expect ready(n1)", declarations)
    summary = project.run()
    assert summary.verdict == "error"
    assert "API_TOKEN=... planc run" in summary.because


@pytest.fixture
def _short_wait_for_success(monkeypatch: pytest.MonkeyPatch) -> None:
    """Shorten a fault's wait for a successful request, but begin it only after a rejection."""
    withhold_fault = first_success.withhold_fault

    async def after_a_rejection(history: History, *state: Any) -> None:
        async with asyncio.timeout(30):
            while not any(each.error for each in history):  # noqa: ASYNC110
                await asyncio.sleep(0.01)
        await withhold_fault(history, *state)

    monkeypatch.setattr("planc_runtime.engine.wiring.statements.withhold_fault", after_a_rejection)
    monkeypatch.setattr(first_success, "FIRST_SUCCESS_TIMEOUT", 0.5)


@pytest.mark.usefixtures("_short_wait_for_success")
@pytest.mark.parametrize(
    "body",
    [
        f"run readers for 20s {{ {FAULT} }}",
        f"run readers for 200ms; {FAULT}",
        "run readers for 200ms",
    ],
)
def test_a_rejected_load_is_inconclusive_and_gets_no_fault(
    body: str, project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("API_TOKEN", "outdated")
    project.write(f"{body}; expect ready(n1)", private())
    summary = project.run()
    assert summary.verdict == "inconclusive"
    assert "got 401" in summary.because
    assert project.server.request()["log"] == []


@pytest.mark.usefixtures("_short_wait_for_success")
def test_a_load_that_would_get_its_own_processes_is_watched_too(project: Project) -> None:
    declarations = private("").replace("think 10ms", "think 10ms\n  clients 4\n  processes 2")
    project.write(f"run readers for 60s {{ {FAULT} }}; expect ready(n1)", declarations)
    assert "no fault was injected" in project.run().because
    assert project.server.request()["log"] == []


def test_a_load_that_works_gets_its_fault(project: Project) -> None:
    # Without a rate, a fast host ends the load's 60 operations before the fault has begun.
    project.write(f"run registers for 1s at 50/s {{ {FAULT} }}; expect ready(n1)")
    summary = project.run()
    assert summary.verdict == "passed", summary.because
    assert len(summary.faults) == 1


@pytest.mark.parametrize(
    ("body", "verdict"),
    [
        ("run readers for 200ms; expect error rate == 100%", "passed"),
        ("run readers, registers for 200ms; expect ready(n1)", "passed"),
        ("run readers for 200ms; expect availability > 99%", "failed"),
    ],
)
def test_rejections_that_do_not_decide_the_verdict_are_a_remark(
    body: str, verdict: str, project: Project
) -> None:
    project.write(body, private(""))
    summary = project.run()
    assert summary.verdict == verdict, summary.because
    assert "got 401" in summary.remarks[0]
