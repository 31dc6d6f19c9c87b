"""The pages of the manual and their sections. The site is built from the same files."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from pathlib import Path

_IN_THE_WHEEL = Path(__file__).parent / "docs"
_IN_A_CHECKOUT = Path(__file__).parents[3] / "docs"
_PAGES_FOR_USERS = ("reference/*.md", "*.md", "how-to/*.md")
"""The reference comes first, because it has the definitions."""
_HEADING = re.compile(r"(#{1,4}) (.+)")
_FENCE = re.compile(r"\s*(`{3,})")
_NOT_IN_ANCHORS = re.compile(r"[^\w\- ]")


@dataclass(frozen=True, slots=True)
class Section:
    page: str
    """The path below docs/, such as `reference/faults.md`."""
    level: int
    """It is 1 for the title of the page."""
    heading: str
    body: str
    """The text up to the next heading of any level."""

    @property
    def anchor(self) -> str:
        """The name that links use, as GitHub and the site derive it from the heading."""
        return _NOT_IN_ANCHORS.sub("", self.heading.lower()).replace(" ", "-")

    @property
    def address(self) -> str:
        """The argument with which `planc explain` prints the section."""
        name = page_name(self.page)
        return name if self.level == 1 else f"{name}#{self.anchor}"


def page_name(page: str) -> str:
    """Return the short name of a page, such as `faults`. A folder's README has the folder's."""
    path = Path(page)
    return path.parent.name if path.stem == "README" else path.stem


@cache
def all_pages() -> dict[str, tuple[Section, ...]]:
    """Return the sections of each page, by its path below docs/."""
    folder = _IN_THE_WHEEL if _IN_THE_WHEEL.is_dir() else _IN_A_CHECKOUT
    pages = {}
    for pattern in _PAGES_FOR_USERS:
        for file in sorted(folder.glob(pattern)):
            page = file.relative_to(folder).as_posix()
            pages[page] = tuple(_sections(page, file.read_text("utf-8")))
    return pages


def all_sections() -> Iterator[Section]:
    for sections in all_pages().values():
        yield from sections


def section_at(address: str) -> Section | None:
    """Return the section for `faults#heal`, or for a link such as `docs/reference/faults.md`."""
    path, _, anchor = address.partition("#")
    for page, sections in all_pages().items():
        if path.removeprefix("docs/") in (page, page_name(page), f"{page_name(page)}.md"):
            return next((each for each in sections if anchor in ("", each.anchor)), None)
    return None


def with_subsections(section: Section) -> list[Section]:
    sections = all_pages()[section.page]
    found = [section]
    for each in sections[sections.index(section) + 1 :]:
        if each.level <= section.level:
            break
        found.append(each)
    return found


def lines_outside_code(text: str) -> Iterator[tuple[str, bool]]:
    """Yield each line of Markdown, and whether it is outside the fenced blocks."""
    opening = ""
    for line in text.splitlines():
        fence = _FENCE.match(line)
        yield line, not (opening or fence)
        if fence and not opening:
            opening = fence[1]
        elif fence and line.strip() == opening:
            opening = ""


def _sections(page: str, text: str) -> Iterator[Section]:
    parts: list[tuple[re.Match[str], list[str]]] = []
    for line, is_prose in lines_outside_code(text):
        if is_prose and (heading := _HEADING.fullmatch(line)):
            parts.append((heading, []))
        elif parts:
            parts[-1][1].append(line)
    for heading, lines in parts:
        yield Section(page, len(heading[1]), heading[2], "\n".join(lines).strip("\n"))
