"""Brute-force oracle for isolation levels, which tries every order of a few transactions.

It shares no code with the checkers, and implements the definitions in docs/internals/isolation.md.
Transactions take effect in some serial order, and each level says which of the resulting states a
transaction may read.
"""

import random
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import combinations
from typing import Any

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.history import History, Operation, Outcome, Result
from support.histories import history, op

State = dict[str, tuple[Any, ...]]
"""The writes to each key in order: a list's elements or a register's values."""


@dataclass(frozen=True)
class Txn:
    number: int
    process: int
    steps: tuple[tuple[str, str, Any], ...]
    outcome: Outcome
    begin: float
    end: float

    def writes(self, key: str) -> tuple[Any, ...]:
        return tuple(value for f, each, value in self.steps if f != "r" and each == key)

    @property
    def changes(self) -> set[str]:
        return {key for f, key, _ in self.steps if f != "r"}


class IsolationOracle:
    """An oracle for the levels that allow a small history in which each value is written once."""

    def __init__(self, operations: History, *, lists: bool, initial: Any = None) -> None:
        self.lists = lists
        self.first = initial
        self.txns = [_read(number, each) for number, each in enumerate(operations)]
        self.maybe = [txn for txn in self.txns if txn.outcome is Outcome.UNKNOWN]
        self.sure = [txn for txn in self.txns if txn.outcome is Outcome.OK]

    def allows(self, level: str) -> bool:
        """Return whether some order, with a subset of the uncertain transactions, explains the
        reads.
        """
        if not all(self._possible(txn) for txn in self.sure):
            return False
        return any(
            self._explained(level, [*self.sure, *chosen])
            for count in range(len(self.maybe) + 1)
            for chosen in combinations(self.maybe, count)
        )

    def _possible(self, txn: Txn) -> bool:
        """Return whether every value read was written by then, and occurs once in its list."""
        for place, (f, key, found) in enumerate(txn.steps):
            if f != "r":
                continue
            seen = self._seen(found)
            later = [value for f, each, value in txn.steps[place:] if f != "r" and each == key]
            written = {value for other in self.txns for value in other.writes(key)}
            if len(set(seen)) < len(seen) or set(seen) & {*later} or not {*seen} <= written:
                return False
        return True

    def _seen(self, found: Any) -> tuple[Any, ...]:
        if self.lists:
            return tuple(found or ())
        return () if found == self.first else (found,)

    def _explained(self, level: str, happened: Sequence[Txn]) -> bool:
        before = {txn.number: self._earlier(level, txn, happened) for txn in happened}
        return self._continue(level, happened, before, [], [{}])

    def _earlier(self, level: str, txn: Txn, happened: Sequence[Txn]) -> set[int]:
        """Return a transaction's predecessors in session and real-time order, if the level uses
        them.
        """
        found = set()
        for other in happened:
            if other is txn or other.outcome is not Outcome.OK:
                continue
            session = other.process == txn.process and other.number < txn.number
            if (session and level in ("session-serializable", *_TIMED)) or (
                other.end < txn.begin and level in _TIMED
            ):
                found.add(other.number)
        return found

    def _continue(
        self,
        level: str,
        happened: Sequence[Txn],
        before: dict[int, set[int]],
        order: list[Txn],
        states: list[State],
    ) -> bool:
        if len(order) == len(happened):
            return level != "read-uncommitted" or self._uncommitted(order, states[-1])
        for txn in happened:
            if txn in order or not before[txn.number] <= {each.number for each in order}:
                continue
            if not self._may_follow(level, txn, before[txn.number], order, states):
                continue
            after = {**states[-1]}
            for key in txn.changes:
                after[key] = (*after.get(key, ()), *txn.writes(key))
            if self._continue(level, happened, before, [*order, txn], [*states, after]):
                return True
        return False

    def _may_follow(
        self, level: str, txn: Txn, before: set[int], order: list[Txn], states: list[State]
    ) -> bool:
        if txn.outcome is Outcome.UNKNOWN:
            # Its reads are unknown, and a snapshot at this moment conflicts with nothing.
            return True
        match level:
            case "read-uncommitted":
                return True
            case "read-committed":
                return all(
                    any(self._shows(state, key, base) for state in states)
                    for key, base in self._bases(txn)
                )
            case "read-atomic":
                return self._repeats(txn) and self._whole(txn, order, states)
            case "snapshot-isolated" | "strong-snapshot-isolated":
                return self._repeats(txn) and any(
                    all(self._shows(state, key, base) for key, base in self._bases(txn))
                    and not any(other.changes & txn.changes for other in order[place:])
                    and before <= {other.number for other in order[:place]}
                    for place, state in enumerate(states)
                )
            case _:
                return self._repeats(txn) and all(
                    self._shows(states[-1], key, base) for key, base in self._bases(txn)
                )

    def _shows(self, state: State, key: str, base: tuple[Any, ...]) -> bool:
        now = state.get(key, ())
        return now == base if self.lists else now[-1:] == base

    def _bases(self, txn: Txn) -> Iterator[tuple[str, tuple[Any, ...]]]:
        """Yield the external part of each read, without the transaction's own trailing writes."""
        for place, (f, key, found) in enumerate(txn.steps):
            if f == "r":
                own = [value for f, each, value in txn.steps[:place] if f != "r" and each == key]
                base = list(self._seen(found))
                while base and base[-1] in own:
                    base.pop()
                if self.lists or not own or base:
                    yield key, tuple(base)

    def _repeats(self, txn: Txn) -> bool:
        """Return whether each read equals the previous read plus the transaction's writes since."""
        known: dict[str, tuple[Any, ...]] = {}
        own: dict[str, tuple[Any, ...]] = {}
        for f, key, value in txn.steps:
            if f != "r":
                own[key] = (*own.get(key, ()), value) if self.lists else (value,)
                continue
            seen, mine = self._seen(value), own.get(key, ())
            if seen[len(seen) - len(mine) :] != mine:
                return False
            base = seen[: len(seen) - len(mine)]
            if (self.lists or not mine) and known.setdefault(key, base) != base:
                return False
        return True

    def _whole(self, txn: Txn, order: list[Txn], states: list[State]) -> bool:
        """Check read atomicity: a transaction that is visible in one key is visible in all."""
        versions = dict(self._bases(txn))
        last: dict[str, int] = {}
        for key, base in versions.items():
            found = [n for n, state in enumerate(states) if self._shows(state, key, base)]
            if not found:
                return False
            last[key] = found[-1]
        for place, other in enumerate(order, start=1):
            seen = any(set(other.writes(key)) & {*base} for key, base in versions.items())
            if seen and any(key in last and last[key] < place for key in other.changes):
                return False
        return True

    def _uncommitted(self, order: list[Txn], final: State) -> bool:
        """Return whether all reads of each list are consistent with a single append order."""
        if not self.lists:
            return True
        happened = {
            (key, value) for txn in order for key in txn.changes for value in txn.writes(key)
        }
        for txn in self.sure:
            for place, (f, key, found) in enumerate(txn.steps):
                if f != "r":
                    continue
                own = [value for f, each, value in txn.steps[:place] if f != "r" and each == key]
                base = [value for value in self._seen(found) if (key, value) in happened]
                while base and base[-1] in own:
                    base.pop()
                if tuple(base) != final.get(key, ())[: len(base)]:
                    return False
        return True


