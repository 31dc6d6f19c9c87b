"""Digests of what a change consists of, of which its description may show only the first line."""

from collections.abc import Iterator

from planc import model as m
from planc.tools.diff.change import Change
from planc.tools.diff.change_collector import PendingChange
from planc.tools.diff.check_code.references import check_references
from planc.tools.diff.digests import digest
from planc.tools.diff.normalization.canonical_form import Canonicalizer, Env
from planc.tools.diff.revisions.revision_snapshot import Revision


class _ByName(Revision):
    """The numbers of declarations depend on which other plans have changed."""

    def identity(self, key: str) -> str:
        return self.declarations[key].name if key in self.declarations else key


class Contents:
    def __init__(self, old: Revision, new: Revision) -> None:
        self._old, self._new = old, new
        self._canons = Canonicalizer(_ByName(old.snapshot)), Canonicalizer(_ByName(new.snapshot))

    def of(self, pending: PendingChange, owner: m.Item) -> str:
        """`owner` is the current scenario or declaration in which the change is."""
        (old, new), change = pending.parts, pending.change
        if change.kind == "order" or (old is None and isinstance(new, m.Statement)):
            # What such a line does depends on its place among all the others.
            new = getattr(owner, "body", owner)
        elif isinstance(new, m.Scenario | m.Declaration) and _is_shown_in_full(change):
            return ""
        before = self._canons[0].of(old, _constants(pending.scope.old))
        after = self._canons[1].of(new, _constants(pending.scope.new))
        return digest(before, after, list(self._introduced(new, set(m.references(old)))))

    def of_let(self, let: m.Let) -> str:
        return digest(self._canons[1].of(let.value, {}))

    def _introduced(self, part: object, seen: set[str]) -> Iterator[object]:
        """Yield the new declarations and code that a part uses. No other change reports them."""
        checks = self._new.snapshot.checks
        for reference, _ in check_references(part, self._new.declarations.get):
            if reference in checks and reference not in self._old.snapshot.checks:
                yield sorted(checks[reference].units)
        for key in m.references(part):
            if key not in seen and self._new.ids.get(key) not in self._old.keys:
                seen.add(key)
                declared = self._new.declarations.get(key)
                yield self._canons[1].of(declared, {})
                yield from self._introduced(declared, seen)


def _is_shown_in_full(change: Change) -> bool:
    return "..." not in change.old + change.new


def _constants(env: Env) -> Env:
    return {name: form for name, form in env.items() if form[0] == "="}
