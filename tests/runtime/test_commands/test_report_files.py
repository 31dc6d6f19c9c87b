"""Which files count as the reports of an execution, with real processes and no cluster."""

import asyncio
import shutil
import subprocess
import sys
from contextlib import closing
from pathlib import Path
from tempfile import mkdtemp

import pytest

from planc_runtime.suites import launcher, turns
from planc_runtime.suites.reports import Reports

pytestmark = [pytest.mark.system, pytest.mark.only_on("Linux")]
SH = shutil.which("sh")


def report(*names, time=""):
    cases = (
        f'<testcase name="{e}" time="{time}">{"<failure/>" * e.startswith("bad")}</testcase>'
        for e in names
    )
    return f"<testsuite>{''.join(cases)}</testsuite>"


class Command:
    """A workload of one scenario. `$GOOD` and `$BAD` are reports with one test."""

    def __init__(self, root, script="", program=SH, run="1"):
        self.root, self.script, self.program = root, script, program
        self.reports = Reports(root, "tests", run)

    async def prepare(self):
        parent = self.root / "reports/shop/scenarios/s"
        parent.mkdir(parents=True, exist_ok=True)
        self.junit = Path(mkdtemp(prefix=".suite-", dir=parent), "junit.xml")
        arguments = ["-c", self.script.replace("{junit}", str(self.junit))]
        self.arguments = await self.reports.prepare(self.program, arguments, self.junit)

    def finish(self):
        settings = self.root, self.junit.with_name("output"), ""
        argv = [sys.executable, "-S", launcher.__file__, *settings, SH, *self.arguments]
        with closing(self.reports):
            return self.reports.read(subprocess.run(argv).returncode)

    def __call__(self):
        asyncio.run(self.prepare())
        return self.finish()


@pytest.fixture
def root(tmp_path, monkeypatch):
    monkeypatch.setenv("GOOD", report("good"))
    monkeypatch.setenv("BAD", report("bad"))
    monkeypatch.setattr(turns, "_POLL_INTERVAL", 0.001)
    (tmp_path / "target/surefire-reports").mkdir(parents=True)
    (tmp_path / "target/surefire-reports/TEST-stale.xml").write_text(report("bad and stale"))
    return tmp_path


COPIED = "until test -s $(dirname {junit})/versions/%d-000; do :; done"


@pytest.mark.parametrize(
    "script",
    [
        "echo $GOOD >a.xml; echo $BAD >b.xml",
        "echo $GOOD >{junit}; echo $BAD >b.xml",
        "echo $GOOD >{junit}; echo $BAD >{junit}.2",
        "mkdir {junit}; cd {junit}; echo $GOOD >a.xml; echo $BAD >b.xml",
        "cd target/surefire-reports; echo $GOOD >TEST-a.xml; echo $BAD >TEST-b.xml",
        "cd reports; echo $GOOD >a.xml; echo $BAD >'b c.xml'",
        "mkdir -p .out; cd .out; echo $GOOD >a.xml; echo $BAD >b.xml",
        "echo $BAD >>{junit}; echo $GOOD >>{junit}",
        f"echo $BAD >{{junit}}; {COPIED % 0}; echo $GOOD >{{junit}}",
        f"echo $BAD >a.xml; {COPIED % 1}; echo $GOOD >a.xml",
        "echo $GOOD >a.xml; echo $BAD >b.xml; echo '<coverage/>' >c.xml",
    ],
)
def test_every_report_of_an_execution_counts_and_no_other(root, script):
    command = Command(root, script)
    for found in (command(), command()):
        assert (found.passed, [*found.failed]) == ({"good"}, ["bad"])


def test_the_reports_of_planc_and_of_dependencies_do_not_count(root):
    folders = "reports/shop node_modules/a"
    script = f"for e in {folders}; do mkdir -p $e; echo $BAD >$e/junit.xml; done"
    assert Command(root, script)() is None


