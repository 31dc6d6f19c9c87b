"""Printer of the client, the workloads and the checks for one entry point."""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from planc.scaffold.request_templates import (
    DIGITS,
    DIGITS_BASE,
    INTEGER,
    KEY,
    NUMBER,
    Place,
    Request,
)
from planc.scaffold.stack_facts import NEEDS_LOGIN, Entry, Login, Operation
from planc_vocabulary.compose.stack import plan_name

_ESCAPES = {"\\": "\\\\", '"': '\\"', "{": "{{", "}": "}}", "\n": "\\n", "\t": "\\t"}
_ESCAPES |= {NUMBER: "{n}", DIGITS: f"{{{DIGITS_BASE} + int(n)}}", KEY: "{id}"}
_MIN_TIMEOUT = 2
_MAX_REJECTED = 4
_BOUND, _WORK_BOUND = 5, 8
"""The seconds in which an acknowledged write must become readable, and its work be done."""
_THINK_SECONDS = 0.2
_LOGIN_TIMEOUT = 10
_FRESH = "unique_number()"


class ApiDeclarations:
    """`unique` returns a name that the plan does not have yet."""

    def __init__(self, entry: Entry, group: str, unique: Callable[[str], str]) -> None:
        self.entry = entry
        self.group = group
        name = plan_name(entry.service)
        self.client = unique(f"{name}_client")
        self.account = unique(f"{name}_account")
        self._login = entry.login if entry.login and entry.login.sign_up else None
        work = [each.completion.seconds for each in entry.operations if each.completion]
        self._work_seconds = max(work, default=0.0)
        self.bound = _WORK_BOUND + math.ceil(5 * self._work_seconds) if work else _BOUND
        self._declared: dict[str, str] = {}
        """The text of each operation after its name, by name."""
        self._checks: list[str] = []
        self._lookups: list[tuple[str, str]] = []
        """Each write that is read back, with the call that finds it."""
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
        self._writes = unique(f"{name}_writes") if self._lookups else ""

    @property
    def workloads(self) -> list[str]:
        return [each for each in (self._traffic, self._writes) if each]

    def _add(self, operation: Operation) -> None:
        request = operation.request
        name = self._declare(request, self._key_of(operation))
        argument = _FRESH if request.is_unique else ""
        if read := operation.read_back:
            found = f" returns if {' and '.join(_signs(operation, read))} then n else none"
            parameters = "id, n" if read.has(KEY) else "n"
            finder = self._named(f"find_{name}", f"({parameters}) {action(read)}{found}")
            self._lookups.append((name, self.call(finder, parameters.replace("id", "result"))))
            # A write that goes through a queue works again only when it arrives.
            create = f"{'let id = ' * read.has(KEY)}call {name}(n)"
            find = f"let found = call {finder}({parameters}) until found == n within {self.bound}s"
            flow = self._named(f"{name}_and_find", f"(other n) flow {{\n{create}\n{find}\n}}")
            self._checks.append(self.call(flow, _FRESH))
        else:
            self._checks.append(f"{self.call(name, argument)}{self._wanted(operation)}")
            self._mix.append(name)
        if operation.steps:
            calls = [f"let id = call {name}({'n' * request.is_unique})"]
            for step in operation.steps:
                calls.append(f"call {self._declare(step)}({'id, n' if step.is_unique else 'id'})")
            is_unique = any(each.is_unique for each in (request, *operation.steps))
            text = "\n".join([f"({'other n' * is_unique}) flow {{", *calls, "}"])
            flow = self._named(f"{name}_and_use", text)
            # More writes than a worker can process would look like lost ones.
            is_slow = operation.completion and operation.completion.seconds > _THINK_SECONDS / 6
            self._mix += [] if is_slow else [flow]
            self._checks.append(self.call(flow, _FRESH * is_unique))

    def _declare(self, request: Request, returns: str = "") -> str:
        return self._named(request.name, signature(request) + returns)

    def declares(self, request: Request) -> bool:
        return request.name in self._declared

    def _named(self, name: str, text: str) -> str:
        while self._declared.setdefault(name, text) != text:
            name += "_2"
        return name

    def _key_of(self, operation: Operation) -> str:
        if operation.key_template:
            return f" returns {literal(operation.key_template)}"
        if operation.key_place is None:
            return ""
        body = "message" if operation.request.method == "GRPC" else "json"
        return f" returns {body}{_selector(operation.key_place)}"

    def _wanted(self, operation: Operation) -> str:
        if self.entry.protocol == "grpc":
            return ""
        statuses, rows = operation.statuses, " and count(json) > 0" * operation.has_rows
        least = f"code >= {statuses.start} and " if statuses.start > 200 else ""
        return f" has {least}code < {statuses.stop}{rows}"

    def call(self, name: str, arguments: str) -> str:
        return f"call {self.client}.{name}({arguments}) on {self.group}"

    def checks(self) -> list[str]:
        """Return the conditions that hold if every operation works, with writes before reads."""
        return self._checks

    def durability(self) -> Iterator[str]:
        for name, lookup in self._lookups:
            writes = f"every acknowledged {self.client}.{name} of {self._writes}"
            yield f"expect {writes} appears at least once in {lookup} within {self.bound}s"

    def set_up(self, patience: str) -> Iterator[str]:
        """Yield the steps that a fresh stack needs before the checks can hold."""
        if self._login:
            # If an attempt has timed out, the account may exist already.
            call = f"call {self.account}.sign_up() on {self.group}"
            yield f"wait until {call} has code < 500 within {patience}"

    def account_lines(self, login: Login) -> Iterator[str]:
        """Yield the client that logs in."""
        token = "" if login.token_place is None else f" returns json{_selector(login.token_place)}"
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
        yield from (name + text for name, text in self._declared.items())
        if entry.protocol == "http":
            yield f"header Host {literal(entry.host)}"
        if any(each.read_back and each.statuses.start >= 300 for each in entry.operations):
            yield "ok on 301, 302"
        is_locked = any(status in NEEDS_LOGIN for _, status in entry.rejected)
        if self._login:
            yield from self.session_lines(self._login)
        elif is_locked or any(each.is_secured for each in entry.requests):
            yield "# Some operations get past authentication only with credentials:"
            yield '# header Authorization "Bearer {env.API_TOKEN}"'
        slowest = entry.slowest + (self._login.seconds if self._login else 0)
        yield from (f"timeout {max(_MIN_TIMEOUT, math.ceil(4 * slowest))}s", "}", "")
        if self._traffic:
            yield from self._workload(self._traffic, self._mix, 2, _THINK_SECONDS)
        if self._writes:
            yield "# The writes that must still be readable at the end of a scenario."
            think = max(_THINK_SECONDS, 2 * self._work_seconds)
            yield from self._workload(self._writes, [name for name, _ in self._lookups], 1, think)

    def _workload(
        self, name: str, operations: Sequence[str], clients: int, think: float
    ) -> Iterator[str]:
        share, rest = divmod(100, len(operations))
        mix = (f"{each} {share + (index < rest)}%" for index, each in enumerate(operations))
        yield f"workload {name} on {self.group} {{"
        # Without indentation, `client` would begin the next declaration.
        yield from (f"  client {self.client}", f"clients {clients}")
        yield f"think {100 * round(10 * think)}ms"
        yield from (f"mix {', '.join(mix)}", "}", "")


