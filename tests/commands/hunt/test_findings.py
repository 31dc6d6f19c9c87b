"""What becomes of the failures of a hunt: one finding for each symptom, saved at once."""

import re
import shutil
from dataclasses import replace
from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc
from tests.commands.hunt.schedules import fault

from planc.hunt.findings.failure_confirmation import Confirmer
from planc.hunt.findings.failure_triage import Triage
from planc.hunt.findings.finding_store import FindingStore
from planc.hunt.incidents.opening import episodes
from planc.hunt.incidents.opening_rounds import EpisodeOutcome, Round
from planc.hunt.plans.plan_printer import print_plan
from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.scenarios.parameter_variation import resize_cluster, scale_workloads
from planc.hunt.schedules.fault_schedule import ScheduledFault
from planc.hunt.schedules.unresolved_schedules import UnresolvedSchedules
from planc.hunt.stats import HuntStats
from planc.hunt.trials.trial import FaultScript, PlanFile, Trial
from planc.hunt.trials.trial_executor import compile_plan
from planc.hunt.trials.trial_result import NOT_STARTED, TrialResult, TrialViolation
from planc.project.project import Project
from planc.source.load import from_text
from planc.syntax import parse
from planc.tools.format import format_source
from planc_runtime.results.fault_summary import FaultSummary
from planc_vocabulary.result_kinds import ResultKind
from planc_vocabulary.rolled_back import FileChange, RolledBack

SYSTEM = """library "s"
service s {
  command "server"
  ports   http 8000
}
client c over http on port http {
  read(k)     GET "/read/{k}" returns json.value
  write(k, v) GET "/write/{k}/{v}"
}
"""
PLAN = """plan "p"
use "plans/s.plan"
cluster store { nodes 5 of s }
workload traffic on store {
  client  c
  clients 4
  rate    20/s
}
scenario "s" {
  run traffic for 2s
  invariant eventually within 9s ready(store)
  expect history is linearizable
  expect no acknowledged write is lost
}
"""
LOST_FILE = RolledBack("wal", FileChange.WRITTEN)
PASSED = TrialResult("passed")
INJECTED = tuple(
    FaultSummary(name=kind, kind=kind, start=1, hold="installed", rolled_back=[LOST_FILE])
    for kind in ("crash", "lose_unsynced")
)
EXIT = TrialViolation("no node exits", "n1 exited", kind=ResultKind.UNEXPECTED_EXIT)
NOT_SERVING = TrialViolation("requests work again", "503", kind=ResultKind.NOT_SERVING)


def point(base: BaseScenario, verb: str, label: str) -> Trial:
    text = f'plan "p"\nscenario "s" {{\n  crash n1 before it {verb} "{label}" for 50ms\n}}\n'
    statements = parse(from_text(text, "point"))[0].declarations[0].body
    base = replace(base, sources={**base.sources, "point": text})
    script = FaultScript(during_load=statements)
    return Trial(base, (ScheduledFault(0, 0, statements),), 2000, 1, script=script)


class Hunt:
    """A triage whose runs follow a rule. By default, there is no time for any."""

    def __init__(self, rule=lambda *_: TrialResult(NOT_STARTED), *, is_real=True) -> None:
        project = Project.find()
        [self.base] = load_base_scenarios(project, ["plans/p.plan"], "local")
        ready, stale, lost = self.base.steps[-3:]
        self.unready = TrialViolation(
            "eventually ready", "no", ready, kind=ResultKind.MISSED_DEADLINE
        )
        self.stale = TrialViolation("expect history is linearizable", "a stale read", stale)
        self.lost = TrialViolation("expect no write is lost", "2 lost", lost, symptom="lost")
        self.stats, self.runs, self.shown, self.notices = HuntStats(), [], [], []

        def run(trial: Trial, plan: PlanFile | None) -> TrialResult:
            self.runs.append(trial)
            return rule(trial, plan)

        confirmer = Confirmer(run, FindingStore(project, None, "planc hunt"), not is_real)
        self.triage = Triage(confirmer, self.stats, UnresolvedSchedules(), self)

    def found(self, finding, report) -> None:
        assert not finding.plan.path or Path(finding.plan.path).is_file()
        self.shown.append(finding)

    def notice(self, text: str) -> None:
        self.notices.append(text)

    def episode(self, name: str, *earlier: str) -> Trial:
        trials = {e.episode.incident.name: e for e in episodes(self.base, (), "local")}
        return replace(trials[name], earlier=tuple(trials[each] for each in earlier))

    def schedule(self, *kinds: str) -> Trial:
        faults = (fault(500 * at, 300, kind, "n1") for at, kind in enumerate(kinds, 1))
        return Trial(self.base, tuple(faults), 3000, 1)

    def point(self, label: str) -> Trial:
        return point(self.base, "writes", label)

    def submit(self, trial: Trial, *violations: TrialViolation, rounds=(), **options) -> None:
        result = TrialResult("failed", violations, rounds=rounds, faults=INJECTED)
        self.triage.submit(trial, result, **options)

    def finish(self) -> list:
        while self.triage.confirm_next():
            pass
        return self.stats.findings


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").touch()
    Path("plans/s.plan").write_text(SYSTEM)
    Path("plans/p.plan").write_text(PLAN)


