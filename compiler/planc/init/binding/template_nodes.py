"""Syntax nodes for templates, in which a mark of `request_templates` stands for a unique number."""

import re
from collections.abc import Callable, Mapping

from planc.init.recording.survey.request_templates import (
    DIGITS,
    DIGITS_BASE,
    INTEGER,
    NUMBER,
)
from planc.syntax import nodes as n
from planc.syntax.printer.generated_nodes import binary, call, name, text


def numbered_text(template: str, number: str = "n", encode: Callable[[str], str] = str) -> n.Text:
    """Return `"tea{n}"` for `"tea" + NUMBER`. `encode` changes the text around the marks."""
    digits = binary(DIGITS_BASE, "+", call("int", name(number)))
    marks: dict[str, n.Expr] = {NUMBER: name(number), INTEGER: name(number), DIGITS: digits}
    parts = re.split(f"([{''.join(marks)}])", template)
    return text(*(marks.get(each) or encode(each) for each in parts))


def numbered_value(template: object) -> object:
    """Return JSON with nodes for its marks, so `{"id": INTEGER}` prints as `{ id: int(n) }`."""
    match template:
        case Mapping():
            return {key: numbered_value(each) for key, each in template.items()}
        case list():
            return [numbered_value(each) for each in template]
        case str():
            return call("int", name("n")) if template == INTEGER else numbered_text(template)
    return template
