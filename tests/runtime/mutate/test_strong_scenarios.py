"""Every control breaks what declares it, on the healthy reference services."""

import pytest

from acceptance.ground_truth.families import FAMILIES
from acceptance.ground_truth.model import Cell
from acceptance.ground_truth.runner import run_plan
from planc.mutate.controls.results import Result
from planc_vocabulary.controls.catalog import CONTROLS

from .campaigns import campaign, create_project

pytestmark = pytest.mark.process

# The family, the one expectation to keep or None for all, and the controls that must be detected.
CASES = [
    ("register", None, "lost-data no-recovery dropped-writes stale-reads late-responses"),
    ("sessions", None, "stale-reads dropped-writes"),
    ("backlog", None, "late-responses error-responses"),
    ("replicated", "history is replicas-equal", "isolated-replicas"),
    ("baseline", None, "slowdown brownout"),
    ("counter", "history is counter-total", "duplicated-requests lost-data"),
    ("queue", None, "duplicated-requests duplicated-deliveries missed-deliveries reordered-writes"),
    ("ids", None, "repeated-ids"),
    ("lock", None, "double-grants repeated-ids ignored-fencing"),
    ("watch", None, "duplicated-deliveries missed-deliveries"),
    ("isolation", None, "false-failures split-transactions dropped-writes"),
    ("orders", None, "dropped-writes duplicated-requests false-failures diverged-reads"),
    ("upgrade", None, "lost-data no-recovery"),
    ("stream", None, "duplicated-deliveries missed-deliveries late-deliveries reordered-writes"),
    ("bank", None, "torn-reads"),
]  # fmt: skip


@pytest.mark.parametrize(("name", "only", "controls"), CASES, ids=[case[0] for case in CASES])
@pytest.mark.sampled(2)
def test_a_strong_scenario_detects_its_controls(tmp_path, name, only, controls):
    family, wanted = FAMILIES[name], set(controls.split())
    plan = Cell(family, "healthy", family.all_shapes()[0], 0, only).plan()

    (scenario,) = campaign(create_project(tmp_path), plan, wanted).scenarios

    pairs = [pair for pair in scenario.pairs if pair.control in wanted]
    assert scenario.healthy == "passed"
    assert [pair for pair in pairs if pair.result is not Result.DETECTED] == []
    assert {pair.control for pair in pairs} == wanted


@pytest.mark.parametrize("shape", FAMILIES["orders"].all_shapes())
@pytest.mark.sampled(2)
def test_dropped_writes_do_not_look_like_further_pages(tmp_path, shape):
    family = FAMILIES["orders"]
    plan = Cell(family, "healthy", shape, 0, *family.expectations["delivery"]).plan()

    summary = run_plan(tmp_path, plan, control="dropped-writes:operations=api.place").summary

    assert summary.verdict == "failed", summary.because


def test_the_cases_cover_every_control():
    covered = {control for *_, controls in CASES for control in controls.split()}

    # A reference service refuses nothing under load; test_relevance.py has this control.
    elsewhere = {"false-successes"}
    # These are in test_conditions.py and test_flows_and_invariants.py.
    elsewhere |= {"duplicated-retries", "wrong-values", "wrong-status", "brief-crash"}
    assert CONTROLS.keys() - covered == elsewhere
