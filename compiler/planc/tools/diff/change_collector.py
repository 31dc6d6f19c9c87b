"""Collector of the changes that `planc diff` finds, with the state that all its comparison
functions share.

A change is reported where a reader would look for it. If a line is unchanged and only the value of
a `let` in it differs, `Differ.add` attributes the change to that `let`.
"""

from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from itertools import count
from typing import Any

from planc import model as m
from planc.source.span import Span
from planc.tools.diff.change import DIFFERENT, NEUTRAL, STRONGER, Change, Verdict, combine_verdicts
from planc.tools.diff.conditions import condition_reads, strictness
from planc.tools.diff.conditions.stricter_edit_caveats import (
    Caveat,
    always,
    either,
    wait_for_values,
)
from planc.tools.diff.normalization.canonical_form import Canonicalizer, Env, Form
from planc.tools.diff.normalization.model_fields import ranked_fields
from planc.tools.diff.revisions.revision_snapshot import Revision


@dataclass(frozen=True)
class Scope:
    """The local names of both revisions, with the forms that represent them."""

    old: Env = field(default_factory=dict)
    new: Env = field(default_factory=dict)

    def inner(self, old: Env, new: Env) -> Scope:
        return Scope({**self.old, **old}, {**self.new, **new})


@dataclass(frozen=True)
class PendingChange:
    """A change, with the key of the `let` that causes it."""

    change: Change
    let: str = ""
    caveat: Caveat | None = None
    """For a stronger change, how it can hide a defect."""
    parts: tuple[Any, Any] = (None, None)
    """The previous and the current version of what has changed."""
    scope: Scope = field(default_factory=Scope)


