"""The names in a generated plan that uses a stack."""

from collections.abc import Collection, Iterable

from planc.vocabulary.keywords import TARGET_WORDS
from planc_formats.compose.stack import Stack, plan_name

_PARAMETERS = {"id", "n", "result", "sent", "token"}
"""A service with such a name would hide a variable of the generated lookups."""


class StackNames:
    """Qualifies the services where they need it, and hands out names that nothing else has."""

    def __init__(self, stack: Stack) -> None:
        self._taken = set(map(plan_name, stack.services))
        self._alias = self.unique("stack") if self._taken & (TARGET_WORDS | _PARAMETERS) else ""

    def aliased(self, use: str) -> str:
        return f"{use} as {self._alias}" if self._alias else use

    def group(self, service: str) -> str:
        return f"{self._alias}.{plan_name(service)}".lstrip(".")

    def groups(self, services: Iterable[str]) -> str:
        return ", ".join(map(self.group, services))

    def is_free(self, name: str) -> bool:
        return name not in self._taken

    def unique(self, name: str) -> str:
        while name in self._taken:
            name += "_"
        self._taken.add(name)
        return name

    def reserve(self, names: Collection[str]) -> bool:
        """Take the names of a library, unless the plan has one of them. Return whether it did."""
        if is_free := self._taken.isdisjoint(names):
            self._taken.update(names)
        return is_free
