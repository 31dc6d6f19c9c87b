"""Tests that a hunt accounts for every run, with an executor whose results follow simple rules."""

import re
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from random import Random

import pytest

from planc.hunt.exit_rule import exit_status
from planc.hunt.findings.finding_store import FindingStore
from planc.hunt.incidents.opening_rounds import EpisodeOutcome, Round
from planc.hunt.overview import overview_lines
from planc.hunt.plans.plan_printer import print_plan
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.schedules.trial_generator import TrialGenerator
from planc.hunt.schedules.unresolved_schedules import UnresolvedSchedules
from planc.hunt.search import Part, Search
from planc.hunt.stats import HuntStats, RunPurpose
from planc.hunt.summary import summary_lines
from planc.hunt.time_budget import Budget
from planc.hunt.trials.trial import InvalidTrialError, PlanFile, Trial
from planc.hunt.trials.trial_executor import compile_plan
from planc.hunt.trials.trial_result import NOT_STARTED, TrialResult, TrialViolation
from planc.project.project import Project
from planc_vocabulary.rolled_back import FileChange, RolledBack, matches

PLAN = """plan "p"
service s {
  python "node:main"
  ports  http 8000
  status GET "/status" on http returns json
  plant  bug "a bug"
  SERVICE
}
client c over http on port http {
  read(k)     GET "/read/{k}" returns json.value
  write(k, v) GET "/write/{k}/{v}"
}
cluster store { nodes 3 of s }
workload traffic on store {
  client  c
  clients 3
  rate    20/s
}
scenario "s" {
  BODY
}
"""
BODY = "run traffic for 2s\nexpect history is linearizable"
PASSED = TrialResult("passed")
Rule = Callable[[Trial], TrialResult]


def failed(symptom: str = "", text: str = "expect x", **fields: object) -> TrialResult:
    return TrialResult("failed", (TrialViolation(text, "not x", symptom=symptom),), **fields)


def kinds(trial: Trial) -> set[str]:
    return {each.statements[0].kind for each in trial.schedule}


class Executor:
    backend = "sim"

    def __init__(self, rule: Rule) -> None:
        self.rule, self.stops, self.trials = rule, 0, []

    def stop(self) -> None:
        self.stops += 1

    def run(self, trial: Trial, finding: PlanFile | None, cancel) -> TrialResult:
        if self.stops > (finding is not None) or cancel(0.0):
            return TrialResult(NOT_STARTED)
        self.trials.append(trial)
        self.cancel = cancel
        if not trial.reports_rounds:
            return self.rule(trial)
        rounds = ()
        for each in (*trial.earlier, trial):
            if (result := self.rule(replace(each, earlier=trial.earlier[: len(rounds)]))) != PASSED:
                break
            rounds += (Round(EpisodeOutcome.PASSED),)
        return replace(result, rounds=rounds)


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(FindingStore, "_violated_lint_rules", lambda *_: [])
    monkeypatch.setattr(FindingStore, "unsaved", lambda *_: PlanFile("", ""))
    Path("plans").mkdir()
    Path("planc.yaml").touch()
    Path("plans/node.py").write_text("async def main(node): ...\n")


def load(body: str = BODY, service: str = "", unused: dict[str, str] | None = None):
    Path("plans/p.plan").write_text(PLAN.replace("BODY", body).replace("SERVICE", service))
    return load_base_scenarios(Project.find(), ["plans/p.plan"], "sim", unused)


def hunt(
    rule: Rule | Executor, budget: int | Budget = 1, bug=None, first=False, opens=False, **plan
) -> HuntStats:
    executor = rule if isinstance(rule, Executor) else Executor(rule)
    budget = Budget(budget) if isinstance(budget, int) else budget
    bases, store = load(**plan), FindingStore(Project.find(), None, "planc hunt")
    unresolved = UnresolvedSchedules(Path("unresolved"))
    stages = [Part.SCHEDULES, *[Part.OPENING] * opens]
    search = Search(bases, executor, store, 1, bug, (), budget, unresolved, stages)
    return search.run(1, first_only=first)


def saved() -> list[str]:
    paths = (each for each in sorted(Path("plans").glob("*.plan")) if each.name != "p.plan")
    return [" ".join(each.read_text().replace("#", "").split()) for each in paths]


@pytest.mark.parametrize("verdict", ["inconclusive", "interrupted", "error", "skipped", "invalid"])
def test_one_schedule_that_does_not_pass_is_kept(verdict: str) -> None:
    def rule(trial: Trial) -> TrialResult:
        if len(executor.trials) == 1 and verdict == "invalid":
            raise InvalidTrialError("why")
        return TrialResult(verdict, reason="why") if len(executor.trials) == 1 else PASSED

    executor = Executor(rule)
    assert exit_status(hunt(executor, 3)) == (0 if verdict == "interrupted" else 3)
    assert len(list(Path("unresolved").iterdir())) == 1
    assert exit_status(hunt(lambda _: PASSED, 3)) == 0
    assert not Path("unresolved").exists()


