"""The judge derives the results and the excuses of planc's own checks from a stored record."""

from dataclasses import replace

import pytest

from planc_runtime.engine.judge.exits import cause_of
from planc_runtime.engine.judge.run_results import RunResults
from planc_runtime.engine.record.claims import Heading
from planc_runtime.engine.record.entries import (
    AbsentAnswers,
    ExitCircumstances,
    LateWait,
    NearbyFault,
    ObservedExit,
    Restarts,
    SidecarRestarts,
    Sighted,
)
from planc_runtime.engine.record.recovery import (
    AllowedOutage,
    LaterRestart,
    ProbeReply,
    Unchecked,
    Unserved,
    Untestable,
    Upstream,
    UpstreamFault,
)
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.engine.record.stored_record import read_entries, write_record
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_vocabulary.recovery_exemptions import Checked

OUTAGE = Unserved("`read` still fails")
EXIT = ObservedExit("n1", ExitCircumstances(22.0, "restart"), "", "exited", "n1.log", ())
LOOP = Restarts((20.0, 21.0, 22.0), EXIT, "", False, 1, 1.0, 30.0, ())
SIDECAR = SidecarRestarts("proxy exited", (60.0, 70.0), False, (), False, ())
CRASH = UpstreamFault("crash", "a.plan:4", "n1", is_unhealed=False, is_unsynced=False)
HEALED = Upstream(Checked.LOAD, (CRASH,), ())
UNHEALED = replace(HEALED, faults=(replace(CRASH, is_unhealed=True),))
THROTTLED = ProbeReply(ReplyClass.SHED, 429, True, True, False, False, False, HEALED)


def judged_from_file(entry, folder):
    record, run_results = RunRecord(), RunResults()
    record.append(entry)
    write_record(record, folder)
    [stored] = read_entries(folder)
    assert stored == entry
    run_results.append(stored)
    return run_results


@pytest.mark.parametrize(
    ("sighting", "results"),
    [
        (OUTAGE, ["failed"]),
        (replace(OUTAGE, host_delay="the host was busy"), ["failed"]),
        (replace(OUTAGE, host_delay="the host was busy", is_silent=True), ["inconclusive"]),
        (replace(OUTAGE, is_silent=True), ["failed"]),
        (replace(OUTAGE, is_untried=True), ["inconclusive"]),
        (replace(OUTAGE, is_cut_short=True), ["inconclusive"]),
        (replace(OUTAGE, is_unsent=True), ["inconclusive"]),
        (replace(OUTAGE, bound=("a.plan:9", 2.0)), ["failed"]),
        (replace(OUTAGE, bound=("a.plan:9", 2.0), is_stress_run=True), ["inconclusive"]),
        (replace(OUTAGE, follows_stress_run=True), ["inconclusive"]),
        (LOOP, ["failed"]),
        (replace(LOOP, is_mortal=True), []),
        (replace(LOOP, started_up=20.0), []),
        (replace(LOOP, disturbances=((2.0, 5.0, 0.0),)), ["failed"]),
        (replace(LOOP, disturbances=((2.0, 5.0, 30.0),)), []),
        (replace(LOOP, times=(22.0,), error="it did not start"), ["failed"]),
        (SIDECAR, ["failed"]),
        (replace(SIDECAR, faults=((10.0, 20.0),)), []),
    ],
)
def test_the_result_of_a_sighting(sighting, results, tmp_path):
    run_results = judged_from_file(
        Sighted(0, Heading("a.plan:1", "check"), sighting, None), tmp_path
    )
    assert [each.result for each in run_results.findings] == results


@pytest.mark.parametrize(
    ("situation", "excuses"),
    [
        (HEALED, []),
        (UNHEALED, ["never healed"]),
        (replace(UNHEALED, checked=Checked.EXTENDED_LOAD), []),
        (replace(HEALED, exited=("n2",)), ["exited node"]),
        (THROTTLED, []),
        (replace(THROTTLED, upstream=None), ["throttled"]),
        (AllowedOutage(Checked.LOAD, "allow outage"), ["allowed outage"]),
        (AllowedOutage(Checked.LOAD), []),
        (LaterRestart("a.plan:5", "n1"), ["later restart"]),
        (LaterRestart("a.plan:5", "n1", is_overdue=True), []),
        (LaterRestart("a.plan:5", "n1", was_cure=True), []),
        (Untestable("results expire"), ["results expire"]),
    ],
)
def test_a_check_that_was_left_out_needs_an_exemption(situation, excuses, tmp_path):
    run_results = judged_from_file(Unchecked("store", situation), tmp_path)
    assert [each.name for each in run_results.excuses] == excuses
    assert bool(run_results.reasons) is not bool(excuses)


@pytest.mark.parametrize(
    ("entry", "name"),
    [
        (LateWait("n1", 5.0, 6.0, "it was busy"), "late wait"),
        (AbsentAnswers(("404",)), "absent key"),
    ],
)
def test_what_the_scenario_has_overlooked_is_excused(entry, name, tmp_path):
    assert [each.name for each in judged_from_file(entry, tmp_path).excuses] == [name]


@pytest.mark.parametrize(
    ("fault", "is_by_probe", "is_explained"),
    [
        (NearbyFault("f", "fail_fsync", 9.0, is_on_node=True), False, True),
        (NearbyFault("f", "fail_fsync", 7.0, is_on_node=True), False, False),
        (NearbyFault("f", "fail_fsync", None, is_on_node=False), False, False),
        (NearbyFault("f", "pause", None, is_on_node=True), False, False),
        (NearbyFault("f", "pause", 7.0, is_on_node=False), True, True),
    ],
)
def test_which_fault_explains_an_exit(fault, is_by_probe, is_explained):
    exited = ExitCircumstances(10.0, faults=(fault,), is_by_probe=is_by_probe)
    assert bool(cause_of(exited)) is is_explained
