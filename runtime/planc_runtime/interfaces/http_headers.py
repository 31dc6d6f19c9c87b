"""Mapping type for the headers of a request or a response, as test plans read them."""

from collections.abc import Mapping
from typing import Any


class Headers(dict[str, str]):
    """Headers by lower-case name. Lookups and comparisons ignore the case of a name."""

    def __contains__(self, name: object) -> bool:
        return isinstance(name, str) and super().__contains__(name.lower())

    def __missing__(self, name: str) -> str:
        if name not in self:
            raise KeyError(name)
        return self[name.lower()]

    def get(self, name: str, default: Any = None, /) -> Any:
        return super().get(name.lower(), default)

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, Mapping):
            return NotImplemented
        return len(self) == len(other) and dict(self) == with_lower_names(other)

    def __ne__(self, other: object) -> bool:
        return not self == other


def with_lower_names(record: Mapping[Any, Any]) -> dict[str, Any]:
    """Return a record in the form in which it is compared with headers."""
    return {str(name).lower(): value for name, value in record.items()}