_TIMED = ("strong-snapshot-isolated", "strict-serializable")


def _read(number: int, operation: Operation) -> Txn:
    ok = operation.outcome is Outcome.OK
    steps = operation.value if ok else [step for step in operation.args[0] if step[0] != "r"]
    return Txn(
        number,
        operation.process,
        tuple((f, key, value) for f, key, value in steps),
        operation.outcome,
        operation.invoked,
        operation.completed if operation.completed is not None else float("inf"),
    )


def scribbled_transactions(
    rng: random.Random, *, lists: bool, most: int = 5, initial: Any = None
) -> History:
    """Generate a few transactions of a database that is either correct or has one kind of bug.

    The transactions take effect serially. They read the latest state, a common older one, or one
    each, with occasional reads of aborted, partial or future writes.
    """
    keys = "xyz"[: rng.choice((1, 2, 2, 3))]
    values = iter(range(1, 100))
    sloppy, torn = rng.choice((0.0, 0.2, 0.5, 0.9)), rng.choice((0.0, 0.0, 0.3, 0.8))
    odd, blind = rng.choice((0.0, 0.0, 0.02, 0.1)), rng.choice((0.3, 0.5, 0.7))
    lost = rng.choice((0.0, 0.15, 0.4))
    states: list[dict[str, list[Any]]] = [{}]
    everything: dict[str, list[Any]] = {}
    made = []
    for number in range(rng.randrange(2, most + 1)):
        outcome = rng.choices(list(Outcome), [1 - lost, lost / 3, lost])[0]
        base = rng.choice(states) if rng.random() < sloppy else states[-1]
        own: dict[str, list[Any]] = {}
        steps: list[list[Any]] = []
        for _ in range(rng.randrange(1, 5)):
            key = rng.choice(keys)
            if rng.random() < blind:
                value = next(values)
                own.setdefault(key, []).append(value)
                everything.setdefault(key, []).append(value)
                steps.append(["append" if lists else "w", key, value])
                continue
            view = rng.choice(states) if rng.random() < torn else base
            seen = [*view.get(key, ()), *own.get(key, ())]
            steps.append(["r", key, seen if lists else (seen or [initial])[-1]])
        at = (number - rng.random() * 2, number + rng.random() * 2)
        asked = [[f, key, None if f == "r" else value] for f, key, value in steps]
        process = rng.randrange(3)
        made.append(op(process, "txn", asked, at=at, value=steps, outcome=outcome))
        if outcome is Outcome.OK or (outcome is Outcome.UNKNOWN and rng.random() < 0.6):
            after = {key: list(each) for key, each in states[-1].items()}
            for key, mine in own.items():
                after.setdefault(key, []).extend(mine)
            states.append(after)
    for operation in made:
        for step in operation.value:
            if step[0] == "r" and rng.random() < odd:
                _spoil(rng, step, everything.get(step[1], []), lists=lists)
        if operation.outcome is not Outcome.OK:
            operation.value = None
    return history(*made)


def _spoil(rng: random.Random, step: list[Any], written: Sequence[Any], *, lists: bool) -> None:
    if not written:
        return
    if lists:
        kept = [value for value in step[2] if rng.random() < 0.7]
        step[2] = [*kept, rng.choice(written)] if rng.random() < 0.7 else kept
    else:
        step[2] = rng.choice(written)


def judged(judge: IsolationOracle, made: History, level: str) -> tuple[bool, str]:
    """Return whether a level allows a history, and what is wrong with the verdict, if anything."""
    verdict = HISTORY_CHECKS[level](made, options={}, budget=Budget())
    allowed = judge.allows(level)
    if verdict.result is (Result.FAILED if allowed else Result.PASSED):
        said = f"{level}: {verdict.result.value}, {verdict.measured}"
        return allowed, "\n".join([said, *(f"{o.outcome} {o.value or o.args[0]}" for o in made)])
    return allowed, ""
