"""Lint rule that flags an expectation whose threshold is smaller than its metric can resolve.

Every measure has a measurement error, and a limit below that error tests planc instead of the
system. On `local` and `docker`, latency is measured in the Python process that generates the load,
so a limit below one millisecond measures the interpreter and other processes on the host.
`recovery` cannot be shorter than the interval between two operations. Nodes are sampled 20 times
per second on `sim` and 10 times per second elsewhere, so `within 20ms` allows only one sample.

Use a measurable limit, compare with a `baseline`, or add `only on sim`, where time is exact.
"""

from collections.abc import Iterator

from planc import model as m
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.static_values import number
from planc.lint.timeline import StaticTimeline
from planc.vocabulary import BACKENDS
from planc_vocabulary.measures import MEASURES

SMALLEST_LATENCY = 0.001
PERIODS = {"sim": 0.05}
PERIOD_ELSEWHERE = 0.1
"""Seconds between two samples of a node."""
_LESS = ("<", "<=")


@rule(
    "limit-below-resolution",
    "A limit below what planc can measure on that backend",
    bad="""
    scenario "it is quick" {
      only on local
      run registers for 10s
      expect p99 latency < 200us
    }
    """,
    good="""
    scenario "it is quick" {
      only on local
      run registers for 10s
      expect p99 latency < 20ms
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for timeline in plan.timelines:
        for statement, expectation in timeline.limits:
            limit = number(expectation.value)
            if limit is None or limit <= 0 or expectation.form not in _LESS:
                continue
            if message := _unmeasurable_reason(timeline, expectation.measure, limit):
                yield Finding(statement.span, message, help="use a limit that can be measured")
        for timed_check in timeline.checks:
            part = timed_check.part
            within = part.within if isinstance(part, m.Eventually | m.WaitUntil) else None
            period = max(PERIODS.get(name, PERIOD_ELSEWHERE) for name in _backends(timeline))
            length = number(within)
            if length is not None and length < period and within is not None:
                yield Finding(
                    within.span,
                    f"nodes are sampled every {period * 1000:g} ms, so {length * 1000:g} ms "
                    "allows only one sample",
                    help="use a longer deadline",
                )


def _unmeasurable_reason(timeline: StaticTimeline, measure: m.Measure, limit: float) -> str:
    """Return why a limit is too small to measure, or "" if it is not."""
    real = [name for name in _backends(timeline) if name != "sim"]
    if MEASURES[measure.name].sub_second and limit < SMALLEST_LATENCY and real:
        return (
            f"{limit * 1e6:g} us is below the measurement error on {', '.join(real)}, which is "
            "about a millisecond"
        )
    rates = [load.rate for load in timeline.loads]
    if measure.name == "recovery" and rates and None not in rates:
        interval = 1 / max(sum(rate or 0.0 for rate in rates), 1e-9)
        if limit < interval:
            return (
                f"an operation is due every {interval:g} s, so a faster recovery cannot be observed"
            )
    return ""


def _backends(timeline: StaticTimeline) -> list[str]:
    skipped = {name for name, _ in timeline.scenario.skip_on}
    selected = timeline.scenario.only_on or tuple(BACKENDS)
    return [name for name in selected if name not in skipped] or ["sim"]
