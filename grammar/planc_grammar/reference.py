"""Generator of the language reference from the comments in plan.lark.

A comment `// doc: TITLE [PLACE]` documents the rules below it with prose, an optional table and an
indented example. PLACE names the context of the example, so that a test can parse it. A line `//
--- NAME ---` starts a page. The syntax forms come from the grammar rules themselves.

    python -m planc_grammar.reference FOLDER
"""

from __future__ import annotations

import argparse
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from planc_grammar import grammar_source

_SECTION = re.compile(r"// --- (.+?) -+$")
_DOC = re.compile(r"// doc: (.+?) \[(\w+)\]$")
_ALIAS = re.compile(r"\s*->\s*\w+\s*$")
_HTTP_RULE = re.compile(r"-> (http_\w+|mock_route)$")

CONTEXTS = {
    "file": "{}\n",
    "declaration": 'plan "example"\n{}\n',
    "service": 'plan "example"\nservice example {{\n{}\n}}\n',
    "scenario": 'plan "example"\nscenario "example" {{\n{}\n}}\n',
    "statement": 'plan "example"\nscenario "example" {{\n{}\n}}\n',
    "expression": 'plan "example"\nscenario "example" {{\n{}\n}}\n',
}
"""The file template that surrounds an example, by PLACE."""


@dataclass(slots=True)
class Entry:
    title: str
    place: str
    prose: list[str] = field(default_factory=list)
    settings: list[str] = field(default_factory=list)
    """The lines of a Markdown table, usually of settings and their defaults."""
    example: list[str] = field(default_factory=list)
    rules: list[str] = field(default_factory=list)
    """The grammar lines that the entry documents."""

    @property
    def plan(self) -> str:
        """The example as a complete file."""
        lines = self.example
        if self.place == "expression":
            joined = "\n".join(lines)
            starts = [line for line in lines if not line.startswith((" ", 'lines"'))]
            for number, start in enumerate(starts):
                joined = joined.replace(start, f"let example{number} = {start}", 1)
            lines = joined.split("\n")
        return CONTEXTS[self.place].format("\n".join(lines))


@dataclass(slots=True)
class Page:
    name: str
    entries: list[Entry] = field(default_factory=list)

    @property
    def file_name(self) -> str:
        return re.sub(r"\W+", "-", self.name) + ".md"


def read_pages(grammar: str | None = None) -> list[Page]:
    """Return the pages of the reference, in the order of the grammar."""
    if grammar is None:
        grammar = grammar_source.grammar()
    pages: list[Page] = []
    entry: Entry | None = None
    for line in grammar.splitlines():
        stripped = line.strip()
        if section := _SECTION.match(stripped):
            pages.append(Page(section[1]))
            entry = None
        elif doc := _DOC.match(stripped):
            entry = Entry(doc[1], doc[2])
            pages[-1].entries.append(entry)
        elif entry is not None:
            _add(entry, stripped)
    return [page for page in pages if page.entries]


def _add(entry: Entry, line: str) -> None:
    if line.startswith("//     "):
        entry.example.append(line.removeprefix("//     "))
    elif line.startswith("// |"):
        entry.settings.append(line.removeprefix("// "))
    elif line.startswith("//"):
        entry.prose.append(line.removeprefix("//").strip())
    elif line:
        entry.rules.append(line)


def render(page: Page) -> str:
    """Return a page as Markdown."""
    parts = [f"# {page.name[0].upper()}{page.name[1:]}", ""]
    parts += [
        "<!-- Made from grammar/planc_grammar/plan.lark: python -m planc_grammar.reference -->",
        "",
    ]
    for entry in page.entries:
        parts += [f"## {entry.title}", "", *_strip_blank_lines(entry.prose), ""]
        parts += ["```plan", *entry.example, "```", ""]
        if entry.settings:
            parts += [*entry.settings, ""]
        forms = [] if entry.place == "expression" else _forms(entry.rules)
        if forms:
            parts += ["Forms:", "", "```text", *forms, "```", ""]
    if named := _parts_of(page):
        parts += ["## Parts of these forms", "", "```text", *named, "```", ""]
    return "\n".join(parts).rstrip() + "\n"


def _strip_blank_lines(lines: list[str]) -> list[str]:
    return "\n".join(lines).strip().split("\n")


def _forms(rules: list[str]) -> list[str]:
    """Return the alternatives that are complete statements or settings."""
    return [form for name, form in _alternatives(rules) if not _is_part(name)]


def _parts_of(page: Page) -> list[str]:
    """Return the helper rules that the page's forms refer to, with their alternatives."""
    found: dict[str, list[str]] = {}
    for entry in page.entries:
        if entry.place != "expression":
            for name, form in _alternatives(entry.rules):
                if _is_part(name):
                    found.setdefault(name, []).append(form)
    return [f"<{_display_name(name)}> = {' | '.join(forms)}" for name, forms in found.items()]


def _is_part(name: str) -> bool:
    """Return whether a rule describes part of a line instead of a whole line."""
    return name in _PART_RULES


