"""Expansion of the short syntax of a service to the long syntax, with absolute paths.

It runs on each file before the files are merged, so merging needs to know only one form, and a
path keeps referring to the directory that it was written for.
"""

import os
import posixpath
import re
from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import Any

from planc_formats.compose import values
from planc_formats.compose.problems import ComposeError
from planc_formats.compose.yaml_tree import Node

REMOTE = re.compile(r"[a-z-]+://|git@|github\.com/|service:")
"""The start of a build context that is not a directory."""
MAX_PORT_RANGE = 20_000
_PORT = re.compile(
    r"(?:(?:(?P<ip>\[[^\]]*\]|.*):)?(?P<published>\d{0,5}(?:-\d{1,5})?):)?"
    r"(?P<first>\d{1,5})(?:-(?P<last>\d{1,5}))?(?:/(?P<protocol>tcp|udp|sctp))?",
    re.ASCII | re.IGNORECASE,
)


class LongForm:
    """`folder` is the base of relative paths. `report` receives the error of an invalid part."""

    def __init__(self, folder: str, home: str, report: Callable[[ComposeError], None]) -> None:
        self.folder = folder
        self.home = home
        self.report = report
        self.rules: dict[str, Callable[[Node], Any]] = {
            **dict.fromkeys(("environment", "labels", "sysctls"), self.pairs),
            **dict.fromkeys(("secrets", "configs"), self.each(self.file_reference)),
            "build": self.build,
            "depends_on": self.dependencies,
            "env_file": lambda node: self.each(self.env_file)(as_list(node)),
            "extra_hosts": self.hosts,
            "healthcheck": self.healthcheck,
            "networks": lambda node: self.names(node, None),
            "ports": self.each(self.ports),
            "tmpfs": lambda node: as_list(node).value,
            "ulimits": self.ulimits,
            "volumes": self.each(self.volume),
        }

    def service(self, node: Node) -> Node:
        return replace(node, value=self.entries(node, self.rules))

    def resource(self, node: Node) -> Node:
        """Expand a top-level secret or config."""
        return replace(node, value=self.entries(node, {"file": self.path}))

    def entries(self, node: Node, rules: dict[str, Callable[[Node], Any]]) -> dict[str, Node]:
        expanded = {}
        for key, item in values.mapping(node).items():
            if key not in rules or item.value is None or item.tag == "!reset":
                expanded[key] = item
                continue
            try:
                value = item.holding(rules[key](item))
                # Messages quote a path as it is written.
                source = (
                    replace(item, tag="").spelling()
                    if isinstance(value.value, str)
                    else value.source
                )
                expanded[key] = replace(value, tag=item.tag, source=source)
            except ComposeError as error:
                self.report(error)
        return expanded

    def each(self, rule: Callable[[Node], Iterator[Any]]) -> Callable[[Node], list[Node]]:
        def expand(node: Node) -> list[Node]:
            found: list[Node] = []
            for item in values.items(node):
                try:
                    found += map(item.holding, rule(item) if item.tag != "!reset" else ())
                    if len(found) > 2 * MAX_PORT_RANGE:
                        raise node.error("the list is too long", "shorten it", "compose-limit")
                except ComposeError as error:
                    self.report(error)
                    if error.problem.name == "compose-limit":
                        break
            return found

        return expand

    def path(self, node: Node) -> str:
        written = values.text(node)
        if written == "~" or written.startswith("~/"):
            written = self.home + written[1:]
        return os.path.normpath(os.path.join(self.folder, written))

    # --- mappings that may be written as lists ----------------------------------------------------

    def pairs(self, node: Node) -> dict[str, Node]:
        if not isinstance(node.value, list):
            return values.mapping(node)
        found = {}
        for item in node.value:
            name, equals, value = values.text(item).partition("=")
            if name:
                found[name] = replace(item.holding(value if equals else None), tag=item.tag)
        return found

    def names(self, node: Node, default: Any) -> dict[str, Node]:
        if isinstance(node.value, list):
            return {values.text(item): item.holding(default) for item in node.value}
        return values.mapping(node)

    def dependencies(self, node: Node) -> dict[str, Node]:
        return self.names(node, {"condition": "service_started", "required": True})

    def hosts(self, node: Node) -> list[Node]:
        if isinstance(node.value, dict):
            pairs = [
                (name, values.text(address), address)
                for name, item in node.value.items()
                for address in as_list(item).value
            ]
        else:
            pairs = []
            for item in values.items(node):
                written = values.text(item)
                name, _, address = written.partition("=" if "=" in written else ":")
                if not address and not item.provisional:
                    raise item.expected("`HOST=ADDRESS`")
                pairs.append((name, address, item))
        return [item.holding(f"{name}={address.strip('[]')}") for name, address, item in pairs]

    def ulimits(self, node: Node) -> dict[str, Node]:
        return {
            name: item
            if isinstance(item.value, dict) or item.tag == "!reset"
            else item.holding({"soft": item, "hard": item})
            for name, item in values.mapping(node).items()
        }

    # --- settings with a short form ---------------------------------------------------------------

    def build(self, node: Node) -> dict[str, Node]:
        rules: dict[str, Callable[[Node], Any]] = {
            "context": self.context,
            "args": self.pairs,
            "labels": self.pairs,
            "extra_hosts": self.hosts,
            "secrets": self.each(self.file_reference),
            "additional_contexts": lambda item: {
                name: each.holding(self.context(each)) for name, each in self.pairs(item).items()
            },
        }
        short = not isinstance(node.value, dict)
        return self.entries(
            node.holding({"context": replace(node, tag="")}) if short else node, rules
        )

    def context(self, node: Node) -> str:
        return values.text(node) if REMOTE.match(values.text(node)) else self.path(node)

    def healthcheck(self, node: Node) -> dict[str, Node]:
        def test(item: Node) -> Any:
            return item.value if isinstance(item.value, list) else ["CMD-SHELL", values.text(item)]

        return self.entries(node, {"test": test})

    def env_file(self, node: Node) -> Iterator[Any]:
        long = node if isinstance(node.value, dict) else node.holding({"path": node})
        yield self.entries(long, {"path": self.path})

    def file_reference(self, node: Node) -> Iterator[Any]:
        yield node if isinstance(node.value, dict) else {"source": node}

    def ports(self, node: Node) -> Iterator[Any]:
        if isinstance(node.value, dict):
            yield node
            return
        match = _PORT.fullmatch(values.text(node))
        first, last = (
            (int(match["first"]), int(match["last"] or match["first"])) if match else (0, 0)
        )
        if match is None or not 0 < first <= last < 65536 or last - first >= MAX_PORT_RANGE:
            raise node.expected("a port such as `8080:80`, `80` or `53/udp`")
        published = match["published"] or ""
        for target in range(first, last + 1):
            port = {"target": target, "protocol": (match["protocol"] or "tcp").lower()}
            if published:
                start = int(published.partition("-")[0] or 0)
                port["published"] = published if first == last else str(start + target - first)
            if match["ip"]:
                port["host_ip"] = match["ip"].strip("[]")
            yield port

    def volume(self, node: Node) -> Iterator[Any]:
        if isinstance(node.value, dict):
            kind = node.get("type")
            yield self.entries(node, {"source": self.path} if kind and kind.value == "bind" else {})
            return
        parts = values.text(node).split(":")
        if len(parts) > 3 or not all(parts):
            raise node.expected("a volume such as `data:/var/lib/data` or `./conf:/etc/conf:ro`")
        if len(parts) == 1:
            yield {"type": "volume", "target": posixpath.normpath(parts[0])}
            return
        source, target, options = parts[0], parts[1], "".join(parts[2:]).split(",")
        mount: dict[str, Any] = {"target": posixpath.normpath(target)}
        if source[0] in "./~":
            mount |= {"type": "bind", "source": self.path(node.holding(source))}
        else:
            mount |= {"type": "volume", "source": source}
            mount |= {"volume": {"nocopy": True}} if "nocopy" in options else {}
        access = [option for option in options if option in ("ro", "rw")]
        yield mount | ({"read_only": True} if access[-1:] == ["ro"] else {})


def as_list(node: Node) -> Node:
    """Return a list for a value that may be one item."""
    return node if isinstance(node.value, list) else replace(node, value=[replace(node, tag="")])
