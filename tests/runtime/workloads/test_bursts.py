"""Bursts keep the declared load, and their overlaps are counted as a brute-force search does."""

import random
from collections import Counter
from types import SimpleNamespace

import pytest
from planc_runtime.engine.state.burst_correction import without_contention
from planc_runtime.workloads.bursts import BurstLog, Bursts, Member

from planc_runtime.engine.state.fault_periods import Period
from planc_runtime.engine.verdicts.overlaps import count_overlaps
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation
from planc_runtime.history.windows import SETTLE
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.workloads import KeySpace, LoadSpec, OperationShape, Ramp
from planc_runtime.workloads.operation_generator import OperationGenerator
from planc_runtime.workloads.spec import BurstShape

from .test_drive import driven, quick

DENSE = BurstShape(4, same_key=True, measured=False)
SHAPES = {
    "read": OperationShape("read", ("k",)),
    "write": OperationShape("write", ("k", "v")),
    "read_all": OperationShape("read_all", ()),
    "next_id": OperationShape("next_id", ()),
}


@pytest.mark.parametrize("limit", [None, 10])
def test_an_open_loop_sends_as_many_operations_and_none_late(tmp_path, limit):
    settings = {"clients": 4, "rate": Ramp(100, 100), "limit": limit}

    load, history = driven(tmp_path, quick, bursts=DENSE, **settings)

    assert load.offered == load.sent == len(history) == (limit or 1000)
    early = [turn / 100 - (o.invoked - history[0].invoked) for turn, o in enumerate(history)]
    assert min(early) > -1e-6
    assert max(early) == pytest.approx(0.03, abs=1e-4)


def test_a_closed_loop_makes_up_for_a_shortened_pause(tmp_path):
    plain, _ = driven(tmp_path, quick, clients=4, think=0.1)
    load, _ = driven(tmp_path, quick, clients=4, think=0.1, bursts=DENSE)

    assert abs(load.sent - plain.sent) <= 4


def test_twins_keep_the_mix():
    mix = {"read": 0.9, "write": 0.1}
    spec = LoadSpec("w", SHAPES, mix, keys=KeySpace(100))
    generator = OperationGenerator(spec, random.Random(1), iter(range(10**6)))
    bursts = Bursts(DENSE, generator, BurstLog())

    sent = Counter(bursts.next(0, 0.0)[0][0].name for _ in range(20_000))

    assert sent["write"] / sent.total() == pytest.approx(0.1, abs=0.01)


def conflicts(a, b):
    same_key = not a.args or not b.args or a.args[0] == b.args[0]
    return same_key and bool({a.f, b.f} & {"write", "next_id"})


@pytest.mark.parametrize("seed", range(20))
def test_the_count_of_overlaps_equals_that_of_all_pairs(seed):
    rng, history = random.Random(seed), []
    for index, start in enumerate(sorted(rng.uniform(0, 20) for _ in range(60))):
        name = rng.choices(list(SHAPES), [6, 4, 1, 1])[0]
        args = (rng.choice("abcd"), index)[: len(SHAPES[name].parameters)]
        end = start + rng.expovariate(2)
        history.append(Operation(index, index, name, args, start, start, end, Outcome.OK))
        history[-1].workload = "w"
    workload = SimpleNamespace(name="w", key_name="w", client=SimpleNamespace(operations=SHAPES))

    expected = sum(
        any(a.completed > b.invoked and conflicts(a, b) for a in history[: b.index])
        for b in history
    )

    assert count_overlaps(history, [workload]) == expected > 0


@pytest.mark.parametrize(("single", "is_served"), [(Outcome.OK, True), (Outcome.FAIL, False)])
def test_a_refusal_that_single_requests_get_too_counts_in_any_words(single, is_served):
    def sent(process, at, outcome):
        found = Operation(process, process, "write", ("k", process), at, at, at + 0.01, outcome)
        if outcome is Outcome.FAIL:
            found.error, found.error_class = f"busy, request {process}", ReplyClass.ERROR
        return found

    history = History([sent(0, 1.0, Outcome.OK), sent(1, 1.0, Outcome.FAIL), sent(2, 2.0, single)])
    pair = Member(0, 1.0), Member(1, 1.0, refused=True)

    assert without_contention(history, [pair], [], [0.0])[1].served is is_served


@pytest.mark.parametrize(("healed", "is_served"), [(1.5, False), (3.0, True)])
def test_a_refusal_counts_if_the_other_request_outlasted_the_fault(healed, is_served):
    slow = Operation(0, 0, "write", ("k", 0), 1.0, 1.0, 2.0, Outcome.OK)
    refused = Operation(1, 1, "write", ("k", 1), 1.0, 1.0, 1.1, Outcome.FAIL)
    refused.error, refused.error_class = "503", ReplyClass.ERROR
    pair, faults = (Member(0, 1.0), Member(1, 1.0, refused=True)), [Period(0.5, healed + SETTLE)]

    assert (
        without_contention(History([slow, refused]), [pair], faults, [0.0])[1].served is is_served
    )
