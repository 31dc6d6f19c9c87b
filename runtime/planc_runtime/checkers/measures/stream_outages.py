"""Detection of the outages of subscribers, which the requests of a workload do not show."""

from collections.abc import Iterator
from itertools import groupby
from math import inf

from planc_runtime.checkers.measures.outage_detection import MIN_FAILURES, Outage
from planc_runtime.checkers.measures.registry import MeasureInput
from planc_runtime.checkers.measures.sample_filtering_and_reclassification import GRACE
from planc_runtime.checkers.subscriptions import Subscription, subscriptions
from planc_runtime.history.operation_kinds import is_stream_event


def stream_outages(inputs: MeasureInput) -> list[Outage]:
    """Return the periods in which a subscriber had no working stream, of a kind that had worked."""
    operations, timeline = inputs.shared.operations, inputs.timeline
    if not any(map(is_stream_event, operations)):
        return []
    found = [each for each in subscriptions(operations)[0] if each.connections]
    worked: dict[str, float] = {}
    for each in found:
        worked[_kind(each)] = min(each.first_connected, worked.get(_kind(each), inf))
    first_fault = min((each.start for each in timeline.faults), default=inf)
    return [
        outage
        for each in found
        if inputs.of in (None, _kind(each))
        if not timeline.workloads or each.workload in timeline.workloads
        for outage in (*_refusals(each), *_final_silence(each, first_fault))
        if outage.length > 0 and worked[outage.kind] < outage.start
    ]


def _refusals(subscription: Subscription) -> Iterator[Outage]:
    for connected, group in groupby(subscription.connections, lambda each: each.succeeded):
        if not connected:
            # The pause after the last failed attempt is planc's backoff, so it does not count.
            attempts = list(group)
            is_open = attempts[-1] is subscription.connections[-1]
            yield _outage(subscription, attempts[0].intended, attempts[-1].intended, is_open)


def _final_silence(subscription: Subscription, first_fault: float) -> Iterator[Outage]:
    """Yield the outage of a stream that the service accepted, but that never delivered again."""
    received = subscription.deliveries
    writes = [(each.operation.invoked, each.message in received) for each in subscription.owed()]
    last = max((sent for sent, arrived in writes if arrived), default=inf)
    silent = [sent for sent, _ in writes if sent > last]
    # A stream with a filter also skips messages while it is healthy.
    is_filtered = any(sent < first_fault - GRACE for sent, arrived in writes if not arrived)
    if len(silent) >= MIN_FAILURES and not (is_filtered or subscription.doubt()):
        yield _outage(subscription, min(silent), subscription.ended, True)


def _outage(subscription: Subscription, start: float, end: float, is_open: bool) -> Outage:
    return Outage(start, end, start, [(start, end)], is_open, _kind(subscription), has_errors=True)


def _kind(subscription: Subscription) -> str:
    return subscription.connections[0].f
