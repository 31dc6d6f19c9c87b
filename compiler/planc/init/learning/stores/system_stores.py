"""The databases of a running system, as the learner of `planc init` uses them."""

import time
from collections.abc import Collection, Mapping, Sequence
from importlib import import_module
from typing import Any

from planc.init.learning.stores.footprint_search import FootprintSearch
from planc.init.learning.stores.footprints import Footprint, Replays
from planc.init.learning.stores.selections import Condition
from planc.init.learning.stores.snapshots import Snapshot
from planc.init.learning.stores.sqlite_store import SqliteStore
from planc.init.learning.stores.store import Store
from planc.init.learning.stores.tables import Row, Table
from planc.init.printable_text import printable
from planc_runtime.databases.discovery import Discovery
from planc_runtime.databases.servers import Host, Login, Server, Unreadable

_SEARCH_SECONDS, _SEARCH_SHARE = 2.0, 0.1
"""The time for finding a database that the first write creates: a grant, and then a share."""


class SystemStores(Discovery[Store]):
    """Create it before the first replay, because the first rows of a large table are skipped."""

    def __init__(self, nodes: Mapping[str, Sequence[Any]]) -> None:
        """`nodes` has the nodes of each service, as a `python` step receives them."""
        started = {name: [each for each in group if each.launch] for name, group in nodes.items()}
        super().__init__(started)
        self._stores: dict[int, Store] = {}
        self._job_states: set[tuple[Table, Condition]] = set()
        self._began = time.time()
        self._searching = 0.0
        self.discover()

    @property
    def notes(self) -> list[str]:
        """Each database that cannot be read, with the fix."""
        return [*dict.fromkeys(map(printable, self._notes.values()))]

    @property
    def readable(self) -> bool:
        """Whether a database has been found. A later snapshot may find the first one."""
        return bool(self._stores)

    def snapshot(self, numbers: Collection[int]) -> Snapshot:
        """Return the rows with some numbers, and those that may be linked to them."""
        found = self._snapshot(numbers)
        now = time.time()
        has_time = self._searching < _SEARCH_SECONDS + _SEARCH_SHARE * (now - self._began)
        if has_time and not all(_is_kept(found, number) for number in numbers):
            has_more = self.discover()
            self._searching += time.time() - now
            return self._snapshot(numbers) if has_more else found
        return found

    def footprint(
        self, replays: Replays, before: Snapshot, early: Sequence[Snapshot], settled: Snapshot
    ) -> Footprint:
        """Return what all replays of a write have left; see docs/internals/footprints.md."""
        search = FootprintSearch(
            self._stores, before, early, settled, self._job_states, has_unreadable=bool(self._notes)
        )
        return search.footprint(replays)

    def close(self) -> None:
        for store in self._stores.values():
            store.close()

    def _snapshot(self, numbers: Collection[int]) -> Snapshot:
        rows: list[Row] = []
        answered = dict.fromkeys(self._stores, True)
        for serial, store in self._stores.items():
            try:
                rows += store.read()
            except Unreadable:
                answered[serial] = False
        return Snapshot(numbers, rows, answered)

    def _databases_of(self, server: Server, login: Login) -> Mapping[str, Store]:
        module = import_module(f"{__package__}.{server.product.name}_store")
        return dict(module.stores_of(server, login))

    def _database_in(self, host: Host, path: str) -> Store:
        return SqliteStore(host, path)

    def _adopt(self, database: Store, host: Host) -> None:
        try:
            database.read()
        except Unreadable:
            database.close()
            raise
        for name, omission in database.omitted.items():
            reason, fix = omission.value
            self._notes[database, name] = (
                f"{host.service} was read without {name} ({reason}): {fix}"
            )
        self._stores[database.serial] = database


def _is_kept(snapshot: Snapshot, number: int) -> bool:
    return any(not (row.table.passing or row.expires) for row in snapshot.rows_with(number))
