"""Substitution of `$NAME` and `${NAME...}` in the values of Compose files and env files."""

import re
from collections.abc import Callable
from dataclasses import dataclass, field, replace

from planc_formats.compose.yaml_tree import Node

Lookup = Callable[[str], str | None]

MAX_NESTING = 20
MAX_LENGTH = 2**20
_NAME = "[A-Za-z_][A-Za-z0-9_]*"
_REFERENCE = re.compile(rf"\$(?:(\$)|({_NAME})|\{{(?:({_NAME})(\}}|:?[-+?]))?)")
_ESCAPE_HELP = "write `${NAME}` or `${NAME:-default}`, or `$$` for a literal `$`"


class BadTemplate(Exception):
    def __init__(self, message: str, help: str) -> None:
        super().__init__(message)
        self.help = help


@dataclass(slots=True)
class Interpolator:
    lookup: Lookup
    provisional: bool = False
    """True if more variables may be set later, so that a required one may be missing."""
    unset: list[str] = field(default_factory=list)
    """The variables that were replaced with nothing, once for each use."""

    def tree(self, node: Node, on_unset: Callable[[str, Node], None]) -> Node:
        """Interpolate all values below a node. Keys are not interpolated."""
        if isinstance(node.value, dict):
            return replace(node, value={k: self.tree(v, on_unset) for k, v in node.value.items()})
        if isinstance(node.value, list):
            return replace(node, value=[self.tree(item, on_unset) for item in node.value])
        if not isinstance(node.value, str) or "$" not in node.value:
            return node
        self.unset.clear()
        try:
            value = self.text(node.value)
        except BadTemplate as error:
            raise node.error(str(error), error.help, "compose-variable") from None
        for name in self.unset:
            on_unset(name, node)
        provisional = self.provisional and bool(self.unset)
        return replace(node, value=value, source=node.value, provisional=provisional)

    def text(self, template: str, depth: int = 0) -> str:
        """Raises BadTemplate."""
        if depth > MAX_NESTING:
            message = f"variables are nested more than {MAX_NESTING} levels deep"
            raise BadTemplate(message, "use fewer nested defaults")
        pieces, position, length = [], 0, 0
        while match := _REFERENCE.search(template, position):
            dollar, bare, name, operator = match.groups()
            pieces.append(template[position : match.start()])
            position = match.end()
            if dollar:
                pieces.append("$")
            elif bare or operator == "}":
                pieces.append(self._value(bare or name))
            elif operator and (end := _closing_brace(template, position)) >= 0:
                pieces.append(self._choice(name, operator, template[position:end], depth))
                position = end + 1
            else:
                raise BadTemplate("`${` does not start a valid variable", _ESCAPE_HELP)
            if (length := length + len(pieces[-1])) > MAX_LENGTH:
                raise BadTemplate("the value expands to more than 1 MiB", "shorten its variables")
        return "".join(pieces) + template[position:]

    def _value(self, name: str) -> str:
        value = self.lookup(name)
        if value is None:
            self.unset.append(name)
        return value or ""

    def _choice(self, name: str, operator: str, argument: str, depth: int) -> str:
        value = self.lookup(name)
        is_set = bool(value) if operator[0] == ":" else value is not None
        if operator[-1] == "+":
            return self.text(argument, depth + 1) if is_set else ""
        if is_set:
            return value or ""
        if operator[-1] == "-":
            return self.text(argument, depth + 1)
        if self.provisional:
            self.unset.append(name)
            return ""
        raise BadTemplate(
            f"the required variable {name} has no value" + (f": {argument}" if argument else ""),
            f"set {name} in the environment, or in the file .env next to the Compose file",
        )


def _closing_brace(template: str, start: int) -> int:
    """Return the position of the brace that ends a variable, or -1."""
    depth, last = 1, -1
    for position in range(start, len(template)):
        character = template[position]
        if character == "\n":
            break
        if character == "}":
            depth, last = depth - 1, position
            if depth == 0:
                break
        depth += character == "{"
    return last
