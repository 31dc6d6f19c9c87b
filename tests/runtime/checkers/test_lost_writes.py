"""The checker `no acknowledged write is lost`, including its inconclusive cases."""

import random
from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.checkers.durability_coverage_check import Evidence, Fault
from planc_runtime.checkers.linearizable import MODELS
from planc_runtime.history import Operation, Outcome, Result, Verdict
from support.histories import Shape, brute_force, failed, history, op, unknown, valid_history


def run_check(*operations: Operation) -> Verdict:
    check = HISTORY_CHECKS["no-acknowledged-write-lost"]
    return check(history(*operations), options={}, budget=Budget())


def final(key: str, value: Any, at: float = 100) -> Operation:
    return op(9, "final_read", key, at=(at, at + 1), value=value, workload="")


WRITES = (op(0, "write", "x", 1, at=(0, 1)), op(1, "write", "x", 2, at=(2, 3)))


def test_the_last_write_is_there() -> None:
    verdict = run_check(*WRITES, final("x", "2"))
    assert verdict.result is Result.PASSED
    assert verdict.data["acknowledged"] == 2


@pytest.mark.parametrize("value", [{"title": "a"}, [1, 2]])
def test_a_record_or_a_list_is_a_value_like_any(value: Any) -> None:
    written = op(0, "write", "x", value, at=(0, 1))
    assert run_check(written, final("x", value)).result is Result.PASSED
    assert run_check(written, final("x", None)).result is Result.FAILED


@pytest.mark.parametrize("left", [None, 1, 77])
def test_an_older_unknown_or_missing_value_is_a_loss(left: Any) -> None:
    verdict = run_check(*WRITES, final("x", left))
    assert verdict.result is Result.FAILED
    assert verdict.measured == "1 of 2 acknowledged writes lost"
    assert verdict.evidence[0] == "acknowledged: client 1 wrote x = 2 from 2.000 to 3.000 s"
    assert verdict.evidence[1].startswith("but the final read found x = ")


def test_either_of_two_concurrent_writes_may_be_last_but_no_older_one() -> None:
    concurrent = (op(0, "write", "x", 3, at=(4, 6)), op(1, "write", "x", 4, at=(5, 7)))
    assert run_check(*WRITES, *concurrent, final("x", 3)).result is Result.PASSED
    assert run_check(*WRITES, *concurrent, final("x", 4)).result is Result.PASSED
    verdict = run_check(*WRITES, *concurrent, final("x", 2))
    assert verdict.result is Result.FAILED
    assert verdict.data["lost"] == 2


def test_a_write_of_unknown_outcome_may_come_late() -> None:
    early = unknown(3, "write", "x", 9, at=0.5)
    hidden = run_check(early, *WRITES, final("x", 9))
    assert hidden.result is Result.INCONCLUSIVE
    assert hidden.measured == "2 acknowledged writes had been overwritten before any read"
    assert run_check(early, *WRITES, final("x", 2)).result is Result.PASSED


def test_a_failed_write_excuses_nothing() -> None:
    refused = failed(3, "write", "x", 9, at=(4, 5), error="503")
    assert run_check(*WRITES, refused, final("x", 9)).result is Result.FAILED


def test_an_unreadable_key_is_not_a_loss() -> None:
    broken = op(9, "final_read", "x", at=(100, 101), outcome=Outcome.UNKNOWN, workload="")
    verdict = run_check(*WRITES, broken)
    assert verdict.result is Result.INCONCLUSIVE
    assert "could not be read" in verdict.measured
    assert run_check(*WRITES).result is Result.INCONCLUSIVE


def test_a_loss_outweighs_a_key_that_could_not_be_read() -> None:
    other = op(2, "write", "y", 5, at=(0, 1))
    assert run_check(*WRITES, other, final("x", 1)).result is Result.FAILED
    assert run_check(*WRITES, other, final("x", 2)).result is Result.INCONCLUSIVE


def test_nothing_acknowledged_is_inconclusive() -> None:
    lost = unknown(0, "write", "x", 1, at=0)
    assert run_check(lost, final("x", None)).result is Result.INCONCLUSIVE


def test_all_that_was_lost_is_in_the_evidence() -> None:
    """The terminal shows only the first lines, so the report must have the rest."""
    added = [op(0, "add", number, at=(number, number + 0.5)) for number in range(30)]
    left = op(9, "final_read", at=(100, 101), value=[], workload="")
    verdict = run_check(*added, left)
    assert len(verdict.evidence) == 31
    assert verdict.evidence[-1].startswith("but the final read found")


