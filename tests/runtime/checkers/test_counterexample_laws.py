"""The laws of a counterexample, for every checker: it is a proof, and its words are true of it."""

import random
import re
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from itertools import permutations
from typing import Any

import pytest

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.checkers.realtime_order import precedes
from planc_runtime.checkers.transactions.levels import LEVELS
from planc_runtime.history import History, Operation, Outcome, Result, Verdict
from support import broken_histories as broken
from support.histories import history, op

SEEDS, SEQUENTIAL_SEEDS = 120, 8
"""Shrinking a counterexample of `sequential` takes a search for each operation."""
OBJECTS = (*broken.REGISTERS, *broken.SETS, *broken.LISTS, *broken.QUEUES, *broken.STACKS)
SESSIONS = ("read-your-writes", "monotonic-reads", "monotonic-writes", "writes-follow-reads")
MESSAGES = ("at-least-once", "exactly-once", "queue-total", "ordered-per-sender")
FINAL_STATE = (broken.REGISTERS[0], broken.SETS[0], *broken.LISTS)
FAMILIES: dict[str, Sequence[broken.Family]] = {
    "linearizable": (*OBJECTS, broken.counters, broken.locks),
    "sequential": (*OBJECTS, broken.counters),
    **dict.fromkeys(LEVELS, (broken.transactions, broken.REGISTERS[2])),
    **dict.fromkeys(SESSIONS, broken.REGISTERS[:3]),
    **dict.fromkeys(MESSAGES, broken.QUEUES),
    "unique-ids": (broken.ids,),
    "set-total": broken.SETS[:1],
    "counter-total": (broken.counters,),
    "bank-total": (broken.banks,),
    "mutually-exclusive": (broken.locks,),
    "fenced": (broken.locks,),
    "watch-ordered": (broken.watches,),
    "watch-complete": (broken.watches,),
    "replicas-equal": FINAL_STATE,
    "no-acknowledged-write-lost": (*FINAL_STATE, broken.counters),
}


def is_read(operation: Operation) -> bool:
    if operation.f == "txn":
        return all(step[0] == "r" for step in operation.args[0])
    return operation.f in ("read", "final_read", "contains", "watch")


def flat(value: Any) -> list[str]:
    if isinstance(value, list | tuple):
        return [text for each in value for text in flat(each)]
    return [] if value is None else [str(value)]


def written(operation: Operation) -> list[str]:
    if operation.f == "txn":
        return [str(step[2]) for step in operation.args[0] if step[0] != "r"]
    return [] if operation.f in ("contains", "remove") else flat(operation.args[1:][-1:])


def seen(operation: Operation) -> list[str]:
    if operation.f == "txn":
        return flat([step[2] for step in operation.value or () if step[0] == "r"])
    if operation.f in ("cas", "contains"):
        return flat(operation.args[1])
    return flat(operation.value)


@dataclass(frozen=True)
class Failure:
    verdict: Verdict
    whole: History

    @property
    def picture(self) -> dict[str, Any]:
        return self.verdict.data["evidence"]

    @property
    def shown(self) -> list[Operation]:
        return [self.whole.operations[each["id"]] for each in self.picture["operations"]]

    @property
    def proof(self) -> list[Operation]:
        ids = {*self.verdict.data["operations"], *self.picture["premises"]}
        return [each for each in self.whole if each.index in ids or each in self.shown]

    def calls(self, *verbs: str) -> list[Operation]:
        return [each for each in self.shown if each.f in verbs]


def is_cas_cycle(failure: Failure, _: re.Match[str]) -> bool:
    links = failure.calls("cas")
    return len(links) > 1 and {str(e.args[1]) for e in links} == {str(e.args[2]) for e in links}


def is_closed_cycle(failure: Failure, words: re.Match[str]) -> bool:
    edges = failure.picture["edges"]
    sources, targets = ([each[end] for each in edges] for end in ("source", "target"))
    return len(edges) == int(words[1]) > 1 and targets == [*sources[1:], sources[0]]


def has_unwritten_value(failure: Failure, _: re.Match[str]) -> bool:
    [*_others, last] = failure.shown
    same = [e for e in failure.whole if e.f == "txn" or e.args[0] == last.args[0]]
    if "in the history up to" in failure.verdict.measured:
        same = [each for each in same if not precedes(last, each)]
    values = {text for each in same if each.outcome is not Outcome.FAIL for text in written(each)}
    return last.f == "txn" or any(set(seen(each)) - values for each in failure.shown)


def has_value_from_future(failure: Failure, _: re.Match[str]) -> bool:
    pairs = permutations(failure.shown, 2)
    return any(precedes(a, b) and {*seen(a)} & {*written(b)} for a, b in pairs)