def files() -> list[Path]:
    return sorted(Path("plans/found").glob("*.plan"))


def titles(path: Path) -> list[str]:
    return re.findall(r'(?m)^scenario "(.*)"', path.read_text())


def mark(path: Path, pattern: str = r"^scenario .*", between: str = "\n  ") -> None:
    path.write_text(re.sub(f"(?m){pattern}", f'\\g<0>{between}xfail "BUG-7"', path.read_text()))


def kinds_of(trial: Trial) -> set[str]:
    return {e.statements[0].kind for each in (*trial.earlier, trial) for e in each.schedule}


def failing(*violations: TrialViolation) -> TrialResult:
    return TrialResult("failed", violations)


def test_a_failure_is_saved_as_it_ran_and_shown_before_any_other_run() -> None:
    hunt = Hunt()
    trial = hunt.episode("crashes", "restarts")

    hunt.submit(trial, hunt.unready)

    [path], [finding] = files(), hunt.shown
    assert (finding.plan.path, hunt.runs) == ("plans/found/store_is_ready_again.plan", [])

    def statements(text: str) -> list[str]:
        lines = text.partition("\nscenario ")[2].splitlines()[1:]
        return [each for each in lines if not each.startswith("  allow ")]

    as_it_ran = print_plan(trial, tags=["hunt-unconfirmed"])
    assert statements(path.read_text()) == statements(as_it_ran)


def test_a_finding_leads_with_its_simplest_scenario_and_says_nothing_twice() -> None:
    hunt = Hunt()
    hunt.submit(hunt.episode("crashes", "restarts"), hunt.lost)
    hunt.submit(hunt.schedule("pause", "isolate"), hunt.lost)
    hunt.submit(hunt.episode("restarts"), hunt.lost)

    [path] = files()
    text = path.read_text()
    comments = re.findall(r"(?m)^# .+", text)
    assert [each.removeprefix("no write is lost ") for each in titles(path)] == [
        "when store restarts",
        "despite a stall and a partition",
        "when store crashes after other incidents",
    ]
    assert len(set(comments)) == len(comments)
    assert "# Cause: store restarts; faults: restart" in comments
    assert (text.count("allow fixed-seed"), text.count("repeat 1 times")) == (1, 0)


def test_an_outage_is_one_symptom_and_absorbs_no_lost_data() -> None:
    hunt = Hunt()
    hunt.submit(hunt.episode("restarts"), hunt.unready, hunt.lost, NOT_SERVING)
    hunt.submit(hunt.episode("crashes"), NOT_SERVING)
    hunt.submit(hunt.episode("crashes"), hunt.unready)

    outage, loss = hunt.stats.findings
    assert outage.occasions == ("when store restarts", "when store crashes")
    assert (loss.violation, hunt.stats.duplicates, len(files())) == (hunt.lost, 1, 2)


def test_a_node_that_exits_and_does_not_start_is_one_finding() -> None:
    hunt = Hunt()
    not_started = TrialViolation("the nodes start after the fault", "no", concern="liveness")
    hunt.submit(hunt.point("wal"), not_started, EXIT)

    assert [each.violation for each in hunt.stats.findings] == [EXIT]


