"""The databases of a running system, as the learner of `planc init` uses them."""

from __future__ import annotations

import time
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from importlib import import_module
from typing import Any

from planc.commands.init.learning.stores import passing_rows, volume_checks
from planc.commands.init.learning.stores.footprint_search import FootprintSearch
from planc.commands.init.learning.stores.footprints import Footprint, Replays
from planc.commands.init.learning.stores.selections import Condition
from planc.commands.init.learning.stores.servers import Host, Login, Server, candidates
from planc.commands.init.learning.stores.snapshots import Snapshot
from planc.commands.init.learning.stores.sqlite_store import SqliteStore
from planc.commands.init.learning.stores.store import RefusedLogin, Store, Unreadable
from planc.commands.init.learning.stores.tables import Row, Table
from planc.commands.init.printable_text import printable
from planc_formats.compose.stack import Stack
from planc_host.program_lookup import install_extra
from planc_runtime.clients.credentials import logins_of

__all__ = ["Snapshot", "SystemStores"]

_MAX_FILES = 20
"""The SQLite files of one service that are read."""
_SEARCH_SECONDS, _SEARCH_SHARE = 2.0, 0.1
"""The time for finding a database that the first write creates: a grant, and then a share."""
_MAX_QUOTED = 160


class SystemStores:
    """Create it before the first replay, because a large table is read only from then on."""

    def __init__(self, nodes: Mapping[str, Sequence[Any]]) -> None:
        """`nodes` has the nodes of each service, as a `python` step receives them."""
        self._notes: dict[object, str] = {}
        started = {name: [each for each in group if each.launch] for name, group in nodes.items()}
        self._hosts = {
            name: [Host(name, e) for e in group] for name, group in started.items() if group
        }
        self._stores: dict[int, Store] = {}
        self._places: dict[int, tuple[Host, str | None]] = {}
        """The node of each database, and the path of its data."""
        self._known: set[object] = set()
        self._refused: list[tuple[Server, Login]] = []
        self._job_states: set[tuple[Table, Condition]] = set()
        self._began = time.time()
        self._searching = 0.0
        logins = logins_of(each for group in started.values() for each in group)
        self._servers = list(candidates([group[0] for group in self._hosts.values()], logins))
        self._discover()

    @property
    def notes(self) -> list[str]:
        """Each database that cannot be read, with the fix."""
        return [*dict.fromkeys(map(printable, self._notes.values()))]

    @property
    def readable(self) -> bool:
        """Whether a database has been found. A later snapshot may find the first one."""
        return bool(self._stores)

    @property
    def databases(self) -> set[str]:
        """The services with SQL tables or with collections of MongoDB."""
        return {each.service for each in self._stores.values() if not each.is_secondary}

    def snapshot(self, numbers: Collection[int]) -> Snapshot:
        """Return the rows with some numbers, and those that may be linked to them."""
        found = self._snapshot(numbers)
        now = time.time()
        has_time = self._searching < _SEARCH_SECONDS + _SEARCH_SHARE * (now - self._began)
        if has_time and not all(self._lasting(found, [each]) for each in numbers):
            has_more = self._discover()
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

    def volume_warnings(self, stack: Stack, numbers: Collection[int]) -> list[str]:
        """Return a warning for each place with these numbers that is outside the volumes."""
        serials = self._lasting(self.snapshot(numbers), numbers)
        serials = [each for each in serials if not self._stores[each].is_secondary] or serials
        places = [(host, [path]) for host, path in map(self._places.__getitem__, serials) if path]
        if numbers and not serials:
            hosts = (group[0] for group in self._hosts.values() if group[0].is_container)
            places = [
                (e, volume_checks.written_folders(e, numbers, self._began - 1)) for e in hosts
            ]
        files = [each.path for each in self._stores.values() if isinstance(each, SqliteStore)]
        found = (
            warning
            for host, paths in places
            if host.is_container and paths
            for warning in volume_checks.warnings_about(stack, host, paths, files)
        )
        return list(dict.fromkeys(found))

    def close(self) -> None:
        for store in self._stores.values():
            store.close()

    def _snapshot(self, numbers: Collection[int]) -> Snapshot:
        rows: list[Row] = []
        answered = dict.fromkeys(self._stores, True)
        for serial, store in self._stores.items():
            try:
                rows += store.read(numbers)
            except Unreadable:
                answered[serial] = False
        return Snapshot(numbers, rows, answered)

    @staticmethod
    def _lasting(snapshot: Snapshot, numbers: Collection[int]) -> list[int]:
        """Return the databases that keep a number."""
        tables = dict.fromkeys(row.table for each in numbers for row in snapshot.rows_with(each))
        return [*dict.fromkeys(e.store for e in tables if not passing_rows.certain_reason(e))]

    def _discover(self) -> bool:
        """Add the databases that are not known yet, and return whether there were any."""
        count = len(self._stores)
        self._servers = [each for each in self._servers if self._open(each)]
        for group in self._hosts.values():
            self._find_files(group)
        return len(self._stores) > count

    def _open(self, ports: Sequence[Server]) -> bool:
        """Add the databases of a server, and return whether it can be read."""
        product, host = ports[0].product, ports[0].host
        subject = f"the {product.title} server of {host.service}"
        try:
            module = import_module(f"{__package__}.{product.name}_store")
        except ImportError:
            fix = f"run `{install_extra(product.extra)}`"
            self._notes[subject] = f"{subject} was not read (its driver is missing): {fix}"
            return False
        errors: list[Unreadable] = []
        for server in ports:
            has_login = False
            # Each login may see other databases.
            for login in (e for e in server.logins() if (server, e) not in self._refused):
                try:
                    for name, store in module.stores_of(server, login).items():
                        self._add((host.service, server.port, name), store, host, server.folder)
                    has_login = True
                except Unreadable as refusal:
                    errors.append(refusal)
                    if not isinstance(refusal, RefusedLogin):
                        break
                    self._refused.append((server, login))
            if has_login:
                return True
        if any(each is host for each, _ in self._places.values()):
            # It has answered before, and may be paused now.
            return True
        error = next((each for each in errors if isinstance(each, RefusedLogin)), errors[0])
        self._notes[subject] = f"{subject} was not read ({_quoted(error)}): {error.fix}"
        return False

    def _find_files(self, group: Sequence[Host]) -> None:
        host = group[0]
        if any(e[0].host is host and e[0].process in host.processes[:2] for e in self._servers):
            return
        with suppress(OSError):
            first, *others = (each.inspector.sqlite_files(each.folders) for each in group)
            for file in (each for each in first[:_MAX_FILES] if each.identity not in self._known):
                if all(file in each for each in others):
                    self._add(file.identity, SqliteStore(host, file.path), host, file.path)
                else:
                    self._notes[file.identity] = (
                        f"{file.path} of {host.service} was not read, because each replica has "
                        "its own: put it into a named volume, or run one replica"
                    )

    def _add(self, identity: object, store: Store, host: Host, path: str | None) -> None:
        if identity in self._known:
            return
        try:
            store.read(())
        except Unreadable as error:
            store.close()
            subject = f"a database of {host.service}"
            self._notes[identity] = f"{subject} was not read ({_quoted(error)}): {error.fix}"
            return
        # Another login may have failed.
        self._notes.pop(identity, None)
        self._known.add(identity)
        self._stores[store.serial] = store
        self._places[store.serial] = host, path


def _quoted(error: Exception) -> str:
    return str(error).partition("\n")[0][-_MAX_QUOTED:]
