"""The auditor objects if a failure in the files of a real run is turned into a pass."""

import json

import pytest

from acceptance.ground_truth.families import FAMILIES
from acceptance.ground_truth.model import Cell
from acceptance.ground_truth.runner import run_plan

from . import audit

pytestmark = pytest.mark.process


@pytest.mark.parametrize(
    ("family", "behaviour", "line"),
    [
        ("register", "drops_writes", "no acknowledged write is lost"),
        ("windows", "corrupt_during", "history is linearizable during faults"),
        ("windows", "slow_during", 'max latency between "injected" and "healed" < 200ms'),
        ("sessions", "some_reads_lag", "history is read-your-writes"),
        ("set", "drops_writes", "history is set-total"),
        ("queue", "applies_twice", "history is exactly-once"),
        ("counter", "drops_writes", "history is counter-total"),
        ("bank", "loses_credits", "history is bank-total"),
        ("ids", "repeats_ids", "history is unique-ids"),
    ],
)
def test_a_forged_pass_is_rejected(family, behaviour, line, tmp_path):
    family = FAMILIES[family]
    run_plan(tmp_path, Cell(family, behaviour, family.all_shapes()[0], 0, only=line).plan())
    for path in tmp_path.glob("reports/**/summary.json"):
        summary = json.loads(path.read_text())
        for each in summary["expectations"]:
            each["result"] = "passed"
        path.write_text(json.dumps(summary))

    assert {each.text for each in audit(tmp_path / "reports").contradicted} == {f"expect {line}"}
