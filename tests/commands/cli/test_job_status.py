"""The exit status and the reports of jobs whose runs are cut off and repeated."""

import json
import os
import pty
import signal
import subprocess
import sys
from pathlib import Path
from random import Random

import pytest

from planc.cli.main import main
from planc_host.atomic_files import write_atomically
from planc_host.report_dir_lock import ReportDir
from planc_runtime.results.report_outputs import MUTATE, replacing_outputs

pytestmark = pytest.mark.process

WORLD = """
import os
import signal
import time

from planc_host.forked_call import in_parent


def note(line):
    # The simulation's own writes are discarded.
    code = "with open(path, 'a') as notes: print(line, file=notes)"
    in_parent(exec, code, {"path": os.environ["NOTES"], "line": line})


def visit(name):
    event = os.environ.get(f"AT_{name}", "pass")
    note(f"{name} {event}")
    if event.startswith("SIG"):
        os.kill(int(os.environ["PLANC"]), getattr(signal, event))
        if event == "SIGKILL":
            in_parent(os.kill, in_parent(os.getpid), signal.SIGKILL)
        time.sleep(120)
    return event == "pass"
"""
SCENARIO = 'scenario "{0}" {{\n  tags {1}\n  expect python "world:visit"("{0}")\n}}\n'
PLANS = {"one": {"a": "quick", "b": "slow"}, "two": {"c": "quick", "d": "slow"}}
NAMES = "abcd"
MISSING = """plan "Missing"
service store {
  command "store"
  needs binary store from path "bin/missing"
}
scenario "unavailable" { restart store }
"""
OPTIONS = ([], [], ["-x"], ["--phases", "quick"])
EVENTS = ("fail", "fail", "SIGINT", "SIGTERM", "SIGHUP", "SIGKILL", "closed output")


@pytest.fixture
def notes(tmp_path, monkeypatch):
    """Enter a project, and return the file in which its scenarios note what they did."""
    (tmp_path / "project/plans").mkdir(parents=True)
    monkeypatch.chdir(tmp_path / "project")
    monkeypatch.setenv("NOTES", str(tmp_path / "notes"))
    Path("planc.yaml").write_text("plans: plans\ngates:\n  unavailable-rate: 0%\n")
    Path("plans/world.py").write_text(WORLD)
    for plan, tags in PLANS.items():
        scenarios = "".join(SCENARIO.format(*each) for each in tags.items())
        Path(f"plans/{plan}.plan").write_text(f'plan "{plan}"\n{scenarios}')
    (tmp_path / "notes").touch()
    return tmp_path / "notes"


def start(*arguments, stdout=subprocess.DEVNULL, **variables):
    command = ["sh", "-c", 'PLANC=$$ exec "$@"', "sh", sys.executable, "-m", "planc", *arguments]
    return subprocess.Popen(command, stdout=stdout, stderr=stdout, env=os.environ | variables)


def with_closed_output(*arguments):
    read_end, write_end = os.pipe()
    os.close(read_end)
    with open(write_end, "wb") as pipe:
        return start(*arguments, stdout=pipe).wait()


def says_passed():
    page, summary = Path("reports/index.html"), Path("reports/summary.json")
    return (page.exists() and "<title>planc: passed" in page.read_text()) or (
        summary.exists() and json.loads(summary.read_text())["verdict"] == "passed"
    )


