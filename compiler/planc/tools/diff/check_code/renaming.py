"""Recognition of the checks and the copied files that have only got another name or place.

The previous revision is rewritten with the current names, so that no comparison knows of renaming.
"""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from planc import model as m
from planc.tools.diff.check_code.references import Kind
from planc.tools.diff.revisions.revision_snapshot import Snapshot

_FIELDS = ("reference", "python", "model", "copies", "env_files")
"""The fields of the model that name Python code or a file."""


def with_current_references(old: Snapshot, new: Snapshot) -> Snapshot:
    before, after = _contents(old), _contents(new)
    current = {
        name: other
        for name in sorted(before.keys() - after.keys())
        for other in sorted(after.keys() - before.keys())
        if before[name] == after[other]
    }
    if not current:
        return old
    return replace(old, plans={path: _renamed(plan, current) for path, plan in old.plans.items()})


def _contents(snapshot: Snapshot) -> dict[str, set[str]]:
    found: dict[str, set[str]] = {}
    for reference, code in snapshot.checks.items():
        if reference.kind is Kind.PYTHON and code.places:
            found.setdefault(reference.text, set()).update(code.units)
    for copy, hashes in snapshot.code.items():
        if copy.copied and list(hashes) == [copy.name] and hashes[copy.name] != "-":
            found[copy.name] = {hashes[copy.name]}
    return found


def _renamed(part: Any, current: Mapping[str, str], field: str = "") -> Any:
    if isinstance(part, m.Part):
        return part.changed(**{k: _renamed(each, current, k) for k, each in vars(part).items()})
    if type(part) is tuple:
        return tuple(_renamed(each, current, field) for each in part)
    return current.get(part, part) if field in _FIELDS and isinstance(part, str) else part
