"""Client transport that runs operations as SQL queries or transactions.

An operation is one query, a fixed transaction, or a transaction of steps.
"""

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, replace
from functools import partial
from typing import Any, NamedTuple

from planc_runtime.clients.credentials import of_driver, passwords_of
from planc_runtime.clients.errors import NoResponse, NotSent, ReplyTooLarge
from planc_runtime.clients.issued_tokens import note_tokens_in
from planc_runtime.clients.outcome import build_reply, class_of_unreadable
from planc_runtime.clients.python import PythonTransport
from planc_runtime.clients.request_text import request_text
from planc_runtime.clients.spec import (
    ClientSpec,
    Endpoint,
    OperationSpec,
    Queries,
    Scope,
    Statement,
    TransactionSteps,
)
from planc_runtime.clients.sql.driver import ISOLATION, TOO_LARGE, Driver, Rows, SqlError
from planc_runtime.clients.sql.rollback_analysis import Atomicity, analyze_query
from planc_runtime.clients.status_classes import class_of_sql_error
from planc_runtime.clients.transport import Transport
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.interfaces.sql_row import Row
from planc_runtime.plan.values.nodeset import Records
from planc_vocabulary.operation_verbs import STEPS
from planc_vocabulary.sql_errors import dialect_of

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
_MAX_QUOTED = 200
"""Number of characters of an invalid query that an error message quotes."""
_VERBS = {step: verb for verb, step in STEPS.items()}
"""Maps the name of a transaction step to its verb."""
_SYNTAX = re.compile(
    r"42601 |1064 |42000 .*SQL syntax"
    r"|SQLITE_ERROR (near .*: syntax error|incomplete input|unrecognized token)"
)


def is_syntax_error(reply: Reply) -> bool:
    """Return whether a query had a syntax error. A missing privilege or table does not count."""
    fields = reply.fields
    return _SYNTAX.match(f"{fields.get('status')} {fields.get('text')}") is not None


def connect_arguments(spec: ClientSpec, endpoint: Endpoint) -> Mapping[str, Any]:
    """Evaluate a client's `connect` for a node. Raises CannotRun."""
    assert spec.connect is not None
    node = endpoint.names["node"] | asdict(of_driver(spec.driver or "", endpoint.env))
    node |= {"env": endpoint.env, "files": endpoint.inspector}
    node["passwords"] = passwords_of(endpoint.logins)
    try:
        return spec.connect({"node": node, "tls": endpoint.names["tls"]})
    except LookupError as missing:
        raise CannotRun(
            f"`connect` of client {spec.name!r}: {missing}",
            help="`node.env` has the variables that the plan or the Compose file sets; "
            "`node.passwords` has those of the services in the scenario; "
            "`tls.ca` needs `tls` after the port; `tls.cert` and `tls.key` need `tls "
            'mutual` or `tls as "NAME"` in the client',
        ) from None


def driver_of(spec: ClientSpec) -> ClientSpec:
    """Return the spec of the Python client that hosts an SQL client's driver."""
    return replace(spec, over="python", operations=_CALLS)


class Job(NamedTuple):
    """Queries of one operation, and the names that they may use."""

    operation: OperationSpec
    names: Scope
    statements: Sequence[Callable[[Scope], Statement]]


class TransactionAborted(Exception):
    """The transaction was aborted. The reply gives the reason."""

    def __init__(self, reply: Reply) -> None:
        self.reply = reply