def test_a_late_failure_is_named_after_its_round_and_confirmed_with_it() -> None:
    hunt = Hunt(lambda e, _: failing(hunt.lost) if e.schedule else PASSED)
    rounds = (Round(EpisodeOutcome.FAILED), Round(EpisodeOutcome.NOT_TRIED))
    hunt.submit(hunt.episode("crashes", "restarts"), hunt.lost, rounds=rounds)

    [finding] = hunt.finish()

    assert finding.occasions == ("when store restarts",)
    assert "crash n" not in finding.plan.text
    assert [each.incident.name for each in finding.episodes] == ["restarts"]


def test_only_the_first_cause_gets_a_control_and_each_is_replayed() -> None:
    hunt = Hunt(lambda e, _: failing(hunt.lost) if e.schedule else PASSED)
    hunt.submit(hunt.episode("restarts", "crashes"), hunt.lost)
    hunt.submit(hunt.episode("crashes", "restarts"), hunt.lost)
    hunt.submit(hunt.point("wal"), hunt.lost)

    [finding] = hunt.finish()

    assert [len(each.schedule) for each in hunt.runs] == [1, 0, 1, 1, 1, 1]
    assert not any(each.earlier for each in hunt.runs)
    assert (
        re.findall(r"failed-\d-of-\d", finding.plan.text)
        == ["failed-3-of-3"] + ["failed-1-of-1"] * 2
    )
    assert len(finding.occasions) == 3
    assert "after other incidents" not in finding.plan.text


@pytest.mark.parametrize(("recurs", "tag"), [(True, "failed-1-of-1"), (False, "hunt-unconfirmed")])
def test_a_failure_at_a_point_is_replayed_even_if_it_is_never_reduced(recurs, tag) -> None:
    hunt = Hunt(lambda *_: failing(hunt.lost) if recurs else PASSED)
    hunt.submit(hunt.point("wal"), hunt.lost, confirm=False)

    assert hunt.triage.confirm_saved()

    assert tag in files()[0].read_text()
    assert ("It is unconfirmed" in hunt.notices[-1]) != recurs


@pytest.mark.parametrize(("replayed", "is_confirmed"), [("lost", True), ("unready", False)])
def test_a_replay_that_ends_at_another_check_of_the_history_confirms_a_point(
    replayed: str, is_confirmed: bool
) -> None:
    hunt = Hunt(lambda *_: failing(getattr(hunt, replayed)))
    hunt.submit(hunt.point("wal"), hunt.stale, is_schedule=False, confirm=False)

    hunt.finish()

    text = Path("plans/found/history_is_linearizable.plan").read_text()
    assert ("hunt-unconfirmed" not in text) == is_confirmed


def test_a_reduced_failure_at_a_point_replaces_its_draft_under_the_same_path() -> None:
    hunt = Hunt()
    hunt.submit(draft := hunt.point("wal"), NOT_SERVING, confirm=False)
    before = files()
    hunt.submit(hunt.point("index"), EXIT, replaces=draft)

    assert len(hunt.finish()) == 1
    assert files() == before
    assert titles(*before) == ["no node exits despite a crash before n1 writes index"]


def test_many_schedules_give_one_scenario_for_each_kind_that_is_enough() -> None:
    def rule(trial: Trial, _) -> TrialResult:
        return failing(hunt.stale) if kinds_of(trial) & {"crash", "restart"} else PASSED

    hunt = Hunt(rule, is_real=False)
    for kinds in ("restart pause crash", "isolate crash", "crash restart", "crash pause") * 5:
        hunt.submit(hunt.schedule(*kinds.split()), hunt.stale)

    [finding] = hunt.finish()

    assert sorted(finding.occasions) == ["despite a crash", "despite a restart"]
    assert len(files()) == 1


