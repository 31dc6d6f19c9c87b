"""A conditional control is detected where the load produces its condition, and reported where the
scenario calls for a condition that the load does not produce.
"""

import pytest

from acceptance.ground_truth.families import FAMILIES
from acceptance.ground_truth.families.plans import REGISTER, plan
from acceptance.ground_truth.model import Cell
from acceptance.ground_truth.runner import run_plan
from planc_vocabulary.controls.conditions import CONDITIONS, label_of

from .campaigns import campaign, create_project

pytestmark = pytest.mark.process

COUNTER = """increment(k, n) POST "/add/{k}" json { value: n }
  read(k) GET "/sum/{k}" returns json.value"""
CONDITIONAL = [label_of(name, when) for when, each in CONDITIONS.items() for name in each.controls]
TOTAL = "run traffic for 2s\n expect history is counter-total"


def conditional(folder, template, only=CONDITIONAL):
    """Return the findings, and the results of the controls."""
    text = template.replace("$behaviour", "healthy").replace("$expectations", "")
    found = campaign(create_project(folder), text, only)
    (scenario,) = found.scenarios
    assert scenario.healthy == "passed", scenario.because
    pairs = [each for each in scenario.pairs if each.control in only]
    results = {each.control: each.result.value for each in pairs}
    return [each.finding for each in pairs if each.finding], results


def test_a_load_that_overlaps_detects_a_race(tmp_path):
    template = plan("collection", COUNTER, "clients 8\n rate 50/s", TOTAL)

    assert conditional(tmp_path, template) == (
        [],
        {"dropped-writes:when=overlap": "detected", "dropped-writes:when=sometimes": "detected"},
    )


def test_a_serial_load_of_several_clients_is_a_finding(tmp_path):
    template = plan("collection", COUNTER, "clients 8\n rate 50/s", "stress off\n" + TOTAL)

    (finding,), results = conditional(tmp_path, template)

    assert results["dropped-writes:when=overlap"] == "not provoked"
    assert "cannot fail when writes are acknowledged and dropped, only while conflicting" in finding


def test_one_client_without_a_fault_needs_no_overlap_restart_or_retry(tmp_path):
    template = plan("collection", COUNTER, "clients 1\n rate 50/s", TOTAL)

    assert conditional(tmp_path, template) == ([], {"dropped-writes:when=sometimes": "detected"})


def test_a_scenario_with_everything_needs_five_more_runs(tmp_path):
    body = """run traffic for 4s { at 1s crash n1 for 300ms }
      expect history is linearizable
      expect no acknowledged write is lost
      expect recovery after each fault < 1s"""
    template = plan("register", REGISTER, "clients 4\n rate 50/s\n keys 2 uniform", body)

    assert conditional(tmp_path, template)[1] == {
        "dropped-writes:when=overlap": "detected",
        "stale-reads:when=restart": "detected",
        "stale-reads:when=retry": "detected",
        "stale-reads:when=sometimes": "detected",
        "error-responses:when=restart": "detected",
    }


@pytest.mark.parametrize(("limit", "result"), [("90%", "detected"), ("40%", "survived")])
def test_errors_of_a_restarted_node_need_clients_that_return(tmp_path, limit, result):
    body = f"""run traffic for 4s {{ at 1s crash n1 for 300ms }}
      expect availability after heal >= {limit}"""
    template = plan("register", REGISTER, "clients 6\n rate 60/s", body, nodes=3)

    assert conditional(tmp_path, template)[1] == {"error-responses:when=restart": result}


def test_a_restart_after_the_load_does_not_concern_it(tmp_path):
    body = "run traffic for 1s\n restart n1\n wait 1s\n expect availability >= 99%"

    assert conditional(tmp_path, plan("register", REGISTER, "rate 60/s", body)) == ([], {})


def test_the_steps_of_a_flow_do_not_overlap_the_flow(tmp_path):
    client = f"""{REGISTER}
      own(k, v) flow {{
        call write(k, v)
        let found = call read(k)
        expect found == v
      }}"""
    text = plan("register", client, "rate 50/s", "run traffic for 1s")
    text = text.replace("$behaviour", "healthy").replace("$expectations", "")

    verdicts = [
        run_plan(tmp_path, text, control=control).summary.verdict
        for control in ("wrong-values:operations=api.read", "wrong-values:when=overlap")
    ]

    assert verdicts == ["failed", "passed"]


def test_idempotency_must_notice_a_retry_that_is_applied_again(tmp_path):
    client = """place(v) POST "/place" json { value: v }
      orders() GET "/orders" returns json.value
      twice(v) flow {
        call place(v)
        call place(v)
      }"""
    body = """run traffic for 1s
    expect every acknowledged api.place per v appears at most once in call api.orders() within 1s"""
    template = plan("conditional", client, "rate 20/s\n mix twice 100%", body)

    found = conditional(tmp_path, template, ["duplicated-retries"])

    assert found == ([], {"duplicated-retries": "detected"})


def test_a_subscriber_must_notice_a_repetition_when_it_resumes(tmp_path):
    family = FAMILIES["stream"]
    shape = {"keys": 1, "fault": "crash", "reconnect": ""}
    text = Cell(family, "healthy", shape, 0, "history is exactly-once").plan()
    controls = ["duplicated-deliveries:when=retry", "missed-deliveries:when=restart"]

    assert conditional(tmp_path, text, controls) == ([], dict.fromkeys(controls, "detected"))
