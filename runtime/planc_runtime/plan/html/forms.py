"""What a browser submits for the forms of an HTML page, such as a CSRF token."""

import re
from collections.abc import Iterator

from planc_runtime.plan.html.charsets import first_known, for_forms, official_name
from planc_runtime.plan.html.controls import (
    BUTTON_TYPES,
    FIELDS,
    checked_boxes,
    controls,
    form_of,
    is_disabled,
    is_disabled_choice,
    selected_options,
    type_of,
)
from planc_runtime.plan.html.elements import Document, Element
from planc_runtime.plan.html.escapes import with_crlf
from planc_runtime.plan.html.input_values import SPACES, input_value
from planc_runtime.plan.html.page_text import FieldValue, in_charset

_ENCODING_FIELD = "_charset_"
"""A browser sends the encoding of the form as the value of a hidden field with this name."""


def field_value(text: str, name: str) -> str | None:
    """Return the first value that a browser submits under a name, or None. Raises ValueError.

    If no field has the name, a `meta` counts, and then the content of `template` and `noscript`.
    """
    for page in _readings(Document(text)):
        named = [each for each in controls(page, FIELDS) if each.attributes.get("name") == name]
        if named:
            checked = set(checked_boxes(page))
            sent = (e for e in named if e in checked or type_of(e) not in ("checkbox", "radio"))
            enabled = (each for each in sent if not is_disabled(each))
            return next((value for each in enabled for value in _submitted(page, each)), None)
        for meta in page.find("meta[name]"):
            if meta.attributes["name"] == name:
                return meta.attributes.get("content", "")
    return None


def _readings(page: Document) -> Iterator[Document]:
    yield page
    yield page.as_written(with_inert=True)


def controls_of(page: Document, form: Element) -> Iterator[Element]:
    """Yield the enabled fields and buttons that belong to a form."""
    for each in controls(page, f"{FIELDS}, button"):
        if form_of(page, each) == form and not is_disabled(each):
            yield each


def hidden_values(page: Document, form: Element) -> dict[str, str | list[str]]:
    """Return the hidden fields that a browser submits with a form. A list is a repeated name."""
    found: dict[str, list[str]] = {}
    for each in controls_of(page, form):
        if (name := each.attributes.get("name")) and type_of(each) == "hidden":
            found.setdefault(with_crlf(name), []).extend(_submitted(page, each))
    return {name: values if values[1:] else values[0] for name, values in found.items()}


def _submitted(page: Document, field: Element) -> list[str]:
    """Return the values of a field that is enabled and, if it is a box, checked."""
    form, kind = form_of(page, field), type_of(field)
    accepted = form.attributes.get("accept-charset", "") if form else ""
    charset = for_forms(first_known(accepted.replace(",", " ").split()) or page.charset)
    if kind in BUTTON_TYPES:
        values = []
    elif kind == "select":
        values = [_option_value(e) for e in selected_options(field) if not is_disabled_choice(e)]
    elif kind == "textarea":
        values = [field.node.text()]
    elif kind == "hidden" and field.attributes["name"].lower() == _ENCODING_FIELD:
        values = [official_name(charset)]
    else:
        values = [input_value(field)]
    return [in_charset(with_crlf(each), charset, FieldValue) for each in values]


def _option_value(option: Element) -> str:
    texts = (each for each in option.node.traverse(include_text=True) if each.is_text_node)
    label = "".join(each.text() for each in texts if each.parent and each.parent.tag != "script")
    return option.attributes.get("value", re.sub(f"[{SPACES}]+", " ", label).strip(" "))
