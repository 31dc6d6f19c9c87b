"""The comments that tie a generated module to its plan, as the compiler writes and the runtime
reads them.

A mark quotes the plan's line instead of numbering it. Line numbers would change all over a module
with each line that is added to its plan, and so would make unrelated edits conflict.

    # > wait 1s       the next line with this text, searching on from the previous mark's line
    # +2> wait 1s     the same, after passing over two such lines
    # ^               the line of the previous mark
    # | within 5s     a further line of the statement above, which is only for the reader

The search continues at the top of the plan when it reaches the end.
"""

import re
from bisect import bisect_right
from collections.abc import Iterable
from functools import cached_property, lru_cache

from planc_vocabulary.phrases import shorten

CONTINUATION = "# | "
_SAME_LINE = "# ^"
_QUOTE = re.compile(r"# (?:\+(?P<skip>\d+))?> (?P<text>.*)")
_BEFORE_COMMENT = re.compile(r'(?:"(?:\\.|[^"\\])*"|[^#])*')
_STRING_OR_COMMENT = re.compile(r'(?s)("""(?:\\.|[^\\])*?"""|"(?:\\.|[^"\\\n])*")|#[^\n]*')
_CONTROL = re.compile(r"[\x00-\x1f\x7f]")
_COMPARED = 72
"""The characters that identify a line. Stored modules quote no more of it."""
_LONGEST = 10_000


def is_mark(comment: str) -> bool:
    return comment == _SAME_LINE or _QUOTE.fullmatch(comment) is not None


def quoted_text(mark: str) -> str | None:
    """Return the text in a mark, or None if the mark refers to the previous one."""
    match = _QUOTE.fullmatch(mark)
    return match["text"] if match else None


class PlanCursor:
    """Converts between the lines of a plan and marks. Pass it a module's marks in their order."""

    def __init__(self, plan: str) -> None:
        """`plan` is the text, with LF line endings."""
        self._plan = plan
        self._quotes = [_quote(line) for line in plan.split("\n")]
        self._numbers: dict[str, list[int]] = {}
        for number, text in enumerate(self._quotes, 1):
            self._numbers.setdefault(_key(text), []).append(number)
        self._line = 0

    def mark_for(self, line: int) -> str:
        if line == self._line:
            return _SAME_LINE
        text, numbers = self._shown(line), self._numbers[_key(self._quotes[line - 1])]
        skip = (bisect_right(numbers, line) - 1 - bisect_right(numbers, self._line)) % len(numbers)
        self._line = line
        return f"# +{skip}> {text}" if skip else f"# > {text}"

    def continuations(self, lines: Iterable[int]) -> list[str]:
        """Return the comments for further lines of a statement, apart from the empty ones."""
        return [CONTINUATION + text for line in lines if (text := self._shown(line))]

    def _shown(self, line: int) -> str:
        return _plain(self._code[line - 1])

    @cached_property
    def _code(self) -> list[str]:
        """The lines without their comments. Only the whole text shows where a long string ends."""
        return _STRING_OR_COMMENT.sub(lambda found: found[1] or "", self._plan).split("\n")

    def line_of(self, mark: str) -> int | None:
        """Return the line of a mark, or None if the plan no longer has its text."""
        match = _QUOTE.fullmatch(mark)
        if match is None:
            return self._line or None
        # A line that opens a long string is identified only up to a `#` in that string.
        text = match["text"]
        numbers = self._numbers.get(_key(text)) or self._numbers.get(_key(_quote(text)))
        if numbers is None:
            return None
        position = bisect_right(numbers, self._line) + int(match["skip"] or 0)
        self._line = numbers[position % len(numbers)]
        return self._line


def _key(text: str) -> str:
    return shorten(text, _COMPARED, "...")


@lru_cache(maxsize=256)
def _quote(line: str) -> str:
    """Return a line without its comment and its alignment, which mean nothing."""
    code = _BEFORE_COMMENT.match(line[: _LONGEST * 2])
    return _plain(code[0] if code else "")


def _plain(code: str) -> str:
    text = _CONTROL.sub("?", " ".join(code[: _LONGEST * 2].split()))
    return shorten(text, _LONGEST, "...")
