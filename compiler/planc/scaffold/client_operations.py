"""The operations of a generated client, under distinct names."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field


@dataclass(frozen=True)
class ClientOperations:
    name: str
    group: str
    texts: dict[str, str] = field(default_factory=dict)
    """The text of each operation after its name, by name."""

    def declare(self, name: str, text: str) -> str:
        """Return the name that the operation got."""
        while self.texts.setdefault(name, text) != text:
            name += "_2"
        return name

    def flow(self, name: str, numbers: Sequence[str], steps: Sequence[str], end: str = "") -> str:
        parameters = ", ".join(f"other {each}" for each in numbers)
        return self.declare(name, "\n".join([f"({parameters}) flow {{", *steps, f"}}{end}"]))

    def call(self, name: str, arguments: str) -> str:
        return f"call {self.name}.{name}({arguments}) on {self.group}"
