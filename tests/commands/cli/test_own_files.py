"""Commands replace only planc's own files, keep those out of git, and survive late signals."""

import os
import shutil
import signal
import sqlite3
import subprocess
import sys
from contextlib import closing
from pathlib import Path

import pytest

from planc.execution.remote.runner_image import builder
from planc.execution.runner.report_pipeline import RunReports
from planc_host.written_files import claims, listing
from planc_runtime.engine.scenario_folder import RunFolders
from planc_runtime.errors import CannotRun
from planc_runtime.report.__main__ import main as render_again
from planc_runtime.report.results_reader import plan_folders
from planc_runtime.results import report_outputs
from planc_runtime.results.report_outputs import claim_for_run, outputs_of_run
from support import launch

pytestmark = pytest.mark.process
MINE = "written by hand"
SCENARIO = "small/scenarios/test_this_is_so"
RELEASES = Path(__file__).parents[2] / "compatibility"


def put(name: str) -> Path:
    path = Path("reports", name)
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(MINE)
    return path


def seen_by_git() -> set[str]:
    subprocess.run(["git", "init", "-q"], check=True)
    listing = ["git", "ls-files", "--others", "--exclude-per-directory=.gitignore"]
    return set(subprocess.check_output(listing, text=True).splitlines())


@pytest.fixture
def demo(tmp_path, monkeypatch, planc):
    planc("init", str(tmp_path))
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize(
    ("command", "name"),
    [
        ("run", "index.html"),
        ("run", "pytest.log"),
        ("run", "run.json"),
        ("run", "first/junit.xml"),
        ("run", "first/scenarios/list.txt"),
        ("run", "_coverage/notes.md"),
        ("run --coverage", "lines.json"),
        ("run --shrink", "hunted/deer.txt"),
        ("hunt --runs 1", "hunt.md"),
        ("hunt --runs 1", "hunted/points/notes.md"),
        ("mutate", "mutate/matrix.md"),
        ("mutate --controls", "mutate/controls/notes.md"),
    ],
)
def test_a_file_in_the_way_stops_the_command(demo, planc, command, name):
    path = put(name)
    done = planc(*command.split())

    assert (done.status, path.read_text()) == (2, MINE)
    assert f"would replace `{path}`" in done.err
    assert ("planc.yaml" if "hunt" in name else "--reports DIR") in done.err
    left = {each.name for each in Path("reports").rglob("*") if each.is_file()}
    assert left - {listing.LOCK} == {path.name}


@pytest.mark.only_on("Linux")
def test_the_runner_image_replaces_only_a_runner_image(project, planc):
    (archive := Path("planc-image.tar")).write_text(MINE)
    done = planc("kubernetes", "image", "--image", "planc:1")

    assert (done.status, archive.read_text()) == (2, MINE)
    assert "--output FILE" in done.err
    builder._write(archive, "planc:1", [])
    assert builder._is_runner_image(archive)


def test_bare_pytest_stops_too(project):
    path = put("summary.md")
    done = launch.pytest("plans")

    assert (done.returncode, path.read_text()) == (2, MINE)
    assert "--planc-reports DIR" in done.stdout + done.stderr


def test_neither_an_error_in_a_plan_nor_rendering_replaces_a_page(project, planc):
    path = put("index.html")
    Path("plans/small.plan").write_text('plan "x"\nscenario "s" { wait }\n')

    assert planc("run").status == 1
    assert render_again(["reports"]) == 2
    assert (os.listdir("reports"), path.read_text()) == ([path.name], MINE)


def test_files_that_are_added_or_edited_later_survive(project, planc):
    assert planc("run").status == 0
    for name in ("index.html", "summary.json", "gates.json", f"{SCENARIO}/notes.txt"):
        path = put(name)
        assert (planc("run").status, path.read_text()) == (2, MINE)
        path.unlink()
    beside = [put("notes.md"), put("small/notes.md"), put("hunt.md")]
    put(f"{SCENARIO}/.DS_Store")

    assert launch.pytest("plans").returncode == 0
    assert render_again(["reports"]) == 0
    assert planc("run", "--lf").status == 0
    assert [each.read_text() for each in beside] == [MINE] * 3
    assert {e for e in seen_by_git() if e.startswith((".planc", "reports"))} == {*map(str, beside)}


def test_a_copied_report_is_still_planc_s_with_or_without_its_hidden_files(project, planc):
    assert planc("run").status == 0
    for name, ignored in (("whole", ()), ("artifact", (".*",))):
        ignore = shutil.ignore_patterns(*ignored)
        shutil.copytree("reports", name, ignore=ignore, copy_function=shutil.copy)
        claim_for_run(Path(name), outputs_of_run(["small"]))
    shutil.copytree(Path("reports", SCENARIO), Path("reports", f"{SCENARIO}-kept"))
    with pytest.raises(CannotRun, match="test_this_is_so-kept"):
        claim_for_run(Path("reports"), outputs_of_run(["small"]))


def test_the_report_of_another_host_may_be_unpacked_over_one_s_own(project, planc):
    assert planc("run", "--seed", "1").status == 0
    assert planc("run", "--seed", "2", "-k", "moment", "--reports", "artifact").status == 0
    shutil.copy("reports/run.json", "artifact")
    shutil.copytree("artifact", "reports", ignore=shutil.ignore_patterns(".*"), dirs_exist_ok=True)

    assert planc("run").status == 0


