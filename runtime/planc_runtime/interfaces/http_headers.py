"""Mapping type for the headers of an HTTP response, as test plans read them."""

from __future__ import annotations


class Headers(dict[str, str]):
    """Headers by lower-case name. A lookup ignores the case of the name."""

    def __contains__(self, name: object) -> bool:
        return isinstance(name, str) and super().__contains__(name.lower())

    def __missing__(self, name: str) -> str:
        if name not in self:
            raise KeyError(name)
        return self[name.lower()]
