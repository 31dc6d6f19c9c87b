"""A user's file gives the text that was saved, or an error with a line, and never other text."""

import pytest

from planc_host.text_files import NotText, decode_text

TEXT = "name\ncafé 🦊\n"
WIDE = ("utf-16-le", "utf-16-be", "utf-32-le", "utf-32-be")


@pytest.mark.parametrize("encoding", ["utf-8", *WIDE])
@pytest.mark.parametrize("mark", ["", "\ufeff"], ids=["unmarked", "marked"])
def test_each_form_of_unicode_gives_the_same_text(encoding, mark):
    for line_end in ("\n", "\r\n", "\r"):
        assert decode_text((mark + TEXT.replace("\n", line_end)).encode(encoding)) == TEXT


REFUSED = {
    "code page": ("a\r\ncafé".encode("cp1252"), 2),
    "code page after a mark": (b"\xef\xbb\xbfa\n\n\xe9", 3),
    "appended by PowerShell": (b"a=1\n" + "b=2".encode("utf-16-le"), 2),
    "unmarked UTF-16 that begins outside ASCII": ("имя\n".encode("utf-16-le"), 2),
    "truncated UTF-16": ("a\nb".encode("utf-16")[:-1], 2),
}


@pytest.mark.parametrize("name", REFUSED)
def test_other_bytes_are_refused_with_their_line(name):
    data, line = REFUSED[name]
    with pytest.raises(NotText) as caught:
        decode_text(data)
    assert caught.value.line == line
    assert decode_text(data, "replace")
