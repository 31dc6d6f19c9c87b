"""The values of a test's names as canonical forms, from which the timeline reads its numbers."""

from collections import ChainMap
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from hashlib import sha256

from planc import model as m
from planc.analysis.expressions.constant_folding import fold
from planc.model.blocks import definitions
from planc.tools.diff.conditions import strictness
from planc.tools.diff.conditions.boundary_values import items
from planc.tools.diff.normalization.canonical_form import Canonicalizer, Env, Form, is_deep
from planc.tools.diff.statements.fault_comparison import ends

_MOST_RECENT = 64


def bounds_of(form: Form) -> tuple[float, float] | None:
    """Return the lowest and the highest value of a number, if the plan shows them."""
    match form:
        case ("+" | "-" | "*" | "/" as symbol, left, right):
            pairs = [(a, b) for a in bounds_of(left) or () for b in bounds_of(right) or ()]
            results = (fold(symbol, a, b) for a, b in pairs if b or symbol != "/")
            values = [each for each in results if isinstance(each, int | float)]
            return (min(values), max(values)) if values else None
    known = strictness.numbers(form)
    return (known[0] - known[2], known[1] + known[2]) if known else None


def _shallow(form: Form) -> Form:
    return ("digest", sha256(repr(form).encode()).hexdigest()) if is_deep(form) else form


@dataclass(frozen=True)
class FormValues:
    """The timeline's `Values` for one row of a scenario's table."""

    canon: Canonicalizer
    env: Env
    older: Env = field(default_factory=dict)
    recent: Env = field(default_factory=dict)
    """The local names. Each line keeps its own, so lines share all but the recent ones."""
    variables: int = 0
    """How often a variable has got a value."""

    def form(self, part: object) -> Form:
        if not (self.older or self.recent):
            return self.canon.of(part, self.env)
        local: Env = ChainMap(self.recent, self.older)  # type: ignore[arg-type]
        used = (each.name for each in m.walk(part) if isinstance(each, m.Reference))
        return self.canon.of(part, {**self.env, **{e: local[e] for e in used if e in local}})

    def bounds(self, number: m.Expression) -> tuple[float, float] | None:
        return bounds_of(self.form(number))

    # --- names ---

    def bound(self, part: m.Bind) -> Form:
        """Return the value that a `let` or a `set` gives to its name."""
        if part.call is not None:
            return ("reply", _shallow(self.form(part.call)))
        if part.is_mutable:
            # A `set` in a branch or in an earlier round leaves the value unknown.
            return ("numbered", self.variables + 1)
        return _shallow(self.form(part.value))

    def after(self, statement: m.Statement) -> FormValues:
        if isinstance(statement, m.Bind):
            return self._with(statement.name, self.bound(statement))
        values = self
        for each in definitions((statement,)):
            values = values._with(each.name, values.bound(each))
        return values

    def inside(
        self, use: m.FaultUse, declared: m.FaultDeclaration
    ) -> tuple[Sequence[m.Statement], FormValues]:
        given = zip(declared.parameters, self.form(use.arguments), strict=False)
        return declared.body, replace(self, env=dict(given), older={}, recent={})

    def in_each_round(self, loop: m.For) -> Sequence[FormValues] | None:
        values = self.form(loop.values)
        listed = items(values) if values[0] == "ListOf" else self.split(values)
        return None if listed == (values,) else [self._with(loop.name, each) for each in listed]

    def in_any_round(self, loop: m.For) -> tuple[FormValues, int | None]:
        values = self.form(loop.values)
        numbers = strictness.counted(values)
        count = numbers.stop - numbers.start if numbers else None
        return self._with(loop.name, ("one of", values)), count

    def _with(self, name: str, form: Form) -> FormValues:
        older, recent = self.older, {**self.recent, name: form}
        if len(recent) > _MOST_RECENT:
            older, recent = {**older, **recent}, {}
        variables = max(self.variables, form[1] if form[0] == "numbered" else 0)
        return replace(self, older=older, recent=recent, variables=variables)

    # --- nodes ---

    def targets(self, fault: m.FaultInjection) -> list[Form]:
        return [*self.split(self.form(end)) for end in ends(fault)]

    def target_count(self, fault: m.FaultInjection) -> int:
        return len(self.targets(fault))

    def split(self, form: Form) -> tuple[Form, ...]:
        """Split a target into nodes. A selector such as `leader` remains one target."""
        match form:
            case ("apply", "group" | "each" | "nodes", _, members):
                return tuple(each for member in members for each in self.split(member))
            case ("ListOf", *_):
                return tuple(each for member in items(form) for each in self.split(member))
            case ("apply", "leaving_out", _, (removed, whole)):
                kept, gone = self.split(whole), self.split(removed)
                if all(each[0] == "node" for each in (*kept, *gone)):
                    return tuple(each for each in kept if each not in gone)
            case ("chosen", _, choice):
                return self.split(choice)
            case ("ref", _):
                return tuple(self._nodes(form)) or (form,)
        return (form,)

    def _nodes(self, cluster: Form) -> Iterator[Form]:
        side = self.canon.side
        for key, each in side.declarations.items():
            if isinstance(each, m.Cluster) and each.counted and cluster[1] == side.identity(key):
                for name in each.node_names:
                    yield ("node", cluster, side.nodes.get((key, name), name))
