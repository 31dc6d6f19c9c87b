"""Type for one row of an SQL query result, as test plans read it."""

from collections.abc import Sequence
from typing import Any


class Row(dict[str, Any]):
    """A row that is indexed by column name or by position, because two columns can share a name."""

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


class HexBytes(str):
    """The hexadecimal digits of a binary column, which a comparison can turn back into bytes."""

    __slots__ = ()