@pytest.mark.parametrize(("second", "status"), [(PASSED, 0), (TrialResult("inconclusive"), 3)])
def test_a_schedule_with_a_thin_history_is_repeated_with_more_load(second, status: int) -> None:
    thin = TrialResult("inconclusive", is_vacuous=True)
    executor = Executor(lambda _: thin if len(executor.trials) == 1 else second)
    stats = hunt(executor)
    short, long = executor.trials
    assert [e.statements for e in short.schedule] == [e.statements for e in long.schedule]
    assert long.load_duration > short.load_duration
    assert (exit_status(stats), stats.purposes[RunPurpose.SCHEDULE]) == (status, 1)


@pytest.mark.parametrize("stops", [1, 2])
def test_a_failure_in_hand_survives_interrupts(stops: int) -> None:
    def rule(trial: Trial) -> TrialResult:
        if len(executor.trials) == 2:
            assert len(saved()) == 1, "the failure must be on disk before it is shrunk"
            executor.stops = stops
            return TrialResult("interrupted")
        return failed() if trial.schedule else PASSED

    executor = Executor(rule)
    assert exit_status(hunt(executor, 9)) == 1
    [text] = saved()
    assert "It is not shrunk" in text
    assert ("Without faults, it passes" in text) == (stops == 1)


def test_the_time_limit_ends_runs_and_shrinking_but_not_the_first_replay() -> None:
    budget = Budget(seconds=1000.0)

    def rule(trial: Trial) -> TrialResult:
        assert not executor.cancel(1.0)
        budget.started -= 1000
        assert executor.cancel(1.0) == (len(executor.trials) == 1)
        return failed()

    executor = Executor(rule)
    assert exit_status(hunt(executor, budget, bug="bug")) == 1
    [text] = saved()
    assert len(executor.trials) == 2
    assert "It is not shrunk" in text
    assert "catches" not in text


def test_a_run_that_does_not_respond_is_a_finding() -> None:
    executor = Executor(lambda _: TrialResult("interrupted") if executor.cancel(1e4) else PASSED)
    assert exit_status(hunt(executor)) == 1
    assert saved()[0].startswith("`the run ends` did not hold")


def test_a_failure_that_never_recurs_is_saved_with_its_whole_schedule() -> None:
    executor = Executor(lambda _: failed() if len(executor.trials) == 1 else PASSED)
    [finding] = hunt(executor).findings
    assert finding.trial.schedule == executor.trials[0].schedule
    assert "It failed once, but in none of 10 replays." in saved()[0]
    assert "hunt-unconfirmed" in saved()[0]


def test_another_violation_during_shrinking_is_a_finding_too() -> None:
    executor = Executor(lambda e: failed() if len(e.schedule) > 1 else failed(text="expect y"))
    assert {each.violation.text for each in hunt(executor).findings} == {"expect x", "expect y"}


@pytest.mark.parametrize(
    ("without_bug", "note"),
    [
        (PASSED, "It passes without the planted bug"),
        (failed(), "It also fails without the planted bug"),
        (TrialResult("error"), "the run is inconclusive"),
    ],
)
def test_catches_needs_a_control_that_passes(without_bug: TrialResult, note: str) -> None:
    hunt(lambda trial: failed() if trial.planted_bug else without_bug, bug="bug")
    [text] = saved()
    assert note in text
    assert ("catches bug" in text) == (without_bug is PASSED)
    assert "It also fails without any fault" in text


def test_a_finding_does_not_mask_a_bug_that_needs_other_faults() -> None:
    def rule(trial: Trial) -> TrialResult:
        return failed() if kinds(trial) & {"crash", "pause", "slow"} else PASSED

    stats = hunt(rule, 12)
    [finding] = stats.findings
    assert sorted("a crash" in each for each in finding.occasions) == [False, True]
    assert stats.duplicates
    assert stats.purposes[RunPurpose.SCHEDULE] == 12

    texts = saved()
    again = hunt(rule, 12)
    assert all(each.is_earlier for each in again.gate_failures)
    assert (bool(again.gate_failures), saved()) == (True, texts)

    for path in (Path(each.plan.path) for each in again.findings):
        path.write_text(re.sub(r"(?m)^scenario .*", '\\g<0>\n  xfail "BUG-7"', path.read_text()))
    known = hunt(rule, 12)
    assert ({each.known_bug for each in known.findings}, known.gate_failures) == ({"BUG-7"}, [])


