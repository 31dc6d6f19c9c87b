"""SQL driver that reads an SQLite database of a node, even inside a container.

    client tables over sql "planc_libraries.sqlite_copy" {
      connect files node.files, database "/data/app.db"
    }

Each query runs on a fresh private copy. Opening the file itself would take locks, roll back the
journal of a crashed application, and create `-wal` and `-shm` files with the wrong owner.
"""

import sqlite3
from contextlib import closing
from pathlib import Path
from sqlite3 import Error, InterfaceError, OperationalError, ProgrammingError, paramstyle
from tempfile import TemporaryDirectory

from planc_runtime.backend_support.node_inspector import NodeInspector

__all__ = ["Error", "InterfaceError", "OperationalError", "ProgrammingError", "paramstyle"]


class Connection:
    total_changes = 0
    isolation_level = None

    def __init__(self, inspector: NodeInspector, path: str) -> None:
        self._inspector, self._path = inspector, path
        self.stamp: object = None
        self._folder: TemporaryDirectory[str] | None = None
        self._copy: sqlite3.Connection | None = None

    def cursor(self) -> sqlite3.Cursor:
        """Return a cursor on the present state. Earlier cursors may stop working."""
        try:
            stamp, files = self._inspector.copy_database(self._path, self.stamp)
            if files is not None:
                self._open(files)
        except OSError as error:
            self.close()
            raise OperationalError(f"cannot read {self._path}: {error.strerror or error}") from None
        assert self._copy is not None
        self.stamp = stamp
        return self._copy.cursor()

    def rollback(self) -> None:
        """Nothing can be written."""

    def close(self) -> None:
        if self._copy is not None:
            self._copy.close()
        if self._folder is not None:
            self._folder.cleanup()
        self._copy = self._folder = self.stamp = None

    def _open(self, files: dict[str, bytes]) -> None:
        self.close()
        self._folder = TemporaryDirectory(prefix="planc-sqlite-")
        file = Path(self._folder.name, "copy")
        for suffix, content in files.items():
            if content:
                file.with_name(file.name + suffix).write_bytes(content)
        self._copy = sqlite3.connect(file, isolation_level=None, check_same_thread=False)
        self._copy.text_factory = lambda data: data.decode(errors="replace")
        with closing(self._copy.cursor()) as cursor:
            # Generated columns need the JSON functions. This connection defines none of its own.
            for setting in ("synchronous = off", "trusted_schema = on", "query_only = on"):
                cursor.execute(f"pragma {setting}")


def connect(database: str, files: str = "") -> Connection:
    """`database` is the node's own path of the file, and `files` is `node.files`."""
    return Connection(NodeInspector(files), database)
