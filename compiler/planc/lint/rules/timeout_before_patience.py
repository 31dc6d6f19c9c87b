"""Lint rule for scenario timeouts that expire before a wait's own deadline.

A scenario's timeout ends it at any point. Suppose that its runs and one of its waits (`eventually
within` or `wait until ... within`) together exceed the timeout. A slow system that would have
passed is then cut off, and the verdict reports the timeout instead of the awaited condition.
"""

from collections.abc import Iterable, Iterator

from planc import model as m
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.model.timeline import Constants, Ending, Timed, timed_statements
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
        if scenario.timeout is None or not scenario.body:
            continue
        body = timed_statements(scenario.body, plan.plan.find, Constants())
        length = body[-1].end.earliest
        deadline = 0.0
        for wait, seconds in _waits(body):
            if isinstance(wait, m.Expect):
                # A check across services usually watches for its whole time.
                length += seconds
            else:
                deadline = max(deadline, seconds)
        if deadline and length + deadline > scenario.timeout:
            yield Finding(
                _line(plan, scenario),
                f"the steps take {length:g}s and one wait may take {deadline:g}s more, but the "
                f"timeout is {scenario.timeout:g}s",
                help=f"allow for node startup as well: timeout {_rounded(length + deadline)}s",
            )


def _waits(body: Iterable[Timed[Constants]]) -> Iterator[tuple[m.Statement, float]]:
    """Yield the scenario's own waits for a condition, each with its deadline."""
    for each in body:
        match each.statement:
            case m.FaultUse(place="scenario"):
                yield from _waits(each.children)
            case m.ExploreTogether():
                pass  # It ends as a pass when its time is over.
            case _ if each.ending is Ending.BY_DEADLINE and each.duration is not None:
                yield each.statement, each.duration.earliest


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
