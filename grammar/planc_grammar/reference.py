"""The reference of the language, made from the grammar's own comments.

In plan.lark a comment `// doc: TITLE [PLACE]` explains the rules below it: prose, a table of
settings with their defaults, and an example that is indented. A line `// --- NAME ---` begins a
page. PLACE says where the example could stand,
so that a test can parse it. What the pages show is what the parser is made from.

    python -m planc_grammar.reference FOLDER
"""

from __future__ import annotations

import argparse
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

_SECTION = re.compile(r"// --- (.+?) -+$")
_DOC = re.compile(r"// doc: (.+?) \[(\w+)\]$")
_ALIAS = re.compile(r"\s*->\s*\w+\s*$")
_OF_HTTP = re.compile(r"-> (http_\w+|mock_route)$")

CONTEXTS = {
    "file": "{}\n",
    "declaration": 'plan "example"\n{}\n',
    "service": 'plan "example"\nservice example {{\n{}\n}}\n',
    "scenario": 'plan "example"\nscenario "example" {{\n{}\n}}\n',
    "statement": 'plan "example"\nscenario "example" {{\n{}\n}}\n',
    "expression": 'plan "example"\nscenario "example" {{\n{}\n}}\n',
}
"""By PLACE, the file an example becomes a part of."""


@dataclass(slots=True)
class Entry:
    title: str
    place: str
    prose: list[str] = field(default_factory=list)
    settings: list[str] = field(default_factory=list)
    """A table in Markdown: what may be left out, and what holds then."""
    example: list[str] = field(default_factory=list)
    rules: list[str] = field(default_factory=list)
    """The lines of the grammar it explains."""

    @property
    def plan(self) -> str:
        """The example as a whole file."""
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
        grammar = Path(__file__).with_name("plan.lark").read_text("utf-8")
    pages: list[Page] = []
    entry: Entry | None = None
    for line in grammar.splitlines():
        bare = line.strip()
        if section := _SECTION.match(bare):
            pages.append(Page(section[1]))
            entry = None
        elif doc := _DOC.match(bare):
            entry = Entry(doc[1], doc[2])
            pages[-1].entries.append(entry)
        elif entry is not None:
            _add(entry, bare)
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
        parts += [f"## {entry.title}", "", *_without_edges(entry.prose), ""]
        parts += ["```plan", *entry.example, "```", ""]
        if entry.settings:
            parts += [*entry.settings, ""]
        forms = [] if entry.place == "expression" else _forms(entry.rules)
        if forms:
            parts += ["Forms:", "", "```text", *forms, "```", ""]
    if named := _parts_of(page):
        parts += ["## Parts of these forms", "", "```text", *named, "```", ""]
    return "\n".join(parts).rstrip() + "\n"


def _without_edges(lines: list[str]) -> list[str]:
    return "\n".join(lines).strip().split("\n")


def _forms(rules: list[str]) -> list[str]:
    """Return the alternatives of statements and settings, each a line that can be written."""
    return [form for name, form in _alternatives(rules) if not _is_part(name)]


def _parts_of(page: Page) -> list[str]:
    """Return the rules that the page's forms name, each with all that it can be."""
    found: dict[str, list[str]] = {}
    for entry in page.entries:
        if entry.place != "expression":
            for name, form in _alternatives(entry.rules):
                if _is_part(name):
                    found.setdefault(name, []).append(form)
    return [f"<{_display_name(name)}> = {' | '.join(forms)}" for name, forms in found.items()]


def _is_part(name: str) -> bool:
    """Say whether a rule is no line of its own, but a part of one."""
    return name in _PART_RULES


def _alternatives(rules: list[str]) -> Iterator[tuple[str, str]]:
    """Yield (rule, alternative) as a reader can use them: keywords bare, parts in <>."""
    name = ""
    for line in rules:
        if found := re.match(r"\??_?(\w+)(\{\w+\})?:\s*", line):
            name = found[1]
            body = line[found.end() :]
        elif line.startswith("|"):
            body = line[1:].strip()
        else:
            continue
        if _OF_HTTP.search(body):
            body = body.replace("NAME", "METHOD", 1)
        form = _readable(_ALIAS.sub("", body))
        if form and form != "<BROKEN>":
            yield name, form


def _display_name(name: str) -> str:
    return name.lower().strip("_").replace("_", " ")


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
    "TEXT": "<text>",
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


_PART_RULES = frozenset(
    {
        "action", "block", "case_columns", "case_row", "count", "fault_option", "header_name",
        "http_option", "links", "machine_of", "meanings", "meant", "measure", "metric", "mix_part",
        "model", "module", "moment", "operation_option", "outcome", "outcomes", "port", "probe",
        "reply", "reply_option", "request", "source", "target", "target_set", "weighted",
    }
)  # fmt: skip
"""Rules that are parts of lines; all others are lines."""

_OTHER_PAGES = (
    "[properties of histories](properties.md)",
    "[measures and windows](measures.md)",
    "[functions and fields](functions.md)",
    "[operations and their parameters](../how-to/name-operations.md)",
    "[HTTP](http.md), [Python](python.md)",
)
"""Pages on words that are no part of the grammar."""

_HOW_TO_READ = """## How to read a form

| in a form | means |
| --- | --- |
| `<value>` | an [expression](expressions.md) |
| `<targets>` | [nodes](targets.md) |
| `<name>`, `<text>` | a name; a text in quotes |
| `[...]`, `(...)*` | may be left out; may be repeated or left out |

## How a file is read

- A statement is a line. Inside brackets, behind a comma or an operator, and before a line that
  begins with `and`, `or` or `else`, a line break does not count. `#` begins a comment.
- Names are ASCII letters, digits and `_`. Names of tags, rows and planted bugs may hold dashes.
- Words of the language are good names wherever they mean nothing else: `rate`, `client`, `status`.
  Only `any`, `each`, `all`, `others`, `if`, `not`, `true`, `false` and `none` cannot begin an
  expression as names.
- A file has at most 2 MiB, and 32 brackets in one another. Amounts have [limits](limits.md) too."""


def render_index(pages: list[Page]) -> str:
    """Return the page that lists the others."""
    parts = ["# The language, construct by construct", ""]
    parts += [
        "<!-- Made from grammar/planc_grammar/plan.lark: python -m planc_grammar.reference -->",
        "",
    ]
    parts += [
        f"- [{page.name}]({page.file_name}): {'; '.join(entry.title for entry in page.entries)}"
        for page in pages
    ]
    parts += ["", f"The words that stand in them: {', '.join(_OTHER_PAGES)}.", "", _HOW_TO_READ]
    return "\n".join(parts) + "\n"


def render_all() -> dict[str, str]:
    """Return every file of the reference by its name."""
    pages = read_pages()
    return {"README.md": render_index(pages)} | {page.file_name: render(page) for page in pages}


def main(folder: Path) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    for name, text in render_all().items():
        (folder / name).write_text(text, "utf-8")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(
        "python -m planc_grammar.reference", description="Write the reference of the language."
    )
    parser.add_argument("folder", type=Path, help="where the pages go, such as docs/reference")
    main(parser.parse_args().folder)
