"""Which failures of a hunt are advisories, how a plan accepts them, and what the status is."""

import re
from dataclasses import replace
from pathlib import Path

import pytest
from markdown_it import MarkdownIt
from tests.commands.hunt.test_opening import PLAN as OPENING_PLAN
from tests.commands.hunt.test_opening import hunt, place
from tests.commands.hunt.test_outcomes import PASSED

from planc.hunt.exit_rule import exit_status
from planc.hunt.findings.advisories import Advisory, accepted_advisory, advisory_of
from planc.hunt.findings.finding_store import Finding
from planc.hunt.findings.trade_offs import unjudged_rest, without_accepted_checks
from planc.hunt.incidents.opening import episodes
from planc.hunt.incidents.opening_matrix import Cell, Matrix
from planc.hunt.incidents.opening_rounds import EpisodeOutcome, Round
from planc.hunt.plans.plan_printer import print_plan
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.schedules.fault_schedule import ScheduledFault
from planc.hunt.stats import HuntStats, RunPurpose
from planc.hunt.summary import markdown_report, terminal_summary
from planc.hunt.trials.trial import FaultScript, PlanFile, Trial
from planc.hunt.trials.trial_result import TrialResult, TrialViolation
from planc.lint.registry import Selection
from planc.project.project import Project
from planc.source.load import from_text
from planc.syntax import parse
from planc.vocabulary.advisories import ADVISORY_NAMES, AdvisoryKind
from planc_runtime.results.fault_summary import FaultSummary
from planc_runtime.results.summary import ExitSummary
from planc_vocabulary.result_kinds import ResultKind
from planc_vocabulary.rolled_back import FileChange, RolledBack

PLAN = """plan "p"
use "planc/redis" as r
TOP
service api {
  command "server"
  ports   http 8000
  SERVICE
}
service other {
  command "other"
  ports   http 8000
}
cluster db { nodes 1 of r.redis as db1 }
cluster web {
  nodes 2 of api as app
  depends on db
}
cluster side {
  nodes 1 of other as side1
  depends on db
}
client site over http on port http {
  visit() GET "/"
}
workload traffic on web {
  client  site
  clients 4
  rate    10/s
}
scenario "s" {
  OWN
  run traffic for 2s
  invariant eventually within 15s ready(side)
}
"""
LOST = TrialViolation("expect no acknowledged write is lost", "1 lost", symptom="lost")
EXIT = TrialViolation("no node ends by itself", "", kind=ResultKind.UNEXPECTED_EXIT, node="app1")
NOT_READY = TrialViolation("ready(web)", "", concern="liveness", kind=ResultKind.MISSED_DEADLINE)
UNDONE = [RolledBack(path="log", change=next(iter(FileChange)))]
ALONE = "is down while its callers start"


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").touch()


def load(top="", service="", own="", plan=PLAN):
    text = plan.replace("TOP", top).replace("SERVICE", service).replace("OWN", own)
    Path("plans/p.plan").write_text(text)
    return load_base_scenarios(Project.find(), ["plans/p.plan"], "local")[0]


def episode(base, name, victim="db"):
    wanted = (name, victim)
    trials = episodes(base, (), "local")
    return next(e for e in trials if (e.episode.incident.name, e.episode.victim) == wanted)


def statements(text):
    tree, problems = parse(from_text(f'plan "p"\nscenario "s" {{\n{text}\n}}\n', "x.plan"))
    assert not problems
    return tree.declarations[-1].body


def schedule(base, *faults, script=None):
    entries = tuple(ScheduledFault(0, 0, statements(each)) for each in faults)
    return Trial(base, entries, 1000, 0, script=script)


def fault(kind, target, start=1.0, end=2.0, hold="installed", **more):
    return FaultSummary(
        name=kind, kind=kind, targets=[target], start=start, end=end, hold=hold, **more
    )


def name_of(trial, violation, *faults, **fields):
    result = TrialResult("failed", (violation,), faults=faults, **fields)
    advisory = advisory_of(trial, result, violation)
    return advisory and advisory.name


def exited(started, at, node="app1", cause=""):
    return ExitSummary(node=node, started=started, at=at, cause=cause)


# --- faults that the plan does not tolerate -------------------------------------------------------


@pytest.mark.parametrize(
    ("incident", "victim", "name"),
    [
        ("loses power", "side", "power-cut"),
        ("goes silent for good", "db", "silent-connection"),
        ("forgets its connections", "db", "silent-connection"),
        ("loses its child processes", "web", "child-death"),
        ("has callers that hang up", "web", None),
        ("cuts its replies short", "db", None),
        ("crashes", "web", None),
        ("stalls while its callers crash", "db", None),
    ],
)
def test_lost_data_is_an_advisory_only_under_an_unclaimed_fault(incident, victim, name):
    assert name_of(episode(load(), incident, victim), LOST, excess_down=2) == name


