"""Dispatcher that runs user code in this process or in a worker process, depending on the
backend.
"""

from __future__ import annotations

import asyncio
import json
import sys
from collections.abc import Iterable, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from planc_runtime.clients.errors import NoResponse
from planc_runtime.clients.spec import ClientSpec
from planc_runtime.clients.sql import DRIVER, SqlTransport, driver_of
from planc_runtime.engine.scenario_folder import FILES, FILES_VARIABLE
from planc_runtime.engine.usercode.loader import call_function, load_client, load_reference
from planc_runtime.engine.usercode.remote_transport import RemoteTransport
from planc_runtime.engine.usercode.service_functions import named_by, probe_functions
from planc_runtime.engine.usercode.worker_client import WorkerClient, WorkerProcess
from planc_runtime.errors import CannotRun, NotSupported, StepFailed
from planc_runtime.history.history import History
from planc_runtime.history.verdict import Verdict
from planc_runtime.interfaces.backend import HOST, CanExec, HostCommand, RunsUserCodeInProcess
from planc_runtime.plan.entities import Service

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage

OBSERVER, TESTER = "planc", "tester"
"""The hosts of the observer and of steps. Link faults never affect the observer's host.

Each has one worker process, so user modules keep their state between steps.
"""
_TALKATIVE = {"PYTHONUNBUFFERED": "1", "PYTHONFAULTHANDLER": "1"}
"""These settings preserve the worker's output and stack trace if it crashes."""
_START = (
    "import json, sys; sys.path[:] = json.loads(sys.argv.pop(1));"
    "from planc_runtime.engine.usercode.worker import main; main()"
)


