"""The rule that a line which could not be read causes no diagnostics on other lines.

Such a line may declare, start or use anything, so the analysis of its declaration is not shown.
Other declarations know that it is incomplete. Likewise, an error in a part of a line, such as an
unknown name, is the only error of all that contains that part.
"""

from collections import defaultdict
from collections.abc import Iterable

from planc.analysis import Project
from planc.analysis.loading.project_loader import SourceTree
from planc.diagnostics import Diagnostic, Severity
from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.traversal import walk


def without_follow_on_errors(project: Project, found: Iterable[Diagnostic]) -> list[Diagnostic]:
    """Return the parser's diagnostics, and the others that no unread line can have caused."""
    broken = {path: _broken_declarations(file) for path, file in project.files.items()}

    def may_follow(diagnostic: Diagnostic) -> bool:
        file = project.files.get(diagnostic.span.path)
        if file is None or diagnostic in file.diagnostics:
            return False
        return any(_is_in(diagnostic.span, each.span) for each in broken[file.path])

    kept = [each for each in found if not may_follow(each)]
    errors = defaultdict[tuple[str, int], list[Span]](list)
    for each in kept:
        if each.severity is Severity.ERROR and not each.fix:  # A trial of the fix decides.
            errors[each.span.path, each.span.line].append(each.span)
    return [
        each
        for each in kept
        if each.fix or not _surrounds(each.span, errors[each.span.path, each.span.line])
    ]


def _surrounds(span: Span, errors: Iterable[Span]) -> bool:
    return any(span != each and span.start <= each.start < each.end <= span.end for each in errors)


def _broken_declarations(file: SourceTree) -> list[n.Node]:
    return [
        declaration
        for declaration in file.tree.declarations
        if any(isinstance(each, n.Broken) for each in walk(declaration))
    ]


def _is_in(inner: Span, outer: Span) -> bool:
    return outer.start <= inner.start <= outer.end
