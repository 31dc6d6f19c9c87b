"""Measurement of a cluster's leader failover from the events of a calibration run."""

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass

from planc_runtime.results.events import Event, FaultEvent, StatusEvent

_MIN_DURATION = 200
"""Milliseconds. Status polling cannot time a fault more precisely than this."""


@dataclass(frozen=True)
class Failover:
    duration: int
    """Milliseconds from the first fault until another node is the leader."""
    epoch_fields: tuple[str, ...]
    """Integer status fields that changed with the failover and rarely otherwise, such as a term."""


def measure_failover(events: Sequence[Event]) -> Failover | None:
    """Return how the cluster replaced the target of the first fault, or None if it did not."""
    fault = next((each for each in events if isinstance(each, FaultEvent) and each.targets), None)
    if fault is None:
        return None
    statuses = [e for e in events if isinstance(e, StatusEvent) and e.node not in fault.targets]
    elected = next((e for e in statuses if e.t > fault.t and e.role == "leader"), None)
    if elected is None:
        return None
    before: dict[str, int] = {}
    after: dict[str, set[int]] = defaultdict(set)
    for status in statuses:
        if status.node == elected.node and isinstance(status.fields, dict):
            for name, value in status.fields.items():
                if type(value) is int and status.t <= fault.t:
                    before[name] = value
                elif type(value) is int and status.t >= elected.t:
                    after[name].add(value)
    fields = (
        name for name, seen in after.items() if len(seen) < 3 and before.get(name) not in seen
    )
    return Failover(max(_MIN_DURATION, int(round((elected.t - fault.t) * 1000, -2))), tuple(fields))
