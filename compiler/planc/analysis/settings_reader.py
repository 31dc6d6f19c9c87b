"""Reader of the settings in a declaration's body, which reports duplicate and missing settings."""

import re
from collections.abc import Iterable, Sequence

from planc import model as m
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.names.scope import Scope
from planc.source.span import Span
from planc.syntax import nodes as n

_PYTHON_REFERENCE = re.compile(
    r"[A-Za-z_]\w*(\.[A-Za-z_]\w*)*:[A-Za-z_]\w*(\.[A-Za-z_]\w*)*", re.ASCII
)


class SettingsBlock:
    """The lines of one declaration. `what` names it in messages: "the service `etcd`"."""

    def __init__(self, resolver: ExpressionResolver, what: str, lines: Iterable[n.Node]) -> None:
        self.resolver = resolver
        self.problems = resolver.problems
        self.what = what
        self.lines = tuple(lines)

    @property
    def broken(self) -> bool:
        """Whether a line has a syntax error, so that a setting may be missing."""
        return any(isinstance(line, n.Broken) for line in self.lines)

    def every[Line: n.Node](self, kind: type[Line]) -> list[Line]:
        return [line for line in self.lines if isinstance(line, kind)]

    def only[Line: n.Node](self, kind: type[Line], word: str = "") -> Line | None:
        """Return the only line of a kind, and report duplicates. `word` is its keyword."""
        return self._once(self.every(kind), word or kind.__name__.lower())

    def settings(self, word: str) -> list[n.Setting]:
        return [line for line in self.every(n.Setting) if line.word == word]

    def setting(self, word: str) -> n.Expr | None:
        """Return the argument of the setting `word`, which may occur once."""
        line = self._once(self.settings(word), word)
        return line.arguments[0] if line and line.arguments else None

    def has_flag(self, word: str) -> bool:
        """Return whether a setting without an argument is present."""
        return self._once(self.settings(word), word) is not None

    def setting_line(self, word: str) -> n.Setting | None:
        """Return the first line of a setting, as the location of a diagnostic."""
        return next(iter(self.settings(word)), None)

    def ids_of(self, word: str) -> list[n.Name]:
        """Return the names in all lines of the form `word a, b`."""
        return [*line.ids for line in self.every(n.Ids) if line.word == word]

    def ids(self, word: str) -> list[n.Name]:
        """Return the names in all lines of the form `word a, b`, and report duplicates."""
        found = self.ids_of(word)
        self.unique(found, f"`{word}` lists")
        return found

    def _once[Line: n.Node](self, lines: Sequence[Line], word: str) -> Line | None:
        for duplicate in lines[1:]:
            self.problems.report(
                "duplicate-setting",
                duplicate.span,
                f"{self.what} sets `{word.replace('_', ' ')}` twice",
                first=lines[0].span,
            )
        return lines[0] if lines else None

    def unique(self, names: Iterable[n.Name], what: str) -> None:
        """Report duplicate names."""
        seen: dict[str, Span] = {}
        for name in names:
            if name.id in seen:
                self.problems.report(
                    "duplicate-name",
                    name.span,
                    f"{what} `{name.id}` twice",
                    first=seen[name.id],
                )
            seen.setdefault(name.id, name.span)

    def pairs(
        self, word: str, lines: list[n.Setting], scope: Scope
    ) -> tuple[tuple[str, m.Expression], ...]:
        """Resolve lines such as `env NAME = TEXT`, and report duplicate names."""
        names = [name for line in lines if isinstance(name := line.arguments[0], n.Name)]
        self.unique(names, f"{self.what} sets `{word}`")
        return tuple(
            (name.id, self.resolver.inserted(line.arguments[1], scope))
            for name, line in zip(names, lines, strict=True)
        )

    def missing(self, name: str, span: Span, message: str, help: str) -> None:
        """Report a missing setting, unless a line with a syntax error may contain it."""
        if not self.broken:
            self.problems.report(name, span, message, help=help)

    def python(self, node: n.Expr, what: str) -> str:
        """Validate a reference such as "package.module:name" without importing it."""
        text = self.resolver.plain(node, what)
        if text and not _PYTHON_REFERENCE.fullmatch(text):
            self.problems.report(
                "bad-python-reference",
                node.span,
                f"`{text[:60]}` is not a valid Python reference",
                help=f'write "{_suggest_reference(text) or "package.module:name"}"',
            )
        return text


def _suggest_reference(text: str) -> str:
    """Suggest a reference for a file path or a bare module name. Return "" if there is none."""
    dotted = text.replace("\\", "/").lstrip("./").replace("/", ".")
    module, _, name = dotted.replace("::", ":").partition(":")
    found = f"{module.removesuffix('.py')}:{name.removesuffix('()') or 'name'}"
    return found if _PYTHON_REFERENCE.fullmatch(found) else ""
