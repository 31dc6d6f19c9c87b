"""Comparison of two versions of an invariant across services: `appears` or `agrees with`."""

from planc import model as m
from planc.tools.diff.change import DIFFERENT, STRONGER, WEAKER, Verdict, by_set
from planc.tools.diff.change_collector import Differ, Scope
from planc.tools.diff.conditions import stricter_edit_caveats, strictness
from planc.tools.diff.normalization.canonical_form import Form
from planc.tools.diff.statements import call_comparison
from planc_vocabulary.multiplicities import NEVER

_FORBIDDEN = {
    "exactly once": {"missing", "duplicated"},
    "at least once": {"missing"},
    "at most once": {"duplicated"},
    NEVER: {"present"},
}
_SHORTER_WATCH = stricter_edit_caveats.always("later violations are no longer observed")
_MORE_EXPLANATIONS = stricter_edit_caveats.always("other operations can explain more rows")


def compare_appears(
    differ: Differ, old: m.ExpectAppears, new: m.ExpectAppears, scope: Scope
) -> None:
    lines = (old.span, new.span)
    _compare_selections(differ, old.selection, new.selection, scope)
    if old.shared_ids != new.shared_ids or not differ.same(old.id, new.id, scope):
        texts = (
            _id_text(differ.old.text(old.id.span), old),
            _id_text(differ.new.text(new.id.span), new),
        )
        verdict: Verdict | None = DIFFERENT
        # With `no`, a longer id matches fewer rows, and can also make the check inconclusive.
        if not (old.shared_ids or new.shared_ids or NEVER in (old.times, new.times)):
            verdict = _compare_ids(*differ.forms(old.id, new.id, scope))
        differ.add(verdict, "expectation", "the id of an operation", old, new, scope, texts=texts)
    if old.times != new.times:
        verdict = by_set(_FORBIDDEN[old.times], _FORBIDDEN[new.times], STRONGER)
        subject, texts = "how often an operation appears", (old.times, new.times)
        differ.add(verdict, "expectation", subject, old, new, scope, texts=texts)
    if old.nothing_else != new.nothing_else:
        verdict = STRONGER if new.nothing_else else WEAKER
        texts = ("ignored", "forbidden") if new.nothing_else else ("forbidden", "ignored")
        differ.add(verdict, "expectation", "other rows", old, new, scope, texts=texts)
    if isinstance(old.query, m.Call) and isinstance(new.query, m.Call):
        call_comparison.compare_calls(differ, old.query, new.query, scope)
    elif not differ.same(old.query, new.query, scope):
        differ.add(DIFFERENT, "expectation", "the rows", old.query, new.query, scope)
    if old.times == new.times == "at most once":
        # Nothing has to appear, so the bound is only the time for which the query is watched.
        longer = strictness.compare_amounts(*differ.forms(old.within, new.within, scope), STRONGER)
        differ.add(longer, "window", "the bound", old.within, new.within, scope, lines=lines)
    else:
        _compare_bounds(differ, old, new, scope)


def compare_agrees(differ: Differ, old: m.ExpectAgrees, new: m.ExpectAgrees, scope: Scope) -> None:
    for before, after in zip(old.calls, new.calls, strict=True):
        call_comparison.compare_calls(differ, before, after, scope)
    _compare_bounds(differ, old, new, scope)
    if old.selection is not None and new.selection is not None:
        _compare_selections(differ, old.selection, new.selection, scope)
    elif isinstance(old.values, m.ListOf) and isinstance(new.values, m.ListOf):
        keys = differ.forms(old.values.items, new.values.items, scope)
        verdict = by_set(*keys, STRONGER)
        differ.add(verdict, "expectation", "the compared keys", old.values, new.values, scope)
    elif not differ.same((old.selection, old.values), (new.selection, new.values), scope):
        differ.add(DIFFERENT, "expectation", "the compared keys", old, new, scope)


def _compare_bounds(
    differ: Differ, old: m.CrossServiceCheck, new: m.CrossServiceCheck, scope: Scope
) -> None:
    verdict = strictness.compare_amounts(*differ.forms(old.within, new.within, scope), WEAKER)
    differ.add(verdict, "window", "the bound", old.within, new.within, scope,
               lines=(old.span, new.span), caveat=_SHORTER_WATCH)  # fmt: skip


def _compare_selections(
    differ: Differ, old: m.OperationSelection, new: m.OperationSelection, scope: Scope
) -> None:
    subject = "the checked operations"
    if old.operation != new.operation or not differ.same(old.client, new.client, scope):
        differ.add(DIFFERENT, "expectation", subject, old, new, scope)
        return
    if not differ.same(old.workload, new.workload, scope):
        verdict = WEAKER if old.workload is None else DIFFERENT if new.workload else STRONGER
        differ.add(verdict, "expectation", subject, old, new, scope, caveat=_MORE_EXPLANATIONS)
    if old.acknowledged != new.acknowledged:
        verdict = WEAKER if new.acknowledged else STRONGER
        texts = ("all", "acknowledged") if new.acknowledged else ("acknowledged", "all")
        differ.add(verdict, "expectation", subject, old, new, scope, texts=texts)


def _compare_ids(old: Form, new: Form) -> Verdict:
    """Compare two ids. One with fewer parts compares fewer fields of each row."""
    before, after = _parts(old), _parts(new)
    if old[0] != new[0]:
        before, after = ({value for _, value in each} for each in (before, after))
    return by_set(before, after, STRONGER) or DIFFERENT


def _parts(id: Form) -> set[Form]:
    """Return the values of an id, each with the name of its field if it has one."""
    if id[0] == "RecordOf":
        return set(strictness.field(id, "fields"))
    return {(None, each) for each in (strictness.field(id, "items") if id[0] == "ListOf" else [id])}


def _id_text(source: str, check: m.ExpectAppears) -> str:
    # A default id has no source text of its own.
    name = check.id.name if isinstance(check.id, m.Reference) else source
    return f"{'per' if check.shared_ids else 'by'} {name}"
