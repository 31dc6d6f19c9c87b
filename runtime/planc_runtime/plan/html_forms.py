"""The fields of the forms in an HTML page, such as a CSRF token, by the rules of the standard."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import pairwise

from planc_runtime.plan.html_elements import Document, Element
from planc_runtime.plan.html_text import with_crlf

_ENCODING_FIELD = "_charset_"
"""A browser sends the encoding of the form as the value of a hidden field with this name."""
_FOREIGN = frozenset({"svg", "math"})
_HTML_IN_FOREIGN = frozenset({"foreignobject", "desc", "title", "mi", "mo", "mn", "ms", "mtext"})


def field_value(text: str, name: str) -> str | None:
    """Return the value of the first field with a name, or None if the page has none.

    Among radio buttons, the checked one counts. A field in a `template` or a `noscript` counts
    only if there is no other.
    """
    page = Document(text)
    value = _first_value(page, name)
    return _first_value(page.as_written(with_inert=True), name) if value is None else value


def controls_of(page: Document, form: Element) -> Iterator[Element]:
    """Yield the enabled fields and buttons that belong to a form."""
    with_id = {each.attributes["id"]: each for each in reversed(page.find("[id]:not([id=''])"))}
    for each in page.find("input, select, textarea, button"):
        if "form" in each.attributes:
            owner = with_id.get(each.attributes["form"])
        else:
            around = (outer for outer in each.ancestors() if outer.tag == "form")
            owner = page.open_forms.get(each) or next(around, None)
        if owner == form and not _is_disabled(each) and not _is_foreign(each):
            yield each


def hidden_values(page: Document, form: Element) -> dict[str, str | list[str]]:
    """Return the hidden fields that a browser submits with a form. A list is a repeated name."""
    found: dict[str, list[str]] = {}
    for each in controls_of(page, form):
        name, kind = each.attributes.get("name"), each.attributes.get("type", "")
        if name and each.tag == "input" and kind.lower() == "hidden":
            value = "UTF-8" if name.lower() == _ENCODING_FIELD else each.attributes.get("value", "")
            found.setdefault(with_crlf(name), []).append(with_crlf(value))
    return {name: values if values[1:] else values[0] for name, values in found.items()}


def _is_disabled(control: Element) -> bool:
    """A disabled `fieldset` disables everything in it, except for its first `legend`."""
    return "disabled" in control.attributes or any(
        outer.tag == "fieldset"
        and "disabled" in outer.attributes
        and not (inner.tag == "legend" and inner.position == 1)
        for inner, outer in pairwise((control, *control.ancestors()))
    )


def _is_foreign(control: Element) -> bool:
    """An `input` in an image or a formula is no field."""
    borders = (e.tag for e in control.ancestors() if e.tag in _FOREIGN or e.tag in _HTML_IN_FOREIGN)
    return next(borders, "") in _FOREIGN


def _first_value(page: Document, name: str) -> str | None:
    named = page.find("input[name], meta[name], textarea[name], select[name]")
    fields = [each for each in named if each.attributes["name"] == name]
    values = map(_value, sorted(fields, key=_is_unchecked_radio))
    return next((each for each in values if each is not None), None)


def _is_unchecked_radio(field: Element) -> bool:
    return field.attributes.get("type", "").lower() == "radio" and "checked" not in field.attributes


def _value(field: Element) -> str | None:
    if field.tag == "textarea":
        return field.node.text()
    if field.tag != "select":
        return field.attributes.get("content" if field.tag == "meta" else "value", "")
    options = [each for each in field.descendants() if each.tag == "option"]
    selected = [each for each in options if "selected" in each.attributes]
    enabled = [each for each in options if "disabled" not in each.attributes]
    return next((each.attributes.get("value", each.text) for each in selected or enabled), None)