def _signs(write: Operation, read: Request) -> Iterator[str]:
    """Yield the conditions under which the response to a read shows a write."""
    if write.marker:
        body = "text(message)" if read.method == "GRPC" else "text"
        yield f"{body} contains {literal(write.marker)}"
    if done := write.completion:
        wanted = "!= none" if done.value is None else f"== {literal(done.value)}"
        yield f"(json{_selector(done.place)} or none) {wanted}"


def _selector(place: Place) -> str:
    return "".join(f".{e}" if _key(str(e)) == e else f"[{literal(e)}]" for e in place)


def signature(request: Request) -> str:
    """Return the declaration of an operation, after its name."""
    # With the role `value` or `number`, a workload would pass one operation's `n` on to the others.
    parameters = ["id"] * request.has(KEY) + ["other n"] * request.is_unique
    return f"({', '.join(parameters)}) {action(request)}"


def action(request: Request) -> str:
    if request.method == "GRPC":
        return f"grpc {request.path} {literal(request.json[0])}"
    parts = [f"{request.method} {literal(request.path)}"]
    parts += [f"header {literal(name)} {literal(text)}" for name, text in request.headers.items()]
    parts += [f"json {literal(value)}" for value in request.json]
    parts += [] if request.text is None else [f"body {literal(request.text)}"]
    return " ".join(parts)


def printable(text: str) -> str:
    """Return a text that cannot end a comment."""
    return "".join(each if each.isprintable() else "?" for each in text)


def literal(value: Any) -> str:
    """Return a JSON value in the syntax of plans."""
    match value:
        case None:
            return "none"
        case bool():
            return str(value).lower()
        case str() if value == INTEGER:
            return "int(n)"
        case str():
            return '"' + "".join(map(_escaped, value)) + '"'
        case Mapping():
            fields = (f"{_key(name)}: {literal(each)}" for name, each in value.items())
            return f"{{ {', '.join(fields)} }}" if value else "{}"
        case list():
            return f"[{', '.join(map(literal, value))}]"
        case float() if "e" in repr(value):
            return f"{value:.20f}".rstrip("0") + "0"
    return str(value)


def _key(name: str) -> str:
    return name if re.fullmatch(r"[A-Za-z][A-Za-z0-9_]*", name) else literal(name)


def _escaped(character: str) -> str:
    if character in _ESCAPES or character.isprintable() or ord(character) > 0xFFFF:
        return _ESCAPES.get(character, character)
    return f"\\u{ord(character):04x}"
