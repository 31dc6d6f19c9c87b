"""Checker that detects acknowledged writes which a read lacks after the time to catch up.

It implements `no acknowledged write is lost`.

It uses the final reads. The engine reads every written key after all faults are healed, the cluster
has a leader, and a probe write was acknowledged and read back. A key that no final read reached is
not lost, but it makes the verdict inconclusive. A history without final reads, such as an imported
one, is checked against the last read of each key. Any other read shows a loss too, if the store has
had its time to catch up before it, which `catch_up_time` decides.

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
from collections.abc import Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from planc_runtime.checkers.budget import Budget
from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.catch_up_time import OVERDUE, CatchUpTime
from planc_runtime.checkers.counter_bounds import CounterBounds
from planc_runtime.checkers.counterexample import against_first, counterexample_data
from planc_runtime.checkers.durability_coverage_check import stored
from planc_runtime.checkers.key_histories import ADDS, KeyHistory, contents, holds, key_histories
from planc_runtime.checkers.linearizable.container_models import elements, number
from planc_runtime.checkers.missed_write_detection import Miss, missed_writes, misses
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
from planc_runtime.history import History, Operation, Result, Verdict
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.interfaces.text_conversion import number_text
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
    passes the run's `faults`, the seconds to `catch_up` and the times of its `probes` as options.
    Without them, only the last read of each key can show a loss.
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
        if _is_counter(key) and (miscounted := _miscounted(key)):
            return miscounted
    faults = options.get("faults", ())
    missed = misses(((key.writes, key.answered) for key in keys if _is_register(key)), faults)
    if certain := [miss for miss in missed if miss.is_certain]:
        return _lost([[_Loss([miss.write], miss.read) for miss in reversed(certain)]], acknowledged)
    if "catch_up" in options:
        catch_up = CatchUpTime(options["catch_up"], history, faults, options.get("probes", ()))
        if overdue := _overdue(keys, catch_up, acknowledged):
            return overdue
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
    return Verdict(Result.PASSED, measured, wanted=_EXPECTATION, data=data)


def _is_register(key: KeyHistory) -> bool:
    """An add or an increment after a write changes the value that a read must return."""
    return bool(key.writes) and not key.adds and not key.counts


def _is_counter(key: KeyHistory) -> bool:
    return bool(key.counts) and not key.writes


def _losses(key: KeyHistory) -> list[_Loss]:
    found = [_missing_write(key, read) for read in key.reads if _is_register(key)]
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
    lost = [add for add in _lasting_adds(key) if precedes(add, read) and not holds(present, add)]
    return _Loss(lost, read) if lost else None


def _lasting_adds(key: KeyHistory) -> list[Operation]:
    """Return the adds that no write or remove may have undone."""
    cleared = max(map(completion, key.writes), default=BEGINNING)
    taken: dict[Hashable, list[Operation]] = defaultdict(list)
    for remove in key.removes:
        taken[canonical(remove.args[-1])].append(remove)
    return [
        add
        for add in key.adds
        if cleared < invocation(add)
        and all(precedes(remove, add) for remove in taken[canonical(add.args[-1])])
    ]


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
            return _wrong_count(key, tally, read)
    return None


def _wrong_count(key: KeyHistory, tally: CounterBounds, read: Operation) -> Verdict:
    value, least, most = number(canonical(read.value)), tally.least(read), tally.most(read)
    side, bound = ("least", least) if value < least else ("most", most)
    wrong = f"{key.name} is {number_text(value)}, not at {side} {number_text(bound)}"
    return violated(
        _EXPECTATION,
        f"acknowledged changes were lost: {wrong}",
        [read],
        [describe(read), *tally.sums(read)],
        against=tally.first_acknowledged(read),
        premises=tally.begun_by(read),
        symptom=LOST,
    )


def _overdue(
    keys: Sequence[KeyHistory], catch_up: CatchUpTime, acknowledged: int
) -> Verdict | None:
    """Return the verdict on the reads before the final ones, if any has come too late to lag."""
    losses = []
    for key in keys:
        reads = [o for o in key.answered if o.f != "final_read" and catch_up.has_passed_for(o)]
        if not reads:
            continue
        if _is_counter(key):
            tally = CounterBounds(key.counts)
            for read in reads:
                if number(canonical(read.value)) < tally.least(catch_up.backdated(read)):
                    return _as_overdue(_wrong_count(key, tally, read), catch_up)
        elif _is_register(key):
            losses.append(list(_overdue_writes(key, reads, catch_up)))
        elif key.adds and (loss := _first_overdue_elements(key, reads, catch_up)):
            losses.append([loss])
    losses = [each for each in losses if each]
    return _as_overdue(_lost(losses, acknowledged), catch_up) if losses else None


def _overdue_writes(
    key: KeyHistory, reads: Sequence[Operation], catch_up: CatchUpTime
) -> Iterator[_Loss]:
    stale = {read.index: read for _, read, _ in missed_writes(key.writes, reads)}
    backdated = [catch_up.backdated(read) for read in stale.values()]
    for write, read, _ in reversed(list(missed_writes(key.writes, backdated))):
        yield _Loss([write], stale[read.index])


def _first_overdue_elements(
    key: KeyHistory, reads: Sequence[Operation], catch_up: CatchUpTime
) -> _Loss | None:
    """Compare sets first, because a search of all adds for each read would take too long."""
    waiting, due = sorted(_lasting_adds(key), key=completion, reverse=True), set[Hashable]()
    for read in sorted(reads, key=invocation):
        backdated = catch_up.backdated(read)
        while waiting and precedes(waiting[-1], backdated):
            due.update(stored(waiting.pop()))
        if not due.issubset(contents(read)) and (loss := _missing_elements(key, backdated)):
            return _Loss(loss.lost, read)
    return None


def _as_overdue(failure: Verdict, catch_up: CatchUpTime) -> Verdict:
    note = (
        f"the store had had {catch_up.seconds:.1f} s without a fault to catch up; "
        "if it needs longer, `wait` before the expectation"
    )
    data = {**failure.data, OVERDUE: True}
    return replace(failure, evidence=[*failure.evidence, note], data=data)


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
