"""Generator of the manual's screenshots, from the runs that its pages describe.

    PYTHONPATH=tests python -m support.documents.pictures

It needs Chromium. It runs each page up to its picture, and takes a screenshot of the report.
"""

from __future__ import annotations

import shutil
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

from support.documents.blocks import ROOT, pages
from support.documents.page_runner import PageRunner

IMAGES = ROOT / "docs" / "images"
BROWSERS = ("chromium", "chromium-browser", "google-chrome")


@dataclass(frozen=True)
class Picture:
    name: str
    page: str
    until: str
    """Text from the first block that does not run before the screenshot."""
    report: str
    size: tuple[int, int]


PICTURES = (
    Picture("found-bug", "docs/tutorial.md", "$ grep -n", "reports/power/index.html", (1100, 1180)),
    Picture(
        "lost-write", "docs/how-to/read-a-report.md", "", "reports/first/index.html", (1100, 1180)
    ),
)


def main() -> None:
    browser = next(filter(None, map(shutil.which, BROWSERS)), None)
    if browser is None:
        sys.exit("no Chromium here: apt-get install chromium")
    for picture in PICTURES:
        with tempfile.TemporaryDirectory() as scratch:
            story = PageRunner(Path(scratch))
            for block in pages()[picture.page]:
                if picture.until and picture.until in block.text:
                    break
                if block.is_run:
                    story.run_block(block)
            report = story.folder / picture.report
            shoot(browser, report, IMAGES / f"{picture.name}.png", picture.size)


def shoot(browser: str, page: Path, picture: Path, size: tuple[int, int]) -> None:
    """Open a page in a headless browser and save a screenshot."""
    width, height = size
    words = ["--headless", "--no-sandbox", "--hide-scrollbars", f"--window-size={width},{height}"]
    words += ["--disable-background-networking", "--disable-component-update", "--no-first-run"]
    subprocess.run(
        [browser, *words, f"--screenshot={picture}", page.as_uri()],
        check=True,
        capture_output=True,
        timeout=60,
    )


if __name__ == "__main__":
    main()
