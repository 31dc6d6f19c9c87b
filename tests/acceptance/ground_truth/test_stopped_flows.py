"""An `expect` in a flow passes only if the flows that stopped before it are explained."""

import pytest

from .families.plans import plan
from .runner import verdict_and_reason

pytestmark = pytest.mark.process

CLIENT = """submit(v) POST "/submit" json { value: v } returns json.value
  job(id) GET "/job/{id}" returns json.value
  discard(id) POST "/discard/{id}"
  convert(v) flow {
    let id = call submit(v)
    let output = call job(id) until code == 200 within 500ms
    expect output == text(v)
    call discard(id)
  }"""
RUN = "run traffic for 3s"
CRASH = "run traffic for 7s { at 1s crash n1 for 500ms }"
TOLERANT = f'{RUN}\n allow stopped-flows "some jobs are slow"'
LIMITED = f"{RUN}\n expect error rate <= 100%"

CASES = {
    "all complete": ("healthy", RUN, "passed", "true in 30 completed `convert` flows"),
    "most miss their deadline": ("stalls", RUN, "failed", "[flows_stopped] 29 of 30"),
    "a few miss their deadline": ("stalls_rarely", RUN, "failed", "missed by 3 of 30"),
    "errors": ("flaky", RUN, "inconclusive", "ended with 503"),
    "allowed errors": ("flaky", TOLERANT, "passed", "3 stopped before it"),
    "a limit accepts no error": ("flaky", LIMITED, "inconclusive", "ended with 503"),
    "a limit accepts no miss": ("stalls_rarely", LIMITED, "failed", "missed by 3 of 30"),
    "most flows cannot be allowed to stop": ("stalls", TOLERANT, "failed", "[flows_stopped]"),
    "conflicts": ("declines", RUN, "passed", "10 stopped before it"),
    "errors after the expect": ("cannot_discard", RUN, "passed", "and 15 more"),
    "a slow recovery from a crash": ("warms_up", CRASH, "passed", "stopped before it"),
    "no recovery from a crash": ("stalls_after_restart", CRASH, "failed", "did not meet its"),
}  # fmt: skip


@pytest.mark.parametrize(("behaviour", "body", "verdict", "words"), CASES.values(), ids=CASES)
def test_the_verdict_and_its_reason(tmp_path, behaviour, body, verdict, words):
    template = plan("conditional", CLIENT, "clients 30\n rate 10/s\n mix convert 100%", body)

    found, reason = verdict_and_reason(tmp_path, template, behaviour)

    assert found == verdict, reason
    assert words in reason