@pytest.mark.parametrize("still_fails", [True, False])
def test_other_declarations_join_the_file_only_if_they_fail_there(still_fails: bool) -> None:
    def rule(_, plan: PlanFile | None) -> TrialResult:
        return failing(hunt.stale) if still_fails and "traffic_2" in plan.text else PASSED

    hunt = Hunt(rule)
    other = scale_workloads(resize_cluster(hunt.base, 3), "clients", lambda count: 2 * count)
    hunt.submit(hunt.schedule("crash"), hunt.stale, confirm=False)
    hunt.submit(replace(hunt.schedule("pause"), base=other), hunt.stale, confirm=False)
    assert len(files()) == 2

    [finding] = hunt.finish()

    assert [len(titles(each)) for each in files()] == ([2] if still_fails else [1, 1])
    assert ("part_2.plan" in finding.plan.text) != still_fails
    for each in files():
        text = each.read_text()
        assert format_source(text) == text
        compile_plan(Project.find(), PlanFile(str(each), text), Path("test_it.py").absolute())
    last = files()[-1].read_text()
    assert "nodes 3 of s" in last
    assert re.search(r"workload (\w+) on store \{[^}]*clients 8.*run \1 for[^}]*pause", last, re.S)


@pytest.mark.parametrize(
    "marking", [(), (r"^  expect no acknowledged write is lost", " ")], ids=["scenario", "check"]
)
def test_a_known_bug_costs_no_run_and_hides_no_other_cause(marking) -> None:
    first = Hunt()
    first.submit(first.episode("restarts"), first.lost)
    [path] = files()
    mark(path, *marking)
    path = Path(shutil.move(path, "plans/known.plan"))
    text = path.read_text()

    hunt = Hunt()
    hunt.submit(hunt.episode("restarts", "crashes"), hunt.lost)
    [known] = hunt.finish()
    assert (known.known_bug, known.plan.path, hunt.runs) == ("BUG-7", str(path), [])
    assert not hunt.stats.gate_failures

    hunt.submit(hunt.schedule("pause"), hunt.lost)
    hunt.submit(hunt.episode("restarts"), replace(hunt.lost, symptom="duplicated"))
    other_cause, other_symptom = hunt.stats.gate_failures
    assert "The known bug plans/known.plan (BUG-7)" in other_cause.plan.text
    assert (other_symptom.is_earlier, path.read_text()) == (False, text)


def test_a_known_stale_read_does_not_excuse_a_lost_write() -> None:
    first = Hunt()
    first.submit(first.episode("restarts"), first.stale)
    mark(*files())

    hunt = Hunt()
    hunt.submit(hunt.episode("restarts"), hunt.stale, hunt.lost)

    [finding] = hunt.stats.gate_failures
    assert "2 lost" in finding.plan.text


def test_one_scenario_without_a_mark_keeps_its_file_a_finding() -> None:
    first = Hunt()
    for name in ("restarts", "crashes"):
        first.submit(first.episode(name), first.lost)
    mark(*files(), '^scenario .*restarts" {')

    hunt = Hunt(lambda _, plan: PASSED if "restart n" in plan.text else failing(hunt.lost))
    for name in ("restarts", "crashes"):
        hunt.submit(hunt.episode(name), hunt.lost)

    [finding] = hunt.finish()
    assert (finding.is_earlier, finding.known_bug, len(finding.episodes)) == (True, "", 2)


def test_a_regression_test_that_passes_explains_no_failure() -> None:
    first = Hunt()
    first.submit(first.episode("restarts"), first.lost)

    hunt = Hunt(lambda *_: PASSED)
    hunt.submit(hunt.episode("restarts"), hunt.lost)
    assert hunt.stats.gate_failures, "an interrupt now must not let the hunt pass"

    assert [each.is_earlier for each in hunt.finish()] == [False]
    assert len(files()) == 2


@pytest.mark.parametrize(
    "release", ["second", "third", "fourth", "fifth", "sixth", "seventh", "eighth"]
)
def test_the_findings_of_earlier_releases_are_recognized(release: str, monkeypatch) -> None:
    source = Path(__file__).parents[2] / "compatibility" / f"{release}_release"
    shutil.copytree(source / "plans", "old/plans")
    Path("old/planc.yaml").touch()
    monkeypatch.chdir("old")
    [path] = files()
    mark(path)
    base = load_base_scenarios(Project.find(), ["plans/starter/first.plan"])[0]
    result, stats = failing(TrialViolation("expect history is linearizable", "stale")), HuntStats()
    store = FindingStore(Project.find(), None, "")
    confirmer = Confirmer(lambda e, _: result if kind in kinds_of(e) else PASSED, store, True)
    triage = Triage(confirmer, stats, UnresolvedSchedules())
    kind = "restart" if "restart n" in path.read_text() or "restart" in path.name else "crash"

    trials = episodes(base, (), "sim")
    trial = next(e for e in trials if [f.statements[0].kind for f in e.schedule] == [kind])
    is_at_point = "before it answers" in path.read_text()
    triage.submit(point(base, "answers", "PUT /values/traffic-*") if is_at_point else trial, result)
    triage.submit(
        Trial(base, (fault(9, 9, kind, "n1"), fault(99, 9, "pause", "n1")), 999, 1), result
    )
    triage.confirm_next()

    assert [(each.plan.path, each.known_bug) for each in stats.findings] == [(str(path), "BUG-7")]


