"""The core is small, and is enough for the first pages and for the files that `planc init` copies.

tests/commands/init/conftest.py checks the plans that `planc init` prints.
"""

import re
from collections.abc import Iterator

import pytest
from markdown_it import MarkdownIt

from planc.cli.verbs.init import starter_files
from planc.init.system_project import starters
from planc_grammar.core import CORE, EXTENSIONS
from planc_grammar.keywords import load_keywords
from support.core_keywords import keywords_in, keywords_in_fragment
from support.documents.blocks import ROOT, read

FIRST_PAGES = (
    "README.md",
    "docs/tutorial.md",
    "docs/how-to/test-a-web-service.md",
    "docs/how-to/test-a-compose-stack.md",
)
OF_STARTERS = {"replicas"}
"""The starters of `--system` configure a replicated server."""
_SEPARATOR = re.compile(r"  +|'|\\n|\S*:\d+ ")
"""What surrounds plan text in a console: columns, a shell's quotes, and locations."""


def test_the_core_has_at_most_100_keywords_and_each_other_has_one_topic() -> None:
    placed = [*CORE, *(word for each in EXTENSIONS for word in each.keywords)]

    assert len(CORE) <= 100
    assert sorted(placed) == sorted(word for role in load_keywords().values() for word in role)


def test_the_core_can_cut_off_a_leader_and_measure_the_outage() -> None:
    assert {"partition", "others", "status", "role", "not", "availability"} <= CORE
    assert {"isolate", "heal", "always", "latency", "recovery"} <= CORE


def test_the_page_of_an_extension_has_its_keywords() -> None:
    for each in EXTENSIONS:
        words = set(re.findall(r"\w+", (ROOT / "docs" / each.page).read_text()))
        assert each.keywords - words == set(), each.page


def fragments(page: str) -> Iterator[str]:
    text = (ROOT / page).read_text()
    for block in read(page, text):
        if block.language in ("console", "text"):
            yield from (part for line in block.text.splitlines() for part in _SEPARATOR.split(line))
    for token in MarkdownIt().parse(text):
        for each in token.children or ():
            # The program `make` has the name of a fault.
            if each.type == "code_inline" and not each.content.startswith("make "):
                yield each.content


@pytest.mark.parametrize("page", FIRST_PAGES)
def test_a_first_page_stays_inside_the_core(page: str) -> None:
    blocks = read(page, (ROOT / page).read_text())
    used = {each.place: keywords_in(each.text) for each in blocks if each.language == "plan"}
    used |= {each: keywords_in_fragment(each) for each in set(fragments(page))}

    assert {place: words - CORE for place, words in used.items() if words - CORE} == {}


def test_the_example_project_stays_inside_the_core() -> None:
    plans = [data.decode() for name, data in starter_files() if name.endswith(".plan")]

    assert [keywords_in(each) - CORE for each in plans] == [set(), set()]


def test_the_starters_of_servers_add_only_the_listed_keywords() -> None:
    used = {word for each in starters().values() for word in keywords_in(each.read_text())}

    assert used - CORE == OF_STARTERS


@pytest.mark.parametrize(
    ("fragment", "found"),
    [
        ("partition", {"partition"}),
        ("p99 latency < 1s", {"latency"}),
        ("extend gateway { replicas 2 }", {"extend", "replicas"}),
        ('command "{not true}"', {"command", "not", "true"}),
        ("restart always", {"restart"}),
        ("every planted bug is caught", set()),
    ],
)
def test_a_word_counts_only_as_a_keyword(fragment: str, found: set[str]) -> None:
    assert keywords_in_fragment(fragment) == found
