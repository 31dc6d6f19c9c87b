"""A fault excuses a delay, but neither lost work, nor lasting errors, nor a broken session."""

from dataclasses import replace

import pytest

from planc_runtime.recheck import command as recheck

from .families import FAMILIES
from .families.plans import REGISTER, plan
from .protocols import through
from .runner import run_plan, verdict_and_reason

pytestmark = pytest.mark.process

CRASH = "run traffic for 5s { at 1s crash n1 for 1s }"
ENDS_AT_HEAL = "run traffic for 2001ms { at 1s crash n1 for 1s }"
LEFT_DOWN = "run traffic for 2s { at 1s crash n1 }"


def check(project, template, behaviour, verdict, words=""):
    found, reason = verdict_and_reason(project, template, behaviour)
    assert found == verdict, reason
    assert words in reason


JOBS = """submit(v) POST "/submit" json { value: v } returns json.value
  job(id) GET "/job/{id}" returns json.value
  discard(id) POST "/discard/{id}"
  convert(v) flow {
    let id = call submit(v)
    %s
  }"""
POLL = "let output = call job(id) until code == 200 within 600ms\n expect output == v"
PATIENT = POLL.replace("600ms", "3s")
ONCE = "wait 400ms\n let output = call job(id)\n expect output == v"
DISCARDS = f"{POLL}\n call discard(id)"
TWO_CRASHES = "run traffic for 5s {\n at 1s crash n1 for 1s\n at 3s crash n1 for 500ms\n }"
FLOWS = {
    "gives up in the outage": (POLL, CRASH),
    "polls beyond the heal": (PATIENT, CRASH),
    "reads once": (ONCE, CRASH),
    "cleans up": (DISCARDS, CRASH),
    "a measure": (POLL, f"{CRASH}\n expect availability >= 10%"),
    "ends at the heal": (POLL, ENDS_AT_HEAL),
    "two crashes": (POLL, TWO_CRASHES),
}


def jobs(steps, body):
    return plan("crashing", JOBS % steps, "clients 40\n rate 10/s\n mix convert 100%", body)


@pytest.mark.parametrize(("steps", "body"), FLOWS.values(), ids=FLOWS)
def test_accepted_work_must_survive(tmp_path, steps, body):
    check(tmp_path, jobs(steps, body), "healthy", "passed")
    check(tmp_path, jobs(steps, body), "forgets", "failed", "still ends with 404")


@pytest.mark.parametrize(
    ("behaviour", "verdict", "words"),
    [
        ("forgets_silently", "failed", "whose work was accepted"),
        ("garbles", "failed", "garbage"),
        ("resumes_late", "passed", ""),
        ("needs_session", "passed", ""),
        ("expires", "passed", "do not last"),
    ],
)
def test_only_a_loss_fails_an_interrupted_flow(tmp_path, behaviour, verdict, words):
    check(tmp_path, jobs(POLL, CRASH), behaviour, verdict, words)


def test_an_expiry_does_not_excuse_work_that_its_own_flow_has_missed(tmp_path):
    check(tmp_path, jobs(PATIENT, CRASH), "expires", "passed")
    check(tmp_path, jobs(PATIENT, CRASH), "forgets_and_expires", "inconclusive", "ended with 404")


def test_a_later_flow_may_overwrite_the_key_of_an_interrupted_one(tmp_path):
    steps = "call write(k, v)\n wait 150ms\n let found = call read(k)\n expect found == v"
    client = f"{REGISTER} save(k, v) flow {{\n {steps}\n }}"
    template = plan("crashing", client, "clients 1\n keys 2 uniform\n mix save 100%", CRASH)
    check(tmp_path, template, "healthy", "passed", "stopped before it")


DAMAGE = 'run traffic for 4s {\n at 1s crash n1 for 1s\n at 1500ms truncate "journal" of n1\n }'
ERRORS = {
    "a property": ("ruined", f"{CRASH}\n expect history is linearizable", 1, "failed"),
    "no expectation": ("ruined", CRASH, 1, "failed"),
    "tolerated": ("ruined", f"{CRASH}\n expect availability after heal >= 0%", 1, "failed"),
    "errors of the crash": ("ruined", f"{CRASH}\n expect error rate > 5%", 1, "failed"),
    "ends at the heal": ("ruined", ENDS_AT_HEAL, 1, "failed"),
    "only writes": ("cannot_write", CRASH, 1, "failed"),
    "only one node": ("ruined", CRASH, 2, "failed"),
    "slow recovery": ("warms_up", CRASH, 1, "passed"),
    "slow after the load": ("warms_up", ENDS_AT_HEAL, 1, "passed"),
    "allowed": ("ruined", f'{CRASH}\n allow outage "it is ruined"', 1, "passed"),
    "measured": ("ruined", f"{CRASH}\n expect availability after heal == 0%", 1, "failed"),
    "measured for the run": ("ruined", f"{CRASH}\n expect error rate > 60%", 1, "failed"),
    "seen by a call": (
        "ruined",
        f'{CRASH}\n expect call api.read("k") has code == 500',
        1,
        "failed",
    ),
    "damaged": ("ruined", DAMAGE, 1, "passed"),
    "left down": ("ruined", LEFT_DOWN, 1, "failed"),
}


@pytest.mark.parametrize(("behaviour", "body", "nodes", "verdict"), ERRORS.values(), ids=ERRORS)
def test_errors_must_end_after_the_heal(tmp_path, behaviour, body, nodes, verdict):
    template = plan("crashing", REGISTER, "clients 4\n rate 20/s", body, nodes=nodes)
    check(tmp_path, template, behaviour, verdict, "still ends with 500" * (verdict == "failed"))


