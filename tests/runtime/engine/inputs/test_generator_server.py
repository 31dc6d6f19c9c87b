"""The later runs of a process fork their generators from one server, and get the same values."""

from pathlib import Path
from unittest import mock

import pytest

from acceptance.ground_truth.runner import run_plan
from planc_runtime.engine.inputs import generator_client
from planc_runtime.engine.inputs.generator_server import GeneratorServer

pytestmark = [pytest.mark.process, pytest.mark.only_on("Linux")]
PLAN = """plan "Numbers"
scenario "they are small" {
  for n in 20 values like { type: "integer", minimum: 0 } { expect n < 100 }
}
"""


def test_only_the_first_run_starts_its_own_generator(tmp_path: Path) -> None:
    start = generator_client.start_generator
    try:
        with mock.patch.object(generator_client, "start_generator", wraps=start) as started:
            results = [run_plan(tmp_path, PLAN).summary.expectations for _ in range(3)]
    finally:
        GeneratorServer.stop()
    assert started.call_count == 1
    assert results[0][0].data["simplest"] == 100
    assert results[0] == results[1] == results[2]
