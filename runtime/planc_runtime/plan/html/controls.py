"""The state of a form's controls, as a browser has it before any script or user has acted."""

import re
from collections.abc import Callable
from itertools import pairwise

from planc_runtime.plan.html.elements import Document, Element

FIELDS = "input, select, textarea"
BUTTON_TYPES = ("submit", "image", "reset", "button")
TEXT_TYPES = ("text", "search", "tel", "password", "url", "email", "number")
TIME_TYPES = ("date", "month", "week", "time", "datetime-local")
_OTHER_TYPES = ("hidden", "checkbox", "radio", "file", "range", "color")
_TYPES = frozenset({*BUTTON_TYPES, *TEXT_TYPES, *TIME_TYPES, *_OTHER_TYPES})
_FOREIGN = frozenset({"svg", "math"})
_HTML_IN_FOREIGN = frozenset({"foreignobject", "desc", "title", "mi", "mo", "mn", "ms", "mtext"})
_OPTION_HOLDERS = ("select", "datalist", "option")
_LIST_BOX_SIZE = re.compile(r"\s*\+?0*(?:[2-9]|[1-9]\d)", re.ASCII)


def controls(page: Document, css: str) -> list[Element]:
    """An `input` in an image or a formula is no control."""
    return [each for each in page.find(css) if not _is_foreign(each)]


def type_of(control: Element) -> str:
    """Return the type of an `input`, or the tag of another control."""
    if control.tag != "input":
        return control.tag
    kind = control.attributes.get("type", "").lower()
    return kind if kind in _TYPES else "text"


def form_of(page: Document, control: Element) -> Element | None:
    if "form" in control.attributes:
        named = page.by_id.get(control.attributes["form"])
        return named if named is not None and named.tag == "form" else None
    return page.open_forms.get(control) or _closest(control, "form")


def is_disabled(control: Element) -> bool:
    """A disabled `fieldset` disables everything in it, except for its first `legend`."""
    if control.tag in ("option", "optgroup"):
        select = _select_of(control)
        return is_disabled_choice(control) or (select is not None and is_disabled(select))
    return "disabled" in control.attributes or any(
        outer.tag == "fieldset"
        and "disabled" in outer.attributes
        and not (inner.tag == "legend" and inner.position == 1)
        for inner, outer in pairwise((control, *control.ancestors()))
    )


def is_disabled_choice(option: Element) -> bool:
    outer = _closest(option, "optgroup", *_OPTION_HOLDERS) if option.tag == "option" else None
    group = outer if outer is not None and outer.tag == "optgroup" else option
    return "disabled" in option.attributes or "disabled" in group.attributes


def checked_boxes(page: Document) -> list[Element]:
    """Among the radio buttons of one form and name, only the last checked one stays checked."""
    found: dict[object, Element] = {}
    for each in controls(page, "input[checked]"):
        if type_of(each) == "radio" and (name := each.attributes.get("name")):
            found[form_of(page, each), name] = each
        elif type_of(each) in ("radio", "checkbox"):
            found[each] = each
    return list(found.values())


def selected_options(select: Element) -> list[Element]:
    """A drop-down list always shows an option, whereas a list box may have none selected."""
    options = [e for e in select.descendants() if e.tag == "option" and _select_of(e) == select]
    selected = [each for each in options if "selected" in each.attributes]
    if "multiple" in select.attributes:
        return selected
    if selected or _LIST_BOX_SIZE.match(select.attributes.get("size", "")):
        return selected[-1:]
    return [each for each in options if not is_disabled_choice(each)][:1]


def _select_of(choice: Element) -> Element | None:
    """A list lacks the options that are in a `datalist`, another option or a nested group."""
    groups = int(choice.tag == "optgroup")
    for outer in choice.ancestors():
        groups += outer.tag == "optgroup"
        if groups > 1 or outer.tag in _OPTION_HOLDERS:
            return outer if outer.tag == "select" else None
    return None


def _closest(element: Element, *tags: str) -> Element | None:
    return next((each for each in element.ancestors() if each.tag in tags), None)


def _is_foreign(control: Element) -> bool:
    border = _closest(control, *_FOREIGN, *_HTML_IN_FOREIGN)
    return border is not None and border.tag in _FOREIGN


def _checked(page: Document) -> list[Element]:
    listed = [*selected_options(each) for each in controls(page, "select")]
    loose = [each for each in controls(page, "option[selected]") if _select_of(each) is None]
    return [*checked_boxes(page), *listed, *loose]


def _is_required(field: Element) -> bool:
    can_be_empty = type_of(field) not in (*BUTTON_TYPES, "hidden", "range", "color")
    return can_be_empty and field.tag != "button" and "required" in field.attributes


def _is_writable(element: Element) -> bool:
    if element.tag in ("input", "textarea"):
        is_typed = type_of(element) in (*TEXT_TYPES, *TIME_TYPES, "textarea")
        return is_typed and "readonly" not in element.attributes and not is_disabled(element)
    modes = (
        e.attributes.get("contenteditable", "inherit") for e in (element, *element.ancestors())
    )
    known = (e for e in map(str.lower, modes) if e in ("", "true", "plaintext-only", "false"))
    return next(known, "false") != "false"


def _is_empty(element: Element) -> bool:
    """For the parser, spaces are no content."""
    return not element.node.text()


def _where(css: str, holds: Callable[[Element], bool]) -> Callable[[Document], list[Element]]:
    return lambda page: list(filter(holds, controls(page, css)))


_CAN_BE_DISABLED = f"{FIELDS}, button, fieldset, optgroup, option"
STATES: dict[str, Callable[[Document], list[Element]]] = {
    "checked": _checked,
    "disabled": _where(_CAN_BE_DISABLED, is_disabled),
    "enabled": _where(_CAN_BE_DISABLED, lambda each: not is_disabled(each)),
    "required": _where(FIELDS, _is_required),
    "optional": _where(f"{FIELDS}, button", lambda each: not _is_required(each)),
    "read-write": _where(":not(svg, math)", _is_writable),
    "read-only": _where(":not(svg, math)", lambda each: not _is_writable(each)),
    "empty": lambda page: list(filter(_is_empty, page.find(":empty"))),
    "link": lambda page: page.find("a[href], area[href]"),
    "any-link": lambda page: page.find("a[href], area[href]"),
}
"""The elements that each pseudo-class matches. The parser's own versions differ from browsers."""
