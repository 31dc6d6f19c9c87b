"""What one execution of a test command has sent to the nodes, and what they have answered."""

from collections import Counter, defaultdict
from collections.abc import Collection
from dataclasses import dataclass, field
from http import HTTPStatus

from planc_runtime.history.windows import Intervals

_RESOLUTION = 0.005
"""Exchanges that are closer than this are stored as one, which bounds the memory of a long load."""
_MAX_LINES = 1000


@dataclass(slots=True)
class Traffic:
    own: frozenset[str]
    """The hosts of the workload's cluster. Only `exchanges` also covers the other nodes."""
    is_exact: bool = True
    """False if planc saw only open connections. They may be idle or those of another program, and
    refused ones are missing."""
    exchanges: dict[str, list[tuple[float, float]]] = field(
        default_factory=lambda: defaultdict(list)
    )
    """For each host, the times of requests and of the waits for their answers."""
    contact: float | None = None
    """When the cluster first accepted a connection, or answered a datagram."""
    knows_port: bool = False
    """Whether the command has tried a port that a node declares."""
    is_answered: bool = False
    ends_unanswered: bool = False
    """Whether a connection after the last answer was not accepted, or had a request without one."""
    answers: int = 0
    """The requests that the cluster has answered. Of a fast load, planc counts only a sample."""
    statuses: Counter[int] = field(default_factory=Counter)
    """Those of the answers in plain HTTP/1."""
    answers_before_error: int = 0
    """The answers before the first one with a 5xx status."""
    last_statuses: dict[bytes, int] = field(default_factory=dict)
    """By the start of a request's line. Only the first `_MAX_LINES` lines are kept."""

    def add(self, host: str, start: float, end: float) -> None:
        spans = self.exchanges[host]
        if spans and start <= spans[-1][1] + _RESOLUTION:
            start, end = min(start, spans[-1][0]), max(end, spans.pop()[1])
        spans.append((start, end))

    def add_status(self, line: bytes, status: int) -> None:
        self.statuses[status] += 1
        if line and (line in self.last_statuses or len(self.last_statuses) < _MAX_LINES):
            self.last_statuses[line] = status

    def use_of(self, others: Collection[str] = ()) -> Intervals:
        """Return when the command used its cluster, or some other hosts."""
        hosts = {*self.own, *others}
        return Intervals.union(span for each in hosts for span in self.exchanges.get(each, ()))

    @property
    def server_errors(self) -> set[int]:
        return {each for each in self.statuses if each >= HTTPStatus.INTERNAL_SERVER_ERROR}

    @property
    def left_broken(self) -> set[bytes]:
        """The requests whose last answer was a server error, so that no retry has helped."""
        errors = self.server_errors
        return {line for line, status in self.last_statuses.items() if status in errors}

    @property
    def has_only_errors(self) -> bool:
        """A test may expect a 503 under a fault, but a 500 is never the intended answer."""
        return {*self.statuses} == {HTTPStatus.INTERNAL_SERVER_ERROR}
