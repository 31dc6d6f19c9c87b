"""The time for which a service must keep working before that counts as its recovery.

Probes are repeated until some succeed, so they would find a good moment of a service that is down
most of the time. The longer a service has failed since the heal, the longer it must then work.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from enum import Enum, auto

from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import ATTEMPTS
from planc_runtime.interfaces.reply_class import ReplyClass

_SHARE, _LONGEST = 0.5, 10.0
"""The part of the outage for which a recovery must last, and the most seconds."""
_BROKEN = frozenset({ReplyClass.ERROR, ReplyClass.CONNECTION_LOST, ReplyClass.CONNECTION_REFUSED})
"""The replies that neither the state of a service nor a busy host explains."""


class _Seen(Enum):
    SERVICE = auto()
    ERROR = auto()
    CLOSED_PORT = auto()


@dataclass(slots=True)
class Probation:
    healed_at: float
    failed_until: float
    has_relapsed: bool = False
    """True if the service failed after it had worked again, and has not worked for long since."""

    @property
    def seconds(self) -> float:
        return min(_LONGEST, _SHARE * (self.failed_until - self.healed_at))


def probation_after(
    requests: Iterable[Operation], node: str | None, healed_at: float, now: float, streak: int
) -> Probation:
    """Return the probation that the requests since a heal call for, at one node or at any.

    An outage is `streak` errors in a row. At one node a closed port is enough, as clients leave it.
    """
    probation, errors, has_worked = Probation(healed_at, healed_at), 0, False
    served = list[float]()
    late = (each for each in _sightings(requests, node) if each[0] >= healed_at)
    for time, seen in sorted(late, key=lambda each: each[0]):
        if seen is _Seen.SERVICE:
            errors, has_worked = 0, True
            served.append(time)
            continue
        errors += 1
        if errors >= streak or seen is _Seen.CLOSED_PORT:
            probation.failed_until, probation.has_relapsed = time, has_worked
            served.clear()
    if probation.has_relapsed:
        # Clients leave a node that fails, so its outage may have lasted until they came back.
        probation.failed_until = served[0] if served else now
        probation.has_relapsed = not served or served[-1] - served[0] < probation.seconds
    return probation


def _sightings(requests: Iterable[Operation], node: str | None) -> Iterator[tuple[float, _Seen]]:
    for each in requests:
        for attempt in each.extra.get(ATTEMPTS, ()):
            is_closed = attempt["reply_class"] == ReplyClass.CONNECTION_REFUSED
            if is_closed and node is not None and attempt["node"] == node:
                yield attempt["invoked"], _Seen.CLOSED_PORT
        if each.completed is None or node not in (None, each.node):
            continue
        if each.served:
            yield each.completed, _Seen.SERVICE
        elif each.reply_class is ReplyClass.CONNECTION_REFUSED and node is not None:
            yield each.invoked, _Seen.CLOSED_PORT
        elif each.reply_class in _BROKEN:
            yield each.invoked, _Seen.ERROR
