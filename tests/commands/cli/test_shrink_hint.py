"""When `planc run` suggests `--shrink`."""

from pathlib import Path
from types import SimpleNamespace

import pytest

from planc.cli.output import shrink_hint
from planc_runtime.history.witness import Witness
from planc_runtime.results.summary import ScenarioSummary


@pytest.mark.parametrize(("wrong_at", "is_suggested"), [(2, False), (7, True)])
def test_a_symptom_before_the_first_fault_gets_no_command(
    wrong_at: float, is_suggested: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    witness = Witness("write(x, 1)", "n1", 1, 1.1, "acknowledged", since=1, read_at=wrong_at)
    failure = {"line": "x.plan:9", "text": "expect it", "result": "failed", "witness": witness}
    faults = [{"name": "pause n1", "start": e, "end": e + 1, "hold": "installed"} for e in (3, 5)]
    summary = ScenarioSummary.model_validate(
        {"plan": "x", "source": "plans/x.plan", "title": "t", "test": "test_t", "backend": "sim"}
        | {"verdict": "failed", "expectations": [failure], "faults": faults}
    )
    (tmp_path / "summary.json").write_text(summary.model_dump_json())
    monkeypatch.setattr(shrink_hint, "by_scenario", lambda _: {"t": [SimpleNamespace(folder=".")]})

    assert bool(list(shrink_hint.shrink_hints([], tmp_path))) == is_suggested
