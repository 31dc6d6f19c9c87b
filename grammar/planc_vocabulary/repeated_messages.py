"""List type for repeated messages, on which a plan can select one field of every element."""

from typing import Any


class Repeated(list[Any]):
    __slots__ = ()

    def field(self, name: str) -> list[Any]:
        """Return a field of every message. Repeated fields are concatenated."""
        found: list[Any] = []
        for message in self:
            value = message.get(name) if isinstance(message, dict) else None
            found += value if isinstance(value, list) else [value]
        return Repeated(found) if all(isinstance(v, dict | None) for v in found) else found
