"""The lines of a cluster's first plan that depend on its protocol: the client and the status."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from enum import StrEnum

from planc.vocabulary.data_kinds import APPEND, OWNERS, READ_LIST, TRANSACTION, DataKind, Operation
from planc_vocabulary.operation_verbs import LOCAL_READ


class Protocol(StrEnum):
    """The first of these that is the name of a port is the protocol of the client."""

    HTTP = "http"
    GRPC = "grpc"
    REDIS = "redis"
    SQL = "sql"
    TCP = "tcp"


_STATUS_REQUESTS = {
    Protocol.GRPC: "grpc TODO.TODO { todo: TODO } returns message",
    Protocol.REDIS: "command [TODO] returns { state: reply }",
    Protocol.SQL: 'query "select {TODO} as state" returns rows[0]',
    Protocol.TCP: 'line "{TODO}" returns { state: reply }',
}


@dataclass(frozen=True)
class ClusterClient:
    data: DataKind
    protocol: Protocol
    port: str
    program: str | None
    """The command of a client program, as a string of the plan."""
    is_sharded: bool = False

    @classmethod
    def for_ports(cls, ports: Sequence[str], data: DataKind, program: str | None) -> ClusterClient:
        for protocol in Protocol:
            if protocol in ports:
                return cls(data, protocol, protocol, program)
        return cls(data, Protocol.HTTP, ports[0] if len(ports) == 1 else "TODO", program)

    @property
    def status(self) -> str:
        if self._has_status_client:
            return "status call admin.state()"
        return f'status GET "/{{TODO}}" on {self.port} returns json'

    @property
    def set_up(self) -> list[str]:
        """The statements that precede each load."""
        return ["wait until call kv.create() within 30s"] if self._has_table else []

    def blocks(self) -> Iterator[str]:
        yield from (f"# {line}" for line in self.data.contract.splitlines())
        if self.data.has_leader and not self.is_sharded:
            yield "# Add `route leader` if only the leader promises fresh reads."
        if self.program is not None:
            yield "# docs/how-to/write-a-client.md has the program's protocol, and examples."
        if self._is_sql:
            yield "# The statements are in the dialect of PostgreSQL."
        yield from self._client("kv", self._operations())
        if self._has_status_client and self.data.has_leader:
            request = "" if self.program else _STATUS_REQUESTS[self.protocol]
            yield from ("", *self._client("admin", [f"state() {request}"]))

    @property
    def _has_status_client(self) -> bool:
        return self.protocol is not Protocol.HTTP or bool(self.program and self.port != "http")

    @property
    def _is_sql(self) -> bool:
        return self.protocol is Protocol.SQL and self.program is None

    @property
    def _has_table(self) -> bool:
        return self._is_sql and bool(self.data.table)

    def _client(self, name: str, lines: Iterable[str]) -> Iterator[str]:
        over = 'sql "psycopg"' if self._is_sql else self.protocol
        over = over if self.program is None else f"exec {self.program}"
        yield f"client {name} over {over} on port {self.port} {{"
        if self._is_sql:
            yield "connect host node.ip, port node.port, user TODO"
        yield from (*lines, "timeout 1s", "}")

    def _operations(self) -> Iterator[str]:
        operations = self.data.operations
        if self._has_table:
            yield f'create() query "create table if not exists planc ({self.data.table})"'
            if TRANSACTION in operations:
                # The default level of most databases is weaker than the one that is checked.
                yield 'isolation "serializable"'
                operations = (READ_LIST, APPEND, *operations)
        for each in operations:
            # The lists of the table hold the integers that a transaction appends.
            is_numeric = self._has_table and each is APPEND
            parameters = "k, number v" if is_numeric else ", ".join(each.parameters)
            yield f"{each.name}({parameters}) {self._request(each)}"
        if self.data.has_copies:
            yield from self._local_read()
        if self.is_sharded:
            yield from self._owners()
        if self.data.has_missing_keys and self.protocol is Protocol.HTTP and not self.program:
            yield from ("# The error for a missing key, such as: code == 404", "absent when TODO")

    def _local_read(self) -> Iterator[str]:
        """Ask for the read without which a follower that forwards reads stays unchecked."""
        for read in (each for each in self.data.operations if each.name == "read"):
            request = self._request(read)
            yield "# A read that a node answers with its own copy. Without it, planc cannot tell"
            yield "# whether a follower that forwards reads to its leader has the data."
            line = f"{LOCAL_READ}({', '.join(read.parameters)}) {request}".rstrip()
            # Only the team knows whether a request that needs no change is a local one.
            yield line if "TODO" in request else f"# {line}"

    def _owners(self) -> Iterator[str]:
        line = f"{OWNERS.name}(k) {self._request(OWNERS)}".rstrip()
        yield "# The names or addresses of the nodes that hold a key, with its replicas."
        if self.protocol is Protocol.REDIS and self.program is None:
            yield "# planc needs no such operation if the nodes answer CLUSTER SLOTS."
            line = f"# {line}"
        elif self.protocol is Protocol.HTTP and self.program is None:
            yield "# Delete it if a node redirects the keys of other shards, as with 307 or 421."
        yield line

    def _request(self, operation: Operation) -> str:
        if self.program is not None:
            return ""
        names = operation.parameters
        match self.protocol:
            case Protocol.HTTP:
                return operation.http
            case Protocol.REDIS:
                return f"command {operation.redis}"
            case Protocol.SQL:
                return operation.sql
            case Protocol.GRPC:
                fields = ", ".join([*(f"{each}: {each}" for each in names), "todo: TODO"])
                return f"grpc TODO.TODO {{ {fields} }} {operation.ending}"
            case Protocol.TCP:
                words = " ".join(f"{{{each}}}" for each in ("TODO", *names))
                return f'line "{words}" {operation.ending} unknown when TODO'
