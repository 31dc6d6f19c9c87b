"""The elements of an HTML page, and the hidden fields of its forms."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from html.parser import HTMLParser

from planc_runtime.plan.html_forms import with_crlf

_VOID = frozenset(
    {"area", "base", "br", "col", "embed", "hr", "img", "input", "link", "meta", "source", "wbr"}
)
_ENDED_BY = {
    "li": {"li"},
    "option": {"option", "optgroup"},
    "dt": {"dt", "dd"},
    "dd": {"dt", "dd"},
    "td": {"td", "th", "tr"},
    "th": {"td", "th", "tr"},
    "tr": {"tr"},
    "p": {"p", "div", "form", "table", "ul", "ol"},
}
"""The elements whose end tag may be omitted, each with the start tags that end it."""


@dataclass(eq=False)
class Element:
    tag: str
    attributes: dict[str, str]
    parent: Element | None = field(default=None, repr=False)
    content: list[Element | str] = field(default_factory=list, repr=False)
    form: Element | None = field(default=None, repr=False)
    """The form that was open at its start tag. In a table, that need not be an ancestor."""

    @property
    def text(self) -> str:
        """Its text and that of its descendants, with single spaces."""
        return " ".join("".join(each for each in self._walk() if isinstance(each, str)).split())

    @property
    def children(self) -> list[Element]:
        return [each for each in self.content if isinstance(each, Element)]

    def descendants(self) -> Iterator[Element]:
        return (each for each in self._walk() if isinstance(each, Element))

    def ancestors(self) -> Iterator[Element]:
        element = self.parent
        while element is not None:
            yield element
            element = element.parent

    def _walk(self) -> Iterator[Element | str]:
        # A page with unclosed tags may be deeper than Python's limit on recursion.
        pending = self.content[::-1]
        while pending:
            yield (item := pending.pop())
            if isinstance(item, Element):
                pending += reversed(item.content)


def parse_page(page: str) -> Element:
    """Return an element without a tag that contains the page."""
    builder = _TreeBuilder()
    with suppress(AssertionError):  # The parser's error for a marked section such as `<![x`.
        builder.feed(page.replace("\r\n", "\n"))
        builder.close()
    return builder.root


def controls_of(root: Element, form: Element) -> Iterator[Element]:
    """Yield the enabled fields and buttons that belong to a form."""
    for each in root.descendants():
        if each.tag not in ("input", "select", "textarea", "button"):
            continue
        owner = each.attributes.get("form")
        is_own = each.form is form if owner is None else owner == form.attributes.get("id")
        if is_own and not any(map(_disables, (each, *each.ancestors()))):
            yield each


def hidden_values(root: Element, form: Element) -> dict[str, str | list[str]]:
    """Return the hidden fields that a browser submits with a form. A list is a repeated name."""
    found: dict[str, list[str]] = {}
    for each in controls_of(root, form):
        name, kind = each.attributes.get("name"), each.attributes.get("type", "")
        if name and each.tag == "input" and kind.lower() == "hidden":
            found.setdefault(name, []).append(with_crlf(each.attributes.get("value", "")))
    return {name: values if values[1:] else values[0] for name, values in found.items()}


def _disables(element: Element) -> bool:
    is_control = element.tag in ("input", "select", "textarea", "button", "fieldset")
    return element.tag == "template" or (is_control and "disabled" in element.attributes)


class _TreeBuilder(HTMLParser):
    def __init__(self) -> None:
        super().__init__()
        self.root = Element("", {})
        self._open = [self.root]
        self._form: Element | None = None

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        # Older versions of Python parse tags in a `textarea`.
        if self._open[-1].tag == "textarea":
            self.handle_data(self.get_starttag_text() or "")
            return
        if tag == "form" and self._form is not None:
            return  # A browser ignores a form inside another one.
        while tag in _ENDED_BY.get(self._open[-1].tag, ()):
            self._open.pop()
        # The first of two equal attributes counts.
        attributes = {name: value or "" for name, value in reversed(attrs)}
        element = Element(tag, attributes, self._open[-1], form=self._form)
        self._open[-1].content.append(element)
        if tag == "form":
            self._form = element
        if tag not in _VOID:
            self._open.append(element)

    def handle_endtag(self, tag: str) -> None:
        if self._open[-1].tag == "textarea" and tag != "textarea":
            self.handle_data(f"</{tag}>")
            return
        if tag == "form":
            self._form = None
        for at in reversed(range(len(self._open))):
            if self._open[at].tag == tag:
                del self._open[at:]
                return

    def handle_data(self, data: str) -> None:
        self._open[-1].content.append(data)
