"""Parser that turns YAML 1.2 into a tree whose nodes know their location.

PyYAML supplies the events. Its own composer is not used, because it resolves scalars as YAML 1.1
(`no`, `22:22`), accepts duplicate keys and does not bound the expansion of aliases.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Any

import yaml

from planc_formats.optional.compose.problems import ComposeError, Location, Problem

MAX_NODES = 200_000
MAX_CHARACTERS = 16 * 2**20
MAX_DEPTH = 50

_LOADER = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
_STANDARD = "tag:yaml.org,2002:"
_CONSTANTS = {
    **dict.fromkeys(("", "~", "null", "Null", "NULL")),
    **dict.fromkeys(("true", "True", "TRUE"), True),
    **dict.fromkeys(("false", "False", "FALSE"), False),
}
_INTEGER = re.compile(r"[-+]?(0[xX][0-9a-fA-F]{1,16}|0[oO]?[0-7]{1,21}|0[bB][01]{1,64}|\d{1,19})")
_FLOAT = re.compile(r"[-+]?(\.\d+|\d+(\.\d*)?)([eE][-+]?\d{1,2})?")


@dataclass(frozen=True, slots=True)
class Node:
    """A scalar, a list of nodes, or a dict of nodes."""

    value: Any
    location: Location
    """The location of its key if it has one."""
    tag: str = ""
    """`!reset`, `!override`, or empty."""
    source: str | None = None
    """The text before interpolation, if that changed it."""
    provisional: bool = False
    """True if it uses a variable that is not set yet."""

    def holding(self, value: Any) -> Node:
        """Return a node with this location for a value that is derived from this one."""
        if isinstance(value, Node):
            return value
        if isinstance(value, dict):
            value = {key: self.holding(item) for key, item in value.items()}
        elif isinstance(value, list):
            value = [self.holding(item) for item in value]
        return Node(value, self.location, "", self.source, self.provisional)

    def get(self, key: str) -> Node | None:
        """Return the entry of a mapping, unless it is missing or null."""
        found = self.value.get(key) if isinstance(self.value, dict) else None
        return None if found is None or found.value is None else found

    def spelling(self) -> Any:
        """Return the plain data as it is written, before interpolation."""
        if self.tag:
            return {self.tag: replace(self, tag="").spelling()}
        if self.source is not None:
            return self.source
        if isinstance(self.value, dict):
            return {key: item.spelling() for key, item in self.value.items()}
        if isinstance(self.value, list):
            return [item.spelling() for item in self.value]
        return self.value

    def quoted(self) -> str:
        """Describe the value for a message."""
        if self.source is None and isinstance(self.value, dict | list):
            return "a mapping" if isinstance(self.value, dict) else "a list"
        return "nothing" if self.value is None else f"`{str(self.spelling())[:60]}`"

    def error(self, message: str, help: str = "", name: str = "compose-value") -> ComposeError:
        problem = Problem(name, self.location, message, help)
        return ComposeError(problem, provisional=self.provisional)

    def expected(self, what: str, help: str = "") -> ComposeError:
        return self.error(f"expected {what}, found {self.quoted()}", help or f"write {what}")


def parse(text: str, path: str) -> list[Node]:
    """Return the documents of a file."""
    try:
        return list(_Composer(text, path).documents())
    except yaml.YAMLError as error:
        mark = getattr(error, "problem_mark", None)
        offset = min(mark.index if mark else getattr(error, "position", 0), len(text.rstrip()))
        line, start = text.count("\n", 0, offset) + 1, text.rfind("\n", 0, offset) + 1
        reason = getattr(error, "problem", None) or getattr(error, "reason", "it cannot be read")
        has_tab = "\t" in text[start : offset + 1]
        raise ComposeError(
            Problem(
                "compose-syntax",
                Location(path, line, offset - start + 1, offset),
                f"this is not valid YAML: {reason}",
                "indent with spaces, not with tabs"
                if has_tab
                else "check the indentation, and quote a value that contains `: ` or `#`",
            )
        ) from None


def _scalar(text: str) -> Any:
    """Resolve a plain scalar as Compose does: the core schema, `1_000` and the octal `0644`."""
    if text in _CONSTANTS:
        return _CONSTANTS[text]
    digits = text if text[0] == "_" else text.replace("_", "")
    if not digits.isascii() or len(digits) > 300:
        return text
    if _INTEGER.fullmatch(digits):
        if re.fullmatch(r"[-+]?0[0-7]+", digits):
            return int(digits, 8)
        return float(digits) if re.fullmatch(r"[-+]?0\d+", digits) else int(digits, 0)
    return float(digits) if _FLOAT.fullmatch(digits) else text


class _Composer:
    def __init__(self, text: str, path: str) -> None:
        self.path = path
        self.events: Iterator[Any] = yaml.parse(text, Loader=_LOADER)
        self.anchors: dict[str, tuple[Node, int, int, int]] = {}
        """Each anchor's node, with its number of nodes and characters and its height."""
        self.nodes = self.characters = self.deepest = 0

    def documents(self) -> Iterator[Node]:
        for event in self.events:
            if isinstance(event, yaml.NodeEvent):
                yield self.node(event, 0)

    def location(self, event: Any) -> Location:
        start, end = event.start_mark, event.end_mark
        width = end.index - start.index if end.line == start.line else 0
        return Location(self.path, start.line + 1, start.column + 1, start.index, width)

    def error(self, event: Any, message: str, help: str, name: str = "syntax") -> ComposeError:
        return ComposeError(Problem(f"compose-{name}", self.location(event), message, help))

    def count(self, event: Any, nodes: int, characters: int, depth: int) -> None:
        self.nodes += nodes
        self.characters += characters
        self.deepest = max(self.deepest, depth)
        if self.nodes > MAX_NODES or self.characters > MAX_CHARACTERS:
            limit = f"{MAX_NODES:,} values or {MAX_CHARACTERS // 2**20} MiB"
            message = f"with its aliases expanded, the file has more than {limit}"
            raise self.error(event, message, "use fewer nested aliases", "limit")
        if depth > MAX_DEPTH:
            message = f"the values are nested more than {MAX_DEPTH} levels deep"
            raise self.error(event, message, "remove the nesting", "limit")

    def node(self, event: Any, depth: int) -> Node:
        if isinstance(event, yaml.AliasEvent):
            if event.anchor not in self.anchors:
                message = f"the anchor `{event.anchor}` is not complete before this line"
                raise self.error(event, message, f"define `&{event.anchor}` above its first use")
            node, nodes, characters, height = self.anchors[event.anchor]
            self.count(event, nodes, characters, depth + height)
            return node
        nodes, characters, deepest = self.nodes, self.characters, self.deepest
        self.deepest = depth
        self.count(event, 1, len(getattr(event, "value", "")), depth)
        tag = event.tag if event.tag in ("!reset", "!override") else ""
        node = Node(self.value(event, depth), self.location(event), tag)
        if event.anchor:
            size = (self.nodes - nodes, self.characters - characters, self.deepest - depth)
            self.anchors[event.anchor] = (node, *size)
        self.deepest = max(self.deepest, deepest)
        return node

    def value(self, event: Any, depth: int) -> Any:
        if isinstance(event, yaml.ScalarEvent):
            tag = (event.tag or "").removeprefix(_STANDARD)
            typed = tag in ("int", "float", "bool", "null")
            plain = not event.style and tag in ("", "!reset", "!override")
            return _scalar(event.value) if plain or typed else event.value
        if isinstance(event, yaml.SequenceStartEvent):
            return [self.node(item, depth + 1) for item in self.children()]
        return self.mapping(depth)

    def children(self) -> Iterator[Any]:
        for event in self.events:
            if isinstance(event, yaml.CollectionEndEvent):
                return
            yield event

    def mapping(self, depth: int) -> dict[str, Node]:
        own: dict[str, Node] = {}
        inherited: dict[str, Node] = {}
        for event in self.children():
            key = self.node(event, depth + 1)
            item = self.node(next(self.events), depth + 1)
            if isinstance(key.value, dict | list):
                raise self.error(
                    event, "a key must be a word", "quote a value that starts with `{`"
                )
            name = str(getattr(event, "value", key.value))
            if name == "<<" and not getattr(event, "style", None):
                for source in item.value if isinstance(item.value, list) else [item]:
                    if not isinstance(source.value, dict):
                        raise self.error(event, "`<<` merges only mappings", "write `<<: *anchor`")
                    inherited |= {k: v for k, v in source.value.items() if k not in inherited}
            elif name in own:
                message = f"`{name}` is already set in line {own[name].location.line}"
                raise self.error(event, message, "combine the two entries")
            else:
                own[name] = replace(item, location=key.location)
        return inherited | own
