"""A relative path is resolved where it enters, because sessions and containers start elsewhere."""

from pathlib import Path

import pytest

from planc.cli.run_options import run_parser
from planc.cli.verbs import hunt
from support import launch
from support.docker import server_image

PLAN = """plan "Elsewhere"
service app {{
  image   "{image}"
  command "sleep 100"
}}
cluster one {{ nodes 1 of app }}
scenario "it starts" {{ expect exec "true" on n1 }}
"""


@pytest.mark.only_on("Linux")
@pytest.mark.parametrize(
    ("typed", "meant"), [("../out", "out"), ("link/out", "a/link/out"), ("link/../out", "b/out")]
)
def test_a_folder_option_is_absolute_and_has_no_dots(tmp_path, monkeypatch, typed, meant) -> None:
    (tmp_path / "b/c").mkdir(parents=True)
    (tmp_path / "a").mkdir()
    (tmp_path / "a/link").symlink_to(tmp_path / "b/c")
    monkeypatch.chdir(tmp_path / "a")
    hunted = hunt._parser().read(["--save", typed, "--corpus", typed])
    reports = run_parser().read(["--reports", typed]).reports
    assert {reports, hunted.save, hunted.corpus} == {tmp_path / meant}


@pytest.mark.system
@pytest.mark.parametrize(
    "command",
    [
        "planc run --on docker --reports",
        pytest.param("pytest . --planc-backend docker --planc-reports", marks=pytest.mark.nightly),
    ],
)
def test_containers_report_to_a_folder_above_the_working_one(tmp_path: Path, command: str) -> None:
    (plans := tmp_path / "project/plans").mkdir(parents=True)
    (tmp_path / "project/planc.yaml").touch()
    (plans / "a.plan").write_text(PLAN.format(image=server_image()))
    done = launch.module(*command.split(), "../../elsewhere", cwd=plans)
    assert done.returncode == 0, done.stdout + done.stderr
    assert (tmp_path / "elsewhere/a/junit.xml").exists()
