"""The CSS selectors with which a plan names a place in an HTML page."""

from __future__ import annotations

import operator
import re
from collections.abc import Callable, Sequence

from planc_runtime.plan.html_elements import Element, hidden_values

_Test = Callable[[Element], bool]
_QUOTED = r"""(?:"[^"]*"|'[^']*')"""
_COMPOUND = re.compile(rf"""(?:{_QUOTED}|[^\s"'])+""")
_SIMPLE = re.compile(
    r"(?P<tag>[A-Za-z][\w-]*)|#(?P<id>[\w-]+)|\.(?P<class>[\w-]+)"
    rf"|\[(?P<attribute>[\w:-]+)(?:(?P<operator>[$^*]?=)(?P<value>{_QUOTED}|[\w-]+))?\]"
    rf"|:contains\((?P<text>{_QUOTED})\)|:nth-of-type\((?P<position>\d{{1,9}})\)"
    rf"""|:has\((?P<inner>(?:{_QUOTED}|[^()"'])+)\)"""
)
_ATTRIBUTE = re.compile(r"::attr\(([\w:-]+)\)$")
_COMPARISONS: dict[str, Callable[[str, str], bool]] = {
    "=": operator.eq,
    "^=": str.startswith,
    "$=": str.endswith,
    "*=": operator.contains,
}


def select(root: Element, selector: str) -> list[Element]:
    """Return the matching elements in the order of the page. Raises ValueError."""
    texts = _COMPOUND.findall(selector)
    if not texts or _COMPOUND.sub("", selector).strip():
        raise ValueError(f"the selector {selector!r} is incomplete")
    *outer, own = map(_compound, texts)
    return [each for each in root.descendants() if own(each) and _is_inside(each, outer)]


def values_at(root: Element, selector: str) -> list[str]:
    """Return the text of each match, or its attribute after `::attr(NAME)`. Raises ValueError."""
    if not (wanted := _ATTRIBUTE.search(selector)):
        return [each.text for each in select(root, selector)]
    name, elements = wanted[1].lower(), select(root, selector[: wanted.start()])
    return [each.attributes[name] for each in elements if name in each.attributes]


def hidden_fields_at(root: Element, selector: str) -> dict[str, str | list[str]] | None:
    """Return those of the first matching form, or None if there is none. Raises ValueError."""
    form = next((each for each in select(root, selector) if each.tag == "form"), None)
    return None if form is None else hidden_values(root, form)


def _is_inside(element: Element, outer: Sequence[_Test]) -> bool:
    # Each test continues with the ancestors that the one after it has left.
    ancestors = (each for each in element.ancestors() if each.tag)
    return all(any(map(test, ancestors)) for test in reversed(outer))


def _compound(text: str) -> _Test:
    tests, at = [], 0
    while at < len(text):
        if not (found := _SIMPLE.match(text, at)):
            raise ValueError(f"a selector cannot have {text[at:]!r}")
        tests.append(_simple(found))
        at = found.end()
    return lambda element: all(test(element) for test in tests)


def _simple(found: re.Match[str]) -> _Test:
    if tag := found["tag"]:
        return lambda element: element.tag == tag.lower()
    if name := found["id"]:
        return lambda element: element.attributes.get("id") == name
    if name := found["class"]:
        return lambda element: name in element.attributes.get("class", "").split()
    if text := found["text"]:
        return lambda element: text[1:-1] in element.text
    if position := found["position"]:
        return lambda element: position_of(element) == int(position)
    if found["inner"]:
        inner = _compound(found["inner"])
        return lambda element: any(map(inner, element.descendants()))
    name, value = found["attribute"].lower(), found["value"] or ""
    wanted = value[1:-1] if value.startswith(("'", '"')) else value
    compare = _COMPARISONS[found["operator"] or "*="]
    return lambda element: name in element.attributes and compare(element.attributes[name], wanted)


def position_of(element: Element) -> int:
    """Return the number of an element among its siblings with the same tag, beginning with 1."""
    siblings = element.parent.children if element.parent else [element]
    return [each for each in siblings if each.tag == element.tag].index(element) + 1
