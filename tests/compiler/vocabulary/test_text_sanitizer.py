"""Tests that a node's output cannot send commands to a terminal or a CI server."""

import re

import pytest
from hypothesis import given
from hypothesis import strategies as st

from planc_host.text_sanitizer import sanitize


@pytest.mark.parametrize(
    ("written", "shown"),
    [
        ("\x1b[2J\x1b[1;31mred\x1b[0m", "red"),
        ("\x1b]0;a title\x07text", "text"),
        ("\x1b]8;;http://a\x1b\\link\x1b]8;;\x1b\\", "link"),
        ("a\x00b\rc", "a<U+0000>b<U+000D>c"),
        ("one\r\ntwo\tthree", "one\ntwo\tthree"),
        ("::error file=a::b", ": :error file=a::b"),
        ("  ::stop-commands::x\n\t::add-mask::y", "  : :stop-commands::x\n\t: :add-mask::y"),
        ("see ##[error]a and ##vso[task.b]c", "see # #[error]a and # #vso[task.b]c"),
        ("std::vector, ## heading, 👩\u200d🔬", "std::vector, ## heading, 👩\u200d🔬"),
        ("\u202etxt.exe", "<U+202E>txt.exe"),
    ],
)
def test_text_stays_text(written: str, shown: str) -> None:
    assert sanitize(written) == shown


@given(st.text(st.sampled_from("\x1b\x9b\x9d[]:#0;m\x07\\ \n\ra")))
def test_no_command_survives_sanitizing(text: str) -> None:
    shown = sanitize(text)
    assert not re.search(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]", shown)
    assert not re.search(r"^\s*::", shown, re.MULTILINE)
    assert "##[" not in shown
    assert sanitize(shown) == shown
