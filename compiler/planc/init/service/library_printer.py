"""Printer of the library that says how a service and its databases start."""

import re
import shlex
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from planc.init.service.first_start import OPENS_WITHIN, OpenPort
from planc.init.service.start_options import StartOptions
from planc.init.service.wiring import Database, Wiring
from planc.syntax.printer import literal
from planc.tools.format import format_source

SHELL_SYNTAX = re.compile(r"[$`|&;<>()*?~#\n\\]|^\s*(\w+=|(cd|exec|export|\.)\s)")
SANDBOX = "sandbox  # It runs in the project's root."
RESTART = "restart always  # Delete this if nothing restarts it in production."


@dataclass(frozen=True)
class StartLibrary:
    options: StartOptions
    wiring: Wiring
    ports: Mapping[str, Sequence[OpenPort]] | None = None
    """The ports of each command, once they are observed."""

    @property
    def names(self) -> list[str]:
        """The cluster of each command."""
        others = range(1, len(self.options.commands))
        return ["web", *("worker" + (f"_{each}" if each > 1 else "") for each in others)]

    def text(self) -> str:
        databases = self.wiring.databases
        lines = ['library "How the service starts"', ""]
        lines += database_lines(databases)
        for name, command in zip(self.names, self.options.commands, strict=True):
            needed = [each.service for each in databases]
            if name != self.names[0]:
                # The service may not be ready before it has reached the server of this command.
                is_server = self.ports is not None and bool(self.ports.get(name))
                needed.append(self.names[0] + " started" * is_server)
            lines += ["", f"service {name}_process {{", *self._service(name, command), "}"]
            lines += ["", f"cluster {name} {{", f"nodes 1 of {name}_process as {name}"]
            lines += [f"depends on {', '.join(needed)}", "}"] if needed else ["}"]
        return format_source("\n".join(lines))

    def _service(self, name: str, command: str) -> Iterator[str]:
        options = self.options
        yield SANDBOX
        if name == self.names[0]:
            yield from (f"build command {_program(each)}" for each in options.builds)
            yield from (f"setup once {_program(each)}" for each in options.setups)
        yield f"command {_program(command)}"
        yield from (f"env from {literal(each)}" for each in self.wiring.env_files)
        variables = {**self.wiring.variables, **options.variables}
        yield from (f"env {key} = {literal(value)}" for key, value in variables.items())
        if self.ports is not None:
            yield from _listening(self.ports.get(name, ()))
            yield RESTART


def database_lines(databases: Sequence[Database]) -> Iterator[str]:
    """Yield the `use` lines of some bundled servers, and then their clusters."""
    yield from (f"use {literal(each.library)} as {each.service}_library" for each in databases)
    yield from (line for each in databases for line in _database(each))


def _database(database: Database) -> Iterator[str]:
    name = database.service
    yield from ("", f"cluster {name} {{", f"nodes 1 of {name}_library.{name} as {name}")
    yield f"alias {literal(database.host)}"
    yield from (f"set {key} = {literal(value)}" for key, value in database.parameters.items())
    yield "}"


def _listening(ports: Sequence[OpenPort]) -> Iterator[str]:
    if not ports:
        return
    first, *others = ports
    name, within = "http" if first.path else "main", f"within {OPENS_WITHIN // 60}min"
    named = [f"{name} {first.number}", *(f"p{each.number} {each.number}" for each in others)]
    yield f"ports {', '.join(named)}"
    if not first.path:
        yield f"ready tcp on {name} {within}"
        return
    # Many servers accept only the name under which their developer reaches them.
    request = f'GET {literal(first.path)} on {name} header Host "localhost"'
    condition = "" if first.is_success else " has code < 500"
    yield f"ready {request}{condition} {within}"


def _program(line: str) -> str:
    """A plan splits a command into words, but expands nothing."""
    return literal(shlex.join(["sh", "-c", line]) if SHELL_SYNTAX.search(line) else line.strip())