def test_what_a_killed_run_has_left_is_replaced(project, planc):
    claim_for_run(Path("reports"), outputs_of_run(["small"]))
    listing.announce(Path("reports", SCENARIO, "events.jsonl"))
    left = put(f"{SCENARIO}/events.jsonl")

    assert planc("run").status == 0
    assert left.read_text() != MINE


def run_until_killed(planc, monkeypatch):
    """Leave what a run leaves that is killed just before its end."""
    with monkeypatch.context() as patch:
        patch.setattr("planc_host.report_dir_lock.record", lambda _: None)
        assert planc("run").status == 0
    claim_for_run(Path("reports"), outputs_of_run(["small"]))


@pytest.mark.parametrize("has_ended", [False, True], ids=["after a kill", "during a run"])
def test_a_file_that_is_added_to_claimed_results_survives(project, planc, monkeypatch, has_ended):
    run_until_killed(planc, monkeypatch)
    names = (f"{SCENARIO}/notes.txt", f"{SCENARIO}/logs/notes.log", "small/scenarios/list.txt")
    paths = [put(name) for name in (*names, f"{SCENARIO}/mine/notes.txt")]
    if has_ended:
        claims.record(Path("reports"))

    while paths:
        done = planc("run")
        assert (done.status, {each.read_text() for each in paths}) == (2, {MINE})
        (named,) = (each for each in paths if f"would replace `{each}`" in done.err)
        named.unlink()
        paths.remove(named)
    assert planc("run").status == 0


@pytest.mark.parametrize("keep", [shutil.copytree, shutil.move])
def test_a_scenario_that_is_kept_after_a_kill_survives(project, planc, monkeypatch, keep):
    run_until_killed(planc, monkeypatch)
    keep(Path("reports", SCENARIO), kept := Path("reports", f"{SCENARIO}-kept"))

    assert planc("run").status == 2
    assert (kept / "summary.json").is_file()


def test_a_file_in_the_folder_of_a_running_scenario_stays_there(project):
    claim_for_run(Path("reports"), outputs_of_run(["small"]))
    folders = RunFolders(Path("reports", SCENARIO))
    folders.begin("stress")
    note = put(f"{SCENARIO}/notes.txt")

    folders.keep(folders.begin("declared"), {})

    assert note.read_text() == MINE


@pytest.mark.parametrize(
    "stored",
    sorted(RELEASES.glob("*/stored/*_reports")),
    ids=lambda each: f"{each.parts[-3]}-{each.name}",
)
def test_the_reports_of_each_release_are_planc_s(tmp_path, stored):
    reports = Path(shutil.copytree(stored, tmp_path / "reports"))
    plans = [each.relative_to(reports).as_posix() for each in plan_folders(reports)]
    claim_for_run(reports, [*outputs_of_run(plans), report_outputs.MEASURED_LINES])

    assert f"/{plans[0]}/scenarios\n" in (reports / ".gitignore").read_text()


def test_a_database_and_a_gitignore_of_the_user_stay(project, planc):
    ignore, database = put(".gitignore"), Path("reports/trends.sqlite")
    with closing(sqlite3.connect(database)) as connection:
        connection.execute("CREATE TABLE sales (amount)")
    before = database.read_bytes()

    assert planc("run").status == 0
    assert "trends.sqlite is not planc's" in Path("reports/summary.json").read_text()
    assert (database.read_bytes(), ignore.read_text()) == (before, MINE)


@pytest.mark.parametrize("start", [("planc", "run"), ("pytest",)], ids=" ".join)
def test_a_run_leaves_nothing_to_commit(demo, start):
    before = seen_by_git()

    assert launch.module(*start).returncode == 0
    assert list(Path("generated").rglob("*.pyc"))
    assert seen_by_git() == before


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_a_signal_after_the_last_verdict_waits_for_the_reports(project, planc, monkeypatch, number):
    analyze = RunReports.analyze

    def signalled(*arguments):
        signal.raise_signal(number)
        analyze(*arguments)

    monkeypatch.setattr(RunReports, "analyze", signalled)

    assert planc("run").status == 0
    assert Path("reports/index.html").is_file()


def test_bare_pytest_writes_its_reports_after_such_a_signal(project):
    Path("conftest.py").write_text(
        "import pytest, signal\n"
        "@pytest.fixture(scope='session', autouse=True)\n"
        "def signalled():\n"
        "    yield\n"
        "    signal.raise_signal(signal.SIGTERM)\n"
    )

    assert launch.pytest("plans").returncode == 0
    assert Path("reports/index.html").is_file()


def test_an_interrupted_compilation_leaves_only_modules(project, planc, monkeypatch):
    def signalled(path):
        if path.endswith("test_small.py"):
            signal.raise_signal(signal.SIGTERM)

    monkeypatch.setattr("planc.pipeline.generated_module_writer.remove_bytecode", signalled)

    assert planc("compile").status == 2
    assert sorted(os.listdir("generated")) == ["conftest.py", "test_small.py"]


@pytest.mark.only_on("Linux")
@pytest.mark.parametrize(
    ("command", "closed", "status"),
    [("run", "<&- >&- 2>&-", 0), ("list", ">&-", 0), ("show missing.plan", ">&-", 2)],
)
def test_a_missing_standard_stream_is_no_error(project, command, closed, status):
    script = f'exec "$0" -m planc {command} {closed}'
    done = subprocess.run(["sh", "-c", script, sys.executable], capture_output=True, text=True)

    assert done.returncode == status
    assert "Traceback" not in done.stderr
    assert not list(Path().glob(".planc/crash-*"))
