"""The CSS selectors with which a plan names a place in an HTML page.

The parser's library runs them. This module adds `:contains()`, `::attr()` and the states of
controls, and spells out what CSS would need escaped, such as `[wire:key=7]`.
"""

import re

from selectolax.lexbor import SelectolaxError

from planc_runtime.plan.html.controls import STATES
from planc_runtime.plan.html.elements import Document, Element
from planc_runtime.plan.html.forms import hidden_values

_QUOTED = r"""(?:"[^"]*"|'[^']*')"""
_PART = re.compile(
    rf"""\\. | :contains\((?P<text>{_QUOTED})\) | (?P<quoted>{_QUOTED})
    | \[(?P<attribute>[\w:-]+)(?:(?P<operator>[$^*]?=)(?P<value>{_QUOTED}|[\w-]+))?\]
    | (?P<sign>[.\#])(?P<name>-?\d[\w-]*) | :(?P<pseudo>[\w-]*)""",
    re.VERBOSE,
)
_STRUCTURAL = re.compile(
    r"is|where|not|has|root|(?:first|last|only|nth|nth-last)-(?:child|of-type)", re.IGNORECASE
)
_ATTRIBUTE = re.compile(r"::attr\(([\w:-]+)\)$")
_NAMES_INERT = re.compile(r"(?<![\w.#=\[-])(?:template|noscript)(?![\w-])", re.IGNORECASE)


def values_at(page: Document, selector: str) -> list[str]:
    """Return the text of each match, or its attribute after `::attr(NAME)`. Raises ValueError."""
    wanted = _ATTRIBUTE.search(selector)
    css = selector[: wanted.start()] if wanted else selector
    with_inert = page.is_fragment or _names_inert(css)
    elements = _select(page, css) or _select(page.as_written(with_inert=with_inert), css)
    if not wanted:
        return [each.text for each in elements]
    name = wanted[1].lower()
    return [each.attributes[name] for each in elements if name in each.attributes]


def hidden_fields_at(page: Document, selector: str) -> dict[str, str | list[str]] | None:
    """Return those of the first matching form, or None if there is none. Raises ValueError."""
    if form := _first_form(page, selector):
        return hidden_values(page, form)
    written = page.as_written(with_inert=_names_inert(selector))
    form = _first_form(written, selector)
    return None if form is None else hidden_values(written, form)


def _first_form(page: Document, selector: str) -> Element | None:
    return next((each for each in _select(page, selector) if each.tag == "form"), None)


def _names_inert(selector: str) -> bool:
    return bool(_NAMES_INERT.search(_PART.sub(" ", selector)))


def _select(page: Document, selector: str) -> list[Element]:
    """The matches of a `:contains()` or a state have an attribute while the selector runs."""
    # CSS itself closes whatever is open at the end, which would hide a typo.
    rest = _PART.sub("", selector)
    if re.search("[\"']", rest) or any(rest.count(a) != rest.count(b) for a, b in ("[]", "()")):
        raise ValueError(f"the selector {selector!r} is incomplete")
    marks = [
        (element.node, _mark(part))
        for part in _PART.finditer(selector)
        if _is_marked(part)
        for element in _matching(page, part)
    ]
    for node, name in marks:
        node.attrs[name] = ""
    try:
        return page.find(_PART.sub(_standard, selector))
    except SelectolaxError:
        raise ValueError(f"the selector {selector!r} is not valid CSS") from None
    finally:
        for node, name in marks:
            del node.attrs[name]


def _is_marked(part: re.Match[str]) -> bool:
    is_state = part["pseudo"] is not None and not _STRUCTURAL.fullmatch(part["pseudo"])
    return is_state or bool(part["text"])


def _matching(page: Document, part: re.Match[str]) -> list[Element]:
    if part["text"]:
        return _containing(page, part["text"][1:-1])
    if (find := STATES.get(part["pseudo"].lower())) is None:
        # Within `:is()` or `:has()`, the parser would silently match nothing.
        known = ", ".join(f":{each}" for each in STATES)
        raise ValueError(
            f"the selector {part.string!r} has `{part[0]}`, which planc cannot evaluate; "
            f"test an attribute, or one of the states {known}"
        )
    return find(page)


def _containing(page: Document, text: str) -> list[Element]:
    found, pending = [], [page.root]
    while pending:
        if text in (element := pending.pop()).text:
            found.append(element)
            pending += element.children
    return found


def _mark(part: re.Match[str]) -> str:
    return f"planc-match-{part.start()}"


def _standard(part: re.Match[str]) -> str:
    if _is_marked(part):
        return f"[{_mark(part)}]"
    if part["quoted"]:
        return _string(part["quoted"][1:-1])
    if part["sign"]:
        return f"[{'id' if part['sign'] == '#' else 'class~'}={_string(part['name'])}]"
    if not part["attribute"]:
        return part[0]
    name, value = _escaped(part["attribute"].lower()), part["value"] or ""
    value = value[1:-1] if value.startswith(("'", '"')) else value
    if not value and part["operator"] != "=":
        return f"[{name}]"  # Every text begins with the empty one, although CSS matches none.
    return f"[{name}{part['operator']}{_string(value)}]"


def _string(text: str) -> str:
    return f'"{_escaped(text)}"'


def _escaped(text: str) -> str:
    return re.sub("[^A-Za-z]", lambda found: f"\\{ord(found[0]):x} ", text)
