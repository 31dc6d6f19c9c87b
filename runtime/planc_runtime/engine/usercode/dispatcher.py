"""Dispatcher that runs user code in this process or in a Python process, depending on the
backend.
"""

import asyncio
import json
import sys
from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any

from planc_host.program_lookup import import_advice, install_module
from planc_runtime.backend_support.tenancy import require_host
from planc_runtime.backends.catalog import traits_of
from planc_runtime.clients.errors import NoResponse
from planc_runtime.clients.spec import ClientSpec
from planc_runtime.engine.import_path import project_path
from planc_runtime.engine.nodes.topology import OBSERVER, TESTER, Topology
from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.scenario_folder import FILES, FILES_VARIABLE
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.time_limit import TimeLimit
from planc_runtime.engine.usercode.probe_function_listing import probe_functions
from planc_runtime.errors import CannotRun, NotSupported, PlancError, UserCodeFailed
from planc_runtime.history.history import History
from planc_runtime.history.verdict import Verdict
from planc_runtime.interfaces.backend import (
    HOST,
    CanExec,
    HostCommand,
    InterruptsUserCode,
    RunsUserCodeInProcess,
)
from planc_runtime.interfaces.text_conversion import without_text
from planc_runtime.plan.declarations.entities import Service
from planc_runtime.plan.declarations.flows import Flow
from planc_runtime.plan.modules.library_loader import folders_of
from planc_runtime.plan.values.scope import Scope
lazy from planc_runtime.clients.sql.transport import DRIVER, SqlTransport, driver_of
lazy from planc_runtime.clients.user_exception_formatting import user_code_location
lazy from planc_runtime.engine.usercode.loader import call_function, load_client, load_reference
lazy from planc_runtime.engine.usercode.python_process_client import (
    PythonProcess,
    PythonProcessClient,
)
lazy from planc_runtime.engine.usercode.remote_transport import RemoteTransport
lazy from planc_runtime.plan.expressions.environment_variables import env

_OWN_PACKAGES = ("planc_libraries", "planc_runtime")
_PYTHON_ENV = {"PYTHONUNBUFFERED": "1"}
"""This preserves the Python process's output if it crashes."""
_ANSWER_SECONDS = 3.0
_BOOTSTRAP_CODE = (
    "import json, sys; sys.path[:] = json.loads(sys.argv.pop(1));"
    "from planc_host import startup_tuning as tuning;"
    "tuning.postpone_collections();"
    "from planc_runtime.engine.usercode.python_process import main; "
    "tuning.resume_collections(); main()"
)


def is_unguarded(reference: str, backend: str) -> bool:
    """Return whether a function is the project's own, and runs where no guard sees its files."""
    is_bundled = reference.partition(".")[0] in _OWN_PACKAGES
    return not is_bundled and not traits_of(backend).guards_workers


