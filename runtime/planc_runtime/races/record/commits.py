"""A reader of reported statements, which yields each write once it has been committed."""

from collections import defaultdict
from collections.abc import Sequence

from planc_runtime.interfaces.sql_statements import SqlStatement


class Commits:
    def __init__(self) -> None:
        self._count = 0
        self._open: dict[str, list[SqlStatement]] = defaultdict(list)

    @property
    def uncommitted(self) -> list[SqlStatement]:
        return [*writes for writes in self._open.values()]

    def made_by(self, statement: SqlStatement) -> list[SqlStatement]:
        """Read the next statement, and return the writes that it commits."""
        writes = self._open[statement.connection]
        if statement.undoes:
            del writes[-statement.undoes :]
        if statement.changes:
            writes.append(statement)
        return self._open.pop(statement.connection) if statement.commits else []

    def new_in(self, statements: Sequence[SqlStatement]) -> list[SqlStatement]:
        """Read what a growing record has gained since the last call."""
        new, self._count = statements[self._count :], len(statements)
        return [*self.made_by(each) for each in new]
