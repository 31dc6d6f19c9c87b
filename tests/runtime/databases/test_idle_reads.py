"""A read asks for no table while nothing has been committed."""

from contextlib import nullcontext
from unittest.mock import Mock

from planc_runtime.databases.database import Database
from planc_runtime.databases.tables import RowPool, Table, unpacked

TABLE = Table("", "jars", (), ())


class Jars(Database):
    errors = ()

    def __init__(self):
        super().__init__(Mock(), "shop", RowPool(), Mock())
        self.rows, self.scans, self.after_scan = ["a"], 0, []

    def _commit_mark(self):
        return len(self.rows)

    def _transaction(self, *, writes):
        return nullcontext("version")

    def _stamps(self, tables):
        self.scans += 1
        return [len(self.rows)]

    def _handles(self, tables):
        seen, self.rows, self.after_scan = self.rows, self.rows + self.after_scan, []
        return [seen]

    def _write(self, changes, verify):
        self.removed = [handle for each in changes for handle, _ in each.removed]

    _connect = _row = Mock()
    _ownership_doubt = Mock(return_value=None)
    _catalog, _size = Mock(return_value=[TABLE]), Mock(return_value=(1, 1))

    def count(self):
        return len(unpacked(self.read()[TABLE]))


def test_only_a_commit_or_a_new_connection_causes_a_scan():
    jars = Jars()
    assert (jars.count(), jars.count(), jars.scans) == (1, 1, 1)
    jars.rows.append("b")
    assert (jars.count(), jars.count(), jars.scans) == (2, 2, 2)
    jars.close()
    assert (jars.count(), jars.scans) == (2, 3)


def test_a_restore_scans_only_for_what_was_committed_after_the_last_read():
    jars = Jars()
    first = jars.read()
    jars.rows.append("b")
    jars.read()
    jars.restore(first)
    assert (jars.removed, jars.scans) == (["b"], 2)
    jars.rows.append("c")
    jars.restore(first)
    assert (jars.removed, jars.scans) == (["b", "c"], 3)


def test_a_commit_during_a_read_shows_in_the_next():
    jars = Jars()
    jars.after_scan = ["b"]
    assert (jars.count(), jars.count()) == (1, 2)
