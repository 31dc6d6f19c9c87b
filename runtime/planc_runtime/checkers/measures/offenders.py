"""The requests that have broken the limit of a measure, and their quotation in its failure.

An error is not always one of them. If a plan expects that no write succeeds during a partition,
its timeouts are right, and the writes that were acknowledged are wrong.
"""

from collections.abc import Callable, Sequence
from dataclasses import replace
from math import inf

from planc_runtime.checkers.operation_formatting import describe
from planc_runtime.checkers.verdicts import truncate_evidence
from planc_runtime.checkers.witnesses import call_text, outcome_text
from planc_runtime.history import Intervals, Operation, Verdict
from planc_runtime.interfaces.exchange import EXAMPLES, Exchange
from planc_vocabulary.measures import MEASURES_BY_LABEL
from planc_vocabulary.result_kinds import OFFENDERS, PERIOD

Samples = Callable[[Sequence[Operation]], list[Exchange]]
"""Returns a sample of each kind of error that some operations got."""
_MAX_MARKED = 20
"""More marks would hide the timeline behind them."""
_SAME_TIME = 0.01
"""A client samples an error just before the load records the end of its operation."""


def served_offenders(
    name: str, operations: Sequence[Operation], spans: Intervals, *, is_too_good: bool
) -> list[Operation]:
    """Return the served requests of a window that have broken a limit, the clearest first.

    `is_too_good` says that the plan has expected a worse value, as with `availability == 0%`.
    """
    row = MEASURES_BY_LABEL[name]
    if name == "latency":
        ended = (each for each in operations if each.completed is not None)
        ranked = sorted(ended, key=lambda each: (each.completed or inf) - each.intended)
        return [each for each in (ranked[:1] if is_too_good else ranked[-1:]) if each.served]
    if not is_too_good or not counts_errors(name):
        return []
    counts_refusals = row.type != "bandwidth" and row.variant_of != "throughput"
    served = [each for each in operations if (each.served if counts_refusals else each.succeeded)]
    return [each for each in served if spans.contains(each.completed or inf)] or served


def counts_errors(name: str) -> bool:
    """Return whether an error can make a measure worse. It makes no read stale, for example."""
    row = MEASURES_BY_LABEL[name]
    return row.type != "duration" or row.of_outages or name == "latency"


def with_served(verdict: Verdict, offenders: Sequence[Operation]) -> Verdict:
    """Quote the first of some served requests, and list them all if there are several."""
    first, last = offenders[0], offenders[-1]
    example = Exchange(
        call_text(first), outcome_text(first), first.display_node or "", first=first.completed
    )
    listed = truncate_evidence([describe(each) for each in offenders]) if offenders[1:] else []
    further = verdict.evidence[1:]
    data = verdict.data | {PERIOD: [first.invoked, last.completed or last.invoked]}
    data[OFFENDERS] = [each.index for each in offenders[:_MAX_MARKED]]
    evidence = [*verdict.evidence, *listed]
    return replace(verdict, examples=[example], evidence=evidence, further=further, data=data)


def with_errors(verdict: Verdict, offenders: Sequence[Operation], samples: Samples) -> Verdict:
    """Quote the errors that some requests got."""
    examples = [_of_offender(each, offenders, samples) for each in samples(offenders)[:EXAMPLES]]
    further = verdict.evidence[1 if examples else EXAMPLES :]
    return replace(verdict, examples=examples, further=further)


def _of_offender(sample: Exchange, offenders: Sequence[Operation], samples: Samples) -> Exchange:
    """A sample has the run's first request with its error, which a window may not include."""
    at = sample.first or 0.0

    def is_alike(offender: Operation) -> bool:
        return any(each.response == sample.response for each in samples([offender]))

    # A busy host can delay the end of an operation after its error has been sampled.
    during = (e for e in offenders if e.invoked <= at < (e.completed or -inf) + _SAME_TIME)
    if any(map(is_alike, during)):
        return sample
    alike = filter(is_alike, offenders)
    own = next(alike, offenders[0])
    return replace(sample, request=call_text(own), node=own.display_node or "")
