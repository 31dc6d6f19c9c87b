"""Comparison of two versions of a state machine by the events that each state must accept or
refuse.

A new transition has two effects. It must now work, which is stronger. It also no longer has to be
refused, which is weaker if a scenario expects every illegal transition to be refused.
"""

from planc import model as m
from planc.tools.diff.change import DIFFERENT, STRONGER, WEAKER
from planc.tools.diff.change_collector import Differ
from planc.tools.diff.revisions.revision_snapshot import Revision

TransitionTable = dict[tuple[str, str], m.Transition]
"""The legal transition for each state and event."""


def compare_transitions(differ: Differ, old: m.StateMachine, new: m.StateMachine) -> None:
    """Compare two state machines for each state and event."""
    sides = _transition_table(old), _transition_table(new)
    refused = _refused(differ.old, old, sides[0]), _refused(differ.new, new, sides[1])
    for pair in sorted({*sides[0], *sides[1]}):
        before, after = (side.get(pair) for side in sides)
        if before and after:
            if before.target != after.target:
                subject = f"the target of {_describe_pair(pair)} of `{new.name}`"
                differ.add(DIFFERENT, "machine", subject, before, after,
                           texts=(before.target, after.target))  # fmt: skip
            continue
        differ.add(STRONGER if after else WEAKER, "machine", f"a transition of `{new.name}`",
                   before, after)  # fmt: skip
        if pair in refused[0] or pair in refused[1]:
            texts = ("refused", "allowed") if after else ("allowed", "refused")
            subject = f"{_describe_pair(pair)} of `{new.name}`"
            differ.add(WEAKER if after else STRONGER, "machine", subject,
                       before, after, texts=texts)  # fmt: skip


def _describe_pair(pair: tuple[str, str]) -> str:
    return f"`{pair[1]}` in state `{pair[0]}`"


def _transition_table(machine: m.StateMachine) -> TransitionTable:
    return {(state, each.event): each for each in machine.transitions for state in each.sources}


def _refused(
    side: Revision, machine: m.StateMachine, table: TransitionTable
) -> set[tuple[str, str]]:
    """Return the illegal pairs of state and event, if a scenario expects them to be refused."""
    if not any(_expects_refusals(each, machine.key) for plan in side.snapshot.plans.values()
               for each in plan.scenarios):  # fmt: skip
        return set()
    states = {state for each in machine.transitions for state in (*each.sources, each.target)}
    events = {each.event for each in machine.transitions}
    return {(state, event) for state in states for event in events} - set(table)


def _expects_refusals(scenario: m.Scenario, machine: str) -> bool:
    parts = list(m.walk(scenario))
    explored = any(isinstance(each, m.Explore) and each.machine.key == machine for each in parts)
    return explored and any(isinstance(each, m.ExpectTransitions) for each in parts)
