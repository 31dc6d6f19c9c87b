"""Reader of the documentation in the comments of plan.lark, and its writer for the manual.

A comment `// doc: TITLE [PLACE]` documents the rules below it with prose, an optional table and an
indented example. PLACE names the context of the example, so that a test can parse it. A line `//
--- NAME ---` starts a group of entries. A comment after an entry's first rule is only for readers
of the grammar.

In a page of the manual that contains MARK, each section whose heading is the title of an entry is
rewritten from that entry. The page decides the order, and its other sections are written by hand.
A rewritten section says which extension it belongs to, or which of its words are outside the core.
It leaves out each paragraph that starts with "In detail:",
which only `planc explain` and hovers show.

    python -m planc_grammar.reference FOLDER
"""

import argparse
import re
from dataclasses import dataclass, field
from pathlib import Path

from planc_grammar import grammar_source
from planc_grammar.core import CORE, Extension, extension_of

_SECTION = re.compile(r"// --- (.+?) -+$")
_DOC = re.compile(r"// doc: (.+?) \[(\w+)\]$")
_HEADING = re.compile(r"^(##+ .+)\n", re.MULTILINE)
_QUOTED_WORD = re.compile(r'"([a-z]+)"')
_OPTIONAL = re.compile(r"\[[^]]*\]")
_CODE = re.compile(r"`([^`]+)`")
_STRING = re.compile(r'"[^"]*"')
_WORD = re.compile(r"(?<![\w.-])[a-z]+(?![\w-])")

DETAIL = "In detail:"
MARK = "<!-- `make renew` rewrites the sections that plan.lark documents. -->"


@dataclass(slots=True)
class ReferenceEntry:
    title: str
    place: str
    prose: list[str] = field(default_factory=list)
    settings: list[str] = field(default_factory=list)
    """The lines of a Markdown table, usually of settings and their defaults."""
    example: list[str] = field(default_factory=list)
    rules: list[str] = field(default_factory=list)
    """The grammar lines that the entry documents."""

    @property
    def paragraphs(self) -> list[str]:
        return re.split(r"\n\n+", "\n".join(self.prose).strip())

    @property
    def details(self) -> list[str]:
        """The paragraphs that the manual leaves out."""
        return [each for each in self.paragraphs if each.startswith(DETAIL)]

    @property
    def extension(self) -> Extension | None:
        """The extension that the whole entry belongs to, or None if it has a core form."""
        named = self.title.split(", ")
        if self.place == "expression" or any(CORE.issuperset(name.split()) for name in named):
            return None
        required = _QUOTED_WORD.findall(_OPTIONAL.sub("", self.rules[0])) if self.rules else []
        return next(filter(None, map(extension_of, [*required, *named])), None)

    @property
    def words_outside_core(self) -> list[str]:
        """The keywords of extensions that the entry's rules have and its text shows."""
        code = [*self.example, *_CODE.findall(" ".join([*self.prose, *self.settings]))]
        shown = _WORD.findall(_STRING.sub("", "\n".join(code)))
        own = {*_QUOTED_WORD.findall(" ".join(self.rules)), *self.title.split(", ")}
        return sorted(filter(extension_of, own.intersection(shown)))


@dataclass(slots=True)
class Page:
    name: str
    entries: list[ReferenceEntry] = field(default_factory=list)


def read_pages(grammar: str | None = None) -> list[Page]:
    """Return the groups of entries, in the order of the grammar."""
    if grammar is None:
        grammar = grammar_source.grammar()
    pages: list[Page] = []
    entry: ReferenceEntry | None = None
    for line in grammar.splitlines():
        stripped = line.strip()
        if section := _SECTION.match(stripped):
            pages.append(Page(section[1]))
            entry = None
        elif doc := _DOC.match(stripped):
            entry = ReferenceEntry(doc[1], doc[2])
            pages[-1].entries.append(entry)
        elif entry is not None:
            _add(entry, stripped)
    return [page for page in pages if page.entries]


def _add(entry: ReferenceEntry, line: str) -> None:
    if entry.rules and line.startswith("//"):
        return
    if line.startswith("//     "):
        entry.example.append(line.removeprefix("//     "))
    elif line.startswith("// |"):
        entry.settings.append(line.removeprefix("// "))
    elif line.startswith("//"):
        entry.prose.append(line.removeprefix("//").strip())
    elif line:
        entry.rules.append(line)


def render(entry: ReferenceEntry) -> str:
    """Return an entry as Markdown: the rule and its example first, and then the details."""
    rule, *others = entry.paragraphs
    details = "\n\n".join(each for each in others if each not in entry.details)
    example = "\n".join(["```plan", *entry.example, "```"])
    parts = [rule, example, "\n".join(entry.settings), details.strip()]
    if extension := entry.extension:
        parts.insert(0, f"*Extension: {extension.topic}*")
    elif words := entry.words_outside_core:
        parts.append(f"*Outside the core:* {', '.join(f'`{word}`' for word in words)}")
    return "\n\n".join(filter(None, parts))


def renewed(text: str) -> str:
    """Return a page of the manual with the current text of each entry that it has a heading for."""
    entries = {entry.title: entry for page in read_pages() for entry in page.entries}
    start, *parts = _HEADING.split(text)
    for heading, body in zip(parts[::2], parts[1::2], strict=True):
        entry = entries.get(heading.lstrip("# ").lower())
        start += f"{heading}\n\n{render(entry)}\n\n" if entry else f"{heading}\n{body}"
    return start.rstrip() + "\n"


def marked_pages(folder: Path) -> dict[Path, str]:
    """Return the text of each page that takes sections from the grammar."""
    texts = {path: path.read_text("utf-8") for path in sorted(folder.glob("*.md"))}
    return {path: text for path, text in texts.items() if MARK in text}


def main(folder: Path) -> None:
    for path, text in marked_pages(folder).items():
        path.write_text(renewed(text), "utf-8")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(
        "python -m planc_grammar.reference", description="Update the language reference."
    )
    parser.add_argument("folder", type=Path, help="the pages, such as docs/reference")
    main(parser.parse_args().folder)
