"""The watches of steps and of SQL statements in a world whose nodes are real processes."""

from collections.abc import Callable, Collection
from pathlib import Path

from planc_runtime.backend_support.io_steps.remote_watch import RemoteStepWatch
from planc_runtime.backend_support.io_steps.watched_world import WatchedWorld
from planc_runtime.errors import NotSupported
from planc_runtime.interfaces.backend import UNPREPARED
from planc_vocabulary.io_steps import AT_STEP, SQL_STATEMENTS
lazy from planc_runtime.backend_support.io_steps.statement_watch import StatementWatches
lazy from planc_runtime.interfaces.node import Placement
lazy from planc_runtime.interfaces.sql_statements import StatementWatch


class InterceptedWorld(WatchedWorld):
    missing: dict[str, str]
    _steps: RemoteStepWatch | None = None
    _statements: StatementWatches | None = None

    async def watch_statements(
        self, servers: Collection[str], undoing_timeouts: Collection[str] = ()
    ) -> StatementWatch:
        if self._statements is None:
            reason = self.missing.get(AT_STEP, UNPREPARED)
            raise NotSupported(self.name, "watch SQL statements", help=reason)
        return await self._statements.watch(servers, undoing_timeouts)

    def _open_watches(self, faults: frozenset[str], now: Callable[[], float], folder: Path) -> None:
        if AT_STEP in faults:
            self._steps = RemoteStepWatch(now, folder)
        if SQL_STATEMENTS in faults:
            self._statements = StatementWatches(now, folder)

    def _watch_settings(self, placement: Placement) -> dict[str, object]:
        """Return what the watches add to the settings of `HostFaultInjector.watch`."""
        found: dict[str, object] = {}
        if self._steps is not None:
            found["steps"] = self._steps.interceptors.settings(placement.name)
        if self._statements is not None:
            found["statements"] = self._statements.settings(placement.name, placement.ports)
        return found

    def _close_watches(self) -> None:
        for watch in (self._steps, self._statements):
            if watch is not None:
                watch.interceptors.close()

    def _name_host(self, name: str, *addresses: str | None, is_node: bool = False) -> None:
        super()._name_host(name, *addresses, is_node=is_node)
        if self._statements is not None:
            self._statements.add_host(name, *addresses, is_node=is_node)
