"""A loosened limit is weaker, also if a measure or its factor is behind a `let`."""

from pathlib import Path

import pytest
from tests.tools.diff.test_weaker_edits import PLAN, verdicts

from planc.tools.diff import Verdict

SCENARIO = """scenario "measures" {
  run load for 20s { at 5s crash n1 for 1s }
  let usual = throughput before faults
  let least = 70% * goodput before faults
  let late = p95 latency after 10s
  let early = p95 latency before 5s
  let limit = 80ms
  expect throughput after 10s >= 60% * usual and p95 latency < 50ms
  expect goodput after heal >= least
  expect late < 2 * early
  expect late < limit
  expect availability on [n2, n3] in 99%..100%
}
"""


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("60% *", "50% *"),
        ("70% *", "50% *"),
        ("< 50ms", "< 90ms"),
        ("2 * early", "3 * early"),
        ("= 80ms", "= 90ms"),
        ("99%..", "90%.."),
    ],
)
def test_a_loosened_limit_is_weaker(old: str, new: str, tmp_path: Path) -> None:
    plan = PLAN + SCENARIO

    assert verdicts(tmp_path, plan, plan.replace(old, new)) == {Verdict.WEAKER}