def test_a_finding_does_not_mask_another_symptom_and_first_stops_at_it() -> None:
    def rule(trial: Trial) -> TrialResult:
        return failed("KeyError" if trial.seed % 2 else "OSError")

    assert hunt(rule, 8, first=True).purposes[RunPurpose.SCHEDULE] == 1
    stats = hunt(rule, 8)
    assert len(stats.findings) == 2


@pytest.mark.parametrize(
    ("kind", "label"), [("skew", "clock skew"), ("lose_unsynced", "a power cut")]
)
def test_unclaimed_faults_are_labelled_and_random_ones_come_last(kind: str, label: str) -> None:
    executor = Executor(lambda trial: failed() if kind in kinds(trial) else PASSED)
    hunt(executor, 9)
    assert not any("skew" in kinds(each) for each in executor.trials[:6])
    assert f"This is an advisory: a failure that needs {label}." in saved()[0]
    assert exit_status(hunt(executor, 6, service="tolerates delays, crash")) == 0


def test_a_power_cut_is_not_blamed_for_a_bug_that_a_crash_shows() -> None:
    def rule(trial: Trial) -> TrialResult:
        return (
            failed() if trial.extra_kind and kinds(trial) & {"crash", "lose_unsynced"} else PASSED
        )

    [finding] = hunt(rule, 6).findings
    assert finding.advisory is None
    assert "advisory" not in saved()[0]


def test_an_unclaimed_fault_is_not_blamed_unless_a_run_without_it_has_passed() -> None:
    def rule(trial: Trial) -> TrialResult:
        executor.stops = 2 * ("lose_unsynced" in kinds(trial))
        return failed() if executor.stops else PASSED

    executor = Executor(rule)
    hunt(executor, 6)
    assert "could not check whether the tolerated faults are enough" in saved()[0]


def test_every_base_scenario_gets_a_turn_before_any_gets_a_second() -> None:
    executor = Executor(lambda _: PASSED)
    body = "".join(f'{BODY}\n}}\nscenario "s{number}" {{\n' for number in range(4)) + BODY
    hunt(executor, 5, body=body, service="tolerates crash")
    assert len({each.base.title for each in executor.trials}) == 5


def test_an_inconclusive_schedule_keeps_its_logs_and_history() -> None:
    Path("run/logs").mkdir(parents=True)
    for name in ("logs/n1.log", "history.jsonl", "data"):
        Path("run", name).write_text(name)
    hunt(lambda _: TrialResult("inconclusive", folder=Path("run")))
    kept = Path("unresolved/inconclusive_1").rglob("*.*")
    assert sorted(each.read_text() for each in kept) == ["history.jsonl", "logs/n1.log"]


def test_a_finding_names_only_the_files_whose_loss_is_enough() -> None:
    lost = tuple(RolledBack(f"file{number}", FileChange.WRITTEN) for number in range(9))

    def rule(trial: Trial) -> TrialResult:
        faults = (each.statements[0] for each in trial.schedule)
        patterns = [
            e.pattern.parts[0] if e.pattern else "*" for e in faults if e.kind == "lose_unsynced"
        ]
        fails = any(matches("file2", each) and matches("file7", each) for each in patterns)
        return failed(rolled_back=lost) if fails else PASSED

    hunt(rule, 1, opens=True)
    assert "it is enough to lose the writes to file2, the writes to file7." in saved()[0]


def test_schedules_share_a_real_cluster_and_a_failure_is_shrunk_to_its_own() -> None:
    def rule(trial: Trial) -> TrialResult:
        rounds = [*trial.earlier, trial]
        if not culprit and len(rounds) > 3:
            culprit.append(rounds[2].schedule[0])
        hit = [at for at, each in enumerate(rounds) if set(each.schedule) & set(culprit)]
        passed = (Round(EpisodeOutcome.PASSED),) * min(hit, default=0)
        return failed(rounds=(*passed, Round(EpisodeOutcome.FAILED))) if hit else PASSED

    culprit: list[object] = []
    executor = Executor(rule)
    executor.backend = "local"
    stats = hunt(executor, Budget(12, deterministic=False), first=True, service="tolerates pause")

    plan = PlanFile("plans/trial.plan", print_plan(executor.trials[0]))
    compile_plan(Project.find(), plan, Path("test_it.py").absolute())
    assert plan.text.count("expect history is linearizable") == 6
    assert stats.outcomes == {"passed": 2, "failed": 1}
    assert (stats.findings[0].trial.earlier, culprit[0] in executor.trials[1].schedule) == (
        (),
        True,
    )


def test_a_failure_with_too_many_nodes_down_is_labelled() -> None:
    hunt(lambda e: failed(excess_down=2) if e.schedule else PASSED, service="tolerates crash")
    assert "a failure that needs more nodes down than the plan allows" in saved()[0]