class UserCode:
    def __init__(self, stage: Stage) -> None:
        self._stage = stage
        self._away = isinstance(stage.world, CanExec)
        """True if user code runs in worker processes."""
        self._expected = False
        """True once the world has been prepared for user code in this process."""
        self._doors: dict[tuple[str, int], asyncio.Task[WorkerClient]] = {}
        self._drivers: set[tuple[WorkerClient, str]] = set()

    def _here(self) -> None:
        """Prepare the world for user code that runs in this process."""
        if not self._expected and isinstance(self._stage.world, RunsUserCodeInProcess):
            self._stage.world.prepare_user_code()
        self._expected = True

    async def look_over(self, services: Iterable[Service]) -> None:
        """Import all user code that a scenario and its services name. Raises CannotRun."""
        stage = self._stage
        named = named_by(stage.declaration)
        for client in named.clients:
            assert client.python is not None
            places = stage.folders(client.folder)
            operations = None if client.over == "sql" else list(client.operations)
            try:
                await self._find(client.python, places, TESTER, operations)
            except CannotRun as missing:
                if client.over == "sql":
                    driver = client.python.partition(":")[0].partition(".")[0]
                    missing.location = client.location
                    missing.help = f"client {client.name!r} needs it: pip install {driver}"
                raise
        for reference in named.functions:
            await self._find(reference, stage.folders(), TESTER)
        for service in dict.fromkeys(services):
            for reference in probe_functions(service):
                await self._find(reference, stage.folders(service.folder), OBSERVER)

    async def _find(
        self, reference: str, folders: Sequence[Path], host: str, operations: Any = None
    ) -> None:
        """Import one reference in the process that will run it."""
        if isinstance(self._stage.world, CanExec):
            door = await self._door(host)
            await door.ask("find", reference, _texts(folders), operations, doing=reference)
            return
        self._here()
        if operations is None:
            load_reference(reference, folders)
        else:
            load_client(reference, folders, operations)

    async def call(
        self, reference: str, arguments: Sequence[Any], folders: Sequence[Path], host: str = TESTER
    ) -> Any:
        """Call a user function from the host of the current context. Raises StepFailed or
        CannotRun.
        """
        if not self._away:
            self._here()
            return await call_function(reference, arguments, folders)
        door = await self._door(host)
        what = (reference, list(arguments), _texts(folders))
        try:
            return await door.ask("call", HOST.get(), *what, doing=f"python {reference}")
        except NoResponse as cancelled:
            raise StepFailed(f"python {reference}: {cancelled}") from None

    async def judge(
        self, prop: str, history: History, reference: str, folders: Sequence[Path]
    ) -> Verdict | None:
        """Check a history with a user-defined model in a worker. Return None if there are no
        workers.
        """
        if not isinstance(self._stage.world, CanExec):
            self._here()
            return None
        door = await self._door(TESTER)
        chance = self._stage.rng("power", prop).getrandbits(64)
        what = (prop, history, reference, _texts(folders), chance)
        verdict: Verdict = await door.ask("judge", *what, doing=f"the model {reference}")
        return verdict

    def client(
        self,
        spec: ClientSpec,
        reference: str,
        folders: Sequence[Path],
        part: int = 0,
        host: str = TESTER,
    ) -> ClientSpec:
        """Return a client specification with its Python class, or with a transport to its worker.

        Each `part` of a load has its own worker process, and so has each calling `host`.
        """
        if not isinstance(self._stage.world, CanExec):
            if spec.over == "sql":
                lacking = "its network is simulated, and a SQL driver opens real connections"
                raise NotSupported(self._stage.world.name, "run SQL", help=lacking)
            self._here()
            return replace(spec, python=load_client(reference, folders, spec.operations))
        door = partial(self._door, host, part)
        if spec.over != "sql":
            return replace(
                spec, wire=lambda of: RemoteTransport(of, reference, _texts(folders), door)
            )
        door = partial(self._door_with, reference, folders, host, part)
        return replace(
            spec,
            driver=reference.partition(":")[0],
            wire=lambda of: SqlTransport(
                of, RemoteTransport(driver_of(of), DRIVER, _texts(folders), door)
            ),
        )

    async def close(self) -> None:
        """Stop the worker processes, including any calls in progress."""
        doors, self._doors = self._doors, {}
        for opening in doors.values():
            if opening.done() and opening.exception() is None:
                await opening.result().close()
            else:
                opening.cancel()

    async def _door(self, host: str, part: int = 0) -> WorkerClient:
        """Return the client of a worker process, starting the process on first use."""
        opening = self._doors.get((host, part))
        if opening is None or (opening.done() and _is_lost(opening)):
            opening = self._doors[host, part] = asyncio.create_task(self._open(host, part))
        return await asyncio.shield(opening)

    async def _door_with(
        self, driver: str, folders: Sequence[Path], host: str, part: int
    ) -> WorkerClient:
        """Return the client of a worker process that has imported a SQL driver."""
        door = await self._door(host, part)
        if (door, driver) not in self._drivers:
            await door.ask("find", driver, _texts(folders), None, doing=driver)
            self._drivers.add((door, driver))
        return door

    async def _open(self, host: str, part: int) -> WorkerClient:
        stage, world = self._stage, self._stage.world
        assert isinstance(world, CanExec)
        name = f"{host}-{part + 1}" if part else host
        log = stage.folder.absolute() / "logs" / f"python-of-{name}.log"
        door = WorkerClient(name, log, stage.history, stage.machine)
        door.troubles = stage.note
        door.strained = stage.strain.add

        async def begin(path: str) -> WorkerProcess:
            argv = (sys.executable, "-P", "-c", _START, json.dumps(sys.path), path)
            place = str((stage.folder / FILES).absolute())
            env = {**_TALKATIVE, FILES_VARIABLE: place}
            return await world.exec_command(host, HostCommand(argv, log, env=env))

        await door.open(stage.folder, begin, world.open_socket_channel())
        return door


def _is_lost(opening: asyncio.Task[WorkerClient]) -> bool:
    return opening.exception() is not None or opening.result().lost is not None


def _texts(folders: Sequence[Path]) -> list[str]:
    return [str(folder) for folder in folders]
