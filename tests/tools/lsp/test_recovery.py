"""Error isolation: an incomplete line must not affect other blocks."""

import random
import re
from pathlib import Path

import pytest

pytest.importorskip("pygls", reason="pip install -e '.[lsp]'")

from planc.diagnostics import Diagnostic
from planc.source.load import from_text
from planc.tools.lsp.diagnostics_process import ProjectChecker
from planc.tools.lsp.document import Document
from planc.tools.lsp.hover import hover
from planc.tools.lsp.outline import Outline
from planc.tools.lsp.positions import Encoding, PositionMap
from planc.tools.lsp.project_index import Project

ROOT = Path(__file__).parents[3]
PLANS = sorted((ROOT / "plans").rglob("*.plan"))
MAIN = [each for each in PLANS if re.search("^plan ", each.read_text("utf-8"), re.MULTILINE)]
WRONG = '\nscenario "the last one has a mistake" {\n  wait 3MB\n}\n'


def half_written(text: str, chance: random.Random) -> tuple[str, int]:
    """Truncate a line in the middle. Return the text and the offset."""
    while True:
        place = chance.randrange(len(text))
        end = text.find("\n", place)
        if text[place:end].strip() and text[text.rfind("\n", 0, place) + 1 : place].strip():
            return text[:place] + text[end:], place


def outline(document: Document) -> dict[int, list[str]]:
    """Return the outline of each chunk."""
    found: dict[int, list[str]] = {each.index: [] for each in document.positioned}
    for each in Outline(document, PositionMap(document.source, Encoding())).symbols():
        offset = document.source.line_starts[each.range.start.line]
        inside = [inner.name for inner in each.children or ()]
        found[document.at(offset).index].append(f"{each.name} {inside}")
    return found


@pytest.mark.sampled(20)
@pytest.mark.parametrize("path", PLANS, ids=lambda path: path.stem)
def test_other_blocks_are_unaffected(path: Path) -> None:
    name = path.relative_to(ROOT).as_posix()
    whole = from_text(path.read_text("utf-8")).text
    chance = random.Random(name)
    project, broken = Project(str(ROOT)), Project(str(ROOT))
    project.open(name, whole)
    before = project.document(name)
    for _ in range(3):
        text, place = half_written(whole, chance)
        broken.open(name, text)
        after = broken.document(name)
        hurt = before.at(place).index
        shown = [each for names in outline(after).values() for each in names]
        for index, names in outline(before).items():
            assert index == hurt or set(names) <= set(shown), place
        for symbol, found in before.symbols.items():
            if found[0].positioned.index != hurt:
                assert reported(broken, name, symbol) == reported(project, name, symbol), place


def reported(project: Project, path: str, symbol: str) -> str:
    """Return the first line of the hover text at a declaration."""
    found = hover(project, path, project.document(path).symbols[symbol][0].start)
    assert found is not None
    return found[0].partition("\n")[0]


@pytest.mark.process
@pytest.mark.sampled(10)
@pytest.mark.parametrize("path", MAIN[::2], ids=lambda path: path.stem)
def test_errors_in_other_blocks_are_still_reported(path: Path) -> None:
    name = path.relative_to(ROOT).as_posix()
    whole = from_text(path.read_text("utf-8")).text
    text, place = half_written(whole, random.Random(name))
    found = ProjectChecker(str(ROOT)).check({name: text + WRONG}, [name]).found[name]
    assert any(each.span.start > len(text) and "3MB" in source(each, text) for each in found), place


def source(found: Diagnostic, text: str) -> str:
    return (text + WRONG)[found.span.start : found.span.end]