def test_an_advisory_has_a_file_of_its_own_and_never_covers_a_finding() -> None:
    hunt = Hunt()
    hunt.submit(hunt.episode("loses power"), hunt.lost)
    hunt.submit(hunt.episode("crashes"), hunt.lost)

    advisory, finding = hunt.stats.findings
    assert (advisory.advisory.name, finding.advisory) == ("power-cut", None)
    assert advisory.advisory.accept_line in " ".join(advisory.plan.text.replace("#", "").split())
    assert ["hunt-advisory" in each.read_text() for each in files()] == [True, False]


def test_an_accepted_advisory_is_not_saved_but_its_tolerated_faults_run_alone() -> None:
    Path("plans/p.plan").write_text(f'{PLAN}allow power-cut "a cache"\n')
    hunt = Hunt(lambda e, _: failing(hunt.lost) if "pause" in kinds_of(e) else PASSED)
    hunt.submit(hunt.episode("loses power"), hunt.lost)
    [accepted] = hunt.finish()
    assert (accepted.advisory.accepted, files(), hunt.runs) == ("a cache", [], [])

    hunt.submit(hunt.schedule("pause", "lose_unsynced"), hunt.lost)
    assert [each.occasions for each in hunt.finish()[1:]] == [("despite a stall",)]


@pytest.mark.parametrize("is_known", [False, True])
def test_an_advisory_that_a_crash_repeats_is_a_finding_or_the_known_bug(is_known: bool) -> None:
    if is_known:
        first = Hunt()
        first.submit(first.episode("crashes"), first.lost)
        mark(*files())
    hunt = Hunt(lambda e, _: failing(hunt.lost) if e.schedule else PASSED)
    hunt.submit(hunt.schedule("lose_unsynced"), hunt.lost)
    [advisory] = hunt.shown

    [finding] = hunt.finish()

    assert (finding.advisory, bool(finding.known_bug), len(files())) == (None, is_known, 1)
    assert is_known or finding.plan.path == advisory.plan.path
    assert "hunt-advisory" not in finding.plan.text


def test_a_finding_is_not_demoted_by_the_episodes_before_it() -> None:
    hunt = Hunt(lambda e, _: failing(hunt.lost) if "lose_unsynced" in kinds_of(e) else PASSED)
    hunt.submit(hunt.episode("crashes", "restarts", "loses power"), hunt.lost)

    assert [each.advisory for each in hunt.finish()] == [None]


def test_a_replay_that_rolls_files_back_does_not_demote_a_finding() -> None:
    Path("plans/p.plan").write_text(PLAN.replace("nodes 5", "nodes 1"))
    hunt = Hunt(lambda e, _: replace(failing(hunt.lost), faults=INJECTED) if e.schedule else PASSED)
    intact = FaultSummary(name="power cut", kind="lose_unsynced", start=1, hold="installed")
    hunt.triage.submit(hunt.episode("loses power"), replace(failing(hunt.lost), faults=(intact,)))

    assert [each.advisory for each in hunt.finish()] == [None]


def test_a_reduction_replaces_neither_a_finding_by_an_advisory_nor_user_code_by_an_outage() -> None:
    hunt = Hunt()
    hunt.submit(draft := hunt.point("wal"), hunt.lost, confirm=False)
    hunt.submit(hunt.episode("loses power"), hunt.lost, replaces=draft)
    raised = TrialViolation("python audit", "KeyError", kind=ResultKind.USER_CODE)
    hunt.submit(draft := hunt.point("index"), raised, confirm=False)
    hunt.submit(hunt.point("index"), EXIT, replaces=draft)

    assert [each.violation for each in hunt.stats.gate_failures] == [hunt.lost, raised, EXIT]