def _alternatives(rules: list[str]) -> Iterator[tuple[str, str]]:
    """Yield (rule, alternative) in display form, with bare keywords and rules in <>."""
    name = ""
    for line in rules:
        if found := re.match(r"\??_?(\w+)(\{\w+\})?:\s*", line):
            name = found[1]
            body = line[found.end() :]
        elif line.startswith("|"):
            body = line[1:].strip()
        else:
            continue
        if _HTTP_RULE.search(body):
            body = body.replace("NAME", "METHOD", 1)
        form = _readable(_ALIAS.sub("", body))
        if form and form != "<BROKEN>":
            yield name, form
        if body.endswith("-> option_for"):
            yield name, "for good"  # The grammar parses `good` as a name.


def _display_name(name: str) -> str:
    return _DISPLAY_NAMES.get(name) or name.lower().strip("_").replace("_", " ")


def _readable(body: str) -> str:
    def word(match: re.Match[str]) -> str:
        if match[1] is not None:
            return match[1]
        return _PARTS.get(match[2], f"<{_display_name(match[2])}>")

    body = re.sub(r"_items\{(\w+)\}", r"\1*", body)
    return re.sub(r'"([^"]*)"|(\w+)', word, body)


_PARTS = {
    "BROKEN": "<BROKEN>",
    "expr": "<value>",
    "name": "<name>",
    "NAME": "<name>",
    "TEXT": "<string>",
    "text": "<string>",
    "id": "<name>",
    "ids": "<names>",
    "dotted": "<name>",
    "plain": "<name>",
    "DASHED": "<name>",
    "METHOD": "<method>",
    "postfix": "<value>",
    "_RECORD": "{",
    "_ROW": "|",
}


_DISPLAY_NAMES = {"meanings": "operation parameters", "meant": "parameter", "asking": "node call"}
"""Clearer names for rules that keep theirs in the grammar, because editors' queries use them."""
_PART_RULES = frozenset(
    {
        "action", "block", "case_columns", "case_row", "count", "fault_option", "header_name",
        "declared_check", "fault_name",
        "http_option", "links", "machine_of", "meanings", "meant", "measure", "metric", "mix_part",
        "model", "module", "moment", "operation_option", "outcome", "outcomes", "port", "probe",
        "reply", "reply_option", "request", "source", "target", "target_set", "weighted",
    }
)  # fmt: skip
"""Rules that describe part of a line. All other rules describe whole lines."""

_OTHER_PAGES = (
    "[Compose files](compose.md)",
    "[bundled libraries](libraries.md)",
    "[history properties](properties.md)",
    "[invariants across services](cross-service.md)",
    "[start-up and restarts](lifecycle.md)",
    "[measures and windows](measures.md)",
    "[functions and fields](functions.md)",
    "[operations and their parameters](../how-to/name-operations.md)",
    "[power cuts](power-cuts.md)",
    "[faults at a step](triggers.md)",
    "[HTTP](http.md), [sessions and flows](sessions.md), [streams](streams.md)",
    "[Python](python.md)",
)
"""Reference pages about names that the grammar does not define."""

_HOW_TO_READ = """## How to read a form

| in a form | meaning |
| --- | --- |
| `<value>` | An [expression](expressions.md). |
| `<targets>` | A [selection of nodes](targets.md). |
| `<name>`, `<string>` | A name or a quoted string. |
| `[...]`, `(...)*` | An optional part, or a part that occurs zero or more times. |

## How a file is read

- Each statement is one line. A statement continues on the next line inside brackets, after a comma
  or an operator, and if the next line starts with `and`, `or` or `else`. `#` starts a comment.
- A name consists of ASCII letters, digits and `_`. The IDs in `tags`, `covers` and `catches` can
  also contain hyphens.
- Keywords are contextual, so `rate`, `client` and `status` are valid names wherever they have no
  other meaning. Only `any`, `each`, `all`, `others`, `if`, `not`, `true`, `false` and `none` cannot
  be used as a name at the start of an expression.
- A file can have at most 2 MiB and 32 levels of nested brackets. Amounts also have
  [limits](limits.md)."""


def render_index(pages: list[Page]) -> str:
    """Return the index page."""
    parts = ["# Language reference", ""]
    parts += [
        "<!-- Made from grammar/planc_grammar/plan.lark: python -m planc_grammar.reference -->",
        "",
    ]
    parts += [
        f"- [{page.name}]({page.file_name}): {'; '.join(entry.title for entry in page.entries)}"
        for page in pages
    ]
    parts += ["", f"See also: {', '.join(_OTHER_PAGES)}.", "", _HOW_TO_READ]
    return "\n".join(parts) + "\n"


def render_all() -> dict[str, str]:
    """Return the content of each reference page by file name."""
    pages = read_pages()
    return {"README.md": render_index(pages)} | {page.file_name: render(page) for page in pages}


def main(folder: Path) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    for name, text in render_all().items():
        (folder / name).write_text(text, "utf-8")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(
        "python -m planc_grammar.reference", description="Generate the language reference."
    )
    parser.add_argument("folder", type=Path, help="output directory, such as docs/reference")
    main(parser.parse_args().folder)
