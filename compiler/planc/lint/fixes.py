"""Helpers that select the linter's non-overlapping automatic fixes and apply them to a plan's
source text.

A fix that overlaps an accepted one is deferred to the next round, which lints the updated plan.
"""

from collections.abc import Iterable

from planc.diagnostics import Diagnostic, Edit


def select_edits(diagnostics: Iterable[Diagnostic]) -> dict[str, list[Edit]]:
    """Return one round's certain edits by file. Those of a diagnostic are accepted all or none."""
    accepted: dict[str, list[Edit]] = {}
    for each in diagnostics:
        if each.is_certain and not any(
            _overlaps(edit, accepted.get(edit.span.path, ())) for edit in each.fix
        ):
            for edit in each.fix:
                if edit not in accepted.setdefault(edit.span.path, []):
                    accepted[edit.span.path].append(edit)
    return accepted


def apply(text: str, edits: Iterable[Edit]) -> str:
    """Return the text after applying non-overlapping edits."""
    for edit in sorted(edits, key=lambda edit: (edit.span.start, edit.span.end), reverse=True):
        text = text[: edit.span.start] + edit.replacement + text[edit.span.end :]
    return text


def _overlaps(edit: Edit, others: Iterable[Edit]) -> bool:
    return any(
        edit.span.start <= other.span.end and other.span.start <= edit.span.end
        for other in others
        if edit != other
    )
