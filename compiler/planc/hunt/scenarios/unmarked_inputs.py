"""A project's files as a hunt reads them: without the `xfail` marks of checks.

A hunt needs the real result of each check. A finding that inherited a mark would be excused before
anyone had seen it, and a marked check that holds in a finding would fail that finding forever.
"""

from planc.cache import Inputs
from planc.source.load import from_text
from planc.syntax import nodes as n
from planc.syntax import parse
from planc.syntax.traversal import walk
from planc_host.cache_files import content_hash


class UnmarkedInputs(Inputs):
    def _read(self, path: str) -> tuple[bytes, str] | None:
        is_new = path not in self._found
        found = super()._read(path)
        if is_new and found and path.endswith(".plan") and b"xfail" in found[0]:
            data = _without_marks(found[0].decode("utf-8-sig", "replace"), path).encode()
            self._found[path] = data, content_hash(data)
        return self._found[path]


def _without_marks(text: str, path: str) -> str:
    """Every statement keeps its line number."""
    source = from_text(text, path)
    text = source.text
    marks = (each.span for each in walk(parse(source)[0]) if isinstance(each, n.KnownBug))
    for span in sorted(marks, key=lambda each: each.start, reverse=True):
        text = (
            text[: span.start].rstrip(" \t") + "\n" * (span.end_line - span.line) + text[span.end :]
        )
    return text
