"""Reader of the links, scripts and forms of a page."""

from dataclasses import dataclass, field

from planc_runtime.plan.html.elements import Document, Element
from planc_runtime.plan.html.forms import controls_of


@dataclass
class Form:
    action: str
    fields: dict[str, tuple[str, str]] = field(default_factory=dict)
    """The type and the preset value of each visible field, by its name."""
    hidden: dict[str, str] = field(default_factory=dict)


class HtmlPage:
    def __init__(self, text: str) -> None:
        # A script may show what a template contains, so its links and forms lead to routes too.
        page = Document(text).as_written(with_inert=True)
        self.links = [each.attributes.get("href", "") for each in page.find("a")]
        self.scripts = [each.attributes["src"] for each in page.find("script[src]")]
        self.forms = [_form(page, each) for each in page.find("form[method=post i]")]
        """Those that are posted."""


def _form(page: Document, element: Element) -> Form:
    form = Form(element.attributes.get("action", ""))
    for control in controls_of(page, element):
        name, kind, value = (control.attributes.get(each, "") for each in ("name", "type", "value"))
        if not name or control.tag == "select":
            continue
        if kind.lower() == "hidden":
            form.hidden[name] = value
        elif kind.lower() != "file":
            form.fields.setdefault(name, (kind, value))
    return form