def test_only_a_fault_that_took_effect_before_the_failure_counts():
    trial = schedule(load(), "lose unsynced writes of side1", "pause db1")
    pause, cut = fault("pause", "db1"), fault("lose_unsynced", "side1", rolled_back=UNDONE)
    assert name_of(trial, LOST, pause, cut) == "power-cut"
    assert name_of(trial, LOST, pause, fault("lose_unsynced", "side1")) is None
    assert name_of(trial, LOST, pause, cut.model_copy(update={"hold": "skipped"})) is None
    assert name_of(trial, EXIT, pause, cut, exits=(exited(0, 0.5),)) is None


def test_the_follow_up_of_a_trial_at_a_point_counts():
    base = load(service="tolerates delays, crash, fail fsync")
    script = FaultScript(after_load=statements("lose unsynced writes of app1"))
    trial = schedule(base, "fail fsync of app1", script=script)
    faults = fault("fail_fsync", "app1"), fault("lose_unsynced", "app1", rolled_back=UNDONE)
    assert name_of(trial, LOST, *faults) == "power-cut"


def test_too_many_nodes_down_in_a_random_schedule():
    trial = schedule(load(), "crash app1", "crash app2")
    assert name_of(trial, LOST, excess_down=2) == "too-many-down"
    assert name_of(trial, LOST) is None


def test_the_round_that_failed_decides():
    base = load()
    silent, reset = (
        episode(base, "forgets its connections"),
        episode(base, "resets its connections"),
    )
    first = (Round(EpisodeOutcome.FAILED), Round(EpisodeOutcome.NOT_TRIED))
    second = (Round(EpisodeOutcome.PASSED), Round(EpisodeOutcome.FAILED))
    assert name_of(replace(reset, earlier=(silent,)), LOST, rounds=first) == "silent-connection"
    assert name_of(replace(silent, earlier=(reset,)), LOST, rounds=first) is None
    both, result = replace(reset, earlier=(silent,)), TrialResult("failed", rounds=second)
    assert advisory_of(both, result, LOST) is None


# --- trade-offs -----------------------------------------------------------------------------------

AWAY = (fault("restart", "db1", 1, 5), fault("crash", "app1", 1.5, 1.6))


@pytest.mark.parametrize(
    ("exit_", "later", "is_advisory"),
    [
        pytest.param(exited(1.6, 2), (), True, id="in the outage"),
        pytest.param(exited(1.6, 7), (), True, id="when its attempt times out"),
        pytest.param(exited(0, 1.2), (), False, id="a running service"),
        pytest.param(exited(1.6, 30), (), False, id="long after it"),
        pytest.param(exited(5.5, 6), (), False, id="started after it"),
        pytest.param(exited(1.6, 7), (fault("cut", "db1", 6.9, 6.9),), False, id="in the next"),
        pytest.param(exited(None, 2), (), False, id="an unknown start"),
    ],
)
def test_an_exit_is_an_advisory_only_after_a_start_in_an_outage(exit_, later, is_advisory):
    name = name_of(episode(load(), ALONE), EXIT, *AWAY, *later, exits=(exit_,))
    assert name == ("exit-without-dependency" if is_advisory else None)


def test_a_node_that_cannot_start_after_its_own_crash_is_a_finding():
    trial, crash = schedule(load(), "crash app1", "pause side1"), fault("crash", "app1")
    exits = (exited(2, 2.2),)
    assert name_of(trial, EXIT, crash, exits=exits) is None
    assert name_of(trial, EXIT, crash, fault("pause", "side1", 1, 3), exits=exits) is None
    assert name_of(trial, EXIT, crash, fault("isolate", "app1", 1, 3), exits=exits)


@pytest.mark.parametrize("kind", ["slow", "drop"])
def test_a_slow_link_is_no_outage(kind):
    faults = fault(kind, "app1", 0.5, 4), fault("crash", "app1")
    assert name_of(episode(load(), ALONE), EXIT, *faults, exits=(exited(2, 2.2),)) is None


def test_a_node_that_exits_again_after_the_outage_is_a_finding():
    faults, exits = (*AWAY, fault("start", "app1", 5.5, 5.5)), (exited(1.6, 2), exited(5.5, 6))
    assert name_of(episode(load(), ALONE), EXIT, *faults, exits=exits) is None


