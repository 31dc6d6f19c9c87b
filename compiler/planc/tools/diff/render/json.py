"""JSON renderer for `planc diff`.

`{"version": 1, "against": ..., "counts": {...}, "changes": [...], "broken": [...]}`. Fields are
only ever added.
"""

import json
from typing import Any

from planc.diagnostics.render.json import location_record
from planc.source import Span
from planc.tools.diff.change import Change, Verdict
from planc.tools.diff.compare import Comparison
from planc.tools.diff.render import RenderContext


def render(comparison: Comparison, context: RenderContext) -> str:
    document = {
        "version": 1,
        "against": context.against,
        "counts": {str(verdict): comparison.count(verdict) for verdict in Verdict},
        "changes": [_change(each) for each in comparison.changes],
        "broken": [
            {
                "path": each.path,
                "side": each.side,
                "diagnostics": [
                    {"code": item.code, "message": item.message, "place": _location(item.span)}
                    for item in each.diagnostics
                ],
            }
            for each in comparison.broken
        ],
        "notes": list(context.notes),
    }
    return json.dumps(document, indent=2, ensure_ascii=False) + "\n"


def _change(change: Change) -> dict[str, Any]:
    allowed = change.allowed
    return {
        "verdict": str(change.verdict),
        "label": str(change.label),
        "name": change.name or None,
        "kind": change.kind,
        "plan": change.plan,
        "scenario": change.scenario,
        "subject": change.subject,
        "old": change.old or None,
        "new": change.new or None,
        "old_place": _location(change.old_span),
        "new_place": _location(change.new_span),
        "reaches": [{"plan": each.plan, "scenario": each.scenario} for each in change.reaches],
        "allowed": {"reason": allowed.reason, "place": _location(allowed.span)}
        if allowed
        else None,
    }


def _location(span: Span | None) -> dict[str, Any] | None:
    return None if span is None else location_record(span)