class SqlTransport:
    """Runs SQL operations. `driver_transport` reaches the `Driver`; by default it runs in a
    thread.
    """

    def __init__(self, spec: ClientSpec, driver_transport: Transport | None = None) -> None:
        self._spec = spec
        self._driver_transport = driver_transport or PythonTransport(
            replace(driver_of(spec), python=Driver), lambda: ThreadPoolExecutor(1)
        )
        self._open: set[str] = set()
        self.sent = False
        self._ended = False
        """True if the operation's own queries ended the transaction, so an error cannot undo it
        all.
        """
        self._atomicity: Atomicity | None = None
        """The limits of rollback in the current transaction. None for an autocommitted query."""

    async def ask(self, endpoint: Endpoint, operation: OperationSpec, scope: Scope) -> Reply:
        assert operation.build is not None
        self.sent = self._ended = False
        await self._connect(endpoint)
        request = operation.build(scope)
        if isinstance(request, TransactionSteps):
            steps = next(iter(scope.values()))
            jobs = list(self._jobs(request, steps))
        else:
            assert isinstance(request, Queries)
            jobs = [Job(operation, scope, request.statements)]
        try:
            replies = await self._run(endpoint, jobs)
        except TransactionAborted as refusal:
            return _uncertain(refusal.reply) if self._ended else refusal.reply
        if not isinstance(request, TransactionSteps):
            return replies[0]
        result = zip(steps, replies, strict=True)
        return Reply(
            Outcome.OK, [[f, k, reply.value if f == "r" else v] for (f, k, v), reply in result]
        )

    async def prepare(self, endpoint: Endpoint) -> None:
        """Connect before a workload starts. Raises CannotRun if the failure is permanent."""
        await self._connect(endpoint, first=True)

    async def execute(self, endpoint: Endpoint, statement: Statement) -> Rows | SqlError:
        """Send one query verbatim, including BEGIN and COMMIT. An error rolls back the
        transaction.
        """
        await self._connect(endpoint)
        result = await self._call(endpoint, "run", statement.pieces, statement.values)
        return SqlError(*result) if isinstance(result, SqlError) else Rows(*result)

    async def drop(self, endpoint: Endpoint) -> None:
        self._open.discard(endpoint.node)
        await self._driver_transport.drop(endpoint)

    async def close(self) -> None:
        self._open.clear()
        await self._driver_transport.close()

    async def _connect(self, endpoint: Endpoint, *, first: bool = False) -> None:
        """Connect if necessary. Raises NotSent, or CannotRun for a permanent failure on `first`
        use.
        """
        if endpoint.node in self._open:
            return
        given = connect_arguments(self._spec, endpoint)
        error = await self._call(endpoint, "open", self._spec.driver, given, self._spec.isolation)
        if error is None:
            self._open.add(endpoint.node)
            return
        if error.lasting and first:
            setting = f"`connect` of the client, which gives {', '.join(given) or 'nothing'}"
            if error.message.startswith(ISOLATION):
                setting = "`isolation` of the client, or `at` of `play`"
            raise CannotRun(
                f"client {self._spec.name!r} cannot connect to "
                f"{endpoint.display_name or endpoint.address}: {error.message}",
                help=f"fix {setting}",
            )
        refusal = NotSent(error.message)
        refusal.word = f"{'no connection' if error.lasting else refusal.word}: {error.message}"
        if error.lasting:
            # The server listens, but it has closed the connection.
            refusal.error_class = ReplyClass.CONNECTION_LOST
            refusal.fields = {"status": error.code}
        raise refusal

    async def _call(self, endpoint: Endpoint, name: str, *arguments: Any) -> Any:
        """Call a method of the driver. Raises NoResponse if the driver raised unexpectedly."""
        shape = _CALLS[name]
        reply = await self._driver_transport.ask(
            endpoint, shape, dict(zip(shape.parameters, arguments, strict=True))
        )
        if reply.outcome is not Outcome.OK:
            raise NoResponse(reply.error or "the driver failed")
        return reply.value

    def _jobs(self, request: TransactionSteps, steps: Sequence[Sequence[Any]]) -> Iterator[Job]:
        """Yield the queries of steps such as ["append", key, value]."""
        known = [self._spec.operations[name] for name in request.operations]
        by_verb = {each.means.verb: each for each in known if each.means is not None}
        for f, key, value in steps:
            if (operation := by_verb.get(_VERBS.get(f, f))) is None:
                raise CannotRun(
                    f"client {self._spec.name!r} has no step {f!r}",
                    help=f"its transactions consist of {', '.join(request.operations)}",
                )
            assert operation.means is not None
            assert operation.build is not None
            queries = operation.build({})
            assert isinstance(queries, Queries)
            roles = zip(operation.parameters, operation.means.roles, strict=True)
            names = {name: key if role in ("key", "part") else value for name, role in roles}
            yield Job(operation, names, queries.statements)

    async def _run(self, endpoint: Endpoint, jobs: Sequence[Job]) -> list[Reply]:
        """Run the jobs atomically. Raises TransactionAborted."""
        single_statement = sum(len(job.statements) for job in jobs) == 1
        self._atomicity = None
        if not single_statement:
            begin_result = await self._call(endpoint, "begin")
            self._require(begin_result)
            self._atomicity = Atomicity(*begin_result)
        replies = []
        for job in jobs:
            reply = await self._job(endpoint, job)
            if reply.outcome is not Outcome.OK and not single_statement:
                undone = await self._call(endpoint, "rollback")
                reply.outcome = Outcome.FAIL
                raise TransactionAborted(reply if undone else _uncertain(reply))
            replies.append(reply)
        if not single_statement:
            self.sent = True
            self._require(await self._call(endpoint, "commit"))
        return replies

    async def _job(self, endpoint: Endpoint, job: Job) -> Reply:
        seen: dict[str, Any] = {}
        for make in job.statements:
            try:
                statement = make({**seen, **job.names})
            except (LookupError, TypeError, ValueError) as missing:
                error = f"no query can be made: {missing}"
                return Reply(Outcome.FAIL, error=error, error_class=class_of_unreadable(missing))
            text = "?".join(statement.pieces)
            shape = analyze_query(text, dialect_of(self._spec.driver or ""))
            # A timeout is a certain failure only while closing the connection undoes everything.
            self.sent |= shape.ends or self._atomicity is None or not self._atomicity.undoes(text)
            result = await self._call(endpoint, "run", statement.pieces, statement.values)
            refused = isinstance(result, SqlError) and not result.lost
            self._ended |= shape.continues or (shape.ends and not refused)
            if isinstance(result, SqlError) and result.lasting:
                query = " ".join(text.split())
                result = result._replace(message=f"{result.message}, in: {query[:_MAX_QUOTED]}")
            self._require(result, statement)
            columns, rows, changed = Rows(*result)
            named = [Row.of(columns, row) for row in rows]
            if not named and job.operation.returns is not None:
                # `rows.item` is then an empty list instead of an error.
                named = Records()
            seen = {"rows": named, "changed": changed}
        note_tokens_in(seen)
        return build_reply(job.operation, Outcome.OK, {**seen, **job.names}, seen)

    def _require(self, result: Any, statement: Statement | None = None) -> None:
        """Raise TransactionAborted for an SQL error, or NoResponse if the connection was lost."""
        if not isinstance(result, SqlError):
            return
        names = result.names | {"connection lost"} if result.lost else result.names
        outcome = Outcome.FAIL if result.certain else Outcome.UNKNOWN
        if names & self._spec.unknown_on:
            outcome = Outcome.UNKNOWN
        elif names & self._spec.fail_on:
            outcome = Outcome.FAIL
        if result.lost:
            self._open.clear()
            if result.code == TOO_LARGE:
                raise ReplyTooLarge
            if outcome is Outcome.UNKNOWN and "connection lost" not in self._spec.fail_on:
                raise NoResponse(result.message)
        fields = {"status": result.code, "text": result.message}
        error = f"{result.code} {result.message}".strip()
        found = class_of_sql_error(result.names | {result.code}, outcome)
        if result.lost:
            found = ReplyClass.ERROR
        request = None if statement is None else partial(request_text, statement)
        raise TransactionAborted(Reply(outcome, None, error, None, fields, found, request=request))


def _uncertain(reply: Reply) -> Reply:
    """Return the reply of a transaction that may not have been rolled back completely."""
    is_plan_error = reply.reply_class is ReplyClass.MISSING_COLUMN
    found = reply.reply_class if is_plan_error else ReplyClass.ERROR
    return replace(reply, outcome=Outcome.UNKNOWN, error_class=found)
