"""Lint rule for scenario timeouts that expire before a wait's own deadline.

A scenario's timeout ends it at any point. Suppose that its runs and one of its waits (`eventually
within` or `wait until ... within`) together exceed the timeout. A slow system that would have
passed is then cut off, and the verdict reports the timeout instead of the awaited condition.
"""

from __future__ import annotations

from collections.abc import Iterator

from planc import model as m
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.static_values import number
from planc.model.blocks import inlined
from planc.source import Span
from planc.syntax import nodes as n


@rule(
    "timeout-before-patience",
    "A scenario timeout that expires before the deadline of one of its waits",
    bad="""
    scenario "the leader comes back" {
      timeout 40s
      run registers for 20s {
        at 5s  crash leader(store) for 5s
      }
      eventually within 30s  count(leaders(store)) == 1
    }
    """,
    good="""
    scenario "the leader comes back" {
      timeout 60s
      run registers for 20s {
        at 5s  crash leader(store) for 5s
      }
      eventually within 30s  count(leaders(store)) == 1
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for scenario in plan.plan.scenarios:
        body = list(inlined(scenario.body, plan.plan.find))
        length = sum(map(_length, body))
        deadline = max((_deadline(part) for part in body), default=0.0)
        if scenario.timeout is not None and deadline and length + deadline > scenario.timeout:
            yield Finding(
                _line(plan, scenario),
                f"the steps take {length:g}s and one wait may take {deadline:g}s more, but the "
                f"timeout is {scenario.timeout:g}s",
                help=f"allow for node startup as well: timeout {_rounded(length + deadline)}s",
            )


def _length(part: m.Statement) -> float:
    """Return the minimum duration of a statement. An unknown duration counts as zero."""
    match part:
        case m.Run(until=until) if until is not None:
            return 0.0
        case m.Run() | m.Over() | m.Wait() | m.Stays() | m.FaultInjection():
            return number(part.duration) or 0.0
        case m.Expect(expectation=m.ExpectAppears() | m.ExpectAgrees() as invariant):
            return number(invariant.within) or 0.0
        case m.RepeatTimes(times=times, body=body):
            return (number(times) or 0.0) * sum(map(_length, body))
        case m.For(values=m.Interval(low=low, high=high), body=body, largest=False):
            first, last = number(low), number(high)
            if first is not None and last is not None:
                return (last - first + 1) * sum(map(_length, body))
    return 0.0


def _deadline(part: m.Statement) -> float:
    """Return the longest time that a statement waits for a condition."""
    match part:
        case (
            m.Eventually(within=within) | m.WaitUntil(within=within) | m.RepeatUntil(within=within)
        ):
            return number(within) or 0.0
        case m.Run(until=until, duration=within) if until is not None:
            return number(within) or 0.0
    return 0.0


def _rounded(seconds: float) -> int:
    """Return a timeout with a margin for node startup, rounded up to tens of seconds."""
    return int(seconds * 1.1 // 10 + 1) * 10


def _line(plan: Subject, scenario: m.Scenario) -> Span:
    """Return the location of the scenario's `timeout` setting."""
    for node in plan.file.tree.declarations:
        if isinstance(node, n.Scenario) and node.span == scenario.span:
            for line in node.body:
                if isinstance(line, n.Setting) and line.word == "timeout":
                    return line.span
    return scenario.title.span
