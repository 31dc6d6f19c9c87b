"""Recognition of an error that came before any fault, because a cluster did not start."""

from collections.abc import Iterable

from planc_runtime.results.events import Event, ScenarioEvent
from planc_runtime.results.summary import ScenarioSummary


def failed_to_start(summary: ScenarioSummary, events: Iterable[Event]) -> bool:
    """Return whether the error with which a run has ended is that of a start."""
    if summary.build_failed or any(each.hold != "skipped" for each in summary.faults):
        return False
    phases = {each.phase for each in events if isinstance(each, ScenarioEvent)}
    # The body of a scenario can start nodes too.
    return "setup" in phases and ("drive" not in phases or bool(summary.exits))