def test_cas_and_delete_are_writes() -> None:
    cas = op(0, "cas", "x", 2, 5, at=(4, 5))
    delete = op(0, "delete", "x", at=(6, 7))
    assert run_check(*WRITES, cas, final("x", 5)).result is Result.PASSED
    assert run_check(*WRITES, cas, final("x", 2)).result is Result.FAILED
    assert run_check(*WRITES, cas, delete, final("x", None)).result is Result.PASSED
    assert run_check(*WRITES, cas, delete, final("x", 5)).result is Result.FAILED


def test_elements_of_a_set() -> None:
    adds = [op(0, "add", "s", n, at=(n, n + 0.5)) for n in range(3)]
    assert run_check(*adds, final("s", [2, 0, 1])).result is Result.PASSED
    verdict = run_check(*adds, final("s", [0, 2]))
    assert verdict.result is Result.FAILED
    assert "add(s, 1)" in verdict.evidence[0]
    removed = op(1, "remove", "s", 1, at=(5, 6))
    assert run_check(*adds, removed, final("s", [0, 2])).result is Result.PASSED
    before = op(1, "remove", "s", 1, at=(0.1, 0.2))
    assert run_check(*adds, before, final("s", [0, 2])).result is Result.FAILED


@settings(max_examples=200, deadline=None)
@given(seed=st.integers(0, 2**32), left=st.integers(0, 6))
def test_a_loss_is_found_exactly_when_no_order_of_the_writes_ends_with_the_value_read(
    seed: int, left: int
) -> None:
    rng = random.Random(seed)
    shape = Shape(operations=5, kinds=("write",), unknown=0.3)
    writes = valid_history(rng, MODELS["register"], shape)
    read = final("k0", left or None)
    verdict = run_check(*writes, read)
    if not any(o.outcome is Outcome.OK for o in writes):
        assert verdict.result is Result.INCONCLUSIVE
        return
    possible = brute_force(MODELS["register"], [*writes, read])
    assert (verdict.result is Result.FAILED) == (not possible)


def test_every_read_is_evidence_for_the_writes_before_it() -> None:
    writes = [op(1, "write", "x", n, at=(10 * n, 10 * n + 1)) for n in range(1, 5)]
    read = op(2, "read", "x", at=(22, 23), value=2)
    verdict = run_check(*writes, read, final("x", 4))
    assert verdict.result is Result.PASSED
    assert verdict.data["judged"] == 2
    assert "2 could be checked, and the others had been overwritten" in verdict.measured
    whole = run_check(*writes[1:2], final("x", 2))
    assert "could be checked" not in whole.measured


def test_without_final_reads_the_last_read_decides() -> None:
    """Imported histories have no final reads."""
    read = op(2, "read", "x", at=(50, 51), value=2)
    assert run_check(*WRITES, read).result is Result.PASSED
    lost = run_check(*WRITES, replace(read, value=1), replace(read, invoked=40, intended=40))
    assert lost.result is Result.FAILED


@pytest.mark.parametrize("check", ["no-acknowledged-write-lost", "set-total"])
def test_a_loss_is_reported_once_however_many_reads_show_it(check: str) -> None:
    adds = [op(0, "add", "x", number, at=(number, number + 0.5)) for number in range(50)]
    nodes = enumerate(["n1", "n2", "n1"], 100)
    reads = [replace(final("x", list(range(49)), at), node=node) for at, node in nodes]
    verdict = HISTORY_CHECKS[check](history(*adds, *reads), options={}, budget=Budget())
    assert verdict.measured.startswith("1 ")
    assert sum("add(x, 49)" in line for line in verdict.evidence) == 1


def test_reads_are_described_by_their_missing_elements() -> None:
    adds = [op(0, "add", "x", number, at=(number, number + 0.5)) for number in range(50)]
    left = enumerate([49, 49, 48], 1)
    reads = [replace(final("x", list(range(count)), 100 + n), node=f"n{n}") for n, count in left]
    assert run_check(*adds, *reads).evidence[2:] == [
        "but the final read found x without 49 (it had 49 elements) "
        "from 101.000 to 102.000 s on n1; so did 1 more on n2",
        "but the final read found x without 48, 49 (it had 48 elements) "
        "from 103.000 to 104.000 s on n3",
    ]
    assert len(run_check(*WRITES, final("x", 1), final("x", 1, 102)).evidence) == 2


