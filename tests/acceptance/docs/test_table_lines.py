"""Each line of a plan that a table of the user's manual shows compiles.

A cell needs no mark. Its code counts if it has several words, of which the first can begin a line.

- A whole line must compile in one of the `PLACES`. It can use `VARIABLES` and the declarations of
  table_names.plan, so add a new name there.
- Other code must be the beginning of a line. That applies to `wait until`, which has only keywords,
  and to `crash NODE` up to its placeholder.
"""

import re
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path

import pytest
from markdown_it import MarkdownIt

from planc.analysis import Analyzer, Project
from planc.diagnostics import Diagnostic, Severity
from planc.source.load import from_text, load
from planc.syntax import nodes, parse
from planc_grammar.keywords import load_keywords
from support.core_keywords import tokens_of_beginning
from support.documents.blocks import ROOT

PAGES = [
    file
    for file in (ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md")))
    if not file.is_relative_to(ROOT / "docs/internals")
]
NAMES = Path(__file__).with_name("table_names.plan")
FILES = {
    "compose.yaml": "services: {gateway: {image: gateway}}",
    "chart/Chart.yaml": "name: c",
    "Dockerfile": "FROM scratch",
}
"""The files that the lines name."""
VARIABLES = {
    "r": 'call kv.read("a") on n1',
    "x": "1",
    "xs": "[1]",
}
"""The variables of a scenario, which a line gets if it names them."""
_LOAD = "run traffic for 30s { at 1s pause n1 for 1s }"
PLACES = (
    ('scenario "s" {\n', f"\n{_LOAD}\n}}"),
    (f'scenario "s" {{\n{_LOAD}\n', "\n}"),
    (f'scenario "s" {{\n{_LOAD}\nexpect ', "\n}"),
    ('scenario "s" {\nrun traffic for 30s {\n', "\n}\n}"),
    ('scenario "s" {\nexplore together {\ncall kv.write("a", 1) on n1\n', "\n}\n}"),
    ('scenario "s" {\n', " for 1s\n}"),
    ("", ""),
    ("extend store {\n", "\n}"),
    ('service s {\ncommand "s"\nports http 8000\n', "\n}"),
    ('service s {\nbuild "."\n', "\n}"),
    ('cluster c {\nnodes 1 of app as c\nchart "chart"\nstatefulset "c"\n', "\n}"),
    ("cluster c {\nnodes 1 of app as c\n", "\n}\ncluster data { nodes 1 of server as d }"),
    ('client c over http on port http {\nread(k) GET "/{k}"\n', "\n}"),
    ('client c over http on port http {\nread(k) GET "/{k}" ', "\n}"),
    ('client c over http on port http {\nread(k) GET "/{k}"\nf(k) flow {\n', "\n}\n}"),
    ("workload w on store {\n", "\n  client kv\n}"),
    ('mock m {\nGET "/" -> 200 ', "\n}"),
)
"""The text before and after a line."""
NO_LINES = re.compile(r"python -m .*|for 5s|partition one way|cut (?:silently|mid \w+)")
"""Code that only begins like a line: a shell command, a clause, and the names after `tolerates`."""
OTHER_COLUMNS = {"message", "accepted"}
"""The headings above what planc prints, and above the spellings that it rewrites before parsing."""

KEYWORDS = {word for words in load_keywords().values() for word in words}
_ROLES = ("declarations", "settings", "statements", "faults")
FIRST_WORDS = {"history", *(word for role in _ROLES for word in load_keywords()[role])}
"""The tables on properties leave out the `expect` before `history`."""
PLACEHOLDER = re.compile(
    r"\.\.\.|…|\[in |\b(?!(?:GET|PUT|POST|PATCH|DELETE)\b)[A-Z][A-Z_]*\b(?! =)"
)
STRING = re.compile(r'"(?!(?:\.\.\.|FILE)")[^"]*"')
"""A string with real content, in which a word in capitals is no placeholder."""


def code_in_tables(text: str) -> Iterator[str]:
    """Yield the code of a page's tables that begins like a line."""
    headings: list[str] = []
    column = 0
    tables = "\n".join(re.findall(r"(?m)(?:^\|.*\n)+", text))
    for before, token in pairwise(MarkdownIt().enable("table").parse(tables)):
        if before.type == "table_open":
            headings = []
        elif before.type == "tr_open":
            column = 0
        elif before.type == "th_open":
            headings.append(token.content)
        elif before.type == "td_open":
            spans = (each.content for each in token.children or () if each.type == "code_inline")
            if headings[column] not in OTHER_COLUMNS:
                yield from (each for each in spans if _begins_like_a_line(each))
            column += 1


def _begins_like_a_line(code: str) -> bool:
    first, _, rest = code.partition(" ")
    return first in FIRST_WORDS and rest != "" and not NO_LINES.fullmatch(code)


def before_placeholder(code: str) -> str:
    """Return the words before the first placeholder, such as `NODE` or `...`, or else all."""
    found = PLACEHOLDER.search(STRING.sub(lambda string: "_" * len(string[0]), code))
    return code[: found.start()].rstrip(' "') if found else code


class Compiler:
    """Compiler of single lines, which analyses their shared declarations only once."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.trees: dict[str, tuple[nodes.File, list[Diagnostic]]] = {}
        self.analyzer = Analyzer(Project(root, self._read))

    def _read(self, path: str) -> tuple[nodes.File, list[Diagnostic]]:
        return self.trees.get(path) or parse(load(self.root / path, self.root))

    def errors(self, code: str) -> list[str]:
        """Return why the code is neither a valid line nor the beginning of one."""
        start = before_placeholder(code)
        places = [each for each in PLACES if tokens_of_beginning(each[0] + start)]
        errors = [] if places else ["no line begins like this"]
        # The name of a property can be a keyword too, as in `history is set`.
        is_whole = start == code and not (KEYWORDS - {"history"}).issuperset(code.split())
        names = sorted(VARIABLES.keys() & set(re.findall(r"(?<!let )\b\w+", code)))
        lets = "".join(f"let {name} = {VARIABLES[name]}\n" for name in names)
        for before, after in places if is_whole else ():
            text = before.replace('"s" {\n', f'"s" {{\n{lets}') + code + after
            # Unlike the parser's entry point, this does not spend time on explaining an error.
            if tokens_of_beginning(f'{text}\nscenario "next"'):
                if not (found := self._errors_of(text)):
                    return []
                errors += found
        return list(dict.fromkeys(errors))

    def _errors_of(self, declarations: str) -> list[str]:
        path = f"line{len(self.trees)}.plan"
        self.trees[path] = parse(from_text(f'plan "p"\nuse "{NAMES.name}"\n{declarations}\n', path))
        self.analyzer.plan(path)
        return [
            each.message
            for each in self.analyzer.problems.all()
            if each.severity is Severity.ERROR and each.span.path in (path, NAMES.name)
        ]


@pytest.fixture
def compiler(tmp_path: Path) -> Compiler:
    for name, text in (FILES | {NAMES.name: NAMES.read_text("utf-8")}).items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text, "utf-8")
    return Compiler(tmp_path)


def test_each_line_of_a_plan_in_a_table_compiles(compiler: Compiler) -> None:
    pages = {code: page for page in PAGES for code in code_in_tables(page.read_text("utf-8"))}

    wrong = [
        f"{page.relative_to(ROOT)}: `{code}`: {'; '.join(errors)}"
        for code, page in pages.items()
        if (errors := compiler.errors(code))
    ]

    assert len(pages) > 100
    if wrong:
        pytest.fail("\n".join(wrong), pytrace=False)


@pytest.mark.parametrize(
    ("code", "error"),
    [
        ("history is bank", "`bank`"),
        ("history is set", "`set`"),
        ("expect avilability > 99%", "`avilability`"),
        ("crash n9", "`n9`"),
        ("slow links by 5ms of n1", "no line begins like this"),
        ("limit bandwidth of NODE", "no line begins like this"),
    ],
)
def test_a_wrong_line_is_found(code: str, error: str, compiler: Compiler) -> None:
    [found] = code_in_tables(f"| message | plan |\n| --- | --- |\n| `run it` | `{code}`, `a b` |\n")

    assert error in compiler.errors(found)[0]
