"""Clients over SQL: an operation is a query, several in one transaction, or steps of one."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from typing import Any, NamedTuple

from planc_runtime.clients.atomicity import Atomicity, shape_of
from planc_runtime.clients.drivers import ISOLATION, Driver, Rows, Trouble
from planc_runtime.clients.outcome import NoAnswer, NotSent, judged
from planc_runtime.clients.programs import target, tls_files
from planc_runtime.clients.python import PythonWire
from planc_runtime.clients.route import Wire
from planc_runtime.clients.spec import (
    ClientSpec,
    Endpoint,
    OperationSpec,
    Queries,
    Scope,
    Statement,
    Steps,
)
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.sql_row import Row
from planc_vocabulary import STEPS

DRIVER = f"{Driver.__module__}:{Driver.__name__}"
_CALLS = {
    name: OperationSpec(name, parameters)
    for name, parameters in {
        "open": ("module", "given", "isolation"),
        "begin": (),
        "run": ("pieces", "values"),
        "commit": (),
        "rollback": (),
    }.items()
}
_SHOWN = 200
"""Letters of a query that makes no sense."""
_VERBS = {step: verb for verb, step in STEPS.items()}
"""What a step of a transaction is called, and what it does."""
_SYNTAX = re.compile(
    r"42601 |1064 |42000 .*SQL syntax"
    r"|SQLITE_ERROR (near .*: syntax error|incomplete input|unrecognized token)"
)


def is_syntax_error(reply: Reply) -> bool:
    """Say whether a query was not understood; a missing right or table is a refusal."""
    return _SYNTAX.match(reply.error or "") is not None


def driver_of(spec: ClientSpec) -> ClientSpec:
    """Return the python client that a client over SQL works through."""
    return replace(spec, over="python", operations=_CALLS)


class Job(NamedTuple):
    """Queries of one operation, and the names that they may use."""

    operation: OperationSpec
    names: Scope
    statements: Sequence[Callable[[Scope], Statement]]


class Refused(Exception):
    """A transaction is over before its time; the reply says why."""

    def __init__(self, reply: Reply) -> None:
        self.reply = reply


class SqlWire:
    """`carrier` calls a `Driver` where that is; without one it is here."""

    def __init__(self, spec: ClientSpec, carrier: Wire | None = None) -> None:
        self._spec = spec
        self._carrier = carrier or PythonWire(
            replace(driver_of(spec), python=Driver), lambda: ThreadPoolExecutor(1)
        )
        self._open: set[str] = set()
        self.sent = False
        self._ended = False
        """Whether the operation's own queries have ended its transaction: no error undoes all."""
        self._atomicity: Atomicity | None = None
        """What a rollback of the current transaction undoes; None for a query on its own."""

    async def ask(self, endpoint: Endpoint, operation: OperationSpec, scope: Scope) -> Reply:
        assert operation.build is not None
        self.sent = self._ended = False
        await self._connect(endpoint)
        request = operation.build(scope)
        if isinstance(request, Steps):
            steps = next(iter(scope.values()))
            jobs = list(self._jobs(request, steps))
        else:
            assert isinstance(request, Queries)
            jobs = [Job(operation, scope, request.statements)]
        try:
            replies = await self._run(endpoint, jobs)
        except Refused as refusal:
            return replace(refusal.reply, outcome=Outcome.UNKNOWN) if self._ended else refusal.reply
        if not isinstance(request, Steps):
            return replies[0]
        done = zip(steps, replies, strict=True)
        return Reply(
            Outcome.OK, [[f, k, reply.value if f == "r" else v] for (f, k, v), reply in done]
        )

    async def prepare(self, endpoint: Endpoint) -> None:
        """Connect before a load begins; raises CannotRun where that will never succeed."""
        await self._connect(endpoint, first=True)

    async def say(self, endpoint: Endpoint, statement: Statement) -> Rows | Trouble:
        """Send one query as it is, BEGIN and COMMIT too; an error has rolled back."""
        await self._connect(endpoint)
        done = await self._call(endpoint, "run", statement.pieces, statement.values)
        return Trouble(*done) if isinstance(done, Trouble) else Rows(*done)

    async def drop(self, endpoint: Endpoint) -> None:
        self._open.discard(endpoint.node)
        await self._carrier.drop(endpoint)

    async def close(self) -> None:
        self._open.clear()
        await self._carrier.close()

    # --- connections ----------------------------------------------------------------------------

    async def _connect(self, endpoint: Endpoint, *, first: bool = False) -> None:
        """Raises NotSent, and CannotRun for what no later attempt would change."""
        if endpoint.node in self._open:
            return
        assert self._spec.connect is not None
        try:
            given = self._spec.connect({"node": target(endpoint), "tls": tls_files(endpoint)})
        except LookupError as missing:
            raise CannotRun(
                f"`connect` of client {self._spec.name!r}: {missing}",
                help="`tls.ca` needs `tls` behind the port; `tls.cert` and `tls.key` need "
                '`tls mutual` or `tls as "NAME"` in the client',
            ) from None
        trouble = await self._call(endpoint, "open", self._spec.driver, given, self._spec.isolation)
        if trouble is None:
            self._open.add(endpoint.node)
            return
        if trouble.lasting and first:
            wrong = f"`connect` of the client, which gives {', '.join(given) or 'nothing'}"
            if trouble.said.startswith(ISOLATION):
                wrong = "`isolation` of the client, or `at` of `play`"
            raise CannotRun(
                f"client {self._spec.name!r} cannot connect to {endpoint.node}: {trouble.said}",
                help=f"mend {wrong}",
            )
        refusal = NotSent(trouble.said)
        refusal.word = f"{'no connection' if trouble.lasting else refusal.word}: {trouble.said}"
        raise refusal

    async def _call(self, endpoint: Endpoint, name: str, *arguments: Any) -> Any:
        """Call the driver; raises NoAnswer where it is in a state that nobody foresaw."""
        shape = _CALLS[name]
        reply = await self._carrier.ask(
            endpoint, shape, dict(zip(shape.parameters, arguments, strict=True))
        )
        if reply.outcome is not Outcome.OK:
            raise NoAnswer(reply.error or "the driver failed")
        return reply.value

    # --- transactions ---------------------------------------------------------------------------

    def _jobs(self, request: Steps, steps: Sequence[Sequence[Any]]) -> Iterator[Job]:
        """Yield the queries of steps such as ["append", key, value]."""
        known = [self._spec.operations[name] for name in request.operations]
        by_verb = {each.means.verb: each for each in known if each.means is not None}
        for f, key, value in steps:
            if (operation := by_verb.get(_VERBS.get(f, f))) is None:
                raise CannotRun(
                    f"client {self._spec.name!r} has no step {f!r}",
                    help=f"its transactions are made of {', '.join(request.operations)}",
                )
            assert operation.means is not None
            assert operation.build is not None
            queries = operation.build({})
            assert isinstance(queries, Queries)
            roles = zip(operation.parameters, operation.means.roles, strict=True)
            names = {name: key if role in ("key", "part") else value for name, role in roles}
            yield Job(operation, names, queries.statements)

    async def _run(self, endpoint: Endpoint, jobs: Sequence[Job]) -> list[Reply]:
        """Do all or nothing; raises Refused."""
        alone = sum(len(job.statements) for job in jobs) == 1
        self._atomicity = None
        if not alone:
            begun = await self._call(endpoint, "begin")
            self._require(begun)
            self._atomicity = Atomicity(*begun)
        replies = []
        for job in jobs:
            reply = await self._job(endpoint, job)
            if reply.outcome is not Outcome.OK and not alone:
                undone = await self._call(endpoint, "rollback")
                outcome = Outcome.FAIL if undone else Outcome.UNKNOWN
                raise Refused(Reply(outcome, error=reply.error, fields=reply.fields))
            replies.append(reply)
        if not alone:
            self.sent = True
            self._require(await self._call(endpoint, "commit"))
        return replies

    async def _job(self, endpoint: Endpoint, job: Job) -> Reply:
        seen: dict[str, Any] = {}
        for make in job.statements:
            try:
                statement = make({**seen, **job.names})
            except (LookupError, TypeError, ValueError) as missing:
                return Reply(Outcome.FAIL, error=f"no query can be made: {missing}")
            text = "?".join(statement.pieces)
            shape = shape_of(text)
            # A timeout is a certain failure only while closing the connection undoes everything.
            self.sent |= shape.ends or self._atomicity is None or not self._atomicity.undoes(text)
            done = await self._call(endpoint, "run", statement.pieces, statement.values)
            refused = isinstance(done, Trouble) and not done.lost
            self._ended |= shape.continues or (shape.ends and not refused)
            if isinstance(done, Trouble) and done.lasting:
                query = " ".join(text.split())
                done = done._replace(said=f"{done.said}, in: {query[:_SHOWN]}")
            self._require(done)
            columns, rows, changed = Rows(*done)
            named = [Row.of(columns, row) for row in rows]
            seen = {"rows": named, "changed": changed}
        return judged(job.operation, Outcome.OK, {**seen, **job.names}, seen)

    def _require(self, done: Any) -> None:
        """Raise what a trouble means: Refused, or NoAnswer where the connection was lost."""
        if not isinstance(done, Trouble):
            return
        names = done.names | {"connection lost"} if done.lost else done.names
        outcome = Outcome.FAIL if done.certain else Outcome.UNKNOWN
        if names & self._spec.unknown_on:
            outcome = Outcome.UNKNOWN
        elif names & self._spec.fail_on:
            outcome = Outcome.FAIL
        if done.lost:
            self._open.clear()
            if outcome is Outcome.UNKNOWN and "connection lost" not in self._spec.fail_on:
                raise NoAnswer(done.said)
        fields = {"status": done.code, "text": done.said}
        raise Refused(Reply(outcome, error=f"{done.code} {done.said}".strip(), fields=fields))