def test_a_fault_that_the_backend_lacks_is_dropped_without_counting() -> None:
    skipped = TrialResult("skipped", unsupported_fault="slow_disk")
    executor = Executor(lambda trial: skipped if "slow_disk" in kinds(trial) else PASSED)
    stats = hunt(executor, 30)
    assert (exit_status(stats), list(stats.unsupported)) == (0, ["slow_disk"])


def test_an_abort_condition_is_kept_and_ends_the_hunt() -> None:
    executor = Executor(lambda _: TrialResult("inconclusive", reason="aborted", is_aborted=True))
    assert exit_status(hunt(executor, 5, body=f"abort when not n1.running\n{BODY}")) == 3
    [trial] = executor.trials
    assert "abort when not n1.running" in print_plan(trial)


def test_a_shrunk_finding_has_no_more_clients_than_the_plan() -> None:
    def clients(trial: Trial) -> int:
        return int(re.search(r"clients (\d+)", print_plan(trial))[1])

    def rule(trial: Trial) -> TrialResult:
        if not seen and clients(trial) <= 3:
            return PASSED
        seen.append(trial)
        return failed() if clients(trial) > 3 or trial.seed % 7 == 0 else PASSED

    seen: list[Trial] = []
    [finding] = hunt(rule, 9, first=True).findings
    assert clients(seen[0]) == 12
    assert clients(finding.trial) <= 3


CHECKS = """let before = n1.status.term
run traffic for 2s {
  at 1s crash n1 for 500ms
  at 1500ms expect n2.running
}
DECLARED eventually within 5s n1.status.term >= before
eventually within 5s same(nodes(store).status.term)
DECLARED expect availability >= 10%
expect history is linearizable
}
scenario "idle" { wait 1s"""


@pytest.mark.parametrize("declared", [False, True])
def test_every_check_is_either_in_the_trial_or_explained(declared: bool) -> None:
    unused: dict[str, str] = {}
    body = CHECKS.replace("DECLARED ", "invariant " * declared)
    [base] = load(body, "tolerates pause, crash with 3 down" * declared, unused)
    lines = list(overview_lines([base], unused))
    text = print_plan(Trial(base, (), 2000, 1))
    compile_plan(Project.find(), PlanFile("plans/trial.plan", text), Path("test_it.py").absolute())

    expected = {"n2.running": False, "within 5s n1.status.term >= before": declared,
                "same(": not declared, "availability": declared, "linearizable": True}  # fmt: skip
    for words, is_checked in expected.items():
        [line] = (each for each in lines if words in each)
        assert line.startswith("  checked:" if is_checked else "  not checked:"), line
        assert (words in " ".join(text.split())) == is_checked
    assert any("not used: it reaches no `run`" in line for line in lines)
    assert ("faults for store: crash, pause, with 3 down (declared)" in lines) == declared


def test_two_nodes_that_agree_are_checked_without_faults_in_the_plan() -> None:
    [base] = load("run traffic for 2s\neventually within 5s n1.status.epoch == n2.status.epoch")
    assert [note.is_checked for note in base.notes] == [True]


def test_plain_random_schedules_compile_and_keep_the_limit() -> None:
    [base] = load()
    generator = TrialGenerator(None, (), lambda _: None)
    generator.is_plain = True
    trials = [generator.generate(base, Random(seed)) for seed in range(60)]
    assert set().union(*map(kinds, trials)) == base.fault_models[0].usable_kinds
    for trial in trials:
        for time in (each.at for each in trial.schedule):
            assert sum(e.nodes_down for e in trial.schedule if e.at <= time < e.end) <= 1
    for trial in trials[:4]:
        plan = PlanFile("plans/trial.plan", print_plan(trial))
        compile_plan(Project.find(), plan, Path("test_it.py").absolute())


def test_a_hunt_spends_no_schedule_on_a_fault_that_the_backend_lacks() -> None:
    executor = Executor(lambda _: PASSED)
    executor.backend = "kubernetes"
    stats = hunt(executor, 30)
    faults = (each.statements[0] for trial in executor.trials for each in trial.schedule)
    kinds = {getattr(each, "kind", None) for each in faults}
    assert "pause" in kinds
    assert not kinds & {"slow_disk", "skew", "lose_unsynced"}
    stats.unsupported["move_name"] = "no aliases"
    summary = "\n".join(summary_lines(stats, stats.coverage, load()))
    assert "not injected: slow disk: the backend `kubernetes` lacks it" in summary
    assert "not injected: move alias: no aliases" in summary
    assert "simulated" not in summary


@pytest.mark.parametrize(("passes", "status"), [(1, 0), (0, 3)])
def test_a_random_schedule_with_a_thin_history_does_not_turn_a_hunt_red(passes, status):
    thin = TrialResult("inconclusive", reason="nothing was read back", is_vacuous=True)
    executor = Executor(lambda _: PASSED if len(executor.trials) <= passes else thin)
    assert exit_status(hunt(executor, 3)) == status
