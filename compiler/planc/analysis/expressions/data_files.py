"""Lookup of the data files that the compiler embeds in a module, and models of their values."""

import math
from collections.abc import Mapping
from typing import Any

from planc import model as m
from planc.analysis.expressions.resolver_base import ResolverBase
from planc.analysis.loading.file_path_resolver import PathError, resolve
from planc.source.span import Span
from planc_formats.case_files.records import Written


class NotJson(Exception):
    """A value that JSON does not have, such as a date of YAML."""


def find_data_file(resolver: ResolverBase, name: str, span: Span) -> str | None:
    """Return a file's path from the root, or report it. It becomes an input of the plan."""
    if resolver.modules is None or span.path not in resolver.modules.project.files:
        return None  # The span is in an editor buffer that has no file.
    project = resolver.modules.project
    found = resolve(project.root, span.path, name)
    project.files[span.path].tried.update(found.tried)
    if isinstance(found, PathError):
        resolver.problems.report(
            "missing-file",
            span,
            f"`{name}` is not a file in this project",
            help="a path is relative to this file or to the project root, and must stay inside "
            "the project",
        )
        return None
    return found.path


def literal_of(value: Any, span: Span) -> m.Expression:
    match value:
        case Mapping():
            fields = tuple((str(name), literal_of(each, span)) for name, each in value.items())
            return m.RecordOf(span=span, type="record", fields=fields)
        case list():
            items = tuple(literal_of(each, span) for each in value)
            return m.ListOf(span=span, type="list", items=items)
        case Written():
            return literal_of(value.value, span).changed(cell_text=value.text)
        case None:
            return m.Constant(span=span, type="none", value=None)
        case bool():
            return m.Constant(span=span, type="bool", value=value)
        case str():
            return m.Constant(span=span, type="text", value=value)
        case int() | float() if abs(value) < math.inf:
            return m.Constant(span=span, type="number", value=value)
    raise NotJson(f"{value!r} is not a JSON value")
