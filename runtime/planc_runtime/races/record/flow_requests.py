"""The requests that a flow has sent, and their repetition in a serial run.

A flow takes values from a page, such as the id in a form, and then posts them. After another call,
that page may show another record. Such a serial run says nothing about the requests of an overlap,
so it is repeated with those requests.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, fields
from typing import Any, NamedTuple

from planc_runtime.interfaces.client import Reply


class FlowRequest(NamedTuple):
    operation: str
    values: Sequence[Any]


@dataclass(slots=True)
class FlowReply(Reply):
    requests: Sequence[FlowRequest] = ()
    """The flow's first HTTP request that is no read, and all that came after it."""

    @classmethod
    def of(cls, reply: Reply, requests: Sequence[FlowRequest]) -> FlowReply:
        own = {each.name: getattr(reply, each.name) for each in fields(Reply)}
        return cls(**own, requests=requests)


def requests_of(reply: Reply) -> Sequence[FlowRequest]:
    return reply.requests if isinstance(reply, FlowReply) else ()


@dataclass(frozen=True, slots=True)
class SentRequests:
    """What a flow has sent in an overlap.

    Only its first write is repeated with the same values. A later one may use the id of a row that
    the first has added, which is another id in each run.
    """

    requests: Sequence[FlowRequest] = field(hash=False)
    in_series: Sequence[Sequence[Any]] = field(hash=False)
    """The values of that write in serial runs. A value that none has is a token, and is renewed."""

    @classmethod
    def of(cls, reply: Reply, in_series: Iterable[Reply]) -> SentRequests | None:
        if not (requests := requests_of(reply)):
            return None
        firsts = (first for each in in_series for first in requests_of(each)[:1])
        return cls(requests, [e.values for e in firsts if e.operation == requests[0].operation])

    def in_place_of(self, request: FlowRequest) -> FlowRequest | None:
        """Return what to send for a flow's first write, or None if that is another operation."""
        operation, values = self.requests[0]
        if request.operation != operation:
            return None
        known = zip(*self.in_series, strict=True) if self.in_series else [()] * len(values)
        return FlowRequest(
            operation, list(map(_repeated, request.values, values, known, strict=False))
        )

    def were_sent_by(self, reply: Reply) -> bool:
        own = requests_of(reply)
        return bool(own) and self.in_place_of(own[0]) == (own[0].operation, list(own[0].values))


def _repeated(now: Any, wanted: Any, known: Sequence[Any]) -> Any:
    """Return the wanted value, but with the present tokens, also in the hidden fields of a form."""
    if wanted in known:
        return wanted
    if not (isinstance(now, Mapping) and isinstance(wanted, Mapping)):
        return now
    records = [each for each in known if isinstance(each, Mapping)]
    merged = dict(now)
    for name, value in wanted.items():
        seen = [each[name] for each in records if name in each]
        if name in now or value in seen:
            merged[name] = _repeated(now.get(name), value, seen)
    return merged
