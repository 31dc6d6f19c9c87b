"""The last right answer, the first wrong one, the faults between them, and the replicas."""

import random
from dataclasses import replace
from typing import Any

import pytest

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.checkers.account.builder import with_account
from planc_runtime.checkers.account.replicas import find_write, replicas_of
from planc_runtime.checkers.linearizable.models import Register
from planc_runtime.history import History, Operation, Outcome, Result
from planc_runtime.history.witness import Witness
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.results.failure_text import evidence_rows
from planc_runtime.results.fault_summary import FaultSummary
from planc_runtime.results.story_builder import story_of
from planc_runtime.results.summary import ExpectationSummary
from support.histories import Shape, brute_force, history, op, valid_history

LOST = "no-acknowledged-write-lost"
NODES = ("n1", "n2", "n3")
FAULTS = [
    FaultSummary(name=f"fault at {at}", start=at, end=at + 1, hold=InjectionStatus.INSTALLED)
    for at in (10, 20, 30)
]


def at(time: float, f: str, *args: Any, on: str = "n1", value: Any = None) -> Operation:
    return op(round(time * 10), f, *args, at=(time, time + 0.01), node=on, value=value)


def account(
    check: str, *operations: Operation, faults: list[FaultSummary] = FAULTS
) -> dict[str, str]:
    """Return the text of each label, for a history with three faults."""
    recorded = history(*operations)
    verdict = HISTORY_CHECKS[check](recorded, options={}, budget=Budget())
    witness = with_account(check, verdict, recorded).witness
    assert witness is not None
    assert witness.read_at is not None
    if found := find_write(witness, recorded):
        witness = replace(witness, replicas=replicas_of(*found, witness.read_at, NODES))
    failure = ExpectationSummary(line="a.plan:1", text=check, result=Result.FAILED, witness=witness)
    rows: dict[str, str] = {}
    for label, text in evidence_rows(story_of(failure, faults)):
        rows[label] = f"{rows[label]} | {text}" if label in rows else text
    return rows


def named(rows: dict[str, str]) -> list[float]:
    return [each.start for each in FAULTS if each.name in rows["fault"]]


KINDS = {
    "register": ("write", "x", 7, 7, None),
    "set": ("add", "x", 7, [7], []),
    "counter": ("increment", "x", 7, 7, 0),
}


@pytest.mark.parametrize(
    ("check", "kind"),
    [
        *((check, kind) for check in ("linearizable", LOST) for kind in KINDS),
        ("set-total", "set"),
        ("counter-total", "counter"),
    ],
)
def test_only_the_fault_between_the_two_answers_is_named(check: str, kind: str) -> None:
    verb, key, written, right, wrong = KINDS[kind]

    rows = account(
        check,
        at(1, verb, key, written),
        *(at(time, "read", key, value=right) for time in (5, 15)),
        *(at(time, "read", key, value=wrong) for time in (25, 35)),
        *(at(40, "final_read", key, on=node, value=wrong) for node in NODES),
    )

    assert "from 15.000" in rows["last ok"]
    assert named(rows) == [20]
    assert "from 25.000" in rows["found"]
    assert rows["finally"].startswith("lost on every node")


@pytest.mark.parametrize(
    ("kind", "written_at", "suspects"),
    [
        ("flip_bits", 1, [10, 20]),
        ("flip_bits", 12, [20]),
        ("lose_unsynced", 1, [10, 20]),
        ("lose_unsynced", 12, [20]),
        ("pause", 1, [20]),
    ],
)
def test_a_right_answer_does_not_clear_damage_to_the_files_of_a_write(
    kind: str, written_at: float, suspects: list[float]
) -> None:
    rows = account(
        LOST,
        at(written_at, "write", "x", 1),
        at(15, "read", "x", value=1),
        at(25, "read", "x"),
        *(at(40, "final_read", "x", on=node) for node in NODES),
        faults=[FAULTS[0].model_copy(update={"kind": kind}), *FAULTS[1:]],
    )

    assert named(rows) == suspects


