"""Rounds in one cluster: late failures, hangs, and waits for a node that has exited."""

import re
from dataclasses import replace
from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc

from planc.hunt.incidents.opening_rounds import EpisodeOutcome
from planc.hunt.plans.plan_printer import print_plan
from planc.hunt.plans.syntax_node_helpers import GENERATED, name
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.schedules.fault_schedule import ScheduledFault
from planc.hunt.trials.trial import Episode, Trial
from planc.hunt.trials.trial_executor import local_executor
from planc.hunt.trials.trial_result import TrialResult
from planc.project.project import Project
from planc.syntax import nodes as n
from planc.vocabulary.incidents import RESTART
from planc_runtime.results.summary import ScenarioSummary
from planc_vocabulary.result_kinds import ResultKind

pytestmark = pytest.mark.process

NODE = """
import asyncio, json, os

async def main(node):
    bugs, items = os.environ["BUGS"].split(), node.data / "items"
    items.touch()
    known = items.read_text().split()
    if known and "exits" in bugs:
        raise SystemExit(3)

    if known and "fails_once" in bugs and not (mark := node.data / "failed").exists():
        mark.touch()
        raise SystemExit(3)

    def add(item):
        with items.open("a") as file:
            file.write(item + "\\n")

    if known and "redelivers" in bugs:
        asyncio.get_running_loop().call_later(8, add, known[-1])

    async def handle(reader, writer):
        try:
            while request := await reader.readuntil(b"\\r\\n\\r\\n"):
                if item := request.split()[1][1:].decode():
                    add(item)
                elif known and "hangs" in bugs:
                    await asyncio.Event().wait()
                body = json.dumps(items.read_text().split()).encode()
                head = b"HTTP/1.1 200 OK\\r\\nContent-Length: %d\\r\\n\\r\\n" % len(body)
                writer.write(head + body)
        except (asyncio.IncompleteReadError, ConnectionError):
            writer.close()

    await (await asyncio.start_server(handle, node.address, node.ports["http"])).serve_forever()
"""
DECLARATIONS = """plan "p"
service list {
  python "node:main"
  env    BUGS = "DEFECTS"
  ports  http 8000
}
cluster web { nodes 1 of list as app }
cluster other { nodes 1 of list as spare_list }
client site over http on port http {
  submit(v) POST "/{v}"
  timeout 1s
}
client results over http on port http {
  items() GET "/" returns json
  timeout 1s
}
workload traffic on web {
  client site
  rate   5/s
}
"""
ONCE = "expect every acknowledged site.submit appears exactly once in call results.items() on web"


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").write_text("backend: sim\n")
    Path("plans/node.py").write_text(NODE)


def write(bugs: str, body: str) -> None:
    scenario = f'scenario "s" {{\n  stress off\n  {body}\n}}\n'
    Path("plans/p.plan").write_text(DECLARATIONS.replace("DEFECTS", bugs) + scenario)


def in_rounds(bugs: str, *faults: str, check: str = f"{ONCE} within 10s") -> Trial:
    """Return a trial with one round of load for each fault, such as "pause app"."""
    write(bugs, f"run traffic for 2s\n  {check}")
    [base] = load_base_scenarios(Project.find(), ["plans/p.plan"], "sim")
    rounds = []
    for kind, node in map(str.split, faults):
        schedule = (ScheduledFault(1000, 300, (n.Fault(GENERATED, kind, (name(node),)),)),)
        episode = Episode(RESTART, "web")
        rounds.append(Trial(base, schedule, 3000, 1, episode=episode))
    return replace(rounds[-1], earlier=tuple(rounds[:-1]), reports_rounds=True)


def run(trial: Trial) -> TrialResult:
    with local_executor(Project.find()) as executor:
        return executor.run(trial)


def outcomes(result: TrialResult) -> list[str]:
    return [each.outcome.value for each in result.rounds]


def only_summary() -> ScenarioSummary:
    [path] = Path("reports").glob("**/scenarios/*/summary.json")
    return ScenarioSummary.read(path.parent)


def test_a_late_duplicate_fails_the_round_that_caused_it_and_ends_the_run() -> None:
    result = run(in_rounds("redelivers", "pause app", "restart app", *["pause app"] * 12))

    assert [each.symptom for each in result.violations] == ["duplicated"]
    assert result.failed_round == 1
    assert 3 < len(result.rounds) < 14
    assert set(outcomes(result)) == {"FAILED", "not tried"}


