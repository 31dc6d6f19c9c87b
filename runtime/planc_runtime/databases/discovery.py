"""The search for the databases of some nodes: servers with their logins, and SQLite files."""

from abc import ABC, abstractmethod
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Any

from planc_host.program_lookup import install_extra
from planc_runtime.backend_support.node_inspector import FoundFile
from planc_runtime.clients.credentials import logins_of
from planc_runtime.databases.servers import (
    Host,
    Login,
    RefusedLogin,
    Server,
    Unreadable,
    candidates,
)

_MAX_FILES = 20
"""The SQLite files of one service that are read."""
_MAX_QUOTED = 160


class Discovery[T](ABC):
    """`T` is the reader of one database. `nodes` has the replicas of each service."""

    def __init__(self, nodes: Mapping[str, Sequence[Any]]) -> None:
        self._hosts = {
            name: [Host(name, e) for e in group] for name, group in nodes.items() if group
        }
        self._notes: dict[object, str] = {}
        """A sentence for each database that cannot be read, with the fix."""
        self._known: dict[object, Host] = {}
        self._refused: list[tuple[Server, Login]] = []
        logins = logins_of(each for group in nodes.values() for each in group)
        self._servers = list(candidates([group[0] for group in self._hosts.values()], logins))

    @abstractmethod
    def _databases_of(self, server: Server, login: Login) -> Mapping[str, T]:
        """Return the databases that a login sees. Raises Unreadable, or ImportError."""

    @abstractmethod
    def _database_in(self, host: Host, path: str) -> T: ...

    @abstractmethod
    def _adopt(self, database: T, host: Host) -> None:
        """Read a new database, and keep it. Raises Unreadable."""

    def _logins(self, server: Server) -> list[Login]:
        return server.logins()

    def _files(self, host: Host) -> list[FoundFile]:
        return host.inspector.sqlite_files(
            [*host.named_files, *host.configured_files, *host.folders]
        )

    def discover(self) -> bool:
        """Add the databases that are not known yet, and return whether there were any."""
        count = len(self._known)
        self._servers = [each for each in self._servers if self._open(each)]
        for group in self._hosts.values():
            self._find_files(group)
        return len(self._known) > count

    def _open(self, ports: Sequence[Server]) -> bool:
        """Add the databases of a server, and return whether it can be read."""
        product, host = ports[0].product, ports[0].host
        subject = f"the {product.title} server of {host.service}"
        errors: list[Unreadable] = []
        for server in ports:
            has_login = False
            # Each login may see other databases.
            for login in (e for e in self._logins(server) if (server, e) not in self._refused):
                try:
                    for name, each in self._databases_of(server, login).items():
                        self._add((host.service, server.port, name), each, host)
                    has_login = True
                except ImportError:
                    fix = f"run `{install_extra(product.extra)}`"
                    errors.append(Unreadable("its driver is missing", fix))
                except Unreadable as refusal:
                    errors.append(refusal)
                    if not isinstance(refusal, RefusedLogin):
                        break
                    self._refused.append((server, login))
            if has_login:
                return True
        if not errors or host in self._known.values():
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
            first, *others = map(self._files, group)
            for file in (each for each in first[:_MAX_FILES] if each.identity not in self._known):
                if all(file in each for each in others):
                    self._add(file.identity, self._database_in(host, file.path), host)
                else:
                    self._notes[file.identity] = (
                        f"{file.path} of {host.service} was not read, because each replica has "
                        "its own: put it into a named volume, or run one replica"
                    )

    def _add(self, identity: object, database: T, host: Host) -> None:
        if identity in self._known:
            return
        try:
            self._adopt(database, host)
        except Unreadable as error:
            subject = f"a database of {host.service}"
            self._notes[identity] = f"{subject} was not read ({_quoted(error)}): {error.fix}"
            return
        # Another login may have failed.
        self._notes.pop(identity, None)
        self._known[identity] = host


def _quoted(error: Exception) -> str:
    return str(error).partition("\n")[0][-_MAX_QUOTED:]