class Differ:
    """Collects the changes between two parts of a model."""

    def __init__(
        self,
        old: Revision,
        new: Revision,
        compare_statements: Callable[[Differ, m.Statement, m.Statement, Scope], None],
        numbers: Iterator[int] | None = None,
    ) -> None:
        self.old = old
        self.new = new
        self._compare_statements = compare_statements
        self._numbers = numbers or count()
        self.old_canon, self.new_canon = Canonicalizer(old), Canonicalizer(new)
        self._old_opaque, self._new_opaque = (
            Canonicalizer(old, opaque=True),
            Canonicalizer(new, opaque=True),
        )
        self.found: list[PendingChange] = []
        self.sizes = (old.sizes, new.sizes)
        self.depth = 0
        """The nesting depth of this comparison."""
        self.lengths: tuple[Form, Form] = (None, None)
        """The durations of the `run` or `over` that is being compared."""
        self.columns: dict[Form, list[Any]] = {}
        """All values of each table column or loop variable of the scenario."""

    def part(self) -> Differ:
        """Return a nested differ whose changes are evaluated but not reported."""
        trial = Differ(self.old, self.new, self._compare_statements, self._numbers)
        trial.columns, trial.lengths, trial.depth = self.columns, self.lengths, self.depth + 1
        return trial

    def compare_statements(self, old: m.Statement, new: m.Statement, scope: Scope) -> None:
        """Compare two paired statements of a block.

        Statements contain blocks, so their comparison imports that of blocks. This method is the
        way back.
        """
        self._compare_statements(self, old, new, scope)

    @property
    def verdict(self) -> Verdict:
        return combine_verdicts(each.change.verdict for each in self.found)

    @property
    def caveat(self) -> Caveat:
        """The combined caveat of all changes that were found."""
        return either(*(each.caveat for each in self.found))

    def new_local(self) -> Form:
        """Return a new form that represents a local name in both revisions."""
        return ("local", f"\0both {next(self._numbers)}")

    # --- forms ----------------------------------------------------------------------------------

    def forms(self, old: Any, new: Any, scope: Scope) -> tuple[Form, Form]:
        return self.old_canon.of(old, scope.old), self.new_canon.of(new, scope.new)

    def same(self, old: Any, new: Any, scope: Scope) -> bool:
        before, after = self.forms(old, new, scope)
        return bool(before == after)

    # --- reporting ---

    def add(
        self,
        verdict: Verdict | None,
        kind: str,
        subject: str,
        old: Any = None,
        new: Any = None,
        scope: Scope | None = None,
        *,
        texts: tuple[str, str] | None = None,
        lines: tuple[Span | None, Span | None] | None = None,
        caveat: Caveat | None = None,
        reason: str = "",
    ) -> None:
        """Add a change, unless `verdict` is None.

        `old` and `new` are the parts that differ. They are searched for a responsible `let`, and
        their source is displayed unless `texts` is given. `lines` overrides their locations.
        """
        if verdict is None:
            return
        spans = lines or (_span(old), _span(new))
        shown = texts or (self.old.text(_span(old)), self.new.text(_span(new)))
        let = self.responsible_let(old, new, scope or Scope())
        change = Change(verdict, kind, subject, *shown, *spans, reason=reason)
        caveat = caveat if verdict is STRONGER else None
        self.found.append(PendingChange(change, let, caveat, (old, new), scope or Scope()))

    def responsible_let(self, old: Any, new: Any, scope: Scope) -> str:
        """Return the key of the current `let` that causes the whole difference, or ""."""
        if old is None or new is None:
            return ""
        before = self._old_opaque.of(old, scope.old)
        after = self._new_opaque.of(new, scope.new)
        if before != after:
            return ""
        for key in lets_of(self.new, new):
            let, former = self.new.let(key), self.former(key)
            if let and former and not self.same(former.value, let.value, Scope()):
                return key
        return ""

    def former(self, key: str) -> m.Let | None:
        """Return the previous version of a current `let`."""
        former = self.old.keys.get(self.new.ids.get(key, -1))
        return None if former is None else self.old.let(former)

    def different(self, kind: str, subject: str, old: Any, new: Any, scope: Scope) -> None:
        """Add a *different* change for a value that has no order of strictness."""
        if not self.same(old, new, scope):
            self.add(DIFFERENT, kind, subject, old, new, scope)

    @contextmanager
    def completed(
        self, kind: str, subject: str, old: m.Part, new: m.Part, scope: Scope
    ) -> Iterator[None]:
        """Compare two parts in the block, and then report what no rule of it has ranked."""
        first = len(self.found)
        yield
        is_reported = any(each.change.verdict is DIFFERENT for each in self.found[first:])
        if not is_reported and self.differ_unranked(old, new, scope):
            self.add(DIFFERENT, kind, subject, old, new, scope)
        if isinstance(old, m.Statement) and isinstance(new, m.Statement):
            self._compare_reads(first, old, new, scope)

    def _compare_reads(self, first: int, old: m.Statement, new: m.Statement, scope: Scope) -> None:
        """Give the first change of a line a caveat if the line now reads other values."""
        found = self.found[first:]
        if not found or any(each.change.verdict not in (STRONGER, NEUTRAL) for each in found):
            return
        fewer, more = self.fewer_reads([old], [new], scope), self._more_waits(old, new, scope)
        if fewer or more:
            change = found[0].change.changed(verdict=STRONGER)
            caveat = either(found[0].caveat, fewer, more)
            self.found[first] = replace(found[0], change=change, caveat=caveat)

    def fewer_reads(
        self, old: Iterable[m.Statement], new: Iterable[m.Statement], scope: Scope
    ) -> Caveat | None:
        """Return a caveat if some lines no longer demand that a value exists and has its type."""
        before = [*condition_reads.reads_of(self.old_canon, each, scope.old) for each in old]
        after = [*condition_reads.reads_of(self.new_canon, each, scope.new) for each in new]
        if (lost := condition_reads.lost_read(before, after)) is None:
            return None
        name = self.old.text(lost.part.span)
        return always(f"it may no longer fail if `{name}` is missing or has the wrong type")

    def _more_waits(self, old: m.Statement, new: m.Statement, scope: Scope) -> Caveat | None:
        before = condition_reads.awaited_by(self.old_canon, old, scope.old)
        added = condition_reads.awaited_by(self.new_canon, new, scope.new) - before
        if all(any(strictness.is_part(each, whole) for whole in before) for each in added):
            return None
        return wait_for_values(new, old)

    def differ_unranked(self, old: m.Part, new: m.Part, scope: Scope) -> bool:
        """Return whether two parts differ in a field for which no comparison has a rule."""
        before = self.old_canon.others(old, scope.old, ranked_fields(old))
        if before != self.new_canon.others(new, scope.new, ranked_fields(new)):
            return True
        return any(self.differ_unranked(*pair, scope) for pair in _ranked_children(old, new))


def _ranked_children(old: m.Part, new: m.Part) -> Iterator[tuple[m.Part, m.Part]]:
    """Yield the parts that the comparison of their owners ranks, and not one of their own."""
    for name in ranked_fields(old).split():
        values = (getattr(each, name, None) for each in (old, new))
        for one, other in zip(*(e if type(e) is tuple else (e,) for e in values), strict=False):
            is_apart = isinstance(one, m.Statement | m.Declaration | m.Scenario) and name != "poll"
            if isinstance(one, m.Part) and type(one) is type(other) and not is_apart:
                yield from [(one, other)] if ranked_fields(one) else []


def lets_of(side: Revision, part: Any) -> list[str]:
    """Return the keys of the `let` declarations that a part uses, directly or indirectly."""
    found: dict[str, None] = {}
    pending = [part]
    while pending:
        for item in m.walk(pending.pop()):
            if isinstance(item, m.Reference) and item.means == "let" and item.key not in found:
                found[item.key] = None
                let = side.let(item.key)
                pending += [let.value] if let else []
    return list(found)


def _span(part: Any) -> Span | None:
    """Return the span of a part. For a tuple, it extends from the first to the last part."""
    if isinstance(part, m.Item):
        return part.span
    if isinstance(part, tuple) and part:
        first, last = _span(part[0]), _span(part[-1])
        if first and last and first.path == last.path and first.start <= last.start:
            return first.to(last)
        return first or last
    return None
