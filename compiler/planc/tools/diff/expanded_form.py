"""The canonical form of statements with their declared faults and their loops written out."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from itertools import count
from typing import Any

from planc import model as m
from planc.analysis import constant_folding
from planc.tools.diff.canonical_form import (
    FLOATING,
    Canonicalizer,
    Env,
    Form,
    number,
    sort_floating,
)
from planc.tools.diff.change_collector import Differ, Scope
from planc.tools.diff.revision_snapshot import Revision

_MOST_ROUNDS = 1000
"""Nobody writes out more, and nested loops would multiply."""


def expand_alike(
    differ: Differ,
    old: Sequence[m.Statement],
    new: Sequence[m.Statement],
    scope: Scope,
    *,
    is_concurrent: bool,
) -> bool:
    """Return whether two sequences differ only in what one of them has written out."""
    expands = (isinstance(each, m.FaultUse | m.For | m.RepeatTimes) for each in (*old, *new))
    if not (old and new and any(expands)):
        return False
    before = _Expansion(differ.old).expanded(tuple(old), scope.old, is_concurrent=is_concurrent)
    after = _Expansion(differ.new).expanded(tuple(new), scope.new, is_concurrent=is_concurrent)
    return bool(before == after)


class _Expansion(Canonicalizer):
    def __init__(self, side: Revision) -> None:
        super().__init__(side)
        self._locals, self._rounds_left = count(), _MOST_ROUNDS

    def of(self, part: Any, env: Env) -> Form:
        """Compute what the compiler computes in a written-out statement, such as `i + 1`."""
        if isinstance(part, m.Together | m.Run | m.Over):
            return self.plain(part, env, "body"), self.expanded(part.body, env, is_concurrent=True)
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
        if is_concurrent:
            return tuple(self.block((statement,), env) for statement in body)
        return self.block(body, env)

    def block(self, body: tuple[m.Statement, ...], env: Env) -> Form:
        return tuple(sort_floating(list(self._statements(body, dict(env)))))

    def _statements(
        self, body: tuple[m.Statement, ...], env: dict[str, Form]
    ) -> Iterator[tuple[bool, Form]]:
        """Yield each form, and whether its place among its like has no meaning."""
        for statement in body:
            if (rounds := self._rounds(statement, env)) is not None:
                for inner, names in rounds:
                    yield from self._statements(inner, names)
            elif not isinstance(statement, m.Bind):
                yield isinstance(statement, FLOATING), self.of(statement, env)
            elif constant := self.inlined(statement):
                env[statement.name] = constant
            else:
                yield False, self.of(statement, env)
                env[statement.name] = ("bound", next(self._locals))

    def _rounds(
        self, statement: m.Statement, env: Env
    ) -> list[tuple[tuple[m.Statement, ...], dict[str, Form]]] | None:
        """Return the blocks that replace a statement, each with its names, or None if it stays."""
        match statement:
            case m.FaultUse() if self._may_add(1):
                fault = self.side.declarations.get(statement.key)
                if isinstance(fault, m.FaultDeclaration):
                    given = zip(fault.parameters, self.of(statement.arguments, env), strict=False)
                    return [(fault.body, dict(given))]
            case m.For(largest=False, generated=None, values=m.ListOf(items=items), body=body):
                values = self.of(items, env)
                # Any other value, such as the leader, may change between the rounds.
                is_fixed = all(value[0] in ("=", "node") for value in values)
                if is_fixed and _is_repeatable(body) and self._may_add(len(values)):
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


def _is_repeatable(body: tuple[m.Statement, ...]) -> bool:
    """`levels off` compares the rounds of its own loop."""
    return not any(isinstance(part, m.ExpectLevelsOff) for part in m.walk(body))
