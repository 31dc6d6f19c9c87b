"""Every selected scenario has one result in every output, whatever pytest did with it."""

import json
import re
from collections import Counter
from xml.etree import ElementTree

import pytest
from tests.commands.cli.test_run import gone
from tests.execution.pytest_sessions.pytest_events import CONFTEST, JUNIT, VERDICTS
from tests.execution.pytest_sessions.repository import Repository, junit_results, plan_text

from planc_host.written_files.listing import announce
from planc_runtime.results.report_outputs import pages_of, replacing_outputs

pytestmark = pytest.mark.process

RUN, PYTEST = "planc run plans/up.plan", "pytest plans/up.plan"


def nightly(*values: object) -> object:
    return pytest.param(*values, marks=pytest.mark.nightly)


def check(
    repository: Repository, command: str, rows: list[tuple[str, bool, str]], status: int
) -> str:
    """Run one scenario for each row of tags, truth of its check and expected verdict."""
    plan = 'plan "Events"\nlet one = 1\n' + "".join(
        f'scenario "s{n}" {{\n  tags {tags}\n  expect one == {2 - holds}\n}}\n'
        for n, (tags, holds, _) in enumerate(rows)
    )
    repository.write({"plans/up.plan": plan, "conftest.py": CONFTEST})
    done = repository.start(*command.split())
    expected = sorted((f"s{n}", row[2]) for n, row in enumerate(rows))
    assert done.returncode == status, done.stdout
    assert stored(repository) == expected, done.stdout
    cases = junit_results(repository.root / "reports/up/junit.xml")
    assert cases == [(title, JUNIT[verdict]) for title, verdict in expected]
    if command.startswith("planc"):
        table = set(re.findall(r"(\w+) +up\.plan:\d+  (s\d+) \(\d+\.\d s\)", done.stdout))
        assert sorted(row[::-1] for row in table) == [e for e in expected if e[1] != "did not run"]
        for verdict, count in Counter(row[2] for row in rows).items():
            assert re.search(rf"\b{count} {verdict}.* on sim", done.stdout), done.stdout
    return done.stdout


def stored(repository: Repository) -> list[tuple[str, str]]:
    run = json.loads((repository.root / "reports/summary.json").read_text())
    found = [(each["title"], each["verdict"]) for p in run["plans"] for each in p["scenarios"]]
    return sorted(found + [(each["title"], "did not run") for each in run["did_not_run"]])


@pytest.mark.parametrize("command", [RUN, f"{PYTEST} -n1", nightly(PYTEST), nightly(f"{RUN} -n2")])
@pytest.mark.sampled(1)
def test_events_in_one_test(repository: Repository, command: str) -> None:
    rows = [("death", True, "error")] * ("-n" in command)
    rows += [(tags, ok, VERDICTS[tags][not ok]) for tags in VERDICTS for ok in (True, False)]

    check(repository, command, rows, 1)

    cases = ElementTree.parse(repository.root / "reports/up/junit.xml").iter("testcase")
    for (tags, holds, _), case in zip(rows, cases, strict=True):
        if holds and tags not in ("death", "nothing", "skip", "xfail", "rerun", "hang"):
            assert b"the reason" in ElementTree.tostring(case), tags


@pytest.mark.parametrize(
    ("command", "event", "cause"),
    [
        (RUN, "sigkill", "pytest was killed by SIGKILL"),
        (RUN, "death", "pytest ended abruptly (exit status 0)"),
        (PYTEST, "exit", "before all selected scenarios had run"),
        nightly(RUN, "sigint", "the run was interrupted"),
        nightly(RUN, "exit", "`pytest.exit` ended the run: the reason"),
        nightly(PYTEST, "sigint", "KeyboardInterrupt"),
        nightly(f"{RUN} -- -n1", "sigint", "the run was interrupted"),
        nightly(f"{RUN} -- -n1", "exit", "pytest could not run"),
    ],
)
def test_events_that_end_the_run(
    repository: Repository, command: str, event: str, cause: str
) -> None:
    rows = [("a", True, "passed"), (event, True, "interrupted"), ("a", True, "did not run")]
    assert cause in check(repository, command, rows, 2)


@pytest.mark.nightly
@pytest.mark.parametrize("command", [f"{RUN} -x", f"{PYTEST} --maxfail=1", f"{RUN} -x -- -n1"])
def test_stopping_at_the_first_error(repository: Repository, command: str) -> None:
    rows = [("strict", False, "xfailed"), ("bad_setup", True, "error"), ("a", True, "did not run")]
    check(repository, command, rows, 1)


@pytest.mark.parametrize(
    ("options", "action", "verdict", "status"),
    [
        ("", "skip", "skipped", 0),
        nightly("plans/up.plan", "skip", "skipped", 4),
        nightly("-n2", "skip", "skipped", 0),
        nightly("-n2", "fail", "error", 1),
        nightly("-- --continue-on-collection-errors", "fail", "error", 1),
    ],
)
def test_a_module_that_is_not_collected(
    repository: Repository, options: str, action: str, verdict: str, status: int
) -> None:
    hook = (
        "import pytest\ndef pytest_generate_tests(metafunc):\n"
        f"    if 'test_up' in metafunc.definition.nodeid: pytest.{action}('the reason')\n"
    )
    repository.write({"conftest.py": hook, "plans/down.plan": plan_text(1)})
    with replacing_outputs(repository.root / "reports", [pages_of("up")]):
        announce(repository.root / "reports/up/junit.xml")
        repository.write({"reports/up/junit.xml": "the verdict of an earlier run"})

    done = repository.start("planc", "run", *options.split())

    assert done.returncode == status, done.stdout
    assert stored(repository).count(("it is known", verdict)) == 1
    assert "the reason" in (repository.root / "reports/up/junit.xml").read_text()


@pytest.mark.nightly
@pytest.mark.parametrize("name", ["SIGKILL", "SIGINT"])
def test_a_signal_to_the_controller_of_a_busy_worker(repository: Repository, name: str) -> None:
    code = (
        "import os, pathlib, signal\nfrom planc_host.forked_call import in_parent\ndef now():\n"
        "    in_parent(pathlib.Path('worker').write_text, str(in_parent(os.getpid)))\n"
        f"    in_parent(os.kill, in_parent(os.getppid), signal.{name})\n    signal.pause()\n"
    )
    plan = plan_text(1).replace("  expect", '  python "stop:now"()\n  expect')
    repository.write({"plans/stop.py": code, "plans/up.plan": plan})

    done = repository.start("planc", "run", "--", "-n1")

    assert gone(int((repository.root / "worker").read_text()), within=0)
    assert (done.returncode, stored(repository)) == (2, [("it is known", "interrupted")])
    [summary] = repository.root.glob("reports/up/scenarios/*/summary.json")
    assert ("killed by SIGKILL" in summary.read_text()) == (name == "SIGKILL")


def test_a_fixture_reveals_no_secret(repository: Repository, monkeypatch) -> None:
    monkeypatch.setenv("SHOP_KEY", "zq9-private")
    client = 'client c over http { get() GET "/" header X-Key "{env.SHOP_KEY}" }'
    fixture = "def key(): print(key := os.environ['SHOP_KEY']); raise KeyError(key)"
    repository.write(
        {
            "plans/up.plan": f'plan "P"\n{client}\nlet one = 1\nscenario "s" {{ expect one == 1 }}',
            "conftest.py": f"import os, pytest\n@pytest.fixture(autouse=True)\n{fixture}",
        }
    )
    output = repository.start(*PYTEST.split()).stdout
    assert "KeyError: '***" in output
    assert "zq9" not in output
