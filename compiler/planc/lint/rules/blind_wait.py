"""Lint rule for a fixed delay before a check of the system's state.

A fixed `wait` is too long on a fast host. On a slow host it is too short, and the scenario fails
although the system is healthy. `wait until CONDITION within 10s` and `eventually within 10s
CONDITION` continue as soon as the condition holds, and report the condition if it never does.
"""

from collections.abc import Iterator, Sequence
from itertools import pairwise

from planc import model as m
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.vocabulary import FUNCTIONS

_BODIES = ("body", "otherwise")


@rule(
    "blind-wait",
    "A fixed `wait` before a check of the system's state",
    bad="""
    scenario "a leader is elected" {
      wait 5s
      expect count(leaders(store)) == 1
    }
    """,
    good="""
    scenario "a leader is elected" {
      eventually within 5s  count(leaders(store)) == 1
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for outer in plan.bodies:
        for body in _bodies(outer):
            for wait, then in pairwise(body):
                if isinstance(wait, m.Wait) and _checks_nodes(then):
                    yield Finding(
                        wait.span,
                        "the scenario waits for a fixed time before it checks the system",
                        help="write `eventually within D CONDITION`, or `wait until CONDITION "
                        "within D`",
                    )


def _bodies(outer: tuple[m.Statement, ...]) -> Iterator[Sequence[m.Statement]]:
    yield outer
    for each in m.walk(outer):
        for name in _BODIES:
            body = each.__dict__.get(name)
            if isinstance(body, tuple):
                yield body


def _checks_nodes(part: m.Statement) -> bool:
    """Return whether a statement checks the current state of nodes once."""
    if not isinstance(part, m.Expect) or not isinstance(part.expectation, m.ExpectCondition):
        return False
    return any(_reads_node_state(each) for each in m.walk(part.expectation.condition))


def _reads_node_state(each: object) -> bool:
    if isinstance(each, m.Apply):
        function = FUNCTIONS.get(each.function)
        return function is not None and function.needs == "world"
    return isinstance(each, m.Member) and each.value.type == "nodes"
