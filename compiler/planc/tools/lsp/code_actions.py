"""LSP code actions that apply the suggested fixes of diagnostics, individually or all at once."""

from collections.abc import Callable, Iterable

from lsprotocol import types as lsp

from planc.diagnostics import Diagnostic, Edit
from planc.lint.fixes import select_edits
from planc.tools.lsp.diagnostic_conversion import PositionsOf, UriOf, diagnostic, range_of

FIX_ALL = "source.fixAll.planc"


class Actions:
    """Creates the code actions for the diagnostics of one file."""

    def __init__(self, found: Iterable[Diagnostic], positions: PositionsOf, uri_of: UriOf) -> None:
        self.found = [each for each in found if each.fix]
        self.positions = positions
        self.uri_of = uri_of

    def at(self, start: int, end: int, wanted: Callable[[str], bool]) -> list[lsp.CodeAction]:
        """Return the quick fixes that overlap a range, and a fix-all action for the file."""
        result = []
        if wanted(lsp.CodeActionKind.QuickFix):
            overlapping = (x for x in self.found if x.span.start <= end and start <= x.span.end)
            result = [self._fix(each) for each in overlapping]
        # Editors run this action on saving, where a guess would go unnoticed.
        edits = [*each for each in select_edits(self.found).values()]
        if wanted(FIX_ALL) and edits:
            title = "Fix all auto-fixable problems"
            result.append(lsp.CodeAction(title, kind=FIX_ALL, edit=self._edit(edits)))
        return result

    def _fix(self, found: Diagnostic) -> lsp.CodeAction:
        return lsp.CodeAction(
            _title(found),
            kind=lsp.CodeActionKind.QuickFix,
            diagnostics=[diagnostic(found, self.positions, self.uri_of)],
            edit=self._edit(found.fix),
            is_preferred=found.is_certain,
        )

    def _edit(self, edits: Iterable[Edit]) -> lsp.WorkspaceEdit:
        changes: dict[str, list[lsp.TextEdit]] = {}
        for each in edits:
            result = lsp.TextEdit(range_of(each.span, self.positions), each.replacement)
            changes.setdefault(self.uri_of(each.span.path), []).append(result)
        return lsp.WorkspaceEdit(changes=changes)


def _title(found: Diagnostic) -> str:
    first = found.fix[0]
    if len(found.fix) == 1 and first.replacement and len(first.replacement) <= 40:
        written = first.replacement.strip()
        return f"Write `{written}`" if written and "\n" not in written else f"Fix {found.code}"
    return f"Remove it ({found.code})" if not first.replacement else f"Fix {found.code}"
