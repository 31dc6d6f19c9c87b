"""The stack against which a recording is replayed: its ports, and the states of its tables."""

from collections.abc import Collection, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Any, NamedTuple

from planc.init.recording.exchanges import Answer, EntryPoint, SentRequest
from planc.init.recording.live_recording import await_answers
from planc.init.recording.plan_client import send_to
from planc.init.starting.held_stack import first_node, service_of
from planc.init.starting.stack_facts import has_containers
from planc.init.starting.stack_session import NotObserved
from planc.live.held_cluster import HeldCluster
from planc.live.loopback_port import LOOPBACK
from planc_formats.compose.stack import Stack


class Touch(NamedTuple):
    """A change of a table, regardless of its values."""

    table: str
    aspect: str
    column: str

    @property
    def adds_rows(self) -> bool:
        return self.aspect == "ADDED"


Effect = frozenset[Touch]


@dataclass(frozen=True)
class Stores:
    """What planc can read and restore. Services have their names in a plan."""

    has_tables: bool = False
    sql_servers: Sequence[str] = ()
    restore_obstacle: str | None = None
    unread: Sequence[str] = ()
    """A sentence for each database or table that is not compared."""
    session_tables: Sequence[str] = ()
    has_sql: bool = True
    has_workers: bool = False
    links: Sequence[tuple[str, str]] = ()
    """The pairs of a service and one that it has connected to."""
    listeners: Sequence[str] = ()
    """The services that have an open port."""


class Refused(NamedTuple):
    """A place that a service has tried to reach in vain; see `FailedConnection`."""

    service: str
    host: str
    port: int
    variables: tuple[str, ...] = ()
    """The service's variables that have the address."""
    was_late: bool = False
    """Whether it has accepted a connection after the recording."""


class NotRestored(Exception):
    """The tables cannot be brought back to an earlier state."""


class RunningStack:
    def __init__(self, cluster: HeldCluster, stack: Stack) -> None:
        self._cluster, self._stack = cluster, stack

    def send(self, entry_point: EntryPoint, request: SentRequest) -> Answer:
        self._cluster.poll()
        if (node := first_node(self._cluster, entry_point.service)) is None:
            return Answer(0)
        port = self._cluster.forward(node, entry_point.port)
        answer = send_to(LOOPBACK, replace(entry_point, port=port), request)
        if not answer.status and not has_containers(self._stack):
            # A made-up value may crash a service, which has no restart policy at its first start.
            self._cluster.revive()
        if not answer.status:
            with suppress(NotObserved):
                await_answers(self._cluster, self._stack)
        return answer

    def save(self) -> int:
        """Return the number of the present state of the tables."""
        return int(self._cluster.ask("save_tables"))

    def effect(self, before: int, after: int) -> Effect:
        touches = self._cluster.ask("compare_tables", before=before, after=after)
        return frozenset(Touch(*touch) for touch in touches)

    def bookkeeping(self, before: int, after: int, shown: Collection[str]) -> set[str]:
        """Return the tables that have only got times, counts or texts, which are not `shown`."""
        ask = self._cluster.ask
        return set(ask("find_bookkeeping", before=before, after=after, shown=sorted(shown)))

    def await_effect(self, before: int, effect: Effect) -> bool:
        """Return whether the changes since a state come to include an effect, as by a job."""
        return bool(self._cluster.ask("await_effect", before=before, touches=sorted(effect)))

    def await_late_work(self) -> None:
        """Wait for the jobs of earlier writes, whose effects are not known."""
        self._cluster.ask("await_late_work")

    def changes_while_idle(self) -> dict[str, float]:
        """Return after how many seconds each table has last changed, except by a timer."""
        return dict(self._cluster.ask("watch_idle_tables"))

    def await_changes(self, tables: Collection[str], seconds: float) -> dict[str, float]:
        """Return the delay of each of some tables that a slow job changes within some seconds."""
        return dict(self._cluster.ask("await_tables", tables=sorted(tables), seconds=seconds))

    def restore(self, state: int) -> None:
        """Also rewind the counters of ids. Raises NotRestored."""
        if obstacle := self._cluster.ask("restore_tables", state=state):
            raise NotRestored(obstacle)

    def spread_ids(self, first: int, last: int) -> bool:
        """Let each table that got ids between two states go on far from all others, if any did."""
        return bool(self._cluster.ask("spread_ids", first=first, last=last))

    def stores(self, cookies: Sequence[str] = ()) -> Stores:
        """Look for databases. A table that has held one of the cookies is one of sessions."""
        found: dict[str, Any] = self._cluster.ask("describe_tables", cookies=list(cookies))
        servers = (service_of(self._cluster.on_host(host)) for host in found.pop("servers"))
        network: dict[str, Any] = self._cluster.ask("describe_links")
        names = {node["cluster"]: service_of(node) for node in self._cluster.nodes}
        return Stores(
            sql_servers=list(dict.fromkeys(servers)),
            links=[(names[client], names[server]) for client, server in network["links"]],
            listeners=[names[each] for each in network["listeners"]],
            **found,
        )

    def watch_connections(self) -> bool:
        """Return whether `refused` can see them on this host."""
        return bool(self._cluster.ask("watch_connections"))

    def refused(self) -> list[Refused]:
        services = {node["host"]: service_of(node) for node in self._cluster.nodes}
        failures = self._cluster.ask("describe_failed_connections")
        return [
            Refused(services[client], services.get(host, host), port, tuple(variables))
            for client, host, port, variables in failures
        ]

    def missing_routes(self) -> dict[str, list[str]]:
        """Return the requests for which each mock has had no route."""
        return dict(self._cluster.ask("describe_missing_routes"))
