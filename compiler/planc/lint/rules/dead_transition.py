"""Lint rule for transitions from unreachable states of a state machine.

A state machine starts in its initial state and follows its transitions. Neither `explore` nor the
system ever takes a transition from an unreachable state. Usually the state's name is misspelt, or
the transition that leads to it is missing.
"""

from collections.abc import Iterator

from planc.diagnostics import did_you_mean
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import File
from planc.syntax import nodes as n


@rule(
    "dead-transition",
    "A transition from a state that the state machine never reaches",
    scope="file",
    bad="""
    client operator over http on port http {
      shut(node)  POST "/down"
      start(node) POST "/up"
    }

    machine lifecycle of kv {
      client operator
      state status.state
      initial up
      up -> down by shut
      dwon -> up by start
    }

    scenario "no other transition is taken" {
      explore lifecycle for 200 steps
      expect every illegal transition is refused
    }
    """,
    good="""
    client operator over http on port http {
      shut(node)  POST "/down"
      start(node) POST "/up"
    }

    machine lifecycle of kv {
      client operator
      state status.state
      initial up
      up -> down by shut
      down -> up by start
    }

    scenario "no other transition is taken" {
      explore lifecycle for 200 steps
      expect every illegal transition is refused
    }
    """,
)
def check(file: File) -> Iterator[Finding]:
    for node in file.tree.declarations:
        if isinstance(node, n.Machine):
            yield from _dead_transitions(node)


def _dead_transitions(machine: n.Machine) -> Iterator[Finding]:
    transitions = [each for each in machine.body if isinstance(each, n.Transition)]
    initial = [each.arguments[0] for each in machine.body
               if isinstance(each, n.Setting) and each.word == "initial"]  # fmt: skip
    start = initial[0].id if initial and isinstance(initial[0], n.Name) else None
    if start is None:
        return
    reached = _reachable_states(start, transitions)
    for name in (source for transition in transitions for source in transition.sources):
        if name.id not in reached:
            yield Finding(
                name.span,
                f"the state `{name.id}` of `{machine.name.id}` is unreachable",
                help=did_you_mean(name.id, sorted(reached))
                or f"add the transition that leads to it: {start} -> {name.id} by EVENT",
            )


def _reachable_states(start: str, transitions: list[n.Transition]) -> set[str]:
    """Return every state that is reachable from `start`."""
    reachable = {start}
    while True:
        successors = {
            transition.target.id
            for transition in transitions
            if reachable & {each.id for each in transition.sources}
        }
        if successors <= reachable:
            return reachable
        reachable |= successors