def test_the_earliest_violation_may_be_on_a_later_key() -> None:
    writes = [at(1, "write", "a", 1), at(2, "write", "b", 2)]
    reads = [at(15, "read", "b"), at(35, "read", "a")]
    finals = [at(40, "final_read", "a"), at(41, "final_read", "b")]

    for check in ("linearizable", LOST):
        rows = account(check, *writes, *reads, *finals)

        assert "read b = nothing from 15.000" in rows["found"]
        assert named(rows) == [10]


def test_a_right_answer_of_a_healthy_replica_does_not_clear_a_fault() -> None:
    rows = account(
        LOST,
        at(1, "write", "x", 1),
        at(10.5, "write", "x", 2),
        at(15, "read", "x", value=2),
        at(16, "read", "x", on="n3", value=1),
        at(40, "final_read", "x", value=2),
        at(40, "final_read", "x", on="n2", value=2),
        at(40, "final_read", "x", on="n3", value=1),
    )

    assert named(rows) == [10]
    assert rows["finally"] == (
        "stale on n3, while n1 and n2 have it | n1 and n2 return 2; n3 returns 1"
    )


def test_a_replica_may_stop_long_before_the_write_that_a_client_misses() -> None:
    rows = account(
        "set-total",
        *(at(time, "add", key, time) for time, key in ((5, "a"), (6, "b"), (10.5, "a"), (15, "b"))),
        at(14, "read", "b", on="n3", value=[6]),
        at(25, "read", "b", on="n3", value=[6]),
        at(40, "final_read", "a", on="n3", value=[5]),
        at(40, "final_read", "b", on="n3", value=[6]),
    )

    assert named(rows) == [10, 20]


@pytest.mark.parametrize("check", ["linearizable", LOST])
@pytest.mark.parametrize(("last_received", "suspects"), [(9, [10, 20]), (11.2, [20])])
def test_a_fault_after_the_last_write_that_a_stale_node_has_is_a_suspect(
    check: str, last_received: float, suspects: list[float]
) -> None:
    rows = account(
        check,
        at(last_received, "write", "a", 1),
        at(11.4, "read", "a", on="n3", value=1),
        at(11.5, "write", "b", 2),
        *(at(25, "final_read", "a", on=node, value=1) for node in NODES),
        *(at(26, "final_read", "b", on=node, value=None if node == "n3" else 2) for node in NODES),
    )

    assert named(rows) == suspects


def test_a_write_that_a_node_received_only_when_it_caught_up_clears_no_fault() -> None:
    rows = account(
        "linearizable",
        at(8, "write", "a", 1),
        at(9, "read", "a", on="n3", value=1),
        at(12, "write", "a", 2),
        at(13, "write", "b", 3),
        at(25, "read", "b", on="n3"),
        at(40, "final_read", "a", on="n3", value=2),
        at(41, "final_read", "b", on="n3", value=3),
    )

    assert named(rows) == [10, 20]


def test_no_fault_is_cleared_for_a_node_that_has_nothing() -> None:
    writes = [at(time, "write", "x", time) for time in (1, 15, 25)]

    rows = account(LOST, *writes, at(28, "final_read", "x", on="n3"))

    assert named(rows) == [10, 20]


def test_a_fault_after_the_last_delivered_message_is_a_suspect() -> None:
    sent = [at(time, "enqueue", "q", time) for time in (9, 12)]
    taken = [at(25, "dequeue", "q", value=9), at(26, "dequeue", "q")]

    assert named(account("at-least-once", *sent, *taken)) == [10, 20]


def test_an_account_that_knows_of_no_earlier_write_names_a_fault_just_before_its_own() -> None:
    stored = Witness("write(x, 1)", "n1", 11.2, 11.3, "acknowledged", read_at=25, is_loss=True)
    failure = ExpectationSummary(line="a.plan:1", text=LOST, result=Result.FAILED, witness=stored)

    assert [each.start for each in story_of(failure, FAULTS).faults] == [10, 20]


