"""A row of a query, as clients make it and expressions read it."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

NO_COLUMN = "the query has no column"
"""How the error of an operation tells that its plan has misspelt one."""


class Row(dict[str, Any]):
    """A row by the names of its columns, or by their places: two columns may have one name."""

    _cells: Sequence[Any] = ()

    @classmethod
    def of(cls, columns: Sequence[str], cells: Sequence[Any]) -> Row:
        row = cls(zip(columns, cells, strict=True))
        row._cells = cells
        return row

    def __contains__(self, key: object) -> bool:
        return 0 <= key < len(self._cells) if isinstance(key, int) else super().__contains__(key)

    def __getitem__(self, key: Any) -> Any:
        return self._cells[key] if isinstance(key, int) else super().__getitem__(key)
