"""Checks of the I/O step that triggers a fault: `before it sends "XADD" to redis`."""

from planc import model as m
from planc.analysis.expressions import constant_folding
from planc.model.fault_targets import is_clients
from planc.vocabulary import FAULTS
from planc_vocabulary.faults import HEALING_FAULTS
from planc_vocabulary.io_steps import Verb


def trigger_problem(kind: str, step: m.Trigger, first: m.Expression) -> tuple[str, str] | None:
    """Return a message and a fix for a trigger that could never work as written."""
    definition = FAULTS[kind]
    if kind in HEALING_FAULTS or definition.category == "pod":
        return f"`{definition.form}` cannot wait for a step", f"remove `{step.moment} ...`"
    if _is_each(first):
        message = "a triggered fault is injected once, so it cannot take one node after another"
        return message, "remove `each of`, or write one fault per node"
    if step.subject is None and isinstance(first, m.Reference) and first.means == "mock":
        message = f"`it` is the mock `{first.name}`, and only nodes make steps"
        return message, f'name the node: `{step.moment} NODE sends "POST /path" to {first.name}`'
    if step.subject is None and is_clients(first):
        return "`it` is `clients`, and only nodes make steps", "name the node in place of `it`"
    if step.peer is not None and not Verb(step.verb).is_message:
        return f"`{step.verb}` concerns a file, so it has no peer", "remove `to ...`"
    if isinstance(step.label, m.Constant) and not str(step.label.value).strip():
        return "the label of a step is empty", 'write "*" for any step'
    count = step.occurrence and constant_folding.number_of(step.occurrence)
    if count and count != int(count):
        return "`occurrence` counts steps, so it must be a whole number", "write 1, 2, 3, ..."
    return None


def _is_each(target: m.Expression) -> bool:
    return isinstance(target, m.Apply) and target.function == "each"
