"""Base class that tracks lexical scopes and records name definitions and uses for the language
server.
"""

import re
from typing import Any

from planc.syntax import nodes as n
from planc.tools.lsp.name_index import (
    Alias,
    Declared,
    Local,
    LocalName,
    Member,
    NameIndex,
    Occurrence,
    Owner,
    Target,
)

Scope = dict[str, Local]


class ScopeRecorder:
    """Records the names of one chunk. `scopes` lists the enclosing blocks, innermost last."""

    def __init__(self, names: NameIndex, text: str) -> None:
        self.names = names
        self.text = text
        self.scopes: list[Scope] = []
        self.ends: list[int] = []
        self.service: Owner | None = None
        """The service that port and parameter names refer to."""
        self.words: tuple[str, ...] = ()
        self.workloads: tuple[Owner, ...] = ()

    def add(self, start: int, end: int, name: str, target: Target, defines: bool = False) -> None:
        self.names.occurrences.append(Occurrence(start, end, name, target, defines))

    def name(self, node: n.Name, target: Target, defines: bool = False) -> None:
        self.add(node.span.start, node.span.end, node.id, target, defines)

    def local(self, node: n.Name, kind: str, whole: Any, first: int | None = None) -> None:
        """Define a name that is visible until the end of the innermost block."""
        if isinstance(node, n.Unpacking):
            for part in node.parts:
                self.local(part, kind, whole, first)
            return
        start = node.span.start
        self.scopes[-1].setdefault(node.id, Local(kind, start))
        if self.scopes[-1][node.id].start == start:
            known_from = node.span.end if first is None else first
            self.names.locals[start] = LocalName(
                node.id, kind, start, whole, known_from, self.ends[-1]
            )
        self.name(node, Local(kind, start), True)

    def member(self, owner: n.Name, group: str, node: n.Name) -> None:
        self.names.members.setdefault((owner.id, group, node.id), node.span.start)
        self.name(node, Member((Declared(owner.id),), group, node.id), True)

    def find(self, name: str) -> Local | None:
        return next((scope[name] for scope in reversed(self.scopes) if name in scope), None)

    def declared(self, node: n.Node, kind: str = "") -> Owner | None:
        """Record a reference to a declaration, which can be qualified as `library.name`."""
        if isinstance(node, n.Attribute) and isinstance(node.value, n.Name):
            self.name(node.value, Alias(node.value.id))
            target = Declared(f"{node.value.id}.{node.name}", kind)
            self.add(node.span.end - len(node.name), node.span.end, node.name, target)
            return target
        if not isinstance(node, n.Name):
            return None
        if not kind and (found := self.find(node.id)):
            self.name(node, found)
            return found
        alias, dot, inner = node.id.partition(".")
        if dot:
            start, end = node.span.start, node.span.end
            self.add(start, start + len(alias), alias, Alias(alias))
            self.add(end - len(inner), end, inner, Declared(node.id, kind))
        else:
            self.name(node, Declared(node.id, kind))
        return Declared(node.id, kind)

    def search(self, word: str, pattern: str, start: int, end: int) -> int | None:
        """Find the offset of a word that has no span in the syntax tree."""
        found = re.compile(pattern.format(re.escape(word))).search(self.text, start, end)
        return found.start(1) if found else None

    # --- blocks ---------------------------------------------------------------------------------

    def open(self, end: int) -> None:
        self.scopes.append({})
        self.ends.append(end)

    def close(self) -> None:
        self.scopes.pop()
        self.ends.pop()