CRASH = Fault("crash n1", 5, 6, ("n1",), restarts=True, alone=True)
OVERWRITTEN = (op(0, "write", "x", 3, at=(20, 21)), final("x", 3))


def across(fault: Fault, *operations: Operation) -> Verdict:
    check = HISTORY_CHECKS["no-acknowledged-write-lost"]
    return check(history(*operations), options={"faults": [fault]}, budget=Budget())


def read(value: Any, at: float) -> Operation:
    return op(5, "read", "x", at=(at, at + 0.5), value=value)


@pytest.mark.parametrize("found", [None, 1])
def test_a_write_that_the_only_node_misses_after_its_restart_is_lost(found: Any) -> None:
    verdict = across(CRASH, *WRITES, read(found, 10), *OVERWRITTEN)
    assert verdict.result is Result.FAILED
    assert verdict.evidence[0].startswith("acknowledged: client 1 wrote x = 2")


def test_a_replica_may_still_have_had_a_missed_write() -> None:
    verdict = across(replace(CRASH, alone=False), *WRITES, read(1, 10), *OVERWRITTEN)
    assert verdict.result is Result.INCONCLUSIVE


@pytest.mark.parametrize(("target", "result"), [("a.n1", "failed"), ("b.n1", "inconclusive")])
def test_only_the_restart_of_its_own_node_proves_the_loss_of_a_write(
    target: str, result: str
) -> None:
    operations = [
        replace(each, node="n1", cluster="a", displays_cluster=True)
        for each in (*WRITES, read(1, 10), *OVERWRITTEN)
    ]
    assert across(replace(CRASH, targets=(target,)), *operations).result == result


def test_a_stale_read_is_no_loss() -> None:
    caught_up = across(CRASH, *WRITES, read(1, 10), read(2, 11), *OVERWRITTEN)
    stale_before = across(CRASH, *WRITES, read(1, 4), read(1, 10), *OVERWRITTEN)
    assert caught_up.result is stale_before.result is Result.PASSED


ADDED = (op(0, "add", "x", 1, at=(0, 1)), op(0, "add", "x", 2, at=(2, 3)))
COUNTED = (op(0, "increment", "x", 1, at=(0, 1)), op(0, "increment", "x", 1, at=(2, 3)))
PARTITION = Fault("partition", 5, 20)


@pytest.mark.parametrize(
    ("changes", "old", "new"), [(WRITES, 1, 2), (ADDED, [1], [1, 2]), (COUNTED, 1, 2)]
)
@pytest.mark.parametrize(
    ("stale_at", "faults", "wait", "result"),
    [
        (12, [], 0, Result.PASSED),
        (14, [], 0, Result.FAILED),
        (14, [], 5, Result.PASSED),
        (19, [], 5, Result.FAILED),
        (30, [PARTITION], 0, Result.PASSED),
        (32, [PARTITION], 0, Result.FAILED),
        (32, [replace(PARTITION, end=None)], 0, Result.PASSED),
        (15, [Fault("a later pause", 40, 60)], 20, Result.FAILED),
    ],
)
def test_a_read_of_the_load_gets_the_time_to_catch_up_of_the_final_reads(
    changes: tuple[Operation, ...],
    old: Any,
    new: Any,
    stale_at: float,
    faults: list[Fault],
    wait: float,
    result: Result,
) -> None:
    serves_again = op(6, "read", "y", at=(20, 21), value=None)
    reads = (serves_again, read(old, stale_at), read(new, 39), final("x", new, 39.6 + wait))
    options = {"faults": faults, "catch_up": 10.0}
    check = HISTORY_CHECKS["no-acknowledged-write-lost"]
    assert check(history(*changes, *reads), options=options, budget=Budget()).result is result


@pytest.mark.parametrize(("probe", "result"), [(40.0, Result.FAILED), (59.0, Result.PASSED)])
def test_the_time_of_the_probes_is_no_wait_of_the_plan(probe: float, result: Result) -> None:
    load = (*WRITES, read(1, 20), read(2, 39))
    options = {"catch_up": 10.0, "probes": [probe]}
    check = HISTORY_CHECKS["no-acknowledged-write-lost"]
    verdict = check(history(*load, final("x", 2, 60)), options=options, budget=Budget())
    assert verdict.result is result


