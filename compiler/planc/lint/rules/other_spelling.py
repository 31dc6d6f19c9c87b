"""Lint rule for words that have a preferred spelling.

planc accepts other spellings of a few words, with exactly the same meaning.
This rule runs only if it is selected, as in `planc lint --select other-spelling --fix`.
"""

from collections.abc import Iterator

from planc import model as m
from planc.diagnostics import Edit
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import File
from planc.model.walk import walk as walk_model
from planc.source import Span
from planc.syntax import nodes as n
from planc.syntax.traversal import walk
from planc_vocabulary.spellings import PREFERRED, Place


@rule(
    "other-spelling",
    "A word that has a preferred spelling",
    scope="file",
    fixable=True,
    is_default=False,
    bad="""
    scenario "healthy" {
      expect http GET "{url(n1, http)}/health" has status == 200
    }
    """,
    good="""
    scenario "healthy" {
      expect http GET "{url(n1, http)}/health" has code == 200
    }
    """,
)
def check(file: File) -> Iterator[Finding]:
    for place, word, span in dict.fromkeys((*_in_syntax(file), *_in_model(file))):
        if wanted := PREFERRED[place].get(word):
            message = f"write `{wanted}` instead of `{word}` for {place.value}"
            yield Finding(span, message, fix=(Edit(span, wanted),))


def _in_syntax(file: File) -> Iterator[tuple[Place, str, Span]]:
    for node in walk(file.tree):
        if isinstance(node, n.Tolerates):
            yield from ((Place.FAULT_NAME, name.id, name.span) for name in node.faults)
        elif isinstance(node, n.MockReply) and node.text is not None:
            # The tree is the same for both keywords, which come directly before the string.
            before = file.source.text[node.span.start : node.text.span.start].rstrip()
            yield from _ending_at(file, Place.MOCK_OPTION, node.span.start + len(before))


def _in_model(file: File) -> Iterator[tuple[Place, str, Span]]:
    """Yield the names of an HTTP status. Only the analysis can tell them from a node's `status`."""
    for part in walk_model(file.model()):
        if not isinstance(part, m.Reference | m.Member):
            continue
        if part.is_http_status and part.span.path == file.path:
            yield from _ending_at(file, Place.RESPONSE_FIELD, part.span.end)


def _ending_at(file: File, place: Place, end: int) -> Iterator[tuple[Place, str, Span]]:
    for word in PREFERRED[place]:
        if file.source.text.endswith(word, 0, end):
            yield place, word, file.source.span(end - len(word), end)
