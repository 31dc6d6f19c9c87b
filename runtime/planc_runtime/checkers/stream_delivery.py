"""Checkers for the delivery of writes to subscribers. Each subscriber is judged by itself.

The properties of queues and watches apply to subscribers too. `with_subscribers` extends their
checkers, which still examine the operations that no subscriber is concerned with.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from math import inf
from typing import Any, NamedTuple

from planc_runtime.checkers.budget import Budget
from planc_runtime.checkers.counterexample import against_first
from planc_runtime.checkers.message_delivery import order_per_sender
from planc_runtime.checkers.message_history_extraction import PUTS, TAKES, Channel
from planc_runtime.checkers.operation_formatting import describe, seconds, value_text
from planc_runtime.checkers.subscriptions import (
    REGISTRATION,
    Subscription,
    Write,
    subscriptions,
)
from planc_runtime.checkers.verdicts import inconclusive, passed, vacuous, violated
from planc_runtime.checkers.watches import watch_ordered
from planc_runtime.history import History, Operation, Outcome, Result, Verdict
from planc_runtime.history.operation_kinds import checked_operations, is_stream_event, verb_of
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_vocabulary.phrases import plural
from planc_vocabulary.result_kinds import ResultKind

_WORST_FIRST = (Result.FAILED, Result.INCONCLUSIVE, Result.PASSED)
_WATCH_PROPERTIES = ("watch-ordered", "watch-complete")
_MAX_SHOWN = 50
"""The number of anomalies in a counterexample."""
_MAX_DELIVERIES = 3
"""The number of deliveries that are listed for one anomaly."""


class _Anomaly(NamedTuple):
    kind: str
    text: str
    operations: Sequence[Operation]
    """The last one is the culprit."""

    @property
    def contradiction(self) -> Operation | None:
        """The earlier delivery or the write that the culprit contradicts."""
        return self.operations[-2] if len(self.operations) > 1 else None


def with_subscribers(
    name: str, history: History, check_rest: Callable[[History], Verdict]
) -> Verdict:
    """Check a property for the subscribers of a history, and for its queues or watchers."""
    found, writes = subscriptions(history.operations)
    verdict = _check(name, found, writes)
    verdict = replace(verdict, data={**verdict.data, "subscribers": len(found)})
    rest = checked_operations(history.operations)
    if name in _WATCH_PROPERTIES:
        has_more = any(verb_of(o) == "watch" for o in rest)
    else:
        if not any(verb_of(o) in TAKES or o.f == "final_read" for o in rest):
            covered = {"", *(each.workload for each in found)}
            covered |= {w.operation.workload for each in found for w in each.owed()}
            rest = [o for o in rest if o.workload not in covered]
        has_more = any(verb_of(o) in PUTS for o in rest)
    if not has_more:
        return verdict
    other = check_rest(History(rest))
    if verdict.result is other.result is Result.PASSED:
        return replace(other, measured=f"{verdict.measured}; {other.measured}")
    return min(verdict, other, key=lambda each: _WORST_FIRST.index(each.result))


def _check(name: str, found: Sequence[Subscription], writes: Sequence[Write]) -> Verdict:
    if name == "ordered-per-sender":
        verdicts = [order_per_sender([_as_channel(each) for each in found])]
    elif name in _WATCH_PROPERTIES:
        watches = History(_as_watches(found, writes))
        verdicts = [replace(watch_ordered(watches, options={}, budget=Budget()), wanted=name)]
        verdicts += [_delivery(name, found, writes)] if name == "watch-complete" else []
    else:
        verdicts = [_delivery(name, found, writes)]
    if reason := never_connected(found):
        verdicts.insert(0, inconclusive(name, reason))
    elif name not in ("ordered-per-sender", "watch-ordered") and (reason := interrupted(found)):
        verdicts.insert(0, replace(inconclusive(name, reason), kind=ResultKind.STREAM_INTERRUPTED))
    return min(verdicts, key=lambda each: _WORST_FIRST.index(each.result))


def never_connected(found: Sequence[Subscription]) -> str:
    """Describe the subscribers that never had a connection, or return an empty string."""
    if not (absent := [each for each in found if each.first_connected == inf]):
        return ""
    errors = Counter(o.error for each in absent for o in each.connections)
    cause = errors.most_common(1)[0][0] if errors else "no connection"
    return (
        f"{len(absent):,} of {plural(len(found), 'subscriber')} never connected ({cause}): "
        "check the path, the port and the credentials of the stream"
    )


def interrupted(found: Sequence[Subscription]) -> str:
    """Describe a subscriber that missed messages for no good reason, or return an empty string."""
    for each in found:
        if each.end is not None and each.end.error_class is ReplyClass.CONNECTION_LOST:
            count = plural(len(each.skipped()), "acknowledged message")
            return f"{count} did not reach {each}, because {each.end.error}"
    return ""


def _delivery(name: str, found: Sequence[Subscription], writes: Sequence[Write]) -> Verdict:
    once = name in ("exactly-once", "queue-total")
    written = {write.message: write for write in writes}
    anomalies = [*_lost(each) for each in found]
    if once:
        anomalies += [*_surplus(each, written) for each in found]
    owed = sum(1 for each in found for _ in each.owed())
    counts = Counter(each.kind for each in anomalies)
    data: dict[str, Any] = {kind: counts[kind] for kind in ("lost", "duplicated", "unexpected")}
    data["owed"] = owed
    total = f"{plural(owed, 'message')} owed to {plural(len(found), 'subscriber')}"
    if anomalies:
        measured = ", ".join(f"{count:,} {kind}" for kind, count in counts.items())
        shown = anomalies[:_MAX_SHOWN]
        return violated(
            name,
            f"{measured} of {total}",
            {o.index: o for each in shown for o in each.operations}.values(),
            [*_evidence(each) for each in shown],
            culprits={each.operations[-1].index for each in shown},
            against=against_first((each.operations[-1], each.contradiction) for each in shown),
            mark=_mark(set(counts)),
            symptom=anomalies[0].kind,
            **data,
        ).leading_with(list(_evidence(each)) for each in shown)
    for each in found:
        if reason := _undecided(each, foreign_matters=once):
            return inconclusive(name, reason, **data)
    if not owed:
        reason = "no write was acknowledged during a subscription, so no delivery could be checked"
        return vacuous(name, reason, **data)
    measured = f"all {total} were delivered"
    if skipped := sum(len(each.skipped()) for each in found):
        measured += f"; {skipped:,} more were written before a subscription began again"
    return passed(name, measured, **data)


def _mark(kinds: set[str]) -> str:
    """Return the word with which a diagram marks the culprits of some kinds of anomalies."""
    if kinds == {"lost"}:
        return "lost"
    return "again" if kinds == {"duplicated"} else "wrong"


def _evidence(anomaly: _Anomaly) -> list[str]:
    """State an anomaly once, followed by its writes and its first deliveries."""
    if len(anomaly.operations) == 1:
        return [f"{anomaly.text}: {describe(anomaly.operations[0])}"]
    deliveries = [o for o in anomaly.operations if is_stream_event(o)]
    lines = [describe(o) for o in anomaly.operations if not is_stream_event(o)]
    for each in deliveries[:_MAX_DELIVERIES]:
        source = f" by {each.display_node}" if each.display_node else ""
        lines.append(f"delivered{source} at {seconds(each.invoked)} s")
    if (more := len(deliveries) - _MAX_DELIVERIES) > 0:
        lines.append(
            f"and {more:,} more, until {seconds(deliveries[-1].invoked)} s, in history.jsonl"
        )
    return [anomaly.text, *(f"  {line}" for line in lines)]


def _lost(subscription: Subscription) -> Iterator[_Anomaly]:
    if not (missing := subscription.missing()) or subscription.doubt():
        return
    reconnections = [o for o in subscription.connections if o.outcome is Outcome.OK][1:]
    for write in missing:
        text = f"{value_text(write.message)} never reached {subscription}"
        later = next((o for o in reconnections if o.invoked >= write.operation.invoked), None)
        if later is not None:
            how = "without a position" if later.value is None else f"from {value_text(later.value)}"
            text += f", which reconnected {how} at {later.invoked:.3f} s"
        yield _Anomaly("lost", text, [write.operation])


def _surplus(subscription: Subscription, written: dict[object, Write]) -> Iterator[_Anomaly]:
    for message, deliveries in subscription.deliveries.items():
        writes = subscription.writes.get(message, [])
        if len(deliveries) <= (possible := sum(write.possible for write in writes)):
            continue
        received = f"{subscription} received {value_text(message)}"
        operations = [*(write.operation for write in writes), *deliveries]
        if possible:
            text = f"{subscription} received {len(deliveries):,} copies of {value_text(message)}"
            yield _Anomaly("duplicated", text, operations)
        elif writes:
            yield _Anomaly("unexpected", f"{received}, whose write had failed", operations)
        elif (other := written.get(message)) is not None:
            text = f"{received}, which was written to {other.key_text}"
            yield _Anomaly("unexpected", text, [other.operation, *deliveries])


def _undecided(subscription: Subscription, *, foreign_matters: bool) -> str:
    if missing := subscription.missing():
        count = plural(len(missing), "acknowledged message")
        return f"{count} did not reach {subscription}, but {subscription.doubt()}"
    earliest = subscription.first_connected + REGISTRATION
    if not subscription.known_deliveries() and next(subscription.owed(earliest), None):
        return (
            f"{subscription} received nothing, and lost its connection before it had a position "
            "to resume from: run the load for longer before the first fault"
        )
    # Unknown messages before the first known one are data from before the run.
    has_begun = False
    if foreign_matters:
        for message in subscription.deliveries:
            if has_begun and message not in subscription.writes:
                return (
                    f"{subscription} received {value_text(message)}, which no recorded operation "
                    "wrote: if the system sends it by design, skip it with `only when`"
                )
            has_begun = has_begun or message in subscription.writes
    return ""


def _as_channel(subscription: Subscription) -> Channel:
    """Present a subscription as a queue with one consumer."""
    channel = Channel(str(subscription))
    for message, deliveries in subscription.deliveries.items():
        if writes := subscription.writes.get(message):
            first = deliveries[0]
            channel.puts[message] = [
                replace(w.operation, args=(message,), own=w.operation) for w in writes
            ]
            channel.takes[message] = [replace(first, f="receive", value=[first.value], own=first)]
    return channel


def _as_watches(found: Sequence[Subscription], writes: Sequence[Write]) -> list[Operation]:
    """Present the writes as appends, and the deliveries of known messages as polls of watchers."""
    operations = [
        replace(w.operation, f="append", args=(w.key_text, w.message), means=None, own=w.operation)
        for w in writes
        if w.possible or w.operation.outcome is Outcome.FAIL
    ]
    for each in found:
        for message, deliveries in each.deliveries.items():
            if known := each.writes.get(message):
                event = {"key": known[0].key_text, "value": message}
                operations += [replace(o, f="watch", value=event, own=o) for o in deliveries]
    return operations
