"""The table of contents has every page once, and addresses outside the site resolve."""

import re
import runpy
from pathlib import Path

import pytest

from planc_grammar.core import EXTENSIONS
from support.documents.blocks import ROOT

DOCS = ROOT / "docs"


def test_the_navigation_has_every_page_once() -> None:
    site = runpy.run_path(str(DOCS / "conf.py"))
    parts = site["contents"]((DOCS / "index.md").read_text("utf-8"))
    listed = [page for pages in parts.values() for page in pages]
    listed += [page for overview in site["CONTRIBUTORS"] for page in site["pages_below"](overview)]
    pages = [file.relative_to(DOCS).with_suffix("").as_posix() for file in DOCS.rglob("*.md")]

    assert sorted([*listed, "index"]) == sorted(pages)


def test_the_index_leads_to_every_extension() -> None:
    index = (DOCS / "index.md").read_text("utf-8")
    links = {(text.lower(), page) for text, page in re.findall(r"\[(.+?)\]\(([^)#]+)", index)}

    assert {(each.topic.lower(), each.page) for each in EXTENSIONS} - links == set()


@pytest.mark.parametrize("name", ["README.md", "CHANGELOG.md", "CONTRIBUTING.md"])
def test_links_of_the_pages_that_sphinx_does_not_build(name: str) -> None:
    links = re.findall(r"\]\((?!https?:)([^)]+)\)", (ROOT / name).read_text("utf-8"))

    assert links
    assert [link for link in links if not resolves(name + link if link[0] == "#" else link)] == []


def test_pages_that_the_source_names_exist() -> None:
    files = [
        file
        for folder in ("compiler", "grammar", "runtime")
        for pattern in ("planc*/**/*.py", "planc*/**/*.toml", "planc*/**/*.plan")
        for file in (ROOT / folder).glob(pattern)
    ]
    named = {
        address
        for file in files
        for address in re.findall(
            r"(?<![\w/])docs/[\w/-]+\.md(?:#[\w-]+)?", file.read_text("utf-8")
        )
    }

    assert named
    assert sorted(address for address in named if not resolves(address)) == []


def resolves(address: str) -> bool:
    path, _, anchor = address.partition("#")
    return (ROOT / path).exists() and (not anchor or anchor in anchors(ROOT / path))


def anchors(page: Path) -> set[str]:
    headings = re.findall(r"^#+ (.+)$", page.read_text("utf-8"), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}