def test_a_lost_message_counts_as_an_outage_only_at_a_step_of_the_start():
    base, cut = load(), 'cut connections of db1 before app1 sends "*"'
    faults, exits = (fault("crash", "app1"), fault("cut", "db1", 2.5, 2.5)), (exited(2, 2.6),)
    in_start = FaultScript(after_load=statements(f"together {{\n{cut}\nstart app1\n}}"))
    in_load = FaultScript(during_load=statements(cut))
    assert name_of(schedule(base, cut, script=in_start), EXIT, *faults, exits=exits)
    assert name_of(schedule(base, cut, script=in_load), EXIT, *faults, exits=exits) is None


def test_only_the_checks_that_wait_for_the_node_belong_to_its_exit():
    trial, exits = episode(load(), ALONE), (exited(1.6, 2),)
    [appears] = statements(
        "expect every acknowledged a.put appears exactly once in call b.rows() within 5s"
    )
    hung = TrialViolation("", "", None, "liveness", kind=ResultKind.NOT_SERVING, node="side1")
    found = {
        NOT_READY: True,
        replace(hung, node="app1"): True,
        replace(LOST, check=appears, has_only_missing_items=True): True,
        replace(hung, check=appears, node=""): True,
        replace(LOST, check=appears): False,
        replace(LOST, check=appears, symptom="duplicated"): False,
        hung: False,
        LOST: False,
    }
    assert {each: bool(name_of(trial, each, *AWAY, exits=exits)) for each in found} == found
    assert not name_of(trial, NOT_READY, *AWAY, exits=(*exits, exited(0, 1.2, "side1")))
    started_again = (*AWAY, fault("start", "app1", 6, 6))
    assert not any(name_of(trial, each, *started_again, exits=exits) for each in found)


def test_an_exit_that_a_restart_policy_has_undone_explains_nothing():
    exits = (exited(1.6, 2, cause="allowed"),)
    assert name_of(episode(load(service="mortal"), ALONE), NOT_READY, *AWAY, exits=exits)
    supervised = episode(load(service="restart always"), ALONE)
    assert name_of(supervised, NOT_READY, *AWAY, exits=exits) is None


@pytest.mark.parametrize(
    ("check", "name"),
    [
        ("expect not app1.killed", "stop-needs-sigkill"),
        ("expect open_files(app1) levels off", "descriptor-growth"),
    ],
)
def test_a_check_that_an_incident_adds_hides_no_other(check, name):
    incident = ("restarts", "web") if "killed" in check else ("often stalls", "db")
    trial, violation = episode(load(), *incident), TrialViolation(check, "", *statements(check))
    assert name_of(trial, violation) == name
    assert check in print_plan(without_accepted_checks(trial))
    rest = unjudged_rest(trial, TrialResult("failed", (violation,)))
    assert check not in print_plan(rest)
    assert "ready(side)" in print_plan(rest)
    assert unjudged_rest(trial, TrialResult("failed", (violation, LOST))) is None
    accepted = episode(load(f'allow {name} "why"'), *incident)
    assert check not in print_plan(without_accepted_checks(accepted))


@pytest.mark.parametrize(("node", "is_promised"), [("web.app1", True), ("side1", False)])
def test_it_is_a_promise_if_the_plan_has_it_too(node, is_promised):
    own = f"  invariant expect not {node}.killed\n  invariant"
    trial = episode(load(plan=PLAN.replace("  invariant", own)), "restarts", "web")
    violation = TrialViolation("", "", *statements("expect not app1.killed"))
    assert (name_of(trial, violation) is None) == is_promised


@pytest.mark.parametrize("top", ["", 'allow stop-needs-sigkill "why"'])
def test_a_slow_stop_does_not_hide_the_loss_that_follows_it(top):
    killed = TrialViolation("killed", "", *statements("expect not app1.killed"))

    def rule(trial):
        if trial.episode is None or place(trial) != "web restarts":
            return PASSED
        is_checked = any("killed" in each for each in trial.episode.after)
        return TrialResult("failed", (killed if is_checked else LOST,))

    stats, _, _ = hunt(rule, 4, plan=OPENING_PLAN.replace("service api", f"{top}\nservice api"))
    assert [each.violation.text for each in stats.gate_failures] == [LOST.text]


# --- the two choices ------------------------------------------------------------------------------

ALLOW = 'allow silent-connection "we have keepalives"'


