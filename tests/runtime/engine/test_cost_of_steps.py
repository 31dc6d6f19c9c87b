"""A step in a loop builds no evidence unless it fails, and reads no file."""

from pathlib import Path
from unittest import mock

import pytest

from acceptance.ground_truth.runner import run_plan
from planc_runtime.clients import exchange_text
from planc_runtime.engine import scenario_config
from planc_runtime.engine.monitor import condition_sampler
from planc_runtime.engine.state.eval_context import DETAILED_ROUNDS
from planc_runtime.history.verdict import Result
from runtime.engine.monitor.test_status_on_demand import PLAN, SERVICE

pytestmark = pytest.mark.process


def test_only_the_first_rounds_and_the_failures_are_described(tmp_path: Path) -> None:
    body = "for i in 1..60 { expect call api.bump() on n1 has json.bumps < 60 }"
    text = PLAN.replace("$body", body).replace("$setting", "")
    with (
        mock.patch.object(exchange_text, "excerpt", wraps=exchange_text.excerpt) as quoted,
        mock.patch.object(condition_sampler, "_seen", wraps=condition_sampler._seen) as described,
        mock.patch.object(scenario_config, "locate", wraps=scenario_config.locate) as located,
    ):
        *passes, last = run_plan(
            tmp_path, text, files={"counters.py": SERVICE}
        ).summary.expectations
    assert [each.result for each in passes] == [Result.PASSED] * 59
    assert "json.bumps was 1" in passes[0].measured
    assert passes[-1].measured == "it holds"
    assert last.result is Result.FAILED
    assert "json.bumps was 60" in last.measured
    assert last.examples
    assert described.call_count == DETAILED_ROUNDS + 1
    assert quoted.call_count == 2
    assert located.call_count < 10
