"""Checker that detects acknowledged writes which are missing from the reads at the end of a test.

It implements `no acknowledged write is lost`.

It uses the final reads. The engine reads every written key after all faults are healed, the cluster
has a leader, and a probe write was acknowledged and read back. A key that no final read reached is
not lost, but it makes the verdict inconclusive. A history without final reads, such as an imported
one, is checked against the last read of each key.

A register shows only its last write. Earlier writes are checked against all other reads: a read
that returns the value after its acknowledgement proves that it survived. A read that misses a write
may be merely stale, and `missed_write_detection` decides that. A write that was overwritten before
any read is counted as unchecked.

A final read of a register may return any write that can have been the last, meaning that no
acknowledged write definitely followed it. An indeterminate write can always be the last. A set must
contain every acknowledged element, unless a remove that did not definitely precede the add may have
removed it. A counter must not be less than the sum of the acknowledged changes. Each write or
append of a committed transaction is an acknowledged write.
"""

from collections import defaultdict
from collections.abc import Hashable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from planc_runtime.checkers.budget import Budget
from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.counter_bounds import CounterBounds
from planc_runtime.checkers.counterexample import against_first, counterexample_data
from planc_runtime.checkers.durability_coverage_check import stored
from planc_runtime.checkers.key_histories import (
    ADDS,
    KeyHistory,
    contents,
    holds,
    key_histories,
    unsupported_keys,
)
from planc_runtime.checkers.linearizable.container_models import elements, number
from planc_runtime.checkers.missed_write_detection import Miss, misses
from planc_runtime.checkers.operation_formatting import (
    describe,
    describe_missing,
    list_some,
    plural,
)
from planc_runtime.checkers.realtime_order import (
    BEGINNING,
    completion,
    invocation,
    precedes,
)
from planc_runtime.checkers.single_steps import as_single_steps
from planc_runtime.checkers.verdicts import truncate_evidence, vacuous, violated
from planc_runtime.history import History, Operation, Outcome, Result, Verdict
from planc_runtime.history.operation import READS
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.interfaces.text_conversion import number_text
from planc_vocabulary.excuses import UNSUPPORTED_KEY
from planc_vocabulary.phrases import first_few
from planc_vocabulary.result_kinds import LOST

_EXPECTATION = "no acknowledged write is lost"


@dataclass(frozen=True, slots=True)
class _Loss:
    lost: Sequence[Operation]
    """The acknowledged writes that are lost. There is at least one."""
    read: Operation

    @property
    def of_elements(self) -> bool:
        return self.lost[0].f in ADDS and isinstance(canonical(self.read.value), tuple | frozenset)

    def describe_read(self) -> str:
        if not self.of_elements:
            return describe(self.read)
        return describe_missing(
            self.read, (add.args[-1] for add in self.lost), len(self.read.value)
        )


def no_acknowledged_write_lost(
    history: History, *, options: Mapping[str, Any], budget: Budget
) -> Verdict:
    """Check that the final reads (`f` is "final_read") reflect every acknowledged write.

    The verdict is inconclusive if no write was acknowledged or a key could not be read. The engine
    passes the run's `faults` as an option. Without them, only the last read of each key can show a
    loss.
    """
    keys = [key for key in key_histories(as_single_steps(history)).values() if key.acknowledged]
    if not any(operation.f == "final_read" for operation in history):
        for key in keys:
            key.reads = [key.last] if key.last is not None else []
    acknowledged = sum(key.acknowledged for key in keys)
    if not acknowledged:
        reason = "no write was acknowledged, so none could be lost"
        if any(operation.reply_class is ReplyClass.ACCEPTED for operation in history):
            reason += ": if 202 means that a write is stored, add `ok on 202` to the client"
        return vacuous(_EXPECTATION, reason)
    losses = [found for key in keys if (found := _losses(key))]
    if losses:
        return _lost(losses, acknowledged)
    for key in keys:
        if key.counts and not key.writes and (miscounted := _miscounted(key)):
            return miscounted
    registers = (key for key in keys if key.writes and not key.adds and not key.counts)
    missed = misses(((key.writes, key.answered) for key in registers), options.get("faults", ()))
    if certain := [miss for miss in missed if miss.is_certain]:
        return _lost([[_Loss([miss.write], miss.read) for miss in reversed(certain)]], acknowledged)
    if missed:
        return _possible_loss(missed[0])
    unread = sorted(key.name for key in keys if not key.reads)
    if unread:
        named = first_few(unread, 5)
        reason = (
            f"{plural(len(unread), 'key')} of {len(keys)} could not be read at the end: {named}"
        )
        return Verdict(Result.INCONCLUSIVE, reason, wanted=_EXPECTATION)
    checked = sum(key.checked() for key in keys)
    if not checked:
        reason = (
            f"{plural(acknowledged, 'acknowledged write')} had been overwritten before any read"
        )
        return Verdict(Result.INCONCLUSIVE, reason, wanted=_EXPECTATION)
    reason = f"the final reads of {plural(len(keys), 'key')} show no loss"
    measured = f"{reason} of {plural(acknowledged, 'acknowledged write')}"
    if checked < acknowledged:
        measured += (
            f"; {checked:,} could be checked, and the others had been overwritten before any read"
        )
    data = {"acknowledged": acknowledged, "judged": checked, "keys": len(keys), "lost": 0}
    unsupported = unsupported_keys(history)
    void = (o for o in history if unsupported and canonical(o.key) in unsupported)
    unchecked = sum(o.outcome is Outcome.OK and o.f not in READS for o in void)
    passed = Verdict(Result.PASSED, measured, wanted=_EXPECTATION, data=data)
    return passed.excused_by(UNSUPPORTED_KEY.used(unchecked))