@pytest.mark.parametrize("place", [{"top": ALLOW}, {"own": ALLOW}, {"top": 'use "lib.plan"'}])
def test_one_line_accepts_an_advisory_and_no_finding(place):
    Path("plans/lib.plan").write_text(f'library "l"\n{ALLOW}\n')
    base = load(**place)
    silent = episode(base, "goes silent for good")
    assert accepted_advisory(silent).accepted == "we have keepalives"
    assert accepted_advisory(episode(base, "loses power", "side")) is None
    assert accepted_advisory(episode(base, "stalls")) is None
    assert "allow" not in print_plan(silent)


def test_an_allow_accepts_nothing_without_a_reason_or_for_a_tolerated_fault():
    base = load('allow silent-connection " "')
    assert accepted_advisory(episode(base, "goes silent for good")) is None
    base = load(f"{ALLOW}\nextend db {{ tolerates delays, cut silently }}")
    assert name_of(episode(base, "goes silent for good"), LOST) is None
    assert accepted_advisory(episode(base, "goes silent for good")) is None


@pytest.mark.parametrize(
    ("incident", "victim"), [("loses power", "web"), ("goes silent for good", "db")]
)
def test_the_advice_makes_a_finding_and_keeps_the_tolerated_faults(incident, victim):
    def claimed(base):
        trials = (each for each in episodes(base, (), "local") if not name_of(each, LOST))
        return {(each.episode.incident.name, each.episode.victim) for each in trials}

    before = load()
    accept, promise = advisory_of(episode(before, incident, victim), TrialResult(""), LOST).advice()
    assert accept.endswith(" to plans/p.plan")
    [(line, place)] = re.findall(r"`(.*)` to (.*)", promise)
    after = load(service=line) if place == "the service at plans/p.plan:4" else load(top=line)
    assert claimed(after) >= {*claimed(before), (incident, victim)}
    assert (incident, victim) not in claimed(before)


def test_the_advice_for_a_cluster_that_no_extension_can_reach():
    base = load(own="cluster cache { nodes 1 of r.redis as cache1 }")
    advisory = advisory_of(episode(base, "loses power", "cache"), TrialResult(""), LOST)
    assert advisory.advice()[1].endswith("move `cluster cache` out of its scenario")


def test_lint_knows_the_names(planc):
    assert ADVISORY_NAMES.isdisjoint(Selection().known())
    load('allow power-cut "a battery"\nallow powr-cut "x"', own='allow crash ""')
    done = planc("lint", "--select", "unused-allow,unknown-rule,allow-without-reason")
    text = done.out + done.err
    assert re.findall(r"warning\[(.*)\]", text) == ["unknown-rule", "allow-without-reason"]
    assert "did you mean `power-cut`" in text


def test_the_reference_lists_every_name():
    page = (Path(__file__).parents[3] / "docs/reference/hunt-results.md").read_text("utf-8")
    section = page.split("\n## Advisories\n")[1].split("\n## ")[0]
    assert re.findall(r"(?m)^\| `(.*?)`", section) == list(AdvisoryKind)


# --- the exit status ------------------------------------------------------------------------------


def stats_of(base, *cells):
    """Return the results of a hunt whose opening has one more episode, which passed."""
    passed = cell(episode(base, "restarts"), EpisodeOutcome.PASSED)
    return HuntStats(opening=Matrix([passed, *cells]))


def cell(trial, outcome, **fields):
    return Cell(trial, trial.episode, Round(outcome), **fields)


@pytest.mark.parametrize(
    ("fields", "text", "status", "strict_status"),
    [
        ({}, "FAILED", 1, 1),
        ({"is_earlier": True}, "FAILED", 1, 1),
        ({"advisory": Advisory(AdvisoryKind.CRASH)}, "FAILED (advisory)", 0, 1),
        ({"advisory": Advisory(AdvisoryKind.CRASH, "why")}, "FAILED (accepted)", 0, 0),
        ({"known_bug": "BUG-1"}, "FAILED (known bug)", 0, 0),
        ({"known_bug": "BUG-1", "episodes": ()}, "FAILED", 3, 3),
    ],
)
def test_what_a_failed_episode_means(fields, text, status, strict_status):
    base = load()
    trial = episode(base, "stalls")
    stats = stats_of(base, cell(trial, EpisodeOutcome.FAILED))
    entry = Finding(PlanFile("plans/f.plan", ""), LOST, trial, episodes=(trial.episode,))
    stats.findings.append(replace(entry, **fields))
    summary = "\n".join(terminal_summary(stats, [base]))
    assert re.search(rf"(?m)^stalls +{re.escape(text)}$", summary)
    assert (exit_status(stats), exit_status(replace(stats, is_strict=True))) == (
        status,
        strict_status,
    )
    for shown in (summary, markdown_report(stats, stats.coverage, [base], "planc hunt")):
        assert "plans/f.plan" in shown
        assert ("`allow crash " in shown) == (text == "FAILED (advisory)")


