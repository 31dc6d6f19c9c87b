"""The canonical form of statements with their `steps`, loops and named values written out."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from itertools import count
from typing import Any

from planc import model as m
from planc.analysis.expressions import constant_folding
from planc.model.blocks import definitions
from planc.tools.diff.change_collector import Differ, Scope
from planc.tools.diff.conditions import strictness
from planc.tools.diff.conditions.boundary_values import items
from planc.tools.diff.normalization.canonical_form import (
    Canonicalizer,
    Env,
    Form,
    number,
    sort_floating,
)
from planc.tools.diff.normalization.model_fields import has_only, ranked_fields
from planc.tools.diff.normalization.named_values import Line, renumbered, with_values_in_place
from planc.tools.diff.normalization.side_effects import can_split, is_floating
from planc.tools.diff.revisions.revision_snapshot import Revision

_MOST_ROUNDS = 1000
"""Nobody writes out more, and nested loops would multiply."""
_PURE = (m.Constant, m.ListOf, m.RecordOf, m.Template, m.Operator, m.Member, m.Element)


def expand_alike(
    differ: Differ,
    old: Sequence[m.Statement],
    new: Sequence[m.Statement],
    scope: Scope,
    *,
    is_concurrent: bool,
) -> bool:
    """Return whether two sequences differ only in what one of them has written out."""
    kinds = (m.FaultUse, m.For, m.RepeatTimes, m.Bind)
    if not (
        old and new and any(isinstance(e, kinds) or _conjuncts(differ.new, e) for e in (*old, *new))
    ):
        return False
    before = _Expansion(differ.old).expanded(tuple(old), scope.old, is_concurrent=is_concurrent)
    after = _Expansion(differ.new).expanded(tuple(new), scope.new, is_concurrent=is_concurrent)
    return bool(renumbered(before) == renumbered(after))


class _Expansion(Canonicalizer):
    def __init__(self, side: Revision) -> None:
        super().__init__(side)
        self._locals, self._rounds_left = count(), _MOST_ROUNDS
        self._responses: set[Form] = set()

    def new_name(self, env: Env) -> Form:
        # The padding sorts the names in the order of their definitions.
        return ("bound", f"\0{next(self._locals):06}")

    def of(self, part: Any, env: Env) -> Form:
        """Compute what the compiler computes in a written-out statement, such as `i + 1`."""
        if isinstance(part, m.Together) and has_only(part, "body"):
            return "Together", tuple(self.block((each,), env) for each in part.body)
        if isinstance(part, m.Run | m.Over):
            return self.plain(part, env, "body"), self.expanded(part.body, env, is_concurrent=True)
        if isinstance(part, m.Reference) and part.key in self.side.replaced_mocks:
            # `steps` name the plan's mock, but use the one that their scenario declares again.
            part = part.changed(key=self.side.replaced_mocks[part.key])
        if isinstance(part, m.Template):
            part = part.changed(parts=tuple(self._piece(each, env) for each in part.parts))
        match form := super().of(part, env):
            case ("+" | "-" | "*" | "/" as op, ("=", _, left), ("=", _, right)):
                with suppress(ArithmeticError, TypeError):
                    return ("=", part.type, number(constant_folding.fold(op, left, right)))
        return form

    def _piece(self, piece: Any, env: Env) -> Any:
        match self.of(piece, env):
            case ("=", "number", int() as whole):
                return str(whole)
        return piece

    def expanded(self, body: tuple[m.Statement, ...], env: Env, *, is_concurrent: bool) -> Form:
        """The rounds of a loop follow each other even where written-out statements would not."""
        if not is_concurrent:
            return self.block(body, env)
        inner, forms = dict(env), []
        for statement in body:
            forms.append(self._sorted(list(self._lines((statement,), inner))))
        return tuple(filter(None, forms))

    def block(self, body: tuple[m.Statement, ...], env: Env) -> Form:
        return self._sorted(list(self._lines(body, dict(env))))

    def _sorted(self, lines: list[Line]) -> Form:
        kept = with_values_in_place(lines)
        return tuple(sort_floating([(is_floating(self.side, e.statement), e.form) for e in kept]))

    def _lines(self, body: tuple[m.Statement, ...], env: dict[str, Form]) -> Iterator[Line]:
        for statement in body:
            is_known = has_only(statement, f"{ranked_fields(statement)} value")
            if is_known and isinstance(statement, m.FaultUse) and self._may_add(1):
                yield from self._called(statement, env)
            elif conjuncts := _conjuncts(self.side, statement):
                yield from self._lines(conjuncts, env)
            elif is_known and (rounds := self._rounds(statement, env)) is not None:
                for inner, names in rounds:
                    yield from self._lines(inner, names)
            elif is_known and isinstance(statement, m.Bind):
                yield from self._defined(statement, env, env)
            else:
                form = self.of(statement, env)
                self.define(statement, env)
                defined = (env[each.name] for each in definitions([statement]))
                yield Line(statement, (*form, *defined))

    def _called(self, use: m.FaultUse, env: Env) -> Iterator[Line]:
        """An argument that can change is taken once, as by a `let` before the lines."""
        declared = self.side.declarations[use.key]
        assert isinstance(declared, m.FaultDeclaration)
        given: dict[str, Form] = {}
        for name, value in zip(use.parameters, use.arguments, strict=False):
            if name in use.taken and not self._is_fixed(value, env):
                yield from self._defined(m.Bind(span=use.span, name=name, value=value), env, given)
            else:
                given[name] = self.of(value, env)
        yield from self._lines(declared.body, given)

    def _defined(self, bind: m.Bind, env: Env, names: dict[str, Form]) -> Iterator[Line]:
        """Yield the line of a `let` that sees `env`, and add its name to `names`."""
        if alias := self.alias(bind, env):
            names[bind.name] = alias
            return
        value = self.of(bind.value or bind.poll or bind.call, env)
        is_fixed = bind.value is not None and self._is_fixed(bind.value, env)
        # A missing field fails the `let`, so that line is a check.
        can_fail = any(isinstance(each, m.Member | m.Element) for each in m.walk(bind))
        if is_fixed and not can_fail and not bind.is_mutable:
            names[bind.name] = value
            return
        name = names[bind.name] = self.new_name(env)
        if bind.call and not bind.is_mutable:
            self._responses.add(name)
        yield Line(bind, ("let", name, value), is_fixed)

    def _is_fixed(self, value: m.Expression, env: Env) -> bool:
        """Return whether an expression consists only of constants and of responses."""
        for part in m.walk(value):
            if isinstance(part, m.Reference):
                form = self.of(part, env)
                if form[0] != "=" and form not in self._responses:
                    return False
            elif not isinstance(part, _PURE):
                return False
        return True

    def _rounds(
        self, statement: m.Statement, env: Env
    ) -> list[tuple[tuple[m.Statement, ...], dict[str, Form]]] | None:
        """Return the blocks that replace a loop, each with its names, or None if it stays."""
        match statement:
            case m.For(together=True) | m.RepeatTimes(together=True):
                return None
            case m.For(largest=False, generated=None, body=body) if _is_repeatable(body):
                values = _fixed_items(self.of(statement.values, env))
                if self._may_add(len(values)):
                    return [(body, {**env, statement.name: value}) for value in values]
            case m.RepeatTimes(times=times, body=body) if _is_repeatable(body):
                rounds = int(constant_folding.number_of(times) or 0)
                if self._may_add(rounds):
                    return [(body, dict(env)) for _ in range(rounds)]
        return None

    def _may_add(self, rounds: int) -> bool:
        if not 0 < rounds <= self._rounds_left:
            return False
        self._rounds_left -= rounds
        return True


def _conjuncts(side: Revision, statement: m.Statement) -> tuple[m.Statement, ...]:
    """Return the lines that together require what `expect a and b` does, or none."""
    match statement:
        case m.Expect(
            xfail="",
            expectation=m.ExpectCondition(condition=m.Operator(op="and", operands=parts)) as whole,
        ) if can_split(side, parts):
            return tuple(statement.changed(expectation=whole.changed(condition=e)) for e in parts)
    return ()


def _fixed_items(values: Form) -> Sequence[Form]:
    """Return the items of a loop, or none if they may change between the rounds, like a leader."""
    if numbers := strictness.counted(values):
        return [("=", "number", each) for each in numbers[: _MOST_ROUNDS + 1]]
    listed = items(values) if values[0] == "ListOf" else ()
    return listed if all(each[0] in ("=", "node") for each in listed) else ()


def _is_repeatable(body: tuple[m.Statement, ...]) -> bool:
    """`levels off` compares the rounds of its own loop."""
    return not any(isinstance(part, m.ExpectLevelsOff) for part in m.walk(body))
