"""The configurations of a plan: one for each value of the `for` on its header.

The plan is analysed once for each, with the parameter as a `let`. It is therefore a constant in
every declaration, and each configuration has its own declarations and scenarios.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import product
from math import prod

from planc import model as m
from planc.analysis.expressions import constant_folding
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.loading.project_loader import Project
from planc.analysis.names.scope import Scope
from planc.analysis.names.symbol_tables import FileSymbols, Symbol
from planc.analysis.settings_reader import SettingsBlock
from planc.syntax import nodes as n
from planc.syntax.variables import bound_names

_MOST = 64
"""The module has a copy of the whole plan for each configuration."""


@dataclass(frozen=True, slots=True)
class Parameter:
    name: n.Name
    value: m.Expression
    text: str
    """The value as a plan writes it."""


@dataclass(frozen=True, slots=True)
class Configuration:
    parameters: tuple[Parameter, ...]
    suffix: str
    """What sets the keys of its declarations apart."""

    @property
    def label(self) -> str:
        return ", ".join(f"{each.name.id} = {each.text}" for each in self.parameters)

    def symbols(self, resolver: ExpressionResolver, file: FileSymbols) -> Iterator[Symbol]:
        """Yield a `let` for each parameter."""
        for each in self.parameters:
            name, value = each.name, each.value

            def analyse(symbol: Symbol, value: m.Expression = value) -> m.Let:
                return m.Let(span=symbol.span, key=symbol.key, name=symbol.name, value=value)

            yield Symbol(name.id, n.Let(name.span, name, name), file, resolver.problems, analyse)

    def of(self, scenario: m.Scenario) -> m.Scenario:
        """Return a scenario under a title that names this configuration."""
        title, label = scenario.title, f" ({self.label})"
        if isinstance(title, m.Constant):
            title = title.changed(value=f"{title.value}{label}")
        else:
            parts = title.parts if isinstance(title, m.Template) else (title,)
            title = m.Template(span=title.span, type="text", parts=(*parts, label))
        return scenario.changed(title=title, name=scenario.name + label, configuration=self.label)


def configurations(
    resolver: ExpressionResolver, project: Project, header: n.Header, file: FileSymbols
) -> list[Configuration]:
    """Return at least one configuration. `file` has the plan's names without the parameters."""
    names = [*bound_names(loop.name) for loop in header.loops]
    SettingsBlock(resolver, "the plan", ()).unique(names, "the plan has the parameter")
    axes = [_Axis(resolver, project, loop).rows(file) for loop in header.loops]
    if (count := prod(map(len, axes))) > _MOST:
        message = f"the plan has {count} configurations, but at most {_MOST} are allowed"
        help = "list the combinations that matter, as in `for size, tls in [(3, true), (5, false)]`"
        resolver.problems.report("limit-exceeded", header.loops[-1].span, message, help=help)
        axes = [rows[:1] for rows in axes]
    found: dict[str, Configuration] = {}
    for rows in product(*axes):
        parameters = tuple(each for row in rows for each in row)
        suffix = "".join("/" + re.sub(r"\W+", "_", f"{e.name.id} {e.text}") for e in parameters)
        while suffix in found:
            suffix += "_"
        found[suffix] = Configuration(parameters, suffix)
    return list(found.values())


@dataclass(frozen=True, slots=True)
class _Axis:
    """One `for` of the header."""

    resolver: ExpressionResolver
    project: Project
    loop: n.ForEach

    def rows(self, file: FileSymbols) -> list[list[Parameter]]:
        rows: dict[tuple[str, ...], list[Parameter]] = {}
        for value in self.values(file):
            row = list(self.bind(self.loop.name, value))
            if rows.setdefault(tuple(each.text for each in row), row) is not row:
                message = "the plan has this configuration twice"
                self.resolver.problems.report("duplicate-name", value.span, message)
        unknown = self.resolver.placeholder(self.loop.span)
        return [*rows.values()] or [
            [Parameter(e, unknown, "") for e in bound_names(self.loop.name)]
        ]

    def values(self, file: FileSymbols) -> tuple[m.Expression, ...]:
        problems, span = self.resolver.problems, self.loop.values.span
        known = problems.total
        found = self.resolver.names.value_of(self.resolver.analyse(self.loop.values, Scope(file)))
        values: tuple[m.Expression, ...] | None = None
        if isinstance(found, m.ListOf):
            values = found.items
        elif isinstance(found, m.Interval) and found.type == "number":
            low, high = map(constant_folding.number_of, (found.low, found.high))
            if isinstance(low, int) and isinstance(high, int):
                numbers = range(low, high + 1)[: _MOST + 1]
                values = tuple(m.Constant(span=span, type="number", value=e) for e in numbers)
        if values is None and problems.total == known:
            message = "the configurations of a plan must be known at compile time"
            problems.report("not-constant", span, message, help="list them, as in `[false, true]`")
        elif values == ():
            problems.report("no-cases", span, "the list is empty, so the plan has no tests")
        return values or ()

    def bind(self, name: n.Name, value: m.Expression) -> Iterator[Parameter]:
        if not isinstance(name, n.Unpacking):
            yield Parameter(name, value, self.text(value))
            return
        whole = self.resolver.names.value_of(value)
        items = whole.items if isinstance(whole, m.ListOf) else ()
        if len(items) != len(name.parts):
            message = f"`{name.id}` needs a list of {len(name.parts)} values here"
            self.resolver.problems.report("wrong-type", value.span, message)
            items = (self.resolver.placeholder(value.span),) * len(name.parts)
        for part, item in zip(name.parts, items, strict=True):
            yield from self.bind(part, item)

    def text(self, value: m.Expression) -> str:
        if isinstance(value, m.Constant) and value.type == "number":
            return str(value.value)
        source = self.project.files[value.span.path].tree.source
        return " ".join(source.text[value.span.start : value.span.end].split()) if source else ""