@pytest.mark.parametrize(
    ("incident", "outcome", "fields", "status"),
    [
        ("stalls", EpisodeOutcome.NOT_TRIED, {}, 0),
        ("stalls", EpisodeOutcome.NOT_TRIED, {"passed_earlier": True}, 0),
        ("stalls", EpisodeOutcome.INCONCLUSIVE, {"passed_earlier": True}, 3),
        ("stalls", EpisodeOutcome.INCONCLUSIVE, {"was_host_busy": True}, 3),
        ("stalls", EpisodeOutcome.INDETERMINATE, {}, 0),
        ("forgets its connections", EpisodeOutcome.INCONCLUSIVE, {}, 0),
        ("forgets its connections", EpisodeOutcome.ACCEPTED, {}, 0),
        ("often stalls", EpisodeOutcome.NOT_TRIED, {}, 0),
        ("often stalls", EpisodeOutcome.INCONCLUSIVE, {}, 3),
        ("often stalls", EpisodeOutcome.INCONCLUSIVE, {"was_host_busy": True}, 0),
    ],
)
def test_an_episode_without_a_verdict(incident, outcome, fields, status):
    base = load()
    assert exit_status(stats_of(base, cell(episode(base, incident), outcome, **fields))) == status


@pytest.mark.parametrize(
    ("text", "result", "status"),
    [
        ("pause db1", TrialResult("interrupted"), 0),
        ("pause db1", TrialResult("inconclusive"), 3),
        ("pause db1", TrialResult("error"), 3),
        ("pause db1", TrialResult("failed", (LOST,)), 3),
        ("pause db1", TrialResult("inconclusive", is_overloaded=True), 0),
        ("pause db1", TrialResult("inconclusive", has_only_idle_faults=True), 0),
        ("lose unsynced writes of db1", TrialResult("inconclusive"), 0),
    ],
)
def test_a_schedule_without_a_verdict(text, result, status):
    base = load()
    stats, alone = stats_of(base), HuntStats()
    for each in (stats, alone):
        each.record(result, RunPurpose.SCHEDULE, schedule(base, text))
    assert exit_status(stats) == status
    assert exit_status(alone) != 0, "nothing was judged"


def test_earlier_hunts_alone_do_not_make_a_pass():
    base = load()
    earlier = cell(episode(base, "stalls"), EpisodeOutcome.NOT_TRIED, passed_earlier=True)
    stats = HuntStats(opening=Matrix([earlier]))
    summary = "\n".join(terminal_summary(stats, [base]))
    assert re.search(r"(?m)^stalls +earlier$", summary)
    assert "passed in an earlier hunt: 1 incident" in summary
    assert exit_status(stats) == 3


@pytest.mark.parametrize(
    "text", ["<img src=x> *a* _b_ [c](d) &amp; ~~e~~", "a`` <b> `", "`a``<b>`", "x\n# y\n\n<b>"]
)
def test_the_text_of_users_stays_text_in_the_report(text):
    base = load(plan=PLAN.replace("  invariant", "  expect p99 latency < 1s\n  invariant"))
    stats, violation = stats_of(base), replace(LOST, text=text)
    stats.findings.append(Finding(PlanFile(text, ""), violation, schedule(base), known_bug=text))
    stats.excluded[text] = text
    report = markdown_report(stats, stats.coverage, [base], text, [text])
    html = MarkdownIt("commonmark").enable(["table", "strikethrough"]).render(report)
    structure = {"h1", "h2", "p", "code", "pre", "ul", "li", "table", "thead", "tbody", "tr"}
    assert set(re.findall(r"<(\w+)", html)) <= {*structure, "th", "td"}
    assert html.count("<h1>") == 1
    assert "`expect p99 latency < 1s`" in report.partition("## Skipped checks")[2]
    assert "not checked: `expect p99 latency < 1s`" in terminal_summary(stats, [base])


def test_an_advisory_with_the_symptom_of_a_finding_is_not_offered_for_acceptance():
    def summary(broken):
        def rule(trial):
            return TrialResult("failed", (LOST,)) if place(trial) in broken else PASSED

        return hunt(rule, 3, plan=OPENING_PLAN)[2]

    assert "to accept it" in summary({"db forgets its connections"})
    for each in Path("plans").rglob("*.plan"):
        each.unlink()
    both = summary({"db forgets its connections", "db restarts"})
    assert "to accept it" not in both
    assert "has the same symptom, so fix that before you accept this" in both