@dataclass(eq=False, repr=False)
class UserCode:
    config: ScenarioConfig
    topology: Topology
    recorder: Recorder
    oplog: OperationLog
    overload: OverloadMonitor
    time_limit: TimeLimit

    def __post_init__(self) -> None:
        self._uses_processes = isinstance(self.topology.world, CanExec)
        """True if user code runs in Python processes."""
        self._prepared = False
        """True once the world has been prepared for user code in this process."""
        self._pythons: dict[tuple[str, int], asyncio.Task[PythonProcessClient]] = {}
        self._overdue: tuple[str, asyncio.CancelledError] | None = None
        """The function whose call the scenario's timeout has cancelled."""
        self._drivers: set[tuple[PythonProcessClient, str]] = set()
        self._folders: dict[tuple[str | Sequence[str], ...], list[Path]] = {}
        """Cache of search paths, because a status function needs one at every poll."""

    @property
    def runs_only_probes(self) -> bool:
        """Whether the Python process of the probes is the only one so far."""
        return self._pythons.keys() == {(OBSERVER, 0)}

    def _prepare_in_process(self) -> None:
        """Prepare the world for user code that runs in this process."""
        if not self._prepared and isinstance(self.topology.world, RunsUserCodeInProcess):
            self.topology.world.prepare_user_code()
            if isinstance(self.topology.world, InterruptsUserCode):
                module = self.config.declaration.body.__code__.co_filename
                self.topology.world.limit_user_code(self.time_limit, module)
        self._prepared = True

    async def import_all(self, services: Iterable[Service]) -> None:
        """Import all user code that a scenario and its services name, and read its variables.

        Raises CannotRun.
        """
        for name in self.config.declaration.variables:
            env(name).value(Scope())
        requirements = self.config.declaration.requirements
        probes = [(e, each) for e in dict.fromkeys(services) for each in probe_functions(e)]
        if self._uses_processes and probes and (requirements.clients or requirements.functions):
            # The second Python process starts while the first one imports.
            for host in (TESTER, OBSERVER):
                self._start_python(host)
        for client in requirements.clients:
            assert client.python is not None
            search_path = self.folders(client.folder)
            methods = [k for k, op in client.operations.items() if not isinstance(op.action, Flow)]
            operations = None if client.over == "sql" else methods
            if client.over != "sql":
                self._keep_from_neighbours(client.python)
            try:
                await self._find(client.python, search_path, TESTER, operations)
            except CannotRun as missing:
                if client.over == "sql":
                    driver = client.python.partition(":")[0].partition(".")[0]
                    missing.location = client.location
                    fix = import_advice(driver, self.config.root) or install_module(driver)
                    missing.help = f"client {client.name!r} needs it: {fix}"
                raise
        for reference in requirements.functions:
            self._keep_from_neighbours(reference)
            await self._find(reference, self.folders(), TESTER)
        for service, reference in probes:
            self._keep_from_neighbours(reference)
            await self._find(reference, self.folders(service.folder), OBSERVER)

    def _keep_from_neighbours(self, reference: str) -> None:
        if is_unguarded(reference, self.config.options.backend):
            require_host(f"{reference} runs in the project, where it may write any file")

    async def _find(
        self, reference: str, folders: Sequence[Path], host: str, operations: Any = None
    ) -> None:
        """Import one reference in the process that will run it."""
        if isinstance(self.topology.world, CanExec):
            python = await self._python(host)
            await python.ask("find", reference, _path_strings(folders), operations, doing=reference)
            return
        self._prepare_in_process()
        if operations is None:
            load_reference(reference, folders)
        else:
            load_client(reference, folders, operations)

    async def call(
        self, reference: str, arguments: Sequence[Any], folder: str = "", host: str = TESTER
    ) -> Any:
        """Call a user function from the host of the current context. Raises StepFailed or
        CannotRun.
        """
        if host != TESTER:  # Probes have limits of their own.
            return await self._call(reference, arguments, folder, host)
        async with self.time_limit.calling(reference):
            try:
                return await self._call(reference, arguments, folder, host)
            except asyncio.CancelledError as cancelled:
                if self.time_limit.is_cancelling:
                    self._overdue = reference, cancelled
                raise

    async def describe_overdue_call(self) -> str:
        """Say where a function was when the scenario's timeout expired, or return ""."""
        if self._overdue is None:
            return ""
        reference, cancelled = self._overdue
        where = None if self._uses_processes else user_code_location(cancelled)
        if self._uses_processes:
            # A coroutine that blocks its process keeps it from answering.
            with suppress(TimeoutError, PlancError):
                async with asyncio.timeout(_ANSWER_SECONDS):
                    where = await (await self._python(TESTER)).ask("where", reference)
        return f"python {reference} did not return" + (f" ({where})" if where else "")

    async def _call(self, reference: str, arguments: Sequence[Any], folder: str, host: str) -> Any:
        folders = self.folders(folder)
        if not self._uses_processes:
            self._prepare_in_process()
            return await call_function(reference, list(map(without_text, arguments)), folders)
        python = await self._python(host)
        request_args = (reference, list(arguments), _path_strings(folders))
        try:
            return await python.ask("call", HOST.get(), *request_args, doing=f"python {reference}")
        except NoResponse as cancelled:
            message = f"python {reference}: {cancelled}"
            raise UserCodeFailed(message, reference, "CancelledError") from None

    async def check_history(
        self, prop: str, history: History, reference: str, folders: Sequence[Path]
    ) -> Verdict | None:
        """Check a history with a user-defined model in a Python process. Return None if there are
        no Python processes.
        """
        if not isinstance(self.topology.world, CanExec):
            self._prepare_in_process()
            return None
        python = await self._python(TESTER)
        seed = self.config.rng("power", prop).getrandbits(64)
        request_args = (prop, history, reference, _path_strings(folders), seed)
        async with self.time_limit.calling(reference, is_search=True):
            verdict: Verdict = await python.ask(
                "check_history", *request_args, doing=f"the model {reference}"
            )
        return verdict

    def client(
        self,
        spec: ClientSpec,
        reference: str,
        folders: Sequence[Path],
        part: int = 0,
        host: str = TESTER,
    ) -> ClientSpec:
        """Return a client specification with its Python class, or with a transport to its Python
        process.

        Each `part` of a load has its own Python process, and so has each calling `host`.
        """
        if not isinstance(self.topology.world, CanExec):
            if spec.over == "sql":
                reason = "its network is simulated, and a SQL driver opens real connections"
                raise NotSupported(self.topology.world.name, "run SQL", help=reason)
            self._prepare_in_process()
            methods = [name for name, each in spec.operations.items() if each.flow is None]
            return replace(spec, python=load_client(reference, folders, methods))
        python = partial(self._python, host, part)
        if spec.over != "sql":
            return replace(
                spec,
                transport=lambda of: RemoteTransport(of, reference, _path_strings(folders), python),
            )
        python = partial(self._python_with, reference, folders, host, part)
        return replace(
            spec,
            driver=reference.partition(":")[0],
            transport=lambda of: SqlTransport(
                of, RemoteTransport(driver_of(of), DRIVER, _path_strings(folders), python)
            ),
        )

    async def close(self) -> None:
        """Stop the Python processes, including any calls in progress."""
        pythons, self._pythons = self._pythons, {}
        for start_task in pythons.values():
            if start_task.done() and start_task.exception() is None:
                await start_task.result().close()
            else:
                start_task.cancel()

    async def _python(self, host: str, part: int = 0) -> PythonProcessClient:
        """Return the client of a Python process, starting the process on first use."""
        return await asyncio.shield(self._start_python(host, part))

    def _start_python(self, host: str, part: int = 0) -> asyncio.Task[PythonProcessClient]:
        start_task = self._pythons.get((host, part))
        if start_task is None or (start_task.done() and _is_lost(start_task)):
            start_task = self._pythons[host, part] = asyncio.create_task(self._open(host, part))
        return start_task

    async def _python_with(
        self, driver: str, folders: Sequence[Path], host: str, part: int
    ) -> PythonProcessClient:
        """Return the client of a Python process that has imported a SQL driver."""
        python = await self._python(host, part)
        if (python, driver) not in self._drivers:
            await python.ask("find", driver, _path_strings(folders), None, doing=driver)
            self._drivers.add((python, driver))
        return python

    async def _open(self, host: str, part: int) -> PythonProcessClient:
        world = self.topology.world
        assert isinstance(world, CanExec)
        name = f"{host}-{part + 1}" if part else host
        log = self.config.folder.absolute() / "logs" / f"python-of-{name}.log"
        python = PythonProcessClient(
            name,
            log,
            self.oplog.history,
            self.topology.node_on,
            on_error=self.recorder.note,
            on_overload=self.overload.add,
        )

        async def begin(path: str) -> PythonProcess:
            argv = (sys.executable, "-P", "-c", _BOOTSTRAP_CODE, json.dumps(sys.path), path)
            files_folder = str((self.config.folder / FILES).absolute())
            env = {**_PYTHON_ENV, FILES_VARIABLE: files_folder}
            return await world.exec_command(host, HostCommand(argv, log, env=env))

        await python.open(self.config.folder, begin, world.open_socket_channel())
        return python

    def folders(self, first: str = "") -> Sequence[Path]:
        """Return the search path for user modules.

        It consists of the folder `first`, the plan's folder, the services' folders and the project.
        """
        services = tuple(dict.fromkeys(node.service.folder for node in self.topology.nodes()))
        key = (first, services, *sys.path)
        if key not in self._folders:
            self._folders[key] = self._build_search_path(first, services)
        return self._folders[key]

    def _build_search_path(self, first: str, services: Sequence[str]) -> list[Path]:
        # Clusters that the scenario starts itself are not in the topology at its beginning.
        services = [*services, *filter(None, folders_of(self.config.declaration.body.__globals__))]
        found = [self.config.root / first] if first else []
        found += [self.config.plan_folder, *(self.config.root / folder for folder in services)]
        found += project_path(self.config.root)
        return list(dict.fromkeys(found))


def _is_lost(start_task: asyncio.Task[PythonProcessClient]) -> bool:
    return start_task.exception() is not None or start_task.result().lost is not None


def _path_strings(folders: Sequence[Path]) -> list[str]:
    return [str(folder) for folder in folders]
