"""The conversion of a user's file to text.

The standard library tells UTF-8, UTF-16 and UTF-32 apart by the first bytes, as it does for JSON.
A code page such as Windows-1252 has no such sign. It is refused, because a wrong guess would change
values silently.
"""

import io
lazy import json

SAVE_AS_UTF8 = "save the file as UTF-8"


class NotText(ValueError):
    """The message follows the name of the file. It quotes nothing, because that may be secret."""

    def __init__(self, before: str) -> None:
        super().__init__("is not UTF-8 text")
        self.line = before.count("\n") + 1


def text_reader(file: io.BufferedReader, errors: str = "strict") -> io.TextIOWrapper:
    """Return the text of a file as a stream, with LF line endings and without a byte order mark."""
    return io.TextIOWrapper(file, json.detect_encoding(file.peek(4)), errors)


def decode_text(data: bytes, errors: str = "strict") -> str:
    """Return the whole text of a file. Raises NotText.

    A search for hints passes `errors="replace"`, which accepts any bytes.
    """
    try:
        text = text_reader(io.BufferedReader(io.BytesIO(data)), errors).read()
    except UnicodeDecodeError as error:
        raise NotText(error.object[: error.start].decode(error.encoding)) from None
    # NUL is valid UTF-8, but it means a binary file, or UTF-16 that was appended to other text.
    if errors == "strict" and "\0" in text:
        raise NotText(text.partition("\0")[0])
    return text.lstrip("\ufeff")
