"""The control `lost-data` doubts its effect only if a value has outlasted the erasure."""

import pytest

from acceptance.ground_truth.families.plans import REGISTER, plan
from acceptance.ground_truth.runner import run_plan

pytestmark = pytest.mark.process

BODY = """stress off
  run traffic for 100ms { at 50ms crash store.n1 for 10ms }
  expect no acknowledged write is lost"""


def test_a_read_that_was_answered_before_the_erasure_is_ignored(tmp_path):
    template = plan("register", REGISTER, "clients 16\n mix read 90%, write 10%", BODY)
    text = template.replace("$behaviour", "healthy").replace("$expectations", "")

    summary = run_plan(tmp_path, text, control="lost-data").summary

    assert summary.verdict == "failed", summary.because
    assert [each for each in summary.remarks if "may not have been applied" in each] == []