def test_a_report_that_grows_counts_once(root):
    script = f"echo $GOOD >{{junit}}; {COPIED % 0}; echo '{report('good', 'more')}' >{{junit}}"
    assert Command(root, script)().passed == {"good", "more"}


@pytest.mark.parametrize(
    ("old", "new", "failed", "has_doubt"),
    [
        (report("bad", time="0.1"), report("bad", "good", time="0.1"), [], False),
        (report("bad"), report("bad", "good"), [], True),
        (report("bad"), report("bad", "bad"), ["bad"], False),
        (report("bad"), report("bad"), ["bad"], False),
        (report("bad", time="0.1"), report("bad", "good", time="0.2"), ["bad"], False),
        (report("bad")[:-5], report("good"), [], False),
    ],
)
def test_old_results_in_a_file_do_not_count(root, old, new, failed, has_doubt):
    (root / "results.xml").write_text(old)
    (root / "new").write_text(new)
    found = Command(root, "cat new >results.xml")()
    assert ([*found.failed], bool(found.doubt)) == (failed, has_doubt)


def test_a_report_that_the_command_only_reads_keeps_its_path(root):
    (root / "recorded.xml").write_text(report("good"))
    command = Command(root, "cp recorded.xml {junit}")
    assert command().passed == command().passed == {"good"}


def test_a_broken_report_is_a_failure(root):
    found = Command(root, "cd target; echo '<testsuite><testc' >a.xml")()
    assert found.unloaded == {*found.failed} == {"the JUnit report"}


@pytest.mark.parametrize(
    ("names", "program", "is_excused"),
    [("", sys.executable, True), ("", SH, False), ("bad2", sys.executable, False)],
)
def test_a_status_that_may_be_lost_excuses_nothing(root, names, program, is_excused):
    text = report("bad", *names.split()).replace(
        "</testsuite>", '<testcase name="bad"/></testsuite>'
    )
    found = Command(root, f"echo '{text}' >{{junit}}", program)()
    assert ("bad" in found.repeated, "bad" in found.failed) == (is_excused, not is_excused)


@pytest.fixture
def processes(monkeypatch):
    """Let each turn behave like that of another process."""
    monkeypatch.setattr(turns.Turn, "_sibling", lambda _: None)


async def must_wait(first, second):
    """Return whether the second command waits for the first, and the reports of both."""
    await first.prepare()
    waiting = asyncio.create_task(second.prepare())
    await asyncio.sleep(0)
    has_waited, found = not waiting.done(), first.finish()
    await waiting
    return has_waited, found, second.finish()


@pytest.mark.usefixtures("processes")
def test_scenarios_take_turns_at_a_shared_report(root):
    commands = [Command(root, f"cd target; echo ${e} >a.xml") for e in ("BAD", "GOOD")]
    for _ in range(2):
        has_waited, bad, good = asyncio.run(must_wait(*commands))
        assert (has_waited, bad.passed, good.failed) == (True, set(), {})


@pytest.mark.usefixtures("processes")
def test_a_named_report_needs_a_turn_only_once_in_a_run(root):
    for expected in (True, False):
        commands = [Command(root, "echo $GOOD >a.xml") for _ in range(2)]
        has_waited, *found = asyncio.run(must_wait(*commands))
        assert (has_waited, [e.passed for e in found]) == (expected, [{"good"}] * 2)


@pytest.mark.usefixtures("processes")
def test_a_report_of_unknown_origin_neither_fails_nor_passes_a_command(root):
    scripts = ("cd target; echo $BAD >$(echo a.x)ml", "true")
    writer, other = (Command(root, each, sys.executable) for each in scripts)
    has_waited, *found = asyncio.run(must_wait(writer, other))
    assert not has_waited
    assert all(each.doubt and not each.failed for each in found)
    has_waited, bad, nothing = asyncio.run(must_wait(writer, other))
    assert (has_waited, [*bad.failed], nothing) == (True, ["bad"], None)


def test_the_commands_of_one_scenario_do_not_wait_for_each_other(root):
    assert not asyncio.run(must_wait(Command(root, "true"), Command(root, ":")))[0]