def _losses(key: KeyHistory) -> list[_Loss]:
    # An add or an increment after a write changes the value that a read must return.
    is_register = key.writes and not key.adds and not key.counts
    found = [_missing_write(key, read) for read in key.reads if is_register]
    found += [_missing_elements(key, read) for read in key.reads if key.adds]
    return [loss for loss in found if loss is not None]


def _missing_write(key: KeyHistory, read: Operation) -> _Loss | None:
    """Return the acknowledged writes that a final read's value contradicts, if any."""
    begun = [w for w in key.writes if not precedes(read, w)]
    acknowledged = [w for w in begun if precedes(w, read)]
    if not acknowledged:
        return None
    latest = max(acknowledged, key=invocation)
    candidates = [w for w in begun if not completion(w) < invocation(latest)]
    if any(canonical(read.value) in stored(w) for w in candidates):
        return None
    return _Loss([w for w in candidates if precedes(w, read)], read)


def _missing_elements(key: KeyHistory, read: Operation) -> _Loss | None:
    present = contents(read)
    cleared = max(map(completion, key.writes), default=BEGINNING)
    taken: dict[Hashable, list[Operation]] = defaultdict(list)
    for remove in key.removes:
        taken[canonical(remove.args[-1])].append(remove)
    lost = [
        add
        for add in key.adds
        if precedes(add, read)
        and cleared < invocation(add)
        and not holds(present, add)
        and all(precedes(remove, add) for remove in taken[canonical(add.args[-1])])
    ]
    return _Loss(lost, read) if lost else None


def _miscounted(key: KeyHistory) -> Verdict | None:
    """Return the verdict on a counter whose final read lacks acknowledged changes."""
    tally = CounterBounds(key.counts)
    decrements = any(count.f == "decrement" for count in key.counts)

    def fits(read: Operation) -> bool:
        return tally.least(read) <= number(canonical(read.value)) <= tally.most(read)

    for read in key.reads:
        value, least, most = number(canonical(read.value)), tally.least(read), tally.most(read)
        # A high value may mean that the counter started above zero, unless a read rules that out.
        if value < least or (value > most and decrements and any(map(fits, key.answered))):
            side, bound = ("least", least) if value < least else ("most", most)
            wrong = f"{key.name} is {number_text(value)}, not at {side} {number_text(bound)}"
            measured = f"acknowledged changes were lost: {wrong}"
            lines, first = [describe(read), *tally.sums(read)], tally.first_acknowledged(read)
            return violated(
                _EXPECTATION,
                measured,
                [read],
                lines,
                against=first,
                premises=tally.begun_by(read),
                symptom=LOST,
            )
    return None


def _possible_loss(miss: Miss) -> Verdict:
    reason = (
        f"after {miss.fault} a read missed an acknowledged write, which was overwritten before it "
        "could be read again: use more keys, or read the key again before you overwrite it"
    )
    evidence = [f"acknowledged: {describe(miss.write)}", f"but {describe(miss.read)}"]
    return Verdict(Result.INCONCLUSIVE, reason, _EXPECTATION, evidence)


def _describe_losses(losses: Sequence[_Loss]) -> list[str]:
    """Describe the losses of one key, listing each write once and merging equal reads."""
    lost = {write.index: write for loss in losses for write in loss.lost}
    lines = [f"acknowledged: {describe(lost[index])}" for index in sorted(lost)]
    groups: dict[Hashable, list[_Loss]] = defaultdict(list)
    for loss in losses:
        value = canonical(loss.read.value)
        found = elements(value) if loss.of_elements else value
        groups[found, *(write.index for write in loss.lost)].append(loss)
    for first, *others in groups.values():
        line = f"but {first.describe_read()}"
        if others:
            nodes = {loss.read.display_node for loss in others if loss.read.display_node}
            line += f"; so did {len(others):,} more" + (f" on {list_some(nodes)}" if nodes else "")
        lines.append(line)
    return lines


def _first_loss(losses: Sequence[_Loss]) -> tuple[str, str]:
    """Return the two lines of `_describe_losses` with a write and the first read that lacks it."""
    lost = sorted({write.index for loss in losses for write in loss.lost})
    lines = _describe_losses(losses)
    return lines[lost.index(min(write.index for write in losses[0].lost))], lines[len(lost)]


def count_text(lost: int, acknowledged: int) -> str:
    return f"{lost:,} of {plural(acknowledged, 'acknowledged write')}"


def _lost(by_key: Sequence[Sequence[_Loss]], acknowledged: int) -> Verdict:
    losses = [*key_losses for key_losses in by_key]
    lost = {write.index: write for loss in losses for write in loss.lost}
    # The steps of a transaction share its index.
    count = len({id(write) for loss in losses for write in loss.lost})
    evidence = [*_describe_losses(key_losses) for key_losses in by_key]
    return Verdict(
        Result.FAILED,
        f"{count_text(count, acknowledged)} lost",
        wanted=_EXPECTATION,
        evidence=truncate_evidence(evidence),
        symptom=LOST,
        data={
            "acknowledged": acknowledged,
            "lost": count,
            "operations": sorted({*lost, *(loss.read.index for loss in losses)}),
            "evidence": counterexample_data(
                [*lost.values(), *(loss.read for loss in losses)],
                set(lost),
                against=against_first((write, loss.read) for loss in losses for write in loss.lost),
                mark="lost",
            ),
        },
    ).leading_with(map(_first_loss, by_key))
