"""Checkers that the reads of a set or a counter agree with the acknowledged additions.

They implement `set-total` and `counter-total`.
"""

from collections import Counter, defaultdict
from collections.abc import Collection, Hashable, Iterable, Mapping, Sequence
from math import isnan
from typing import Any, NamedTuple

from planc_runtime.checkers.budget import Budget
from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.counter_bounds import COUNTS, CounterBounds
from planc_runtime.checkers.counterexample import against_first
from planc_runtime.checkers.final_read_deduplication import without_repeated
from planc_runtime.checkers.linearizable.container_models import elements, number, repeated
from planc_runtime.checkers.operation_formatting import describe, value_text
from planc_runtime.checkers.realtime_order import invocation, precedes
from planc_runtime.checkers.verdicts import inconclusive, passed, violated
from planc_runtime.history import History, Operation, Outcome, Verdict
from planc_runtime.history.operation import READS
from planc_runtime.interfaces.text_conversion import number_text
from planc_vocabulary.phrases import first_few, plural

_ADDS = frozenset({"add", "append"})
_MAX_LISTED = 5
"""The maximum number of objects that a message names."""


class _Anomaly(NamedTuple):
    description: str
    culprit: Operation
    contradiction: Operation | None
    is_missing: bool = False


def set_total(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that the final reads return exactly the expected elements.

    An acknowledged element must be present, unless a remove may have followed it. A removed element
    must be absent, unless an add may have followed that. An element that was never added must be
    absent. A history without final reads is checked against the last read of each set. The option
    `initial` lists initial elements, which may be present.
    """
    wanted = "set-total"
    finals = _last_reads(without_repeated(history))
    known = frozenset(canonical(each) for each in options.get("initial") or ())
    adds = [o for o in history if o.f in _ADDS and o.args]
    if not any(add.outcome is Outcome.OK for add in adds):
        return inconclusive(wanted, "no element was acknowledged")
    if not finals:
        return inconclusive(wanted, "the set could not be read at the end")
    objects: dict[Hashable, list[Operation]] = defaultdict(list)
    for operation in history:
        if operation.args and (operation.f in _ADDS or operation.f == "remove"):
            objects[_object(operation, 1)].append(operation)
    anomalies: dict[Hashable, _Anomaly] = {}
    witnesses: list[Operation] = []
    for final in finals:
        if found := _wrong_elements(final, objects.get(_object(final, 0), ()), known):
            # Report each anomaly once across reads. Long elements can have equal truncated
            # descriptions.
            times: Counter[str] = Counter()
            for anomaly in found:
                description = anomaly.description
                times[description] += 1
                anomalies.setdefault((_object(final, 0), description, times[description]), anomaly)
            witnesses.append(final)
    if anomalies:
        return _set_violation(wanted, list(anomalies.values()), witnesses)
    unread = [name for name, changes in objects.items() if not _read_whole(name, changes, finals)]
    if unread:
        reason = f"{plural(len(unread), 'set')} of {len(objects)} could not be read at the end"
        return inconclusive(wanted, f"{reason}: {_format_names(unread, 'the set')}")
    count = sum(len(elements(canonical(final.value))) for final in finals)
    holds = f"{plural(count, 'element')} {'is' if count == 1 else 'are'} present"
    return passed(wanted, f"{holds}; none is missing or unexpected")


def _set_violation(
    wanted: str, anomalies: Sequence[_Anomaly], finals: Iterable[Operation]
) -> Verdict:
    missing = sum(each.is_missing for each in anomalies)
    kind = "missing" if missing == len(anomalies) else "wrong"
    are = "is" if len(anomalies) == 1 else "are"
    measured = f"{plural(len(anomalies), 'element')} of the set {are} {kind}"
    if 0 < missing < len(anomalies):
        measured += f", {missing:,} of them missing"
    lines = [f"{each.description}: {describe(each.culprit)}" for each in anomalies]
    culprits = {each.culprit.index for each in anomalies}
    mark = "lost" if kind == "missing" else "wrong"
    proof = [*(each.culprit for each in anomalies), *finals]
    against = against_first((each.culprit, each.contradiction) for each in anomalies)
    return violated(
        wanted, measured, proof, lines, culprits=culprits, against=against, mark=mark
    ).leading_with([each] for each in lines)


def _read_whole(name: Hashable, changes: Iterable[Operation], finals: Iterable[Operation]) -> bool:
    """Return whether a final read follows all acknowledged adds."""
    acknowledged = [o for o in changes if o.f in _ADDS and o.outcome is Outcome.OK]
    reads = [final for final in finals if _object(final, 0) == name]
    return not acknowledged or any(
        all(precedes(add, read) for add in acknowledged) for read in reads
    )


def _last_reads(history: History) -> list[Operation]:
    """Return the successful final reads or, if there are no final reads, each object's last
    read.
    """
    if any(operation.f == "final_read" for operation in history):
        return [o for o in history if o.f == "final_read" and o.outcome is Outcome.OK]
    last: dict[Hashable, Operation] = {}
    for read in history:
        if read.f == "read" and read.outcome is Outcome.OK:
            before = last.setdefault(_object(read, 0), read)
            if invocation(read) > invocation(before):
                last[_object(read, 0)] = read
    return list(last.values())


def _wrong_elements(
    final: Operation, operations: Collection[Operation], known: frozenset[Hashable]
) -> list[_Anomaly]:
    by_element: dict[Hashable, tuple[list[Operation], list[Operation]]] = {}
    for operation in operations:
        pair = by_element.setdefault(canonical(operation.args[-1]), ([], []))
        pair[operation.f == "remove"].append(operation)
    present = elements(canonical(final.value))
    anomalies = []
    for element, (adds, removes) in by_element.items():
        check = _absent if element not in present else _present
        anomalies += check(element, adds, removes, final)
    if any(operation.f == "add" for operation in operations):
        for element in sorted(repeated(canonical(final.value)), key=value_text):
            adds, _ = by_element.get(element, ([], []))
            description = f"{value_text(element)} was found more than once"
            anomalies.append(_Anomaly(description, final, next(iter(adds), None)))
    unexpected = sorted(value_text(element) for element in present - by_element.keys() - known)
    anomalies += [_Anomaly(f"{element} was never added", final, None) for element in unexpected]
    return anomalies


def _absent(
    element: Hashable, adds: list[Operation], removes: list[Operation], final: Operation
) -> list[_Anomaly]:
    for add in adds:
        may_be_gone = any(r.outcome is not Outcome.FAIL and not precedes(r, add) for r in removes)
        if precedes(add, final) and not may_be_gone:
            return [_Anomaly(f"{value_text(element)} is missing", add, final, is_missing=True)]
    return []


def _present(
    element: Hashable, adds: list[Operation], removes: list[Operation], final: Operation
) -> list[_Anomaly]:
    possible = [add for add in adds if add.outcome is not Outcome.FAIL]
    if not possible:
        description = f"{value_text(element)} is present, although its add failed"
        return [
            _Anomaly(description, adds[0], final) if adds else _Anomaly(description, final, None)
        ]
    for remove in removes:
        if precedes(remove, final) and all(precedes(add, remove) for add in possible):
            description = f"{value_text(element)} is present, although it was removed"
            return [_Anomaly(description, remove, final)]
    return []


def counter_total(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that every read of a counter is between its lower and upper bound.

    The option `initial` is the counter's initial value. A read must include the changes
    acknowledged before its invocation. It may include those that were invoked before its completion
    and did not fail, each in full or not at all. An increment that returned a number is also a
    read, of the value either before or after it.
    """
    wanted = "counter-total"
    initial = number(canonical(options.get("initial", 0)))
    reads = [o for o in without_repeated(history) if o.outcome is Outcome.OK and _returns_sum(o)]
    if not reads:
        return inconclusive(wanted, "the counter was never read")
    changes: dict[Hashable, list[Operation]] = defaultdict(list)
    for operation in history:
        if operation.f in COUNTS and operation.outcome is not Outcome.FAIL:
            changes[_object(operation, 0)].append(operation)
    counting = bool(changes)
    counted = any(o.outcome is Outcome.OK for each in changes.values() for o in each)
    if not counted and "initial" not in options:
        return _check_without_initial(wanted, reads, changes)
    tallies: dict[Hashable, CounterBounds] = {}
    conclusive = 0
    for read in reads:
        name = _object(read, 0)
        tally = tallies.get(name) or tallies.setdefault(name, CounterBounds(changes[name]))
        low, high = initial + tally.least(read), initial + tally.most(read)
        if not low <= number(canonical(read.value)) <= high:
            return _miscounted(wanted, read, tally, low, high)
        if not tally.can_exceed_least(read, number(canonical(read.value)) - low):
            measured = f"a read returned {value_text(read.value)}, which no choice among the "
            measured += "concurrent and unknown changes adds up to"
            lines = [describe(read), *tally.sums(read)]
            first, begun = tally.first_acknowledged(read), tally.begun_by(read)
            return violated(wanted, measured, [read], lines, against=first, premises=begun)
        conclusive += tally.counted(read)
    if counting and not conclusive:
        return inconclusive(wanted, "no read followed an acknowledged change")
    unread = _unread_at_the_end(history, changes)
    if unread:
        reason = f"{plural(len(unread), 'counter')} of {len(changes)} could not be read at the end"
        return inconclusive(wanted, f"{reason}: {_format_names(unread, 'the counter')}")
    verb = "is" if len(reads) == 1 else "are"
    return passed(wanted, f"{plural(len(reads), 'read')} {verb} within the possible range")


def _check_without_initial(
    wanted: str, reads: Sequence[Operation], changes: Mapping[Hashable, Sequence[Operation]]
) -> Verdict:
    """Check a counter with an unknown initial value: some initial value must explain all reads."""
    for name, own in _by_object(reads).items():
        tally = CounterBounds(changes.get(name, ()))
        values = [number(canonical(read.value)) for read in own]
        least = [value - tally.most(read) for read, value in zip(own, values, strict=True)]
        most = [value - tally.least(read) for read, value in zip(own, values, strict=True)]
        highest, lowest = least.index(max(least)), most.index(min(most))
        if least[highest] > most[lowest]:
            conclusive = sorted((own[highest], own[lowest]), key=invocation)
            seen = " and ".join(value_text(read.value) for read in conclusive)
            measured = (
                f"reads returned {seen}: the changes between them cannot explain the difference"
            )
            lines, begun = [describe(read) for read in conclusive], changes.get(name, ())
            return violated(wanted, measured, conclusive, lines, premises=begun)
    return inconclusive(wanted, "no change of the counter was acknowledged")


def _by_object(reads: Iterable[Operation]) -> dict[Hashable, list[Operation]]:
    found: dict[Hashable, list[Operation]] = defaultdict(list)
    for read in reads:
        found[_object(read, 0)].append(read)
    return found


def _unread_at_the_end(
    history: History, changes: Mapping[Hashable, Sequence[Operation]]
) -> list[Hashable]:
    """Return the counters that have acknowledged changes and no successful final read."""
    answered: dict[Hashable, bool] = {}
    for read in history.of_operation("final_read"):
        name = _object(read, 0)
        answered[name] = answered.get(name, False) or read.outcome is Outcome.OK
    return [
        name
        for name, found in answered.items()
        if not found and any(o.outcome is Outcome.OK for o in changes.get(name, ()))
    ]


def _format_names(names: Sequence[Hashable], only: str) -> str:
    return first_few((only if name is None else value_text(name) for name in names), _MAX_LISTED)


def _miscounted(
    wanted: str, read: Operation, tally: CounterBounds, low: float, high: float
) -> Verdict:
    least, most = number_text(low), number_text(high)
    possible = f"between {least} and {most}" if low < high else f"only {least}"
    seen = value_text(read.value)
    measured = f"a read returned {seen}, but {possible} was possible"
    lines = [describe(read), *tally.sums(read)]
    first, begun = tally.first_acknowledged(read), tally.begun_by(read)
    return violated(
        wanted,
        measured,
        [read],
        lines,
        against=first,
        premises=begun,
        low=low,
        high=high,
        seen=seen,
    )


def _returns_sum(operation: Operation) -> bool:
    answer = number(canonical(operation.value))
    return operation.f in READS or (
        operation.f in COUNTS and operation.value is not None and not isnan(answer)
    )


def _object(operation: Operation, payloads: int) -> Hashable:
    """Return the key of the object, or None if the history has a single unnamed object."""
    return canonical(operation.args[0]) if len(operation.args) > payloads else None
