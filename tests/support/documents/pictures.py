"""Generator of the manual's screenshots, from the runs that its pages describe: `make pictures`.

It runs each page up to its picture, and takes a screenshot of some parts of the report. Pixels
depend on the host's fonts, so each PNG file stores a digest of those parts instead. The test that
runs the page compares the digest, and needs no browser.
"""

import base64
import hashlib
import json
import re
import shutil
import struct
import sys
import tempfile
import zlib
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import islice
from pathlib import Path
from typing import Any

from lxml import html
from markdown_it import MarkdownIt
lazy from playwright.sync_api import sync_playwright

from support.documents.blocks import ROOT, pages
from support.documents.page_runner import PageRunner

IMAGES = ROOT / "docs" / "images"
BROWSERS = ("chromium", "chromium-browser", "google-chrome")
COMMAND = "make pictures"
WINDOW = {"width": 1190, "height": 900}
MARGIN = 9
"""The pixels below the last part."""

_HEADING = "//details[@open]/summary"
_CONFLICT = "//details[@open]//figure[@class='conflict']"
_TIMELINE = "//details[@open]//div[@class='timeline']"
_REAL_DURATION = re.compile(r"(?:\d+ min )?[\d.]+ m?s$")
_DIGEST = b"tEXt" + b"planc report\0"
"""The type and the keyword of the PNG chunk that holds the digest."""
_HEADER_SIZE = 33
"""The bytes of a PNG file's signature and first chunk, which no other chunk may precede."""


@dataclass(frozen=True)
class Picture:
    name: str
    page: str
    report: str
    parts: tuple[str, ...]
    """The XPath of each element that the picture shows. Its first match counts."""
    scale: float = 1.25
    """The device pixels per pixel of the page. Keep the file below 200 KB."""

    @property
    def file(self) -> Path:
        return IMAGES / f"{self.name}.png"


PICTURES = (
    Picture("counterexample", "README.md", "reports/power/index.html", (_HEADING, _CONFLICT), 2),
    Picture(
        "found-bug",
        "docs/tutorial.md",
        "reports/power/index.html",
        (_HEADING, _CONFLICT, "//div[@class='body']/dl", "//div[@class='replay']"),
    ),
    Picture(
        "timeline",
        "docs/how-to/read-a-report.md",
        "reports/first/index.html",
        ("//h3[.='Timeline']", _TIMELINE),
        1.5,
    ),
)


def unpacked(word: str) -> Any:
    found = base64.b64decode(word)
    return json.loads(found if found.startswith((b"{", b"[")) else zlib.decompress(found))


def images_of(page: str) -> dict[Path, int]:
    """Return the line of each image that a page shows, in Markdown or in HTML."""
    file = ROOT / page
    found = {}
    for token in MarkdownIt().parse(file.read_text("utf-8")):
        for each in (token, *(token.children or ())):
            sources = [str(each.attrs["src"])] if each.type == "image" else []
            if each.type in ("html_block", "html_inline"):
                sources = re.findall(r"""<img[^>]*\ssrc=["']?([^"'\s>]+)""", each.content)
            for source in sources:
                found[(file.parent / source).resolve()] = (token.map or [0])[0] + 1
    return found


def run_page(page: str, folder: Path) -> Iterator[tuple[Picture, Path]]:
    """Run a page's blocks, and yield each picture with its report where the page shows it."""
    story = PageRunner(folder)
    lines = images_of(page)
    steps: list[tuple[int, Any]] = [(block.line, block) for block in pages()[page] if block.is_run]
    steps += [(lines[each.file.resolve()], each) for each in PICTURES if each.page == page]
    for _, step in sorted(steps, key=lambda each: each[0]):
        if isinstance(step, Picture):
            yield step, story.folder / step.report
        else:
            story.run_block(step)


def digest(picture: Picture, report: Path) -> str:
    """Return a digest of all that decides how a picture looks, except fonts and real durations."""
    document = html.parse(str(report))
    for duration in document.xpath("//summary/span[@class='right']"):
        duration.text = _REAL_DURATION.sub("", duration.text)
    shown = [repr((picture, WINDOW, MARGIN)), document.xpath("string(//style)")]
    shown += [html.tostring(document.xpath(part)[0], encoding="unicode") for part in picture.parts]
    if _TIMELINE in picture.parts:
        data = unpacked(document.xpath("string(//details[@open]//script[@data-packed])"))
        # The logs are not in the picture, and may name the host's paths.
        shown += [json.dumps(data | {"logs": None}), document.xpath("string(/html/body/script)")]
    return hashlib.sha256("\n".join(shown).encode()).hexdigest()


def is_current(picture: Picture, report: Path) -> bool:
    """Return whether the picture's file was made from a report that looks like this one."""
    wanted = _chunk(digest(picture, report))
    return picture.file.is_file() and picture.file.read_bytes().startswith(wanted, _HEADER_SIZE)


def _chunk(text: str) -> bytes:
    body = _DIGEST + text.encode()
    return struct.pack(">I", len(body) - len(b"tEXt")) + body + struct.pack(">I", zlib.crc32(body))


def shoot(browser: Any, picture: Picture, report: Path) -> None:
    """Save a screenshot of the picture's parts, with their digest."""
    page = browser.new_page(viewport=WINDOW, device_scale_factor=picture.scale)
    page.goto(report.as_uri())
    page.locator("details[open] .plot canvas").first.wait_for()
    page.evaluate("new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))")
    boxes = [page.locator(f"xpath={part}").first.bounding_box() for part in picture.parts]
    card = page.locator("details[open]").first.bounding_box()
    top = min(box["y"] for box in boxes)
    bottom = max(box["y"] + box["height"] for box in boxes) + MARGIN
    clip = {"x": card["x"], "y": top, "width": card["width"], "height": bottom - top}
    image = page.screenshot(clip=clip, full_page=True)
    page.close()
    stamp = _chunk(digest(picture, report))
    picture.file.write_bytes(image[:_HEADER_SIZE] + stamp + image[_HEADER_SIZE:])


def main() -> None:
    """Replace the pictures that are stale. The others keep their bytes on every host."""
    for page in dict.fromkeys(picture.page for picture in PICTURES):
        count = sum(picture.page == page for picture in PICTURES)
        with tempfile.TemporaryDirectory() as scratch:
            for picture, report in islice(run_page(page, Path(scratch)), count):
                if not is_current(picture, report):
                    _renew(picture, report)


def _renew(picture: Picture, report: Path) -> None:
    program = next(filter(None, map(shutil.which, BROWSERS)), None)
    if program is None:
        sys.exit(f"{picture.file.name} is stale, and needs Chromium: apt-get install chromium")
    with sync_playwright() as driver:
        browser = driver.chromium.launch(executable_path=program, args=["--no-sandbox"])
        shoot(browser, picture, report)
        browser.close()
    print(picture.file.relative_to(ROOT))


if __name__ == "__main__":
    main()