def test_the_last_round_is_watched_and_its_saved_plan_does_the_same(planc: Planc) -> None:
    trial = in_rounds("redelivers", "pause app", "restart app")
    result = run(trial)
    assert outcomes(result) == ["not tried", "FAILED"]

    Path("plans/p.plan").write_text(print_plan(trial))
    planc("run", "plans/p.plan")
    summary = only_summary()
    assert summary.verdict == "failed"
    assert [e.start for e in summary.faults] == pytest.approx([e.start for e in result.faults])


@pytest.mark.parametrize(("bugs", "exits"), [("fails_once redelivers", 1), ("exits", 2)])
def test_an_exit_under_a_fault_hides_no_later_failure(planc: Planc, bugs: str, exits: int) -> None:
    outage = "pause other\n crash app for 100ms\n wait 1s\n resume other"
    again = "when not app.running { start app }\n eventually within 5s ready(web)"
    load = "tags in-rounds\n run traffic for 2s"
    write(bugs, f"{load}\n {outage}\n {again}\n {ONCE} within 10s\n heal")
    planc("run", "plans/p.plan")

    summary = only_summary()
    assert len(summary.exits) == exits
    assert ("duplicated" in [each.symptom for each in summary.expectations]) == (exits == 1)


def test_a_round_passes_only_when_its_bound_has_passed() -> None:
    result = run(in_rounds("exits", *["pause app"] * 30, "crash app", "pause app"))

    [violation], [exited] = result.violations, result.exits
    assert (violation.kind, violation.node) == (ResultKind.UNEXPECTED_EXIT, "app")
    assert result.faults[-1].start < exited.started <= exited.at
    assert outcomes(result)[:2] == ["passed", "passed"]
    assert outcomes(result)[-3:] == ["not tried", "not tried", "FAILED"]
    assert len(result.rounds) == 31


def test_a_healthy_service_passes_every_round_also_in_a_saved_plan(planc: Planc) -> None:
    result = run(trial := in_rounds("", "restart app", "pause app", "crash app"))
    assert (result.verdict, outcomes(result)) == ("passed", ["passed"] * 3)

    Path("plans/p.plan").write_text(print_plan(trial))
    planc("run", "plans/p.plan")
    assert only_summary().verdict == "passed"


def test_at_least_once_leaves_nothing_open() -> None:
    check = ONCE.replace("exactly", "at least") + " within 10s"
    result = run(in_rounds("exits", "pause app", "crash app", check=check))
    assert [each.outcome for each in result.rounds] == [
        EpisodeOutcome.PASSED,
        EpisodeOutcome.FAILED,
    ]


@pytest.mark.parametrize(
    "check",
    [
        f"{ONCE} within 10s",
        "expect call results.items() on web agrees with call results.items() on app within 10s",
    ],
    ids=["appears", "agrees"],
)
def test_a_query_that_times_out_until_the_end_is_a_failure(check: str) -> None:
    result = run(in_rounds("hangs", "restart app", check=check))
    assert [each.kind for each in result.violations] == [ResultKind.NOT_SERVING]


@pytest.mark.parametrize("step", ["", "wait until call results.items() on web within 2s"])
def test_recovery_is_judged_before_a_fault_for_good_is_healed(planc: Planc, step: str) -> None:
    load = "run traffic for 3s { at 1s isolate app for good }"
    write("", f"tags in-rounds\n  {load}\n  {step}\n  heal")
    planc("run", "plans/p.plan")
    assert ResultKind.NOT_SERVING in [each.kind for each in only_summary().expectations]


@pytest.mark.realtime
def test_no_wait_outlasts_a_node_that_has_exited_for_good(planc: Planc) -> None:
    waits = [
        "eventually within 5min ready(web)",
        "eventually within 5min ready(other) and ready(web)",
        "eventually within 5min call results.items() on web",
        'eventually within 5min http GET "{url(app, http)}/"',
        "eventually within 5min app.running",
        f"{ONCE} within 5min",
        "expect call results.items() on web agrees with call results.items() on other within 5min",
    ]
    statements = [
        "timeout 2min",
        "run traffic for 500ms",
        "crash app for 10ms",
        "wait until app.exit == 3 within 1min",
        # A statement beside a wait may start the node.
        "together {\n eventually within 300ms ready(web)\n restart other for 1s\n }",
        *waits,
        "wait until ready(web) within 5min",
    ]
    write("exits", "\n  ".join(statements))
    planc("run", "plans/p.plan", "--on", "local")

    exited, beside, *ended = only_summary().expectations
    assert exited.kind is ResultKind.UNEXPECTED_EXIT
    assert beside.measured.startswith("not true after 0.3 s")
    assert [each.result for each in ended] == [*["failed"] * 5, *["inconclusive"] * 2, "failed"]
    for each in ended:
        assert re.search(r"ended early, because \S*app has exited, and nothing", each.measured)
