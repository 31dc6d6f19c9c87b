"""The values of the named fields in an HTML page, such as the CSRF token of a form."""

from __future__ import annotations

import html
import re
from html.parser import HTMLParser
from urllib.parse import unquote

_REFERENCE = re.compile(r"&#?\w{1,32};")
_SCRIPT_ESCAPE = re.compile(r"""\\(?:([/"'])|(?:x|u00)[0-7][0-9A-Fa-f])""")
_HIDDEN_CONTENT = frozenset({"textarea", "title"})
"""Elements whose content is text, although older versions of Python parse tags in it."""


def field_value(page: str, name: str) -> str | None:
    """Return the value of the first field with a name, or None if the page has none.

    Among radio buttons, the checked one counts.
    """
    finder = _FieldFinder(name)
    try:
        finder.feed(page.replace("\r\n", "\n"))
        finder.close()
    except _Found as found:
        return found.value
    except AssertionError:  # The parser's error for a marked section such as `<![x`.
        pass
    # The page may have been cut short, so an unfinished element does not count.
    return finder.first_button


def unescaped(text: str) -> str:
    """Decode the escapes with which a page puts a value into an attribute, a script or a URL."""
    # `html.unescape` alone would also take the `&copy` in `?a=1&copy=2` for a reference.
    text = _REFERENCE.sub(lambda found: html.unescape(found[0]), text)
    text = _SCRIPT_ESCAPE.sub(lambda found: found[1] or chr(int(found[0][2:], 16)), text)
    return unquote(text)


def with_crlf(text: str) -> str:
    return re.sub(r"\r\n?|\n", "\r\n", text)


class _Found(Exception):
    def __init__(self, value: str) -> None:
        self.value = value


class _FieldFinder(HTMLParser):
    def __init__(self, name: str) -> None:
        super().__init__()
        self._name = name
        self.first_button: str | None = None
        self._inside: str | None = None
        """The `textarea` or `select` that has the name, while it is open."""
        self._text_element: str | None = None
        self._text: list[str] = []
        """The text of the current `textarea` or `option`."""
        self._options: list[tuple[dict[str, str], list[str]]] = []

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        if self._text_element is not None:
            self._text.append(self.get_starttag_text() or "")
            return
        self._text_element = tag if tag in _HIDDEN_CONTENT else None
        # The first of two equal attributes counts.
        attributes = {name: value or "" for name, value in reversed(attrs)}
        self._text = []
        if tag == "option" and self._inside == "select":
            self._options.append((attributes, self._text))
        if attributes.get("name") != self._name or self._inside is not None:
            return
        if attributes.get("type", "").lower() == "radio" and "checked" not in attributes:
            if self.first_button is None:
                self.first_button = attributes.get("value", "")
        elif tag in ("input", "meta"):
            raise _Found(attributes.get("value" if tag == "input" else "content", ""))
        if tag in ("textarea", "select"):
            self._inside = tag

    def handle_data(self, data: str) -> None:
        self._text.append(data)

    def handle_endtag(self, tag: str) -> None:
        if self._text_element not in (None, tag):
            self._text.append(f"</{tag}>")
            return
        if tag == self._inside == "textarea":
            raise _Found("".join(self._text).removeprefix("\n"))
        if tag == self._inside == "select":
            self._choose()
        self._text_element, self._text = None, []

    def _choose(self) -> None:
        """Take the selected option, or else the first one that a browser would select."""
        selected = [each for each in self._options if "selected" in each[0]]
        enabled = [each for each in self._options if "disabled" not in each[0]]
        for attributes, text in selected or enabled:
            raise _Found(attributes.get("value", " ".join("".join(text).split())))
        self._inside, self._options = None, []
