"""A finding whose trigger names a step that a later version of the service no longer makes."""

import shutil
from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc

from planc_runtime.faults.trigger_fallback import TriggerFallback
from planc_runtime.interfaces.io_steps import StepPattern
from planc_runtime.plan.statements.actions import AtStep, Fault
from planc_vocabulary.io_steps import Moment, Verb

pytestmark = pytest.mark.process
TAG = "tags neighbouring-steps"
ONE_ORDER = "run one {{\n crash db {step} for 50ms\n}}"
LOAD = "run customers for 3s {{\n crash db {step} for 50ms\n}}"
START = "crash db\ntogether {{\n crash db {step} for 50ms\n start db\n}}"
ONE = """workload one on fronts {
  client     shop
  clients    1
  operations 1
  mix        place 100%
}
scenario "orders are kept" {
"""


@pytest.fixture
def run(planc: Planc, tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").touch()
    shutil.copy(Path(__file__).with_name("shop.py"), "plans")

    def run(block: str, step: str, *options: str, tag: str = TAG):
        faults = f"{block.format(step=step)}\neventually within 5s ready(db)"
        plan = Path(__file__).with_name("shop.plan").read_text()
        plan = plan.replace('scenario "orders are kept" {\n', f"{ONE}  {tag}\n  stress off\n")
        plan = plan.replace(
            "run customers for 2s", f"run customers for 500ms\nwait 100ms\n{faults}"
        )
        Path("plans/shop.plan").write_text(plan)
        done = planc("run", *options)
        return done.status, " ".join(done.out.split())

    return run


def test_a_fix_that_writes_a_copy_and_renames_it_passes_at_each_of_its_steps(run) -> None:
    status, out = run(ONE_ORDER, 'before it writes "orders"')

    assert status == 0, out
    assert 'the step of `crash db before it writes "orders" for 50ms` never came' in out
    assert 'passed with `crash db before it writes "orders.new" for 50ms`' in out
    assert 'passed with `crash db after it renames "orders.new" for 50ms`' in out


def test_under_load_it_falls_back_on_the_copy_that_replaces_the_file(run) -> None:
    status, out = run(LOAD, 'before it writes "orders"')

    assert status == 0, out
    assert 'passed with `crash db before it writes "orders.new" for 50ms`' in out


def test_a_renamed_file_does_not_hide_the_bug(run) -> None:
    status, out = run(
        ONE_ORDER,
        'before it writes "old_name"',
        "--plant",
        "in_place",
        tag=f"{TAG}\ncatches in_place",
    )

    assert status == 1, out
    assert 'failed with `crash db before it writes "orders" for 50ms`' in out


def test_a_start_that_no_longer_writes_gets_the_fault_at_its_end(run) -> None:
    source = Path("plans/shop.py")
    without_heartbeats = source.read_text().replace("sleep(0.4)", "sleep(400)")
    source.write_text(without_heartbeats.replace("    if orders:\n", "    if False:\n"))

    status, out = run(START, 'before it writes "orders"')

    assert status == 0, out
    assert "passed with `crash db for 50ms` at the end of its block" in out


def test_the_routine_steps_of_a_load_do_not_replace_a_compaction_that_never_began(run) -> None:
    status, out = run(LOAD, 'before it writes "compacted"')

    assert status == 3, out
    assert "fell back" not in out
    assert "has no neighbouring step to fall back on" in out


@pytest.mark.parametrize(
    ("requests", "verb", "label", "falls_back"),
    [
        (100, Verb.WRITES, "data/orders", False),
        (1, Verb.WRITES, "data/orders", True),
        (100, Verb.SYNCS, "heartbeat", False),
        (100, Verb.RENAMES, "orders.new", True),
        (100, Verb.WRITES, "snapshot", True),
    ],
)
def test_a_load_falls_back_only_on_another_related_step(requests, verb, label, falls_back) -> None:
    fault = Fault("crash", trigger=AtStep(Moment.BEFORE, Verb.WRITES, "orders", occurrence=2))
    seen = {StepPattern("db", Verb.ANSWERS, "GET /"): requests, StepPattern("db", verb, label): 1}
    fallback = TriggerFallback()

    fallback.note_miss(fault, "orders", seen, has_started=False)

    assert bool(fallback.misses[fault.location].moves) == falls_back


def test_steps_that_were_left_out_keep_it_inconclusive(run) -> None:
    source, last = Path("plans/shop.py"), "orders.append(order)"
    more = f"{last}; [write(node.data / name, 'x') for name in ('x', 'y', 'z')]"
    source.write_text(source.read_text().replace(last, more))

    status, out = run(ONE_ORDER, 'before it writes "orders"')

    assert status == 3, out
    assert "more of the neighbouring steps" in out


def test_a_trigger_without_the_tag_stays_inconclusive(run) -> None:
    status, out = run(ONE_ORDER, 'before it writes "orders"', tag="")

    assert status == 3, out
    assert "the step never came; these steps did" in out
