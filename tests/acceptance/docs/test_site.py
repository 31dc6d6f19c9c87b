"""The site builds without warnings, has no broken links, and loads no external resources."""

import re
import subprocess
import sys
from pathlib import Path

import pytest

from planc.manual.pages import all_pages
from support.documents.blocks import ROOT

pytestmark = [pytest.mark.system, pytest.mark.deterministic]

LOADED = re.compile(
    r'<(?:script|img|iframe)[^>]* src="(https?:[^"]+)|<link[^>]* href="(https?:[^"]+)'
)
"""Resources that a browser loads automatically."""


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("site")
    words = ["-q", "-W", "--keep-going", "-d", str(folder / ".doctrees")]
    done = subprocess.run(
        [sys.executable, "-m", "sphinx", *words, str(ROOT / "docs"), str(folder)],
        capture_output=True,
        text=True,
        timeout=600,
    )
    assert done.returncode == 0, done.stderr
    return folder


def test_every_page_is_on_the_site(site: Path) -> None:
    pages = {file.relative_to(ROOT / "docs").with_suffix("") for file in _sources()}
    built = {file.relative_to(site).with_suffix("") for file in site.rglob("*.html")}

    assert pages - built == set()


def test_the_plain_text_has_every_page_for_users(site: Path) -> None:
    outline = (site / "llms.txt").read_text("utf-8")
    listed = re.findall(r"(?m)^- \[.+\]\((\S+)\)$", outline)
    whole = (site / "llms-full.txt").read_text("utf-8")

    assert outline.startswith("# planc\n\n> ")
    assert set(listed) == all_pages().keys() - {"index.md"}
    assert [page for page in listed if (site / page).read_text("utf-8") not in whole] == []


def test_the_site_has_the_readmes_plan_and_the_changelog(site: Path) -> None:
    front = (site / "index.html").read_text("utf-8")

    assert front.index("a power cut loses nothing") < front.index("counterexample.png")
    assert "How to upgrade" in (site / "changelog.html").read_text("utf-8")


def _sources() -> list[Path]:
    return list((ROOT / "docs").rglob("*.md"))


def test_pages_load_no_external_resources(site: Path) -> None:
    foreign = {
        (file.name, found[0] or found[1])
        for file in site.rglob("*.html")
        for found in LOADED.findall(file.read_text("utf-8"))
    }

    assert foreign == set()


def test_styles_import_no_external_resources(site: Path) -> None:
    styles = "".join(file.read_text("utf-8") for file in site.rglob("*.css"))

    assert re.findall(r"url\(['\"]?https?:[^)]*\)|@import[^;]*https?:[^;]*;", styles) == []
