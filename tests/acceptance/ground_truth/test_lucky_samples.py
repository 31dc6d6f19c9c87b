"""One good sample is no evidence, and the tail of a load is no part of its rate."""

import pytest

from .families.plans import REGISTER, plan
from .runner import verdict_and_reason

pytestmark = pytest.mark.process

CLIENT = f"""{REGISTER}
  look() GET "/status" returns json.value
  submit(v) POST "/submit" json {{ value: v }} returns json.value
  job(id) GET "/job/{{id}}" returns json.value
  convert(v) flow {{
    let id = call submit(v)
    let done = call job(id) until done every 500ms within 10s
  }}"""
STATUS = 'status GET "/status" on http returns json.value'
FOREVER, BRIEFLY = "3600", "0.5"
PAUSE = "pause n1 for 100ms"
LINKED = "eventually within 5s n1.status.linked"


def run(project, body, lasts, workload="rate 20/s\n keys 3 uniform\n mix write 100%"):
    template = plan("deceptive", CLIENT, workload, f"stress off\n {body}", service=STATUS)
    return verdict_and_reason(project, template, lasts)


@pytest.mark.parametrize("writes", ["run traffic for 1s", 'call api.write("a", 1)'])
def test_a_good_read_after_a_bad_one_needs_a_series(tmp_path, writes):
    body = f"{writes}\n expect no acknowledged write is lost"
    lost, lagging = run(tmp_path, body, FOREVER), run(tmp_path, body, BRIEFLY)

    assert (lost[0], lagging[0]) == ("failed", "passed")
    assert "caught up after 0." in lagging[1]


@pytest.mark.parametrize(
    "body",
    [
        f"{PAUSE}\n {LINKED}",
        f"{PAUSE}\n eventually within 5s call api.look() has value.linked",
        f'{PAUSE}\n call api.write("a", 1)\n {LINKED}',
        f"over 500ms {{ at 100ms {{\n {PAUSE}\n wait 150ms\n {LINKED}\n }} }}",
        f"run traffic for 2s {{ at 1s {{\n {PAUSE}\n {LINKED}\n }} }}",
    ],
)
def test_a_condition_that_turns_false_must_become_true_again(tmp_path, body):
    broken = run(tmp_path, body, FOREVER)

    assert broken[0] == "failed"
    assert "true at first" in broken[1]
    assert [run(tmp_path, body, lasts)[0] for lasts in (BRIEFLY, "0")] == ["passed", "passed"]


@pytest.mark.parametrize(
    "check",
    [
        "wait 200ms\n eventually within 5s n1.status.resuming",
        "eventually within 5s call api.submit(1) has value == 0",
        "call api.submit(1)\n eventually within 5s call api.job(0) has not value",
    ],
)
def test_a_state_that_the_plan_has_caused_may_pass(tmp_path, check):
    verdict, reason = run(tmp_path, f"{PAUSE}\n {check}", "0")
    assert verdict == "passed", reason


@pytest.mark.parametrize(
    ("body", "verdict"),
    [
        ("run traffic for 10s\n expect throughput >= 9.5/s", "passed"),
        ("run traffic for 10s\n expect throughput <= 9/s", "failed"),
        ("run traffic for 5s\n run traffic for 5s\n expect goodput >= 9.5/s", "passed"),
        ("run traffic for 2s\n expect throughput <= 9/s", "inconclusive"),
    ],
)
def test_slow_flows_have_the_rate_at_which_they_begin(tmp_path, body, verdict):
    found, reason = run(tmp_path, body, "0", "clients 60\n rate 10/s\n mix convert 100%")
    assert found == verdict, reason


def test_a_silent_fault_is_watched_until_a_timeout_can_notice_it(tmp_path):
    body = f"{PAUSE}\n cut connections of n1 silently\n eventually within 9s n1.status.heard"

    assert "true at first" in run(tmp_path, body, FOREVER)[1]
    assert run(tmp_path, body, BRIEFLY)[0] != "failed"