def test_the_lag_of_a_replica_is_not_taken_for_the_loss() -> None:
    rows = account(
        LOST,
        at(9.8, "write", "x", 1),
        at(9.9, "read", "x", on="n3"),
        at(40, "final_read", "x", on="n3"),
    )

    assert 10 in named(rows)
    assert rows["finally"].startswith(
        "lost on every node that answered the final reads, which is n3"
    )


def test_a_stale_read_that_does_not_last_is_no_loss() -> None:
    reads = [at(15, "read", "x", on="n2"), at(16, "read", "x", on="n2", value=1)]

    rows = account("linearizable", at(1, "write", "x", 1), *reads)

    assert rows["finally"].startswith("stale on n2 for a time, but not lost")


def test_a_write_that_was_read_before_its_response_must_not_vanish() -> None:
    rows = account(
        "linearizable",
        op(0, "write", "x", 1, at=(10.1, 25), node="n1"),
        at(10.2, "read", "x", value=1),
        at(10.4, "read", "x", on="n3"),
        at(26, "read", "x", value=1),
    )

    assert "wrote x = 1" in rows["request"]
    assert named(rows) == [10]
    assert rows["finally"].startswith("stale on n3, while n1 has it")


def test_reads_may_decide_which_of_two_overlapping_writes_is_missed() -> None:
    rows = account(
        "linearizable",
        op(0, "write", "x", 1, at=(1, 5), node="n1"),
        at(2, "read", "x", value=1),
        at(3, "write", "x", 2),
        at(15, "read", "x", on="n3", value=1),
        at(16, "read", "x", value=2),
    )

    assert "wrote x = 2" in rows["request"]
    assert rows["finally"].startswith("stale on n3, while n1 has it")


@pytest.mark.parametrize(
    ("start", "words"), [(1, "the symptom needs no fault"), (12, "the symptom may need no fault")]
)
def test_a_symptom_without_a_fault_is_called_so(start: float, words: str) -> None:
    reads = [at(start + 1, "read", "x", value=1), at(start + 2, "read", "x")]

    rows = account("linearizable", at(start, "write", "x", 1), *reads)

    assert words in rows["fault"]
    assert "suspect the plan" not in rows["found"]


def test_a_client_that_never_reads_what_it_wrote_is_suspected() -> None:
    rows = account("linearizable", at(1, "write", "x", 1), at(2, "read", "x"))

    assert "suspect the plan" in rows["found"]


def test_the_first_of_the_lost_messages_is_shown() -> None:
    sent = [at(time, "enqueue", "q", time) for time in (15, 19, 19.5, 22)]
    taken = [at(40 + turn, "dequeue", "q", value=each) for turn, each in enumerate((15, 22, None))]

    rows = account("at-least-once", *sent, *taken)

    assert "enqueue(q, 19)" in rows["request"]
    assert 10 not in named(rows)
    assert "sent from 19.000 to 19.500 s" in rows["found"]


def test_the_culprit_is_the_first_answer_that_no_order_explains() -> None:
    violations = 0
    for seed in range(300):
        rng = random.Random(seed)
        shape = Shape(operations=7, values=None, unknown=0.1, kinds=("read", "read", "write"))
        valid = valid_history(rng, Register(), shape)
        values = [None, *(o.args[-1] for o in valid if o.f == "write")]
        answered = [o for o in valid if o.f == "read" and o.outcome is Outcome.OK]
        changed = {o.index: replace(o, value=rng.choice(values)) for o in answered}
        operations = [changed.get(o.index, o) for o in valid]
        verdict = HISTORY_CHECKS["linearizable"](History(operations), options={}, budget=Budget())
        if verdict.result is not Result.FAILED:
            continue
        violations += 1
        [end] = [each["end"] for each in verdict.data["evidence"]["operations"] if each["culprit"]]
        earlier = [o for o in operations if o.index not in changed or (o.completed or end) < end]
        assert brute_force(Register(), earlier), seed
    assert violations > 100
