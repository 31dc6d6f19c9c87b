"""Merging of Compose documents and of extended services, in the long syntax."""

import posixpath
from collections.abc import Callable, Hashable
from dataclasses import replace
from typing import Any

from planc_formats.compose.yaml_tree import Node

Path = tuple[str, ...]

_REPLACED = {("command",), ("entrypoint",), ("healthcheck", "test")}
_VARIABLES = {("environment",), ("build", "args")}
"""The mappings in which null is a value: it takes the variable from the environment."""


def _field(node: Node, key: str, default: Any = None) -> str:
    found = node.get(key)
    return str(default if found is None else found.value)


def _port(node: Node) -> Hashable:
    fields = (("host_ip", "0.0.0.0"), ("published", ""), ("target", ""), ("protocol", "tcp"))
    return tuple(_field(node, *each) for each in fields)


def _content(node: Node) -> Hashable:
    """Return a node's value without its locations, and with the variables that it was made of."""
    if isinstance(node.value, dict):
        return frozenset((key, _content(item)) for key, item in node.value.items())
    if isinstance(node.value, list):
        return tuple(map(_content, node.value))
    return node.value, node.source


def _text(node: Node) -> Hashable:
    return str(node.value)


_IDENTITY: dict[str, Callable[[Node], Hashable]] = {
    "ports": _port,
    "volumes": lambda node: posixpath.normpath(_field(node, "target")),
    "secrets": lambda node: _field(node, "target", f"/run/secrets/{_field(node, 'source')}"),
    "configs": lambda node: _field(node, "target", f"/{_field(node, 'source')}"),
    "env_file": lambda node: _field(node, "path"),
    "tmpfs": lambda node: str(node.value).partition(":")[0],
    **dict.fromkeys(
        ("aliases", "cap_add", "cap_drop", "expose", "extra_hosts", "links", "profiles"), _text
    ),
}
"""For each list of unique items, the function that tells which items replace each other."""


def merge(base: Node | None, override: Node, path: Path = ()) -> Node:
    """Merge two values. `path` starts at the document, as in `("services", "api")`."""
    if base is None or override.tag:
        return override
    if isinstance(base.value, dict) and isinstance(override.value, dict):
        merged = dict(base.value)
        for key, item in override.value.items():
            merged[key] = merge(merged.get(key), item, (*path, key))
        return replace(base, value=merged, source=None)
    if path[2:] in _REPLACED:
        return override
    if isinstance(base.value, list) and isinstance(override.value, list):
        known = set(map(_content, base.value))
        added = [item for item in override.value if _content(item) not in known]
        return replace(base, value=base.value + added, source=None)
    return base if override.value is None and path[2:-1] not in _VARIABLES else override


def settle(node: Node, key: str = "") -> Node:
    """Apply `!reset`, drop the tags, and keep the last of the items that replace each other."""
    value = node.value
    if isinstance(value, dict):
        value = {name: settle(item, name) for name, item in value.items() if item.tag != "!reset"}
    elif isinstance(value, list):
        value = [settle(item) for item in value if item.tag != "!reset"]
        if key in _IDENTITY:
            value = list({_IDENTITY[key](item): item for item in value}.values())
    elif not node.tag:
        return node
    return replace(node, value=value, tag="")
