"""Reader of the links, scripts and forms of a page."""

from __future__ import annotations

from dataclasses import dataclass, field
from html.parser import HTMLParser


@dataclass
class Form:
    action: str
    fields: dict[str, tuple[str, str]] = field(default_factory=dict)
    """The type and the preset value of each visible field, by its name."""
    hidden: dict[str, str] = field(default_factory=dict)


class HtmlPage(HTMLParser):
    def __init__(self, text: str) -> None:
        super().__init__()
        self.links: list[str] = []
        self.scripts: list[str] = []
        self.forms: list[Form] = []
        """Those that are posted."""
        self._open = Form("")
        self.feed(text)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        given = {name: value or "" for name, value in attrs}
        if tag == "a":
            self.links.append(given.get("href", ""))
        elif tag == "script" and "src" in given:
            self.scripts.append(given["src"])
        elif tag == "form":
            self._open = Form(given.get("action", ""))
            self.forms += [self._open] if given.get("method", "").lower() == "post" else []
        elif tag in ("input", "textarea", "button") and (name := given.get("name")):
            kind, value = given.get("type", ""), given.get("value", "")
            if kind == "hidden":
                self._open.hidden[name] = value
            elif kind != "file":
                self._open.fields.setdefault(name, (kind, value))
