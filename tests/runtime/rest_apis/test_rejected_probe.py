"""A readiness probe that keeps getting a 4xx status."""

from functools import partial
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.engine.options import Options
from planc_runtime.engine.probes import readiness
from support import running

from .conftest import plan

CLIENT = 'add(v) POST "/notes" json { text: v }'
FIX = "give `ready` a method and a path that the service answers with 200"


@pytest.mark.process
@pytest.mark.realtime
def test_it_is_shown_once_while_the_wait_goes_on(
    project: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    events: list[dict[str, Any]] = []
    monkeypatch.setattr(readiness, "REJECTED_FOR", 0.0)
    monkeypatch.setattr(running, "Options", partial(Options, progress=events.append))
    text = plan(CLIENT, "add 100%", ready='ready GET "/notes" within 60s', ROUTED_AFTER=2)

    [summary] = running.ran(project, text + 'scenario "it" { expect ready(app) }\n', "local")

    assert summary.verdict == "passed", summary.because
    [notice] = [each["text"] for each in events if "answered" in each.get("text", "")]
    assert 'answered 404, {"error": "no such route"}' in notice
    assert FIX in notice


@pytest.mark.parametrize(("has", "verdict"), [("", "error"), ("has status == 404", "passed")])
def test_the_fix_works(project: Path, has: str, verdict: str) -> None:
    text = plan(CLIENT, "add 100%", ready=f'ready GET "/health" {has} within 1s')

    [summary] = running.ran(project, text + 'scenario "it" { expect ready(app) }\n')

    assert summary.verdict == verdict, summary.because
    assert ("write `has code == 404`" in summary.because) == (not has)
