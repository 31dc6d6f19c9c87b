"""Printer of the client, the workloads and the checks for one entry point."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator, Sequence

from planc.scaffold.client_operations import ClientOperations
from planc.scaffold.plan_syntax import action, literal, printable, selector, signature
from planc.scaffold.record_checks import FRESH, RecordChecks
from planc.scaffold.request_templates import (
    KEY,
    Request,
)
from planc.scaffold.stack_facts import NEEDS_LOGIN, Entry, Login, Operation
from planc.vocabulary.incidents import SLOW, duration_text
from planc_vocabulary.compose.stack import plan_name

_MIN_TIMEOUT = 2
_MAX_REJECTED = 4
_BOUND, _WORK_BOUND = 5, 8
"""The seconds in which an acknowledged write must become readable, and its work be done."""
_THINK_SECONDS = 0.2
_LOGIN_TIMEOUT = 10
_FINAL_LOGINS, _MAX_FINAL_LOGINS_SECONDS = 10, 30


class ApiDeclarations:
    """`unique` returns a name that the plan does not have yet.

    `lead` is the number of milliseconds for which a load runs before its fault, if any does.
    """

    def __init__(
        self, entry: Entry, group: str, unique: Callable[[str], str], lead: int | None
    ) -> None:
        self.entry = entry
        self.group = group
        name = plan_name(entry.service)
        self.client = unique(f"{name}_client")
        self.account = unique(f"{name}_account")
        self._login = entry.login if entry.login and entry.login.sign_up else None
        work = [each.completion.seconds for each in entry.operations if each.completion]
        self._work_seconds = max(work, default=0.0)
        self._write_interval = max(_THINK_SECONDS, 2 * self._work_seconds)
        self.bound = _WORK_BOUND + math.ceil(5 * self._work_seconds) if work else _BOUND
        # Each connection logs in, and a password hash is slow. Each final check opens one.
        if self._login:
            logins = min(math.ceil(_FINAL_LOGINS * self._login.seconds), _MAX_FINAL_LOGINS_SECONDS)
            self.bound = max(self.bound, _LOGIN_TIMEOUT + logins)
        slowest = entry.slowest + (2 * self._login.seconds if self._login else 0)
        self._timeout = max(_MIN_TIMEOUT, math.ceil(4 * slowest))
        self._operations = ClientOperations(self.client, group)
        self._checks: list[str] = []
        self.records: list[RecordChecks] = []
        self._pause = "" if lead is None else duration_text(lead + 200)
        self._creations: list[str] = []
        self._changes: list[str] = []
        self._mix: list[str] = []
        if self._login:
            # A call whose login fails is never sent, which would only be inconclusive.
            self._checks.append(f"call {self.account}.log_in() on {group} has code < 400")
        for operation in entry.operations:
            self._add(operation)
        if not entry.operations:
            # A run in which these fail is inconclusive, whereas one without them would pass.
            rejected = [each for each, _ in entry.rejected if not each.has(KEY)]
            self._mix = [self._declare(each) for each in rejected[:_MAX_REJECTED]]
        self._traffic = unique(f"{name}_traffic") if self._mix else ""
        self._writes = unique(f"{name}_writes") if self._creations else ""
        self.changes = unique(f"{name}_changes") if self._changes else ""
        """The workload for a fault that begins under load."""
        is_sparse = lead is not None and self._write_interval > lead / 1000 and self._creations
        self.late_writes = unique(f"{name}_late_writes") if is_sparse else ""
        """The workload for those faults if slow jobs allow so few writes that none meets them."""
        self._late_flows = [self._write_later(each) for each in self._creations if is_sparse]

    def _write_later(self, create: str) -> str:
        """Declare a flow that writes during a block's first fault, and during the next."""
        pause = duration_text(sum(each.length for each in SLOW.blows))
        steps = [f"wait {self._pause}", f"call {create}(n)", f"wait {pause}", f"call {create}(m)"]
        return self._operations.flow(f"{create}_later", ["n", "m"], steps)

    @property
    def workloads(self) -> list[str]:
        return [each for each in (self._traffic, self._writes) if each]

    def _add(self, operation: Operation) -> None:
        request, done = operation.request, operation.completion
        is_followed = bool(operation.read_back or operation.listing)
        number = "n" * (is_followed or request.is_unique)
        text = f"({number and 'other n'}) {action(request)}{self._key_of(operation)}"
        name = self._operations.declare(request.name, text)
        if is_followed:
            record = RecordChecks(operation, name, self._operations, f"{self.bound}s")
            self.records.append(record)
            self._creations.append(name)
            self._checks += record.repeated
            # A worker cannot finish a record that is gone.
            self._changes += [] if done or not self._pause else record.late_changes(self._pause)
        else:
            self._checks.append(f"{self.call(name, number and FRESH)}{self._wanted(operation)}")
            self._mix.append(name)
        if steps := operation.unchecked_steps:
            name = self.records[-1].create_for_change() if is_followed else name
            calls = [f"let id = call {name}({number})"]
            calls += (f"call {self._declare(e)}({'id, n' if e.is_unique else 'id'})" for e in steps)
            is_unique = bool(number) or any(each.is_unique for each in steps)
            flow = self._operations.flow(f"{request.name}_and_use", ["n"] * is_unique, calls)
            # More writes than a worker can process would look like lost ones.
            is_slow = done and done.seconds > _THINK_SECONDS / 6
            self._mix += [] if is_slow else [flow]
            self._checks.append(self.call(flow, FRESH * is_unique))

    def _declare(self, request: Request) -> str:
        return self._operations.declare(request.name, signature(request))

    def declares(self, request: Request) -> bool:
        return request.name in self._operations.texts

    def _key_of(self, operation: Operation) -> str:
        if operation.key_template:
            return f" returns {literal(operation.key_template)}"
        if operation.key_place is None:
            return ""
        body = "message" if operation.request.method == "GRPC" else "json"
        return f" returns {body}{selector(operation.key_place)}"

    def _wanted(self, operation: Operation) -> str:
        if self.entry.protocol == "grpc":
            return ""
        statuses, rows = operation.statuses, " and count(json) > 0" * operation.has_rows
        least = f"code >= {statuses.start} and " if statuses.start > 200 else ""
        return f" has {least}code < {statuses.stop}{rows}"

    def call(self, name: str, arguments: str) -> str:
        return self._operations.call(name, arguments)

    def checks(self) -> list[str]:
        """Return the conditions that hold if every operation works, with writes before reads."""
        return self._checks

    def set_up(self, patience: str) -> Iterator[str]:
        """Yield the steps that a fresh stack needs before the checks can hold."""
        if self._login:
            # If an attempt has timed out, the account may exist already.
            call = f"call {self.account}.sign_up() on {self.group}"
            yield f"wait until {call} has code < 500 within {patience}"

    def account_lines(self, login: Login) -> Iterator[str]:
        """Yield the client that logs in."""
        token = "" if login.token_place is None else f" returns json{selector(login.token_place)}"
        yield f"client {self.account} over http on port {self.entry.port} {{"
        yield from (f"  sign_up() {action(each)}" for each in (login.sign_up,) if each)
        yield f"  log_in() {action(login.request)}{token}"
        yield from (
            f"  header Host {literal(self.entry.host)}",
            f"  timeout {_LOGIN_TIMEOUT}s",
            "}",
        )

    def session_lines(self, login: Login) -> Iterator[str]:
        """Yield the settings with which the main client uses a login."""
        yield f"auth call {self.account}.log_in()"
        if login.token_place is None:
            yield "cookies"
        elif login.scheme != "Bearer ":
            yield f'header Authorization "{login.scheme}{{token}}"'

    def lines(self) -> Iterator[str]:
        entry = self.entry
        if self._login:
            yield "# Each scenario creates this account in its own, fresh stack."
            yield from (*self.account_lines(self._login), "")
        yield f"# The operations come from {printable(entry.source)}."
        yield f"client {self.client} over {entry.protocol} on port {entry.port} {{"
        yield from (name + text for name, text in self._operations.texts.items())
        if entry.protocol == "http":
            yield f"header Host {literal(entry.host)}"
        if any(
            (each.read_back or each.listing) and each.statuses.start >= 300
            for each in entry.operations
        ):
            yield "ok on 301, 302"
        is_locked = any(status in NEEDS_LOGIN for _, status in entry.rejected)
        if self._login:
            yield from self.session_lines(self._login)
        elif is_locked or any(each.is_secured for each in entry.requests):
            yield "# Some operations get past authentication only with credentials:"
            yield '# header Authorization "Bearer {env.API_TOKEN}"'
        timeout = max(self._timeout, _LOGIN_TIMEOUT) if self._login else self._timeout
        yield from (f"timeout {timeout}s", "}", "")
        readers, changers = (1, 2) if self._login else (2, 3)
        if self._traffic:
            yield from self._workload(self._traffic, self._mix, readers, _THINK_SECONDS)
        if self._writes:
            yield "# The writes that must still be readable at the end of a scenario."
            clients = max(2, len(self._creations))
            yield from self._workload(
                self._writes, self._creations, clients, self._write_interval * clients
            )
        if self.late_writes:
            yield "# Jobs are slow and writes are few, so these wait for the faults."
            clients, think = len(self._late_flows), 4 * self._write_interval
            yield from self._workload(self.late_writes, self._late_flows, clients, think)
        if self.changes:
            yield "# A cache must not keep a record that is changed while the cache is cut off."
            yield from self._workload(self.changes, self._changes, changers, _THINK_SECONDS)

    def _workload(
        self, name: str, operations: Sequence[str], clients: int, think: float
    ) -> Iterator[str]:
        share, rest = divmod(100, len(operations))
        mix = (f"{each} {share + (index < rest)}%" for index, each in enumerate(operations))
        yield f"workload {name} on {self.group} {{"
        # Without indentation, `client` would begin the next declaration.
        yield from (f"  client {self.client}", f"clients {clients}")
        yield f"think {100 * round(10 * think)}ms"
        yield from [f"timeout {self._timeout}s"] if self._login else ()
        yield from (f"mix {', '.join(mix)}", "}", "")
