"""Runner of a sandboxed node's `setup once` commands, whose result serves one run's scenarios.

The result has the node's directory, the changes in its sandbox, and the directory of each server
that the commands have called. Such a server is shut down while its directory is copied, in the
first scenario as in the others. A frozen server would not do: the copy would begin with a recovery,
which empties PostgreSQL's unlogged tables and skips numbers of its sequences.
"""

import hashlib
import os
import stat
import tempfile
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Mapping, Sequence
from contextlib import AsyncExitStack, ExitStack, asynccontextmanager, contextmanager, suppress
from dataclasses import dataclass, replace
from pathlib import Path

from planc_runtime.backend_support.launch import command_line
from planc_runtime.backends.local.file_view import LocalView
from planc_runtime.backends.local.node import LocalNode
from planc_runtime.backends.local.setups import packed_tree, view_changes
from planc_runtime.backends.local.setups.configuration import Configuration
from planc_runtime.backends.local.setups.judgement import MAX_RESULT
from planc_runtime.backends.local.setups.opened_sources import opened_sources
from planc_runtime.backends.local.setups.packed_tree import NotCopyable, TreeEntry
from planc_runtime.backends.local.setups.replay_copy import ReplayCopy, sources_of
from planc_runtime.backends.local.setups.runner import in_thread, log
from planc_runtime.backends.local.setups.store import Record, Store
from planc_runtime.backends.local.setups.write_back import write_back
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.backend import Settings
from planc_runtime.interfaces.node import Launch
from planc_runtime.interfaces.setups import ReplayRole, SharedSetup

_PATIENCE = 1200.0
"""The seconds to wait for the first scenario, which is as long as one command may take."""


