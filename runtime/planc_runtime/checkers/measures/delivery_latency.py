"""The time from the scheduled start of a write until each of its subscribers received it."""

from collections.abc import Iterator
from dataclasses import replace
from math import inf

from planc_runtime.checkers.measures.latency import latency
from planc_runtime.checkers.measures.measurement import Measurement, no_measurement
from planc_runtime.checkers.measures.registry import MeasureInput, per_window
from planc_runtime.checkers.measures.sample_filtering_and_reclassification import in_window
from planc_runtime.checkers.subscriptions import Subscription, subscriptions
from planc_runtime.history import Operation, Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_vocabulary.phrases import plural
lazy from planc_runtime.checkers.stream_delivery import interrupted, never_connected


@per_window("delivery latency", default_stat="mean", counts_refusals=False)
def _delivery_latency(inputs: MeasureInput) -> Measurement:
    found, _ = subscriptions(inputs.shared.operations)
    if reason := never_connected(found) if found else "add `subscribers` to the workload":
        return no_measurement("s", f"no delivery could be timed: {reason}")
    if reason := interrupted(found):
        return no_measurement("s", f"some deliveries could not be timed: {reason}")
    samples = [
        sample
        for each in found
        for sample in _samples(each)
        if inputs.of in (None, sample.f, each.connections[0].f)
    ]
    samples = list(in_window(samples, inputs.timeline, inputs.window))
    measurement = latency(samples, inputs.stat, inputs.timeline.end)
    if measurement.within is None:
        return measurement
    missing = plural(sum(o.outcome is not Outcome.OK for o in samples), "message")
    reason = f"{missing} never arrived; `expect history is at-least-once` shows which"
    return replace(measurement, reason=reason)


def _samples(subscription: Subscription) -> Iterator[Operation]:
    """Yield each owed write as an operation that completes with its first delivery."""
    ended = None if subscription.ended == inf else subscription.ended
    for write in subscription.owed():
        if sum(each.possible for each in subscription.writes[write.message]) > 1:
            continue  # A delivery of a repeated value does not identify its write.
        if deliveries := subscription.deliveries.get(write.message):
            yield replace(write.operation, completed=deliveries[0].invoked)
        else:
            error = f"never delivered to {subscription}"
            yield replace(
                write.operation,
                completed=ended,
                outcome=Outcome.UNKNOWN,
                error=error,
                error_class=ReplyClass.ERROR,
            )
