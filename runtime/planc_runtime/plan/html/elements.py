"""The elements of an HTML page, as the standard's parser builds them.

Import this module only where a page is read, because it loads the parser.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property

from selectolax.lexbor import LexborHTMLParser, LexborNode

from planc_runtime.plan.html.page_text import charset_of, in_charset

_FORM_PARTS = "form, input, select, textarea, button"
_FORM_TAG = re.compile(r"<(?:/form|form|input|select|textarea|button)(?=[\t\n\f\r />])", re.I)
_OFFSET = "planc-offset"
_END_OF_FORM = re.compile(rf"<!--{_OFFSET}=(\d+)-->")
_WHOLE_PAGE = re.compile(r"<(?:!doctype|html|body)[\s>]", re.I)
_TABLE_PART = re.compile(r"<(?:tr|td|th|thead|tbody|tfoot)[\s>]", re.I)


@dataclass(frozen=True, eq=False)
class Element:
    node: LexborNode

    def __eq__(self, other: object) -> bool:
        # Nodes compare their markup, so two elements with the same markup would be equal.
        return isinstance(other, Element) and self.node.mem_id == other.node.mem_id

    def __hash__(self) -> int:
        return self.node.mem_id

    @property
    def tag(self) -> str:
        return (self.node.tag or "").lower()

    @cached_property
    def attributes(self) -> dict[str, str]:
        return {name.lower(): value or "" for name, value in self.node.attributes.items()}

    @property
    def text(self) -> str:
        """Its text and that of its descendants, with single spaces."""
        return " ".join(self.node.text().split())

    @property
    def children(self) -> list[Element]:
        return [Element(each) for each in self.node.iter() if each.is_element_node]

    @property
    def position(self) -> int:
        """Its number among its siblings with the same tag, beginning with 1."""
        parent = next(self.ancestors(), None)
        siblings = parent.children if parent else [self]
        return [each for each in siblings if each.tag == self.tag].index(self) + 1

    def descendants(self) -> list[Element]:
        return [each for each in map(Element, self.node.css("*")) if each != self]

    def ancestors(self) -> Iterator[Element]:
        node = self.node.parent
        while node is not None and node.is_element_node:
            yield Element(node)
            node = node.parent


class Document:
    """A page as a browser has it before any script has run."""

    def __init__(self, text: str, *, scripting: bool = True) -> None:
        self.charset = charset_of(text)
        self._text = text
        self._scripting = scripting
        self._tree = LexborHTMLParser(str(text), scripting=scripting)
        self._variants: dict[bool, Document] = {}

    @property
    def root(self) -> Element:
        return self.find("html")[0]

    @property
    def is_fragment(self) -> bool:
        """Whether it is a part that a script inserts into a page, as with htmx or Turbo."""
        return not _WHOLE_PAGE.search(self._text)

    def find(self, css: str) -> list[Element]:
        """Return the elements at a standard selector, in order. Raises SelectolaxError."""
        return list(dict.fromkeys(map(Element, self._tree.css(css))))

    @cached_property
    def by_id(self) -> dict[str, Element]:
        return {each.attributes["id"]: each for each in reversed(self.find("[id]:not([id=''])"))}

    @cached_property
    def open_forms(self) -> dict[Element, Element]:
        """The form that was open at the start tag of each field. It need not be an ancestor.

        The parser does not report this. It therefore reads a copy of the page in which each tag of
        a form has its offset, and so shows which of them are tags, and not text in a script.
        """
        marked = LexborHTMLParser(
            _FORM_TAG.sub(_with_offset, str(self._text)), scripting=self._scripting
        )
        tags: list[tuple[int, Element | None]] = [
            (int(copy.attributes.get(_OFFSET) or 0), element)
            for element, copy in zip(self.find(_FORM_PARTS), marked.css(_FORM_PARTS), strict=False)
        ]
        for node in marked.css("html")[0].traverse():
            if node.is_comment_node and (end := _END_OF_FORM.fullmatch(node.html or "")):
                tags.append((int(end[1]), None))
        found, form = {}, None
        for _, element in sorted(tags, key=lambda tag: tag[0]):
            if element is None or element.tag == "form":
                form = element
            elif form is not None:
                found[element] = form
        return found

    def as_written(self, *, with_inert: bool) -> Document:
        """Return the page with the nesting of its source, where a browser changes that.

        Rows without a table are kept, and a form in a table contains the rows with its fields.
        `with_inert` adds the content of `template` and `noscript`.
        """
        if with_inert not in self._variants:
            lacks_table = self.is_fragment and _TABLE_PART.search(self._text)
            prefix = "<table>" if lacks_table and "<table" not in self._text.lower() else ""
            variant = Document(
                in_charset(prefix + self._text, self.charset), scripting=not with_inert
            )
            variant._fill_forms()
            if with_inert:
                variant._fill_templates()
            self._variants[with_inert] = variant
        return self._variants[with_inert]

    def _fill_forms(self) -> None:
        rows: dict[Element, Element] = {}
        for field, form in self.open_forms.items():
            shared = {form, *form.ancestors()}
            own = [e for e in (field, *field.ancestors()) if e not in shared and e.tag != "tbody"]
            if form not in field.ancestors():
                rows[own[-1]] = form
        for row, form in rows.items():
            form.node.insert_child(row.node, move=True)

    def _fill_templates(self) -> None:
        pending = self._tree.css("template")
        while pending:
            template = pending.pop()
            for child in list(template.template_fragments()[0].iter(include_text=True)):
                template.insert_child(child, move=True)
            pending += template.css("template")[1:]


def _with_offset(tag: re.Match[str]) -> str:
    if tag[0].startswith("</"):
        # This becomes a comment. A proper one would end a comment that contains the tag.
        return f"<!{_OFFSET}={tag.start()}>{tag[0]}"
    return f"{tag[0]} {_OFFSET}={tag.start()} "
