"""The paths of diagnostics for code hosts, which look for a file from the repository's root."""

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path

from planc.diagnostics.diagnostic import Diagnostic, Diagnostics
from planc.source.file import SourceFile
from planc.source.span import Span
from planc_host.output_folders import path_in_repository


def in_repository(
    diagnostics: Diagnostics, sources: Mapping[str, SourceFile], root: Path
) -> tuple[Diagnostics, Mapping[str, SourceFile]]:
    """Replace each path that is relative to a project's root."""

    def moved(span: Span) -> Span:
        return span._replace(path=path_in_repository(root, span.path))

    def with_moved_spans(item: Diagnostic) -> Diagnostic:
        related = tuple(replace(each, span=moved(each.span)) for each in item.related)
        fix = tuple(replace(each, span=moved(each.span)) for each in item.fix)
        return replace(item, span=moved(item.span), related=related, fix=fix)

    files = {path_in_repository(root, path): file for path, file in sources.items()}
    return Diagnostics(map(with_moved_spans, diagnostics)), files
