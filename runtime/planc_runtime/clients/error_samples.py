"""A bounded sample of the clients' errors: the first and the last of each kind, with a count."""

from collections.abc import Callable, Hashable, Iterable
from dataclasses import dataclass, replace
from functools import lru_cache

from planc_runtime.clients.exchange_text import content_of, exchange_of
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import FLOW, kind_of
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.exchange import Exchange, Origin
from planc_runtime.interfaces.reply_class import KEY_MISSING, SERVED, UNANSWERED, ReplyClass
from planc_runtime.plan.values.excerpts import WIDTH, shape_of

KINDS = 64
_ROUTINE = SERVED | KEY_MISSING | UNANSWERED | {ReplyClass.ABORTED}
_shape = lru_cache(maxsize=1024)(shape_of)


@dataclass(slots=True)
class ErrorKind:
    client: str
    operation: str
    cluster: str | None
    reply_class: ReplyClass
    shape: Hashable
    sample: Exchange
    first: float
    last: float
    latest: Reply | Exchange
    """The last one, which is quoted on demand."""
    count: int = 1

    def quote_latest(self) -> Exchange:
        found = exchange_of(self.latest) if isinstance(self.latest, Reply) else self.latest
        return replace(found, origin=self.sample.origin, first=self.last, last=self.last)

    def may_explain(self, failed: Operation) -> bool:
        if failed.cluster != self.cluster or (
            failed.workload and self.sample.origin is Origin.PLANC
        ):
            return False
        if failed.completed is None or failed.completed < self.first or failed.invoked > self.last:
            return False
        if kind_of(failed) == FLOW:
            return failed.reply_class is self.reply_class or self.reply_class not in SERVED
        return (failed.f, failed.reply_class) == (self.operation, self.reply_class)

    def absorb(self, other: ErrorKind) -> None:
        if other.first < self.first:
            self.sample, self.first = other.sample, other.first
        if other.last > self.last:
            self.latest, self.last = other.latest, other.last
        self.count += other.count


class ErrorSamples:
    def __init__(self) -> None:
        self._kinds: dict[Hashable, ErrorKind] = {}

    def __getstate__(self) -> dict[str, object]:
        """A reply cannot be sent to another process."""
        return {"_kinds": {k: replace(e, latest=e.quote_latest()) for k, e in self._kinds.items()}}

    def add(
        self, client: str, operation: str, reply: Reply, now: float, origin: Origin = Origin.LOAD
    ) -> None:
        found = reply.reply_class
        # A healthy load gets many absent keys and conflicts, so their content is not compared.
        content = "" if found in _ROUTINE else content_of(reply.fields) or reply.error or ""
        cluster = reply.cluster_tag.name
        shape = (origin, cluster, found, reply.fields.get("status"), _shape(content[: 2 * WIDTH]))
        if (kind := self._kinds.get((client, operation, shape))) is None:
            sample = replace(exchange_of(reply), origin=origin)
            self._keep(ErrorKind(client, operation, cluster, found, shape, sample, now, now, reply))
        else:
            kind.count, kind.last, kind.latest = kind.count + 1, now, reply

    def merge(self, other: ErrorSamples) -> None:
        """Add the errors of another process."""
        for kind in other._kinds.values():
            self._keep(kind)

    def clear(self) -> None:
        self._kinds.clear()

    def _keep(self, kind: ErrorKind) -> None:
        kinds, key = self._kinds, (kind.client, kind.operation, kind.shape)
        if key in kinds:
            kinds[key].absorb(kind)
            return
        if len(kinds) >= KINDS:
            # The most crowded class gives way, so that varied errors do not displace a rare one.
            by_class: dict[ReplyClass, list[Hashable]] = {}
            for name, each in kinds.items():
                by_class.setdefault(each.reply_class, []).append(name)
            crowded = max(by_class.values(), key=len)
            del kinds[min(crowded, key=lambda name: kinds[name].count)]
        kinds[key] = kind

    def of_operations(self, operations: Iterable[Operation], healed: float) -> list[Exchange]:
        failed = [each for each in operations if not each.served]
        return self.ranked(healed, lambda kind: any(map(kind.may_explain, failed)))

    def latest(self, concerns: Callable[[ErrorKind], bool]) -> list[Exchange]:
        """Return the last error, if there is any."""
        kinds = sorted(filter(concerns, self._kinds.values()), key=lambda kind: kind.last)
        return [
            replace(each.quote_latest(), is_routine=each.reply_class in _ROUTINE)
            for each in kinds[-1:]
        ]

    def ranked(
        self, healed: float, concerns: Callable[[ErrorKind], bool] = lambda kind: True
    ) -> list[Exchange]:
        """Return each distinct error. Those that the service explained and that lasted lead."""
        distinct: dict[Hashable, ErrorKind] = {}
        for kind in filter(concerns, self._kinds.values()):
            if kind.shape in distinct:
                distinct[kind.shape].absorb(kind)
            else:
                distinct[kind.shape] = replace(kind)

        def rank(kind: ErrorKind) -> tuple[bool, bool, bool, bool, int]:
            is_routine = kind.reply_class in _ROUTINE
            is_answered, is_own = (
                kind.reply_class not in UNANSWERED,
                kind.sample.origin is Origin.PLANC,
            )
            return is_routine, is_answered, is_own, kind.last < healed, -kind.count

        return [
            replace(
                each.sample,
                count=each.count,
                first=each.first,
                last=each.last,
                is_routine=each.reply_class in _ROUTINE,
            )
            for each in sorted(distinct.values(), key=rank)
        ]
