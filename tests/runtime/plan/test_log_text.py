"""Tests that a repeated search of a log agrees with a search of all of it, and reads it once."""

import re
from random import Random
from typing import Any

import pytest

from planc_runtime.interfaces.text_conversion import file_text
from planc_runtime.plan.values.log_text import LogText

PATTERNS = (
    *("ab", r"a\b", r"\Bb", "a$", "^a", "(?m)^b$", "(?m)^$", r"a\s+b", r"a\s+a\s+b", r"a\n\nb"),
    *("a[^x]*c", "(?s)c.*a", r"(a\s)+c", "a(?!b)", r"(?<!a\n)c", r"(a)\s\1", r"a\Z", "é", r"a\Wc"),
)
TEXTS = ("ab", "a\nb", "a\na\na", "é", "")
PIECES = (*(b"a", b"a\n", b"b", b"c", b"\n", b"\r", b" "), *(b"\xc3", b"\xa9", b"\xc2\xa0\n", b"x"))


class Log:
    def __init__(self) -> None:
        self.content, self.bytes_read = b"", 0

    def size(self) -> int:
        return len(self.content)

    def read(self, start: int = 0, size: int | None = None) -> bytes:
        found = self.content[start:][:size]
        self.bytes_read += len(found)
        return found


def test_each_search_agrees_with_one_of_the_whole_text() -> None:
    rng = Random(1)
    for _ in range(150):
        log: Any = Log()
        searched = LogText()
        for _ in range(15):
            log.content += b"".join(rng.choices(PIECES, k=rng.randrange(4)))
            text = file_text(log.content)
            assert searched.whole(log) == text
            for pattern in PATTERNS:
                assert searched.matches(log, pattern) == bool(re.search(pattern, text)), pattern
            for part in TEXTS:
                assert searched.contains(log, part) == (part in text), part


@pytest.mark.parametrize("pattern", ["PANIC|FATAL", r"(?i)error\s+\w+", "(?m)^step 1$", "step"])
def test_a_watched_log_is_read_once(pattern: str) -> None:
    log: Any = Log()
    searched = LogText()
    for number in range(50):
        log.content += b"step %d\n" % number * 5000
        assert searched.matches(log, pattern) == bool(re.search(pattern, log.content.decode()))
    assert log.bytes_read < 1.5 * log.size()


def test_a_log_that_was_shortened_is_searched_again() -> None:
    log: Any = Log()
    searched = LogText()
    log.content = b"old\n" * 100
    assert not searched.contains(log, "PANIC")
    log.content = b"old\nPANIC\n" + b"new\n" * 200
    assert searched.contains(log, "PANIC")
