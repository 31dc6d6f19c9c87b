"""Transport that runs one command per operation, such as etcdctl or a vendor's CLI."""

import asyncio
import contextlib
import errno
import os
import shutil
import signal
from pathlib import Path
from typing import Any

from planc_host import project_environment
from planc_runtime.backend_support.launch import command_coverage
from planc_runtime.backend_support.tenancy import require_host
from planc_runtime.clients.errors import NoResponse, NotSent, Unsendable
from planc_runtime.clients.issued_tokens import note_tokens_in
from planc_runtime.clients.outcome import build_reply
from planc_runtime.clients.spec import ClientSpec, Command, Endpoint, OperationSpec, Scope
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.backend import PROGRAM_PREFIX
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.node_commands import (
    MAX_OUTPUT,
    NODE_PROGRAMS,
    CommandResult,
    NotStarted,
    Unmeasured,
)
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.plan.expressions.undecodable_body import Undecodable

_CUT_OUTPUT = Undecodable(f"planc keeps only {MAX_OUTPUT >> 20} MiB of a command's output")


class CommandTransport:
    """Runs a command for each operation.

    A non-zero exit code is unknown unless the plan says `fails when exit == 1`, because a tool that
    timed out may have done its work. An exit code that `returns` tests is ok.
    """

    def __init__(self, spec: ClientSpec) -> None:
        self.sent = False
        self.environment: dict[str, str] | None = None
        """The environment of a load's commands. A call finds its own, after the steps before it."""
        self._skipped: set[str] = set()

    async def prepare(self, endpoint: Endpoint) -> None:
        """Look up the project's environment once, instead of within each operation's latency."""
        self.environment = self.environment or _environment(None)

    async def ask(self, endpoint: Endpoint, operation: OperationSpec, scope: Scope) -> Reply:
        assert operation.build is not None
        request = operation.build({**endpoint.names, **scope})
        assert isinstance(request, Command)
        self.sent = False
        is_load = self.environment is not None
        if is_load:
            self._skip_coverage(Unmeasured.LOAD, operation, request.argv)
        fields = await self._run_in_node(endpoint, request.argv)
        if fields is None:
            fields = await run(request.argv, self, is_measured=not is_load)
        else:
            self._skip_coverage(Unmeasured.CONTAINER, operation, request.argv)
        succeeded = fields["exit"] == 0 or fields["exit"] in operation.value_statuses
        outcome = Outcome.OK if succeeded else Outcome.UNKNOWN
        is_cut = len(fields["output"].encode(errors="replace")) >= MAX_OUTPUT
        returned = {**fields, "output": _CUT_OUTPUT, **scope} if is_cut else None
        note_tokens_in(fields)
        reply = build_reply(operation, outcome, {**fields, **scope}, fields, returned)
        if reply.outcome is not Outcome.OK:
            reply.error_class = reply.error_class or ReplyClass.ERROR
        return reply

    def _skip_coverage(
        self, kind: Unmeasured, operation: OperationSpec, argv: tuple[str, ...]
    ) -> None:
        """Record only the first command of an operation, because that searches for its files."""
        if operation.name not in self._skipped:
            self._skipped.add(operation.name)
            command_coverage.skip(kind, argv, Path.cwd(), self.environment or os.environ)

    async def _run_in_node(self, endpoint: Endpoint, argv: tuple[str, ...]) -> CommandResult | None:
        """Run a command inside its node. Return None if it belongs on the client's host."""
        if (run_in_node := NODE_PROGRAMS.get()) is None:
            return None
        self.sent = True
        try:
            fields = await run_in_node(endpoint.machine, argv)
        except NotStarted as error:
            raise NotSent(error.message) from None
        except CannotRun as error:
            raise NoResponse(error.message) from None
        self.sent = fields is not None
        return fields

    async def drop(self, endpoint: Endpoint) -> None:
        return

    async def close(self) -> None:
        return


def _environment(folder: Path | None) -> dict[str, str]:
    return {**os.environ, **project_environment.variables(Path.cwd(), folder)}


async def run(
    argv: tuple[str, ...],
    transport: CommandTransport | None = None,
    folder: Path | None = None,
    *,
    is_measured: bool = False,
) -> dict[str, Any]:
    """Run a program to completion, and return exit, output and errors.

    Raises NotSent if it cannot be started. Cancellation kills its whole process group.
    """
    require_host(f"`{argv[0]}` runs in the project, where it may write any file")
    prefix = PROGRAM_PREFIX.get()
    env = (transport and transport.environment) or _environment(folder)
    if prefix and shutil.which(argv[0], path=env["PATH"]) is None:
        raise NotSent(f"{argv[0]}: {os.strerror(errno.ENOENT)}")
    if is_measured:
        env = env | command_coverage.measure(argv, folder or Path.cwd(), env)
    if transport is not None:
        # The program can be running before the call below returns.
        transport.sent = True
    try:
        process = await asyncio.create_subprocess_exec(
            *prefix,
            *argv,
            stdin=asyncio.subprocess.DEVNULL,
            stdout=asyncio.subprocess.PIPE,
            stderr=asyncio.subprocess.PIPE,
            start_new_session=True,
            cwd=folder,
            env=env,
        )
    except OSError as error:
        raise NotSent(f"{argv[0]}: {error.strerror}") from error
    except ValueError as error:
        raise Unsendable(f"{argv[0]}: {error}") from error
    try:
        output, errors = await asyncio.gather(_start_of(process.stdout), _start_of(process.stderr))
        await process.wait()
    except asyncio.CancelledError:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        # The wait lasts until the pipes are empty.
        await asyncio.gather(_start_of(process.stdout), _start_of(process.stderr), process.wait())
        raise
    return {"exit": process.returncode, "output": output, "errors": errors}


async def _start_of(stream: asyncio.StreamReader | None) -> str:
    """Read an output to its end, and keep only its start."""
    assert stream is not None
    kept = bytearray()
    while chunk := await stream.read(MAX_OUTPUT):
        kept += chunk[: MAX_OUTPUT - len(kept)]
    return kept.decode("utf-8", "replace")