@pytest.mark.parametrize("replay", [NOT_STARTED, "failed"])
def test_a_regression_test_makes_an_advisory_a_finding_only_by_failing(replay: str) -> None:
    first = Hunt()
    first.submit(first.schedule("crash"), first.lost)

    hunt = Hunt(lambda *_: failing(hunt.lost) if replay == "failed" else TrialResult(replay))
    trial = replace(hunt.schedule("crash", "lose_unsynced"), extra_kind="lose_unsynced")
    hunt.submit(trial, hunt.lost)
    assert not hunt.stats.gate_failures

    hunt.triage.confirm_next()
    assert bool(hunt.stats.gate_failures) == (replay == "failed")


def test_the_tolerated_faults_of_an_advisory_run_first_and_as_a_finding() -> None:
    def rule(_, plan: PlanFile | None) -> TrialResult:
        return failing(hunt.lost) if plan and len(hunt.runs) == 1 else TrialResult(NOT_STARTED)

    hunt = Hunt(rule)
    hunt.submit(hunt.schedule("pause", "lose_unsynced"), hunt.lost)

    assert [each.advisory for each in hunt.finish()] == [None]


def with_two_clusters() -> Hunt:
    other = "cluster front { nodes 2 of s\n  depends on store }\nworkload traffic on front"
    plan = PLAN.replace("nodes 5", "nodes 1").replace("workload traffic on store", other)
    Path("plans/p.plan").write_text(plan)
    return Hunt()


def test_the_exits_of_two_clusters_are_two_findings() -> None:
    hunt = with_two_clusters()
    nodes = [node for model in hunt.base.fault_models for node in model.nodes[:2]]
    hunt.submit(hunt.episode("restarts"), *(replace(EXIT, node=each) for each in nodes))

    assert [each.violation.node for each in hunt.stats.findings] == nodes[:2]
    assert ["did not hold either" in each.read_text() for each in files()] == [False, True]


@pytest.mark.parametrize(
    ("known", "later", "is_covered"),
    [
        ("store restarts", "store crashes", True),
        ("store restarts", "store is away for 10 s", True),
        ("store resets its connections", "store restarts", True),
        ("store crashes", "store restarts", False),
        ("store restarts", "store resets its connections", False),
        ("store restarts", "store stalls", False),
        ("store restarts", "front restarts", False),
    ],
)
def test_a_known_bug_covers_harsher_faults_at_its_cluster(known, later, is_covered) -> None:
    first = with_two_clusters()
    opening = episodes(first.base, (), "local")
    trials = {f"{e.episode.victim} {e.episode.incident.name}": e for e in opening}
    first.submit(trials[known], first.lost)
    mark(*files())

    hunt = Hunt()
    for _ in range(2):
        hunt.submit(trials[later], hunt.lost)

    assert bool(hunt.stats.gate_failures) != is_covered
    assert sum("probably the known bug" in each for each in hunt.notices) == is_covered


def test_a_known_bug_at_a_point_covers_further_points_and_schedules() -> None:
    first = Hunt()
    first.submit(first.point("wal"), first.lost)
    mark(*files())

    hunt = Hunt()
    for trial in (hunt.point("index"), hunt.episode("crashes"), hunt.schedule("pause", "crash")):
        hunt.submit(trial, hunt.lost)

    assert [each.known_bug for each in hunt.stats.findings] == ["BUG-7"]


@pytest.mark.process
def test_only_the_replay_command_runs_an_advisory(planc: Planc, monkeypatch) -> None:
    Path("starter").mkdir()
    monkeypatch.chdir("starter")
    planc("init")
    done = planc("hunt", "plans/first.plan", "--runs", "1", "--seed", "1", "-n", "1")
    assert done.status == 0, done.out
    [path] = files()
    assert f"\nadvisory {path}: " in done.out
    pages = Path(re.search(r"report: (\S+)", done.out)[1]).parent.rglob("index.html")
    assert any("lose unsynced" in each.read_text() for each in pages)

    skipped = planc("run")
    assert (skipped.status, "advisory of a hunt" in skipped.out) == (0, True), skipped.out
    replay = re.search(r"Replay with: planc (.*)", path.read_text())[1]
    assert planc(*replay.split()).status == 1