@dataclass(frozen=True, slots=True)
class SharedRunner:
    setup: SharedSetup
    settings: Settings
    nodes: Mapping[str, LocalNode]
    view: LocalView | None
    calls: Callable[[], list[tuple[str, str]] | None]
    has_left_process: Callable[[str], Awaitable[bool]]
    until_end: ExitStack
    """It is closed after the scenario's nodes have ended."""

    async def run(self) -> None:
        if obstacle := self.setup.obstacle or self._obstacle():
            return await self._run_plainly(obstacle)
        configuration = self._key()
        store = Store(self.setup.folder)
        key = hashlib.sha256(f"{self.setup.run_id} {configuration}".encode()).hexdigest()
        for_replays = None
        if self.setup.replay is not None:
            for_replays = await in_thread(ReplayCopy, self.setup, configuration)
        with tempfile.TemporaryDirectory("", ".", self._data, True) as name:
            scratch, copy = Path(name), Path(name, "copy")
            is_replay = self.setup.replay is ReplayRole.REPLAYS
            if for_replays and is_replay and (kept := await in_thread(for_replays.unpack, copy)):
                return await self._use(kept, copy, "an earlier run")
            async with store.turn(key, _PATIENCE):
                if (record := await in_thread(_unpack, store, key, copy)) is None:
                    await self._prepare(store, key, scratch)
            if record is not None:
                await self._use(record, copy, "another scenario of this run")
        if for_replays:
            await in_thread(self.until_end.enter_context, self._keeping(for_replays, store, key))
        return None

    @contextmanager
    def _keeping(self, for_replays: ReplayCopy, store: Store, key: str) -> Iterator[None]:
        """Keep the result once the scenario has shown which of its sources the service opens."""
        with store.reading(key) as found:
            sources = found[0].sources if found else []
        with opened_sources(self._project, sources) as of_service:
            yield
        for_replays.keep(store, key, of_service)

    async def _use(self, record: Record, copy: Path, origin: str) -> None:
        if record.objection:
            return await self._run_plainly(record.objection)
        await self._adopt(copy)
        self._log(f"copied the result that took {record.ended - record.started:.1f} s in {origin}")
        self.setup.steps[0].report_copy()
        return None

    @property
    def _data(self) -> Path:
        """The folder that has the directory of each node, under the name of its host."""
        return self.setup.launch.info.data.parent.resolve()

    @property
    def _view(self) -> LocalView:
        assert self.view is not None
        return self.view

    @property
    def _project(self) -> Path:
        """The project as the sandbox shows it."""
        return Path(f"{self._view.root}{self.setup.steps[0].project.resolve()}")

    def _obstacle(self) -> str:
        if self.view is None:
            return "this host does not let planc see which files it changes"
        if self.calls() is None:
            return "this host does not let planc see which nodes it calls"
        texts = " ".join([*self.setup.arguments, *self.setup.launch.env.values()])
        for host, launch in self.setup.dependencies.items():
            if str(launch.info.data) in texts:
                return f"it is given the directory of {host}"
        return ""

    def _key(self) -> str:
        setup = self.setup
        # Each scenario may give the other nodes a `TMPDIR`, so only their own variables count.
        others = [
            (host, self._key_of(launch, launch.argv or (), launch.env, launch.programs))
            for host, launch in sorted(setup.dependencies.items())
        ]
        env = command_line.environment(setup.launch, self.settings.directory)
        return self._key_of(setup.launch, setup.arguments, env, (setup.facts, setup.host, others))

    def _key_of(
        self, launch: Launch, argv: Sequence[str], env: Mapping[str, str], facts: object
    ) -> str:
        config = Configuration(self.setup.steps[0], argv, env, launch, self.settings.directory, "")
        return config.key(ascii((facts, launch.files, launch.info.ports, launch.user)))

    async def _run_plainly(self, reason: str) -> None:
        self._log(f"ran, because {reason}")
        await self.setup.execute()

    async def _prepare(self, store: Store, key: str, scratch: Path) -> None:
        """Run the commands, and publish their result or the reason why there is none."""
        changes = await in_thread(view_changes.ViewChanges, self._view.layers)
        # Another scenario may be the one that keeps this result for its replays.
        sources = await in_thread(sources_of, self.setup)
        with ExitStack() as stack:
            opened = await in_thread(stack.enter_context, opened_sources(self._project, sources))
            started = time.time()
            await self.setup.execute()
        record = Record(started, time.time(), {}, {}, {}, sources=sorted(opened))
        try:
            with store.drafting() as draft:
                try:
                    entries = await self._pack(changes, scratch, draft.pack)
                    record = replace(record, entries=entries)
                except NotCopyable as reason:
                    record = replace(record, objection=f"it {reason}")
                await in_thread(draft.publish, key, record)
        except OSError as error:
            self._log(f"ran, and its result could not be kept: {error}")
            return
        if record.objection:
            self._log(f"ran, because {record.objection}")
        else:
            self._log("ran, and the other scenarios of this run get a copy of its result")

    async def _pack(
        self, changes: view_changes.ViewChanges, view: Path, pack: int
    ) -> list[TreeEntry]:
        """Raises OSError and NotCopyable. The servers run again in either case."""
        if await self.has_left_process(self.setup.host):
            raise NotCopyable("leaves a process running")
        if any(self.setup.files_folder.iterdir()):
            raise NotCopyable("may have written into the scenario's folder")
        servers = await self._called_servers()
        await in_thread(changes.save, view, self.settings.links)
        own = self.setup.launch.info.data
        # A server may name its own directory, as PostgreSQL does again at each start.
        paths = {f"{own}", f"{own.resolve()}", f"{self.setup.files_folder}"}
        names = [view.name, self.setup.host, *servers]
        async with self._stopping(servers):
            tree = await in_thread(packed_tree.scan, self._data, MAX_RESULT, paths, pack, names)
        if tree.mentions:
            raise NotCopyable("writes the path of this scenario's directory into its result")
        for entry in tree.entries:
            if stat.S_ISLNK(entry.mode) and entry.path.partition("/")[0] in servers:
                raise NotCopyable(f"may have changed files behind the link {entry.path}")
        return tree.entries

    async def _called_servers(self) -> list[str]:
        """Raises NotCopyable unless the directories of the called hosts have all their state."""
        if (calls := self.calls()) is None:
            raise NotCopyable("makes calls that planc cannot see")
        servers = sorted({target for source, target in calls if source == self.setup.host})
        for server in servers:
            if server not in self.setup.dependencies:
                raise NotCopyable(f"calls {server}, which is no node that it depends on")
            if reason := await self.setup.loss_in_restart(server):
                raise NotCopyable(f"calls {server}, which {reason}")
        for source, target in calls:
            if source in self.setup.dependencies and {source, target} & set(servers):
                raise NotCopyable(f"calls one of {source} and {target}, which talk to each other")
        return servers

    async def _adopt(self, copy: Path) -> None:
        """Replace the files. Raises CannotRun, because half of a copy cannot be taken back."""
        names = os.listdir(copy)
        hosts = [name for name in names if name in self.nodes]
        [view] = (copy / name for name in names if name not in hosts)
        try:
            await in_thread(view_changes.repeat, view, self._view.root)
            async with self._stopping([host for host in hosts if host != self.setup.host]):
                for host in hosts:
                    (self._data / host).rename(view / f"old-{host}")
                    (copy / host).rename(self._data / host)
                    await in_thread(write_back, self._data / host, self.settings.faults)
        except OSError as error:
            raise CannotRun(
                f"cannot copy the result of `setup once` to {self.setup.host}: {error}",
                help="a plain `setup` runs in each scenario",
            ) from None

    @asynccontextmanager
    async def _stopping(self, servers: Sequence[str]) -> AsyncIterator[None]:
        failure = None
        async with AsyncExitStack() as stack:
            for server in servers:
                await stack.enter_async_context(self.setup.hiding_restart(server))
                launch = self.setup.dependencies[server]
                await stack.enter_async_context(self.nodes[server].shut_down_cleanly(launch))
            try:
                yield
            except (OSError, NotCopyable) as error:
                failure = error  # The scenario may go on without a copy, but needs its servers.
        if failure is not None:
            raise failure

    def _log(self, sentence: str) -> None:
        for step in self.setup.steps:
            log(self.settings.directory, self.setup.launch, step, sentence)


def _unpack(store: Store, key: str, folder: Path) -> Record | None:
    """Return the record of a key, if there is one. Its result, if any, is then in `folder`."""
    with store.reading(key) as found:
        if found is None:
            return None
        record, pack = found
        with suppress(OSError):
            packed_tree.unpack(record.entries, pack, folder)
            return record
    return replace(record, objection="the result of another scenario could not be copied")
