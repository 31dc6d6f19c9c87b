"""JSON renderer for diagnostics.

The document is `{"version": 1, "diagnostics": [...]}`. Lines and columns start at 1, columns count
characters, and ends are exclusive. Later releases only add fields.
"""

import json
from collections.abc import Mapping
from typing import Any

from planc.diagnostics.codes import code_of
from planc.diagnostics.diagnostic import Diagnostic, Diagnostics
from planc.source.file import SourceFile
from planc.source.span import Span


def render(diagnostics: Diagnostics, sources: Mapping[str, SourceFile], color: bool) -> str:
    document = {"version": 1, "diagnostics": [_record(item) for item in diagnostics]}
    return json.dumps(document, indent=2, ensure_ascii=False) + "\n"


def _record(item: Diagnostic) -> dict[str, Any]:
    code = code_of(item.code)
    return {
        "code": item.code,
        "name": code.name if code else "",
        "severity": str(item.severity),
        "message": item.message,
        **location_record(item.span),
        "label": item.label,
        "help": item.help,
        "notes": list(item.notes),
        "related": [
            {"message": each.message, **location_record(each.span)} for each in item.related
        ],
        "fix": [
            {"replacement": edit.replacement, **location_record(edit.span)} for edit in item.fix
        ],
    }


def location_record(span: Span) -> dict[str, Any]:
    return {
        "path": span.path,
        "line": span.line,
        "column": span.column,
        "end_line": span.end_line,
        "end_column": span.end_column,
    }