@pytest.mark.parametrize("seed", range(3))
def test_the_status_is_0_only_if_the_whole_job_has_passed(notes, seed):
    draw, fails_gate = Random(seed), seed % 3 == 2
    if fails_gate:
        Path("plans/missing.plan").write_text(MISSING)
    for step in range(7):
        arguments = ["run", "-n", "1", *draw.choice(OPTIONS)]
        if step and draw.random() < 0.75:
            arguments.append("--lf")
        else:
            notes.write_text("")
        event, place = draw.choice(EVENTS), draw.choice(NAMES)
        if event == "closed output":
            status = with_closed_output(*arguments)
            assert status != 0
        else:
            status = start(*arguments, **{f"AT_{place}": event}).wait()
        while (lock := ReportDir.alone(Path("reports"))) is None:
            pass  # The session of a killed command is still ending.
        with lock:
            latest = dict(line.split() for line in notes.read_text().splitlines())
            has_passed = latest == dict.fromkeys(NAMES, "pass")
            assert status != 0 or (has_passed and not fails_gate), (step, arguments, latest)
            assert has_passed or not says_passed(), (step, arguments, latest)
    assert start("run", "--lf").wait() == int(fails_gate)
    latest = dict(line.split() for line in notes.read_text().splitlines())
    assert latest == dict.fromkeys(NAMES, "pass")


@pytest.mark.cold
def test_a_run_that_is_killed_before_its_first_scenario_leaves_no_pass(notes):
    assert start("run").wait() == 0
    Path("conftest.py").write_text(
        "import os\n"
        "def pytest_collection():\n"
        "    os.kill(int(os.environ['PLANC']), 9)\n"
        "    os._exit(1)\n"
    )
    assert start("run").wait() == -9
    assert not [each for each in Path("reports").rglob("*") if each.suffix in (".html", ".xml")]
    assert not says_passed()


@pytest.mark.parametrize(
    ("arguments", "status"), [(["list"], 0), (["check", "wrong.plan"], 1), (["run", "--help"], 0)]
)
def test_a_closed_pipe_does_not_change_the_status_of_other_verbs(notes, arguments, status):
    Path("wrong.plan").write_text('plan "x"\nscenario "s" { wait }\n')
    assert with_closed_output(*arguments) == status


def test_a_mutation_run_that_is_cut_off_leaves_no_earlier_matrix(tmp_path, monkeypatch, planc):
    planc("init", str(tmp_path / "demo"))
    monkeypatch.chdir(tmp_path / "demo")
    with replacing_outputs(Path("reports"), [MUTATE]):
        Path("reports/mutate").mkdir()
        write_atomically(Path("reports/mutate/junit.xml"), "<testsuites/>")
    assert with_closed_output("mutate") == 2
    assert not Path("reports/mutate/junit.xml").exists()


def test_a_hunt_with_a_closed_output_is_not_inconclusive(tmp_path, monkeypatch, planc):
    planc("init", str(tmp_path / "demo"))
    monkeypatch.chdir(tmp_path / "demo")
    assert with_closed_output("hunt", "--runs", "2") == 2


def test_an_interrupt_that_no_verb_handles_has_the_status_2(monkeypatch):
    def interrupt(_arguments):
        raise KeyboardInterrupt

    monkeypatch.setattr("planc.cli.main._dispatch", interrupt)
    assert main(["init"]) == 2


SLOW = """plan "Slow"
scenario "quick" { expect count("a") == 1 }
scenario "slow" {
  python "world:note"("created")
  wait 100s
  after scenario {
    wait 1s
    python "world:note"("removed")
  }
}
"""


@pytest.mark.realtime
@pytest.mark.parametrize("reader", ["pipe", "terminal"])
def test_the_clean_up_ends_when_a_signal_closes_the_output_too(notes, reader):
    """This is Ctrl-C on `planc run | tee log`, and the closing of a terminal."""
    Path("plans/slow.plan").write_text(SLOW)
    os.mkfifo(fifo := notes.with_name("fifo"))
    ours, theirs = os.pipe() if reader == "pipe" else pty.openpty()
    with open(fifo, "r+b", buffering=0) as noted:
        run = start("run", "plans/slow.plan", "--on", "local", "-n", "1", stdout=theirs, NOTES=fifo)
        os.close(theirs)
        assert noted.readline() == b"created\n"
        run.send_signal(signal.SIGINT if reader == "pipe" else signal.SIGHUP)
        os.close(ours)
        assert run.wait() == 2
        os.set_blocking(noted.fileno(), False)
        assert noted.read() == b"removed\n"
    assert 'type="interrupted"' in Path("reports/slow/junit.xml").read_text()
