"""A line that has not done its job supports no pass."""

import pytest

from .families.plans import plan
from .runner import run_plan, verdict_and_reason

pytestmark = pytest.mark.process

CLIENT = """pay(order) POST "/pay/{order}"
  charges() GET "/charges" returns json.value
  timeout 500ms"""
STATUS = 'status GET "/status" on http returns json.value'
LOAD = "rate 10/s\n mix charges 100%"


def run(project, behaviour, body, client=CLIENT, **parts):
    template = plan("paying", client, LOAD, f"stress off\n {body}", service=STATUS, **parts)
    return verdict_and_reason(project, template, behaviour)


# --- a check before its fault ---

# The compiler refuses a check below `at 1s crash n1`.
CRASH = "at 0s {\nwait 1s\ncrash n1 for 1s\n}"
INDEXES = "eventually within 3s n1.status.indexing"
STEPS = f"steps indexes() {{ {INDEXES} }}\nfault outage() {{ crash n1 for 1s }}"


def in_block(project, *lines, block="run traffic for 6s", behaviour="stops_indexing"):
    body = "\n".join([f"{block} {{", *lines, "}"])
    return run(project, behaviour, body, declarations=STEPS)


@pytest.mark.parametrize(
    "lines",
    [
        (CRASH, INDEXES),
        (CRASH, "expect n1.status.indexing"),
        (CRASH, "stays for 500ms n1.status.indexing"),
        (CRASH, "indexes()"),
        ("at 0s {", "wait 1s", "outage()", "}", INDEXES),
        ("slow links of n1 by 1ms", CRASH, INDEXES),
    ],
    ids=" / ".join,
)
def test_a_check_that_ends_before_the_fault_above_it_is_inconclusive(tmp_path, lines):
    verdict, reason = in_block(tmp_path, *lines)

    assert verdict == "inconclusive"
    assert "above it began at 1.0" in reason


def test_the_rule_holds_without_a_load(tmp_path):
    assert in_block(tmp_path, CRASH, INDEXES, block="over 4s")[0] == "inconclusive"


def test_the_rule_holds_for_a_fault_that_waits_for_a_step(tmp_path):
    verdict, reason = in_block(
        tmp_path, 'crash n1 before it writes "journal" occurrence 10 for 1s', INDEXES
    )

    assert (verdict, "above it began" in reason) == ("inconclusive", True)


@pytest.mark.parametrize(
    "lines",
    [
        (CRASH, "eventually within 3s not n1.running"),
        (CRASH, CRASH.replace("1s", "3s", 1), "eventually within 3s not n1.running"),
        (INDEXES, CRASH),
        (CRASH, f"at 0s {INDEXES}"),
        (CRASH, "repeat every 1s { expect count(nodes(store)) == 1 }"),
        ("at 1s {", "crash n1 for 1s", INDEXES, "}"),
    ],
    ids=" / ".join,
)
def test_a_check_that_waits_or_has_its_own_time_passes(tmp_path, lines):
    assert in_block(tmp_path, *lines, behaviour="healthy")[0] == "passed"


def test_an_early_failure_stands(tmp_path):
    assert in_block(tmp_path, CRASH, "expect not n1.running")[0] == "failed"


# --- a lost answer ---

PAYS_TWICE = """{fault}
  expect call api.pay("a") times out
  heal
  call api.pay("a")
  expect call api.charges() has value == 1"""
LOST = "partition n1 -> clients"


@pytest.mark.parametrize("fault", [LOST, f"{LOST} on port http"])
@pytest.mark.parametrize("backend", ["sim", pytest.param("local", marks=pytest.mark.system)])
def test_a_request_arrives_on_a_new_connection(tmp_path, backend, fault):
    text = plan("paying", CLIENT, LOAD, PAYS_TWICE.format(fault=fault)).replace("$expectations", "")

    summary = run_plan(tmp_path, text.replace("$behaviour", "charges_twice"), 0, backend).summary

    assert [each.result.value for each in summary.expectations] == ["passed", "failed"]
    assert summary.faults[0].met


def test_a_service_that_charges_once_passes(tmp_path):
    assert run(tmp_path, "healthy", PAYS_TWICE.format(fault=LOST))[0] == "passed"


def test_another_partition_still_stops_the_request(tmp_path):
    body = PAYS_TWICE.format(fault=f"isolate n1\n {LOST}").replace("== 1", "== 1\n")

    assert run(tmp_path, "charges_twice", body)[0] != "failed"


@pytest.mark.parametrize(
    ("fault", "client"),
    [
        ("drop 100% on links n1 -> clients", CLIENT),
        (LOST, f'{CLIENT}\n auth call account.login()\n header Authorization "{{token}}"'),
    ],
    ids=["drop", "login"],
)
def test_a_fault_that_lost_no_answer_had_no_effect(tmp_path, fault, client):
    account = 'client account over http on port http { login() POST "/login" returns json.value }'
    body = PAYS_TWICE.format(fault=fault).replace("times out", "fails")

    verdict, reason = run(tmp_path, "charges_twice", body, client, declarations=account)

    assert (verdict, "no answer was lost" in reason) == ("inconclusive", True)


# --- a worker that does not start ---

WORKERS = """service worker { python "paying:worker" }
cluster workers {
  nodes 1 of worker as worker
  depends on store
}"""
NOTE = "not started, because no line of the scenario names it: `workers`"


@pytest.mark.parametrize(("charges", "verdict"), [(1, "failed"), (0, "passed")])
def test_the_result_names_a_worker_that_did_not_start(tmp_path, charges, verdict):
    check = f"expect call api.charges() on store has value == {charges}"

    left_out = f'allow worker-not-started "no job is tested"\n {check}'
    without = run(tmp_path, "healthy", left_out, declarations=WORKERS)
    named = run(tmp_path, "healthy", f"expect ready(workers)\n {check}", declarations=WORKERS)

    assert (without[0], NOTE in without[1], NOTE in named[1]) == (verdict, True, False)