def test_the_last_final_read_of_each_node_counts() -> None:
    behind, caught_up = replace(final("x", 1), node="n1"), final("x", 2, 102)
    assert run_check(*WRITES, behind, replace(caught_up, node="n1")).result is Result.PASSED
    assert run_check(*WRITES, behind, replace(caught_up, node="n2")).result is Result.FAILED


def test_objects_other_than_plain_registers_and_sets_do_not_fail() -> None:
    pieces = [op(0, "append", "x", piece, at=(at, at + 1)) for at, piece in ((0, "a"), (2, "b"))]
    assert run_check(*pieces, final("x", "ab")).result is Result.PASSED
    assert run_check(*pieces, final("x", "b")).result is Result.FAILED
    assert (
        run_check(op(0, "write", "x", "v", 7, at=(0, 1)), final("x", "v")).result is Result.PASSED
    )
    refilled = [op(0, "delete", "x", at=(4, 5)), op(0, "append", "x", "c", at=(6, 7))]
    assert run_check(*pieces, *refilled, final("x", ["c"])).result is Result.PASSED
    assert run_check(*pieces, *refilled, final("x", [])).result is Result.FAILED


@settings(max_examples=150, deadline=None)
@given(seed=st.integers(0, 2**32), counts=st.booleans())
def test_no_history_of_a_store_without_a_disk_spans_its_crash(seed: int, counts: bool) -> None:
    """The same requests go to a store that keeps its data, and to one that does not."""
    rng = random.Random(seed)
    requests = [(rng.choice("xy"), rng.random() < 0.6, rng.random() < 0.2) for _ in range(12)]

    def run(*, forgets: bool) -> list[Operation]:
        made, data = [], {}
        for number, (key, writes, times_out) in enumerate(requests, 1):
            at = number - 1 if number <= 5 else number + 1
            if number == 6 and forgets:
                data.clear()
            if not writes:
                made.append(op(number, "read", key, at=(at, at + 0.5), value=data.get(key)))
                continue
            verb, value = ("increment", 1) if counts else ("write", number)
            data[key] = data.get(key, 0) + 1 if counts else number
            acknowledged = op(number, verb, key, value, at=(at, at + 0.5))
            made.append(unknown(number, verb, key, value, at=at) if times_out else acknowledged)
        return [*made, *(final(key, data.get(key)) for key in "xy")]

    assert across(CRASH, *run(forgets=False)).result is not Result.FAILED
    forgetful = run(forgets=True)
    evidence = Evidence([history(*forgetful)])
    assert not evidence.spans(CRASH)


def txn(process: int, *steps: list[Any], at: tuple[float, float]) -> Operation:
    return op(process, "txn", list(steps), at=at, value=list(steps))


APPENDS = txn(0, ["append", "x", 1], ["append", "y", 2], ["append", "x", 3], at=(0, 1))


def test_each_append_of_a_committed_transaction_is_a_write() -> None:
    assert run_check(APPENDS, final("x", [1, 3]), final("y", [2])).result is Result.PASSED
    verdict = run_check(APPENDS, final("x", [1]), final("y", None))
    assert verdict.measured == "2 of 3 acknowledged writes lost"
    assert "append x 1; append y 2; append x 3" in verdict.evidence[0]
    assert run_check(APPENDS, final("x", [1, 3])).result is Result.INCONCLUSIVE


@pytest.mark.parametrize("outcome", [Outcome.FAIL, Outcome.UNKNOWN])
def test_a_transaction_without_a_commit_may_be_missing(outcome: Outcome) -> None:
    open_one = replace(txn(1, ["append", "x", 4], at=(2, 3)), outcome=outcome, value=None)
    verdict = run_check(APPENDS, open_one, final("x", [1, 3]), final("y", [2]))
    assert verdict.result is Result.PASSED


@pytest.mark.parametrize(("left", "result"), [(2, Result.PASSED), (1, Result.FAILED)])
def test_only_the_last_write_of_a_transaction_may_remain(left: int, result: Result) -> None:
    writes = txn(0, ["w", "x", 1], ["r", "x", 1], ["w", "x", 2], at=(0, 1))
    assert run_check(writes, final("x", left)).result is result


def test_a_read_in_a_transaction_shows_what_survived_a_restart() -> None:
    crash = Fault("crash", 2, 3, restarts=True)
    assert Evidence([history(APPENDS)]).unspanned([crash]) == [crash]
    read = txn(1, ["r", "y", [2]], at=(4, 5))
    assert Evidence([history(APPENDS, read)]).unspanned([crash]) == []
