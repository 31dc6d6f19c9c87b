"""Transport for clients that are long-lived programs in any language; see `program_messages`.

A logical client has one process for each node that it uses. Only the program's own answer makes an
outcome definite once a request has been written. A process that does not answer in time is killed,
so that it can neither answer late nor work off a backlog of requests.
"""

import asyncio
import contextlib
import itertools
import os
import shutil
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from planc_host import project_environment
from planc_runtime.clients.errors import NotSent
from planc_runtime.clients.programs.program_messages import BadAnswer, encode_request, reply_to
from planc_runtime.clients.programs.program_process import ProgramProcess
from planc_runtime.clients.spec import ClientSpec, Endpoint, OperationSpec, Scope
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass

START_TIMEOUT = 60.0
"""Seconds that a program has to become ready."""
_CLOSE_TIMEOUT = 0.5
_RESTART_PAUSE = 0.1
"""Seconds between the starts of a program that exits before it is ready."""
_HELP = "docs/how-to/write-a-client.md describes the protocol"


class NotReady(NotSent):
    """The program ended before it was ready, so no request was sent."""

    def __init__(self, reason: str) -> None:
        super().__init__(reason)
        self.word = f"no client: {reason}"
        self.error_class = ReplyClass.NOT_SENT


@dataclass(frozen=True, slots=True)
class _Instance:
    process: ProgramProcess
    address: str
    starting: asyncio.Task[None]
    """It outlives the operation that needs it, because a start may take longer than a timeout."""


class ProgramTransport:
    """`command` returns the program's arguments for a node, and `folder` is its directory."""

    start_timeout = START_TIMEOUT

    def __init__(
        self,
        spec: ClientSpec,
        command: Callable[[Endpoint], tuple[str, ...]],
        folder: Path,
        log: Path,
    ) -> None:
        self._spec = spec
        self._command = command
        self._folder = folder.absolute()
        self._log = log
        self._instances: dict[str, _Instance] = {}
        self._retired: list[_Instance] = []
        self._numbers = itertools.count(1)
        self._has_worked = False
        self.sent = False

    async def ask(self, endpoint: Endpoint, operation: OperationSpec, scope: Scope) -> Reply:
        self.sent = False
        number = next(self._numbers)
        line = encode_request(number, operation, scope)
        process = await self._process(endpoint)
        self.sent = True
        try:
            answer = await process.ask(number, line)
        except asyncio.CancelledError:
            process.kill()
            raise
        self._require_valid(process)
        if answer is None:
            error = f"its program exited with {process.describe_end()}"
            return Reply(Outcome.UNKNOWN, error=error, error_class=ReplyClass.ERROR)
        try:
            return reply_to(operation, answer)
        except BadAnswer as bad:
            raise self._unusable(f"{bad} for {operation.name}") from None

    async def prepare(self, endpoint: Endpoint) -> None:
        """Start the program for a node in advance. A failure is retried on first use."""
        with contextlib.suppress(NotReady, CannotRun):
            await self._process(endpoint)

    async def drop(self, endpoint: Endpoint) -> None:
        """Keep the process. It manages its own connections, and `ask` has killed a late one."""

    async def close(self) -> None:
        instances = [*self._retired, *self._instances.values()]
        self._retired, self._instances = [], {}
        for each in instances:
            each.starting.cancel()
        await asyncio.gather(*(each.starting for each in instances), return_exceptions=True)
        await asyncio.gather(*(each.process.close(_CLOSE_TIMEOUT) for each in instances))

    async def _process(self, endpoint: Endpoint) -> ProgramProcess:
        """Return a ready process for a node. Raises NotReady or CannotRun."""
        instance = self._instances.get(endpoint.node)
        if instance is not None:
            self._require_valid(instance.process)
            is_current = instance.address == endpoint.address
            if is_current and instance.process.is_usable:
                return instance.process
            if instance.starting.done() or not is_current:
                instance = self._replace(endpoint, instance)
        instance = instance or self._replace(endpoint, None)
        await asyncio.shield(instance.starting)
        self._require_valid(instance.process)
        if not instance.process.is_usable:
            await instance.process.ended.wait()
            how = instance.process.describe_end()
            raise NotReady(f"its program exited before its first request, with {how}")
        return instance.process

    def _replace(self, endpoint: Endpoint, old: _Instance | None) -> _Instance:
        pause = 0.0
        if old is not None:
            old.starting.cancel()
            old.process.kill()
            self._retired = [e for e in (*self._retired, old) if not e.process.ended.is_set()]
            pause = 0.0 if old.process.was_ready else _RESTART_PAUSE
        process = ProgramProcess(self._log)
        starting = asyncio.ensure_future(self._start(process, self._command(endpoint), pause))
        # No operation may be waiting when a start fails. The next one then tries again.
        starting.add_done_callback(lambda task: task.cancelled() or task.exception())
        self._instances[endpoint.node] = _Instance(process, endpoint.address, starting)
        return self._instances[endpoint.node]

    async def _start(self, process: ProgramProcess, argv: tuple[str, ...], pause: float) -> None:
        name = argv[0] if argv else ""
        env = {**os.environ, **project_environment.variables(Path.cwd(), self._folder)}
        if shutil.which(self._folder / name if os.sep in name else name, path=env["PATH"]) is None:
            advice = f"install it, or give its path relative to {self._folder}"
            raise self._unusable(f"{name!r} does not exist or is not executable", advice)
        await asyncio.sleep(pause)
        try:
            await process.start(argv, self._folder, env)
        except (OSError, ValueError) as error:
            raise self._unusable(f"{name!r} cannot be started: {error}") from None
        try:
            async with asyncio.timeout(self.start_timeout):
                await process.started.wait()
        except TimeoutError:
            process.kill()
            # Once the program has worked, a fault may be what keeps it from connecting.
            if not self._has_worked:
                late = f'did not write {{"ready": true}} within {self.start_timeout:g} s'
                process.violation = f"{late}; it must flush its output after each line"
        self._has_worked = self._has_worked or process.was_ready

    def _require_valid(self, process: ProgramProcess) -> None:
        if process.violation:
            raise self._unusable(process.violation)

    def _unusable(self, what: str, advice: str = _HELP) -> CannotRun:
        """Return the error for a bug in the program, as opposed to a failure of the system."""
        return CannotRun(
            f"client {self._spec.name!r} cannot be used: its program {what}", help=advice
        )
