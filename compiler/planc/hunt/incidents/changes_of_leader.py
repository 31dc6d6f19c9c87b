"""The failovers after a crash, by which the other nodes come to lead before the checks.

A leader hides what its followers have lost. If a node recovers wrongly from a crash and then only
follows, no client sees its data. An episode that has its own cluster therefore ends with these
steps, because no later incident changes its leader.
"""

from collections.abc import Collection, Iterator

from planc.hunt.incidents.open_ended_steps import can_await
from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.scenarios.fault_model import FaultModel
from planc.syntax.printer import SyntaxPrinter
from planc.vocabulary.faults import FAULTS
from planc.vocabulary.incident_steps import steps_in_turn
from planc.vocabulary.incidents import TWO_FAILOVERS


def changes_of_leader(
    base: BaseScenario, model: FaultModel, unsupported: Collection[str]
) -> tuple[str, ...]:
    """Return the load with the failovers, or nothing if the cluster cannot have them."""
    allowed = model.usable_kinds.difference(unsupported)
    is_possible = all(each.kinds[0] in allowed for each in TWO_FAILOVERS) and can_await(base)
    if not (is_possible and model.has_leader and len(model.nodes) > 2):
        return ()
    return ("\n".join(_lines(base, model.cluster)),)


def _lines(base: BaseScenario, cluster: str) -> Iterator[str]:
    load, text = base.target_load, SyntaxPrinter(base.sources).text
    rate = load.clauses(text)
    faults = ((e, e.kinds[0], _deposing(e.kinds[0], cluster)) for e in TWO_FAILOVERS)
    yield "# The other nodes lead in turn, so that the clients see their data."
    yield f"run {', '.join(map(text, load.workloads))}{rate} {{"
    yield from ("at 0s {", *steps_in_turn(faults, cluster), "}", "}")


def _deposing(kind: str, cluster: str) -> str:
    sides = iter((f"leader({cluster})", "others"))
    return FAULTS[kind].render(lambda slot: next(sides) if slot == "nodes" else "")
