"""The backends `sim` and `external` on macOS."""

import os
import shutil
from pathlib import Path
from typing import Any

import pytest

from planc_host.output_folders import file_name
from support.emulation import MACOS
from support.running import ran

HERE = Path(__file__).parent
pytestmark = pytest.mark.only_on("Linux", "macOS")


@pytest.fixture
def project(tmp_path: Path) -> Path:
    return Path(shutil.copytree(HERE / "project", tmp_path / "project"))


@pytest.mark.process
@pytest.mark.only_on("Linux")
def test_a_seed_gives_the_same_history_as_on_linux(python: Any, project: Path) -> None:
    histories = []
    for system in ("linux", MACOS):
        run = ("-m", "planc", "run", "--seed", "7", "--reports", system)
        done = python(system, project, *run, error_numbers=True)
        assert done.returncode == 0, done.stdout + done.stderr
        [history] = (project / system).glob("*/scenarios/*/history.jsonl")
        histories.append(history.read_text("utf-8"))
    assert "[Errno 111]" in histories[0]
    assert histories[0] == histories[1]


@pytest.mark.process
def test_the_fork_server_finds_a_missing_full_sync(python: Any, project: Path) -> None:
    done = python(MACOS, project, "-m", "planc", "mutate")
    assert "every planted bug is caught" in done.stdout, done.stdout + done.stderr


@pytest.mark.process
@pytest.mark.only_on("Linux")
def test_external_refuses_other_hosts_without_seccomp(python: Any) -> None:
    tests = f"{HERE.parents[1]}/runtime/external/test_allowed_hosts.py"
    selection = ("-k", "test_another_host or stays_free", "-p", "no:cacheprovider")
    done = python(MACOS, HERE.parents[2], "-m", "pytest", "-q", tests, *selection)
    assert "4 passed, 1 skipped" in done.stdout, done.stdout + done.stderr


def test_two_files_that_a_volume_cannot_tell_apart_give_no_verdict(
    project: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def as_stored(path: str) -> str:
        folder, name = os.path.split(os.path.realpath(path))
        return f"{folder}/{name.lower()}"

    monkeypatch.chdir(project)
    monkeypatch.setattr(
        "planc_runtime.backends.sim.storage.file_descriptors.IGNORES_LETTER_CASE", True
    )
    monkeypatch.setattr("planc_runtime.backends.sim.storage.file_descriptors.resolved", as_stored)
    text = (project / "plans/store.plan").read_text().replace("no_sync", "two_cases")
    [summary] = ran(project, text, plant="two_cases")
    assert summary.verdict not in ("passed", "failed")
    assert "`LOG` and `log`" in summary.because


def test_rows_that_differ_only_in_case_get_folders_of_their_own() -> None:
    names = [file_name(f"test_it[{row}]", ignores_case=True) for row in ("GET", "Get", "get")]
    assert len({name.lower() for name in names}) == 3
