"""Comparison of two versions of a service's `status`, to which fields can be added."""

from collections.abc import Collection

from planc import model as m
from planc.tools.diff.change import DIFFERENT, NEUTRAL, Verdict
from planc.tools.diff.change_collector import Differ, Scope
from planc.tools.diff.normalization.model_fields import has_only
from planc.tools.diff.revisions.revision_snapshot import Revision

_STATUS = "status"


def compare_statuses(differ: Differ, old: m.Status | None, new: m.Status | None) -> Verdict:
    """A field that only one version has is neutral, unless the other version could read it."""
    if old is None or new is None:
        return DIFFERENT
    before, after = _fields(old), _fields(new)
    if before is None or after is None:
        return DIFFERENT
    shared = sorted(before.keys() & after.keys())
    rests = (
        (status.changed(returns=None), tuple(fields[name] for name in shared))
        for status, fields in ((old, before), (new, after))
    )
    if not differ.same(next(rests), next(rests), Scope()):
        return DIFFERENT
    added, removed = after.keys() - before.keys(), before.keys() - after.keys()
    is_read = _may_read(differ.old, added) or _may_read(differ.new, removed)
    return DIFFERENT if is_read else NEUTRAL


def _fields(status: m.Status) -> dict[str, m.Expression] | None:
    record = status.returns
    if isinstance(record, m.RecordOf) and has_only(record, "type fields"):
        fields = record.named_fields()
        return fields if len(fields) == len(record.fields) else None
    return None


def _may_read(side: Revision, names: Collection[str]) -> bool:
    """Return whether a plan names one of some fields, or uses a status as a whole."""
    if not names:
        return False
    parts = list(m.walk(tuple(side.snapshot.plans.values())))
    lets = [e for e in parts if isinstance(e, m.Bind | m.Let) and _is_status(e.value, ())]
    aliases = {each.name for each in lets}
    members = [e for e in parts if isinstance(e, m.Member) and _is_status(e.value, aliases)]
    taken_apart = {id(each.value) for each in (*lets, *members)}
    is_used_whole = any(_is_status(e, aliases) and id(e) not in taken_apart for e in parts)
    return is_used_whole or any(each.field in names for each in members)


def _is_status(part: m.Part | None, aliases: Collection[str]) -> bool:
    match part:
        case m.Member(is_http_status=False):
            return part.field == _STATUS
        case m.Reference(is_http_status=False):
            return part.name == _STATUS or part.name in aliases
    return False
