"""The escapes and the line ends of values in HTML pages."""

import html
import re
from urllib.parse import unquote

_REFERENCE = re.compile(r"&#?\w{1,32};")
_SCRIPT_ESCAPE = re.compile(r"""\\(?:([/"'])|(?:x|u00)[0-7][0-9A-Fa-f])""")


def unescaped(text: str) -> str:
    """Decode the escapes with which a page puts a value into an attribute, a script or a URL."""
    # `html.unescape` alone would also take the `&copy` in `?a=1&copy=2` for a reference.
    text = _REFERENCE.sub(lambda found: html.unescape(found[0]), text)
    text = _SCRIPT_ESCAPE.sub(lambda found: found[1] or chr(int(found[0][2:], 16)), text)
    return unquote(text)


def with_crlf(text: str) -> str:
    return re.sub(r"\r\n?|\n", "\r\n", text)
