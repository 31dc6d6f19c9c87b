"""The nodes of a Compose file, which know their location, and their conversion from PyYAML's.

PyYAML parses and composes. Its constructor is not used, because it drops the locations, resolves
scalars as YAML 1.1 (`no`, `22:22`) and accepts duplicate keys. ruamel.yaml has none of these flaws,
but it rejects a tab after a key or a value, which Compose accepts.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Any

import yaml
from yaml.composer import Composer, ComposerError
from yaml.resolver import BaseResolver

from planc_formats.compose.problems import ComposeError, Location, Problem

MAX_NODES = 200_000
MAX_CHARACTERS = 16 * 2**20
MAX_DEPTH = 50

_LOADER = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
_TOO_DEEP = f"the values are nested more than {MAX_DEPTH} levels deep"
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
        converter = _Converter(path)
        return [converter.node(each, 0) for each in _Composer(text).documents()]
    except RecursionError:
        problem = Problem("compose-limit", Location(path), _TOO_DEEP, "remove the nesting")
        raise ComposeError(problem) from None
    except yaml.YAMLError as error:
        mark = getattr(error, "problem_mark", None)
        offset = min(mark.index if mark else getattr(error, "position", 0), len(text.rstrip()))
        line, start = text.count("\n", 0, offset) + 1, text.rfind("\n", 0, offset) + 1
        reason = getattr(error, "problem", None) or getattr(error, "reason", "it cannot be read")
        help = "check the indentation, and quote a value that contains `: ` or `#`"
        if isinstance(error, ComposerError):
            help = "define the anchor, as in `&name`, above its first use"
        elif "\t" in text[start : offset + 1]:
            help = "indent with spaces, not with tabs"
        location = Location(path, line, offset - start + 1, offset)
        message = f"this is not valid YAML: {reason}"
        raise ComposeError(Problem("compose-syntax", location, message, help)) from None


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


class _Composer(Composer, BaseResolver):
    """The composer in Python on the parser in C. The composer in C crashes on deep nesting."""

    def __init__(self, text: str) -> None:
        Composer.__init__(self)
        BaseResolver.__init__(self)
        parser: Any = _LOADER(text)
        self.check_event, self.peek_event = parser.check_event, parser.peek_event
        self.get_event = parser.get_event

    def documents(self) -> Iterator[yaml.Node]:
        """Unlike in `compose_all`, a document sees the anchors of earlier ones, as in Compose."""
        while (event := self.peek_event()) is not None:
            if isinstance(event, yaml.NodeEvent):
                yield self.compose_node(None, None)
            else:
                self.get_event()

    def resolve(self, kind: Any, value: Any, implicit: Any) -> str:
        """Return no tag for a node that is written without one, and leave its type to `_scalar`."""
        return ""

    def compose_node(self, parent: Any, index: Any) -> Any:
        if not self.check_event(yaml.AliasEvent):
            # YAML and Compose let an anchor be defined again, but PyYAML does not.
            self.anchors.pop(self.peek_event().anchor, None)
        return super().compose_node(parent, index)


class _Converter:
    """It visits a node once for each alias, so its limits bound the expansion and end a cycle."""

    def __init__(self, path: str) -> None:
        self.path = path
        self.nodes = self.characters = 0

    def location(self, node: yaml.Node) -> Location:
        start, end = node.start_mark, node.end_mark
        is_word = isinstance(node, yaml.ScalarNode) and end.line == start.line
        width = end.index - start.index if is_word else 0
        return Location(self.path, start.line + 1, start.column + 1, start.index, width)

    def error(self, node: yaml.Node, message: str, help: str, name: str = "syntax") -> ComposeError:
        return ComposeError(Problem(f"compose-{name}", self.location(node), message, help))

    def node(self, node: yaml.Node, depth: int) -> Node:
        self.nodes += 1
        self.characters += len(node.value)
        if self.nodes > MAX_NODES or self.characters > MAX_CHARACTERS:
            limit = f"{MAX_NODES:,} values or {MAX_CHARACTERS // 2**20} MiB"
            message = f"with its aliases expanded, the file has more than {limit}"
            raise self.error(node, message, "use fewer nested aliases", "limit")
        if depth > MAX_DEPTH:
            help = "remove the nesting, or an alias inside its own anchor"
            raise self.error(node, _TOO_DEEP, help, "limit")
        tag = node.tag if node.tag in ("!reset", "!override") else ""
        return Node(self.value(node, depth), self.location(node), tag)

    def value(self, node: yaml.Node, depth: int) -> Any:
        if isinstance(node, yaml.ScalarNode):
            tag = node.tag.removeprefix(_STANDARD)
            typed = tag in ("int", "float", "bool", "null")
            plain = not node.style and tag in ("", "!reset", "!override")
            return _scalar(node.value) if plain or typed else node.value
        if isinstance(node, yaml.SequenceNode):
            return [self.node(item, depth + 1) for item in node.value]
        return self.mapping(node, depth)

    def mapping(self, node: yaml.Node, depth: int) -> dict[str, Node]:
        own: dict[str, Node] = {}
        inherited: dict[str, Node] = {}
        for key, value in node.value:
            if not isinstance(key, yaml.ScalarNode):
                raise self.error(key, "a key must be a word", "quote a value that starts with `{`")
            name, item = key.value, self.node(value, depth + 1)
            location = self.node(key, depth + 1).location
            if name == "<<" and not key.style:
                for source in item.value if isinstance(item.value, list) else [item]:
                    if not isinstance(source.value, dict):
                        raise self.error(key, "`<<` merges only mappings", "write `<<: *anchor`")
                    inherited |= {k: v for k, v in source.value.items() if k not in inherited}
            elif name in own:
                message = f"`{name}` is already set in line {own[name].location.line}"
                raise self.error(key, message, "combine the two entries")
            else:
                own[name] = replace(item, location=location)
        return inherited | own
