"""The upgrade example passes, and catches an incompatibility between its two versions."""

import shutil
from pathlib import Path

import pytest
from tests.acceptance.auditor import require_no_contradiction

from support.rechecks import require_same_on_recheck
from support.running import ran

SUITE = Path(__file__).parents[3] / "plans" / "upgrade"


@pytest.mark.process
@pytest.mark.parametrize(("bug", "verdict"), [(None, "passed"), ("drops_old_field", "failed")])
def test_the_example(
    bug: str | None, verdict: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    shutil.copytree(SUITE / "systems", "plans/systems")
    Path("planc.yaml").write_text("plans: plans\n")

    summaries = ran(tmp_path, (SUITE / "rolling.plan").read_text(), plant=bug)

    assert [each.verdict for each in summaries] == [verdict] * 2
    require_no_contradiction(tmp_path / "reports")
    require_same_on_recheck(tmp_path / "reports")