def has_repeated_value(failure: Failure, _: re.Match[str]) -> bool:
    return max(Counter(flat([each.value for each in failure.shown])).values(), default=0) > 1


def has_earlier_change(failure: Failure, _: re.Match[str]) -> bool:
    """Something was done, or seen, before the operation that contradicts it."""
    return any(a.succeeded and precedes(a, b) for a, b in permutations(failure.proof, 2))


def counts_lost_writes(failure: Failure, words: re.Match[str]) -> bool:
    lost = [each for each in failure.picture["operations"] if each["culprit"]]
    return len(lost) == int(words[1]) and all(each["outcome"] == "ok" for each in lost)


def has_two(*verbs: str) -> Callable[[Failure, re.Match[str]], bool]:
    return lambda failure, _: len(failure.calls(*verbs)) > 1


WORDS: dict[str, Callable[[Failure, re.Match[str]], bool]] = {
    r"cas calls on \S+ form a cycle": is_cas_cycle,
    r"only that same cas wrote": lambda f, _: (
        [e.args[1] == e.args[2] for e in f.calls("cas")] == [True]
    ),
    r"only one cas can have found": has_two("cas"),
    r"require an order that real time contradicts": has_earlier_change,
    r"cycle of (\d+) transactions": is_closed_cycle,
    r"no (client|transaction) (wrote|added|put) it|it was never added": has_unwritten_value,
    r"reported as failed|its writer aborted": lambda f, _: any(
        e.outcome is Outcome.FAIL for e in f.shown
    ),
    r"before (it was added|it was put in|its write began)|began to write": has_value_from_future,
    r"twice|more than once|\d duplicated": has_repeated_value,
    r"although .* had (?!held)|later read|missing": has_earlier_change,
    r"\d lost|were lost|never delivered": has_earlier_change,
    r"not empty|not found|never came out|never was|on top of it": has_earlier_change,
    r"opposite order|in between|written later": has_earlier_change,
    r"(\d+) of \d+ acknowledged writes? lost": counts_lost_writes,
    r"two reads|reads returned|a longer one|differs on|on n1, but|add up to \d+, not": has_two(
        "read", "final_read", "txn"
    ),
    r"(\d+) of them show it": lambda f, words: len(f.shown) == int(words[1]),
    r"acquired lock|grants of lock": has_two("acquire"),
    r"no order of the other operations explains that client (\d+)": lambda f, words: any(
        e["culprit"] and e["process"] == int(words[1]) for e in f.picture["operations"]
    ),
    r"a read returned (\d+)": lambda f, words: int(words[1]) in [e.value for e in f.shown],
}
"""What a counterexample must show if its verdict has these words."""


def check(name: str, operations: Sequence[Operation]) -> Verdict:
    return HISTORY_CHECKS[name](History(list(operations)), options={}, budget=Budget(20_000))


def failures(name: str) -> Iterator[tuple[str, Failure]]:
    for number, family in enumerate(FAMILIES[name]):
        for seed in range(SEQUENTIAL_SEEDS if name == "sequential" else SEEDS):
            whole = family(random.Random(seed))
            if (verdict := check(name, whole.operations)).result is Result.FAILED:
                yield f"family {number}, seed {seed}: {verdict.measured}", Failure(verdict, whole)


def broken_laws(name: str, failure: Failure) -> Iterator[str]:
    proof = failure.proof
    # A checker does not judge a history without an acknowledged change.
    has_change = any(e.succeeded and not is_read(e) and e.f != "dequeue" for e in proof)
    alone = check(name, proof).result
    if alone is Result.PASSED or (has_change and alone is not Result.FAILED):
        yield f"its operations alone are {alone}"
    with_changes = [each for each in failure.whole if each in proof or not is_read(each)]
    if check(name, with_changes).result is not Result.FAILED:
        yield "the changes that it omits explain it"
    for pattern, is_true in WORDS.items():
        if (words := re.search(pattern, failure.verdict.measured)) and not is_true(failure, words):
            yield f"it does not show `{words[0]}`"


@pytest.mark.parametrize("name", HISTORY_CHECKS)
def test_each_counterexample_is_a_proof_that_its_words_describe(name: str) -> None:
    found = list(failures(name))
    assert found
    assert [f"{case}: {law}" for case, each in found for law in broken_laws(name, each)] == []


def test_a_lost_first_cas_is_shown_with_the_read_that_misses_it() -> None:
    made = history(op(0, "cas", "x", None, 1, at=(0, 1)), op(1, "read", "x", at=(2, 3)))
    verdict = check("linearizable", made.operations)
    assert verdict.measured.startswith("client 1 read x = nothing although client 0 had changed x")
    assert verdict.data["operations"] == [0, 1]