@pytest.mark.parametrize(
    ("operation", "verdict", "words"),
    [
        ('look() GET "/read/home"', "failed", "`look` on n1 still ends with 404"),
        ('look(k) GET "/read/{k}"', "passed", "`look` on store was not checked: it now finds"),
    ],
    ids=["a page", "a key"],
)
def test_only_absent_data_explains_a_lasting_404(tmp_path, operation, verdict, words):
    template = plan("crashing", operation, "clients 4\n rate 20/s", CRASH)
    check(tmp_path, template, "finds_nothing", verdict, words)
    assert "not checked" not in verdict_and_reason(tmp_path, template, "healthy")[1]


@pytest.mark.parametrize(
    ("behaviour", "nodes"), [("ruined", 1), ("ruined", 2), ("cannot_write", 1)]
)
def test_the_advice_accepts_the_outage(tmp_path, behaviour, nodes):
    template = plan("crashing", REGISTER, "clients 4\n rate 20/s", CRASH, nodes=nodes)
    text = template.replace("$behaviour", behaviour)
    [failure] = run_plan(tmp_path, text.replace("$expectations", "")).summary.expectations
    advice = failure.evidence[0].split("`")[1]

    summary = run_plan(tmp_path, text.replace("$expectations", advice)).summary

    assert summary.verdict == "passed", summary.because
    assert any("says `allow outage" in each.text for each in summary.excuses)


def test_an_operation_that_is_first_sent_after_a_fault_cannot_pass_with_errors(tmp_path):
    body = "restart n1\n wait 1s\n run traffic for 2s"
    template = plan("crashing", REGISTER, "clients 4\n rate 20/s", body)
    check(tmp_path, template, "healthy", "passed")
    check(tmp_path, template, "cannot_write", "inconclusive", "first sent after a fault")


@pytest.mark.parametrize("protocol", ["redis", "tcp", "grpc", "python", "flow"])
def test_lasting_errors_fail_in_any_protocol(tmp_path, protocol):
    template = plan("crashing", REGISTER, "clients 4\n rate 10/s", CRASH)
    family = through(replace(FAMILIES["register"], plan=template), protocol)
    for behaviour, verdict in (("warms_up", "passed"), ("ruined", "failed")):
        text = family.plan.replace("$behaviour", behaviour).replace("$expectations", "")
        summary = run_plan(tmp_path, text, files=family.files).summary
        assert summary.verdict == verdict, summary.because
        assert summary.added["recovery probe"]


@pytest.mark.parametrize(
    ("behaviour", "keys", "expectation", "verdict"),
    [
        ("tears", 1000, "no acknowledged write is lost", "failed"),
        ("tears", 30, "no acknowledged write is lost", "failed"),
        ("tears", 30, "history is linearizable", "failed"),
        ("repairs_late", 1000, "no acknowledged write is lost", "passed"),
        ("absent_is_500", 1000, "no acknowledged write is lost", "passed"),
    ],
)
def test_a_key_must_not_stay_unreadable(tmp_path, behaviour, keys, expectation, verdict):
    load = f"clients 8\n rate 20/s\n keys {keys} uniform\n mix read 40%, write 60%"
    template = plan("crashing", REGISTER, load, f"{CRASH}\n expect {expectation}")
    check(tmp_path, template, behaviour, verdict, "still ends with 500" * (verdict == "failed"))


BUSY = "clients 4\n keys 8 uniform"
SHORT_CRASH = "run traffic for 2s { at 1s crash n1 for 300ms }"
LOG = (
    'append(k, v) POST "/append/{k}" json { value: v }\n read(k) GET "/log/{k}" returns json.value'
)


@pytest.mark.parametrize(
    ("prop", "client", "load", "defect"),
    [
        ("read-your-writes", REGISTER, BUSY, "forgets"),
        ("monotonic-reads", REGISTER, BUSY, "forgets"),
        ("monotonic-writes", REGISTER, BUSY, "forgets"),
        ("writes-follow-reads", REGISTER, BUSY, "forgets"),
        ("ordered-per-sender", LOG, "clients 2\n keys 1 uniform", "old_last"),
    ],
    ids=lambda value: value.split()[0],
)
def test_a_session_outlives_an_unknown_outcome(tmp_path, prop, client, load, defect):
    template = plan("crashing", client, load, f"{SHORT_CRASH}\n expect history is {prop}")
    for behaviour, verdict, status in (("healthy", "passed", 0), (defect, "failed", 1)):
        check(tmp_path, template, behaviour, verdict)
        [history] = tmp_path.glob("**/scenarios/*/history.jsonl")
        assert recheck.main([str(history), "--property", prop]) == status


def test_a_sticky_client_has_a_session_on_each_node(tmp_path):
    """The nodes share nothing, like replicas that lag."""
    body = f"{SHORT_CRASH}\n expect history is read-your-writes"
    template = plan("crashing", REGISTER, BUSY, body, nodes=2)
    check(tmp_path, template, "healthy", "passed")
    check(tmp_path, template, "forgets", "failed")


def test_without_a_session_across_the_restart_the_data_must_be_intact(tmp_path):
    body = (
        "run traffic for 1s\n restart n1\n run traffic for 1s\n expect history is monotonic-reads"
    )
    template = plan("crashing", REGISTER, BUSY, body)
    check(tmp_path, template, "healthy", "passed")
    check(tmp_path, template, "forgets", "inconclusive", "no session spans")
