"""Robustness of all requests on every prefix of a plan."""

import random
from pathlib import Path

import pytest

pytest.importorskip("pygls", reason="pip install -e '.[lsp]'")

from planc.tools.lsp.completion import complete
from planc.tools.lsp.hover import hover
from planc.tools.lsp.inlay_hints import hints
from planc.tools.lsp.positions import Encoding, PositionMap
from planc.tools.lsp.project_index import Project
from planc.tools.lsp.signature_help import signature

ROOT = Path(__file__).parents[3]
PLANS = sorted((ROOT / "plans").rglob("*.plan"))


@pytest.mark.sampled(5)
@pytest.mark.parametrize("path", PLANS, ids=lambda path: path.stem)
def test_every_prefix_gets_a_response(path: Path) -> None:
    name = path.relative_to(ROOT).as_posix()
    text = path.read_text("utf-8")
    chance = random.Random(name)
    project = Project(str(ROOT))
    for _ in range(6):
        end = chance.randrange(len(text))
        project.open(name, text[:end])
        document = project.document(name)
        positions = PositionMap(document.source, Encoding())
        for offset in (end, chance.randrange(end + 1)):
            complete(project, document, positions, offset, snippets=True, markdown=True)
            hover(project, name, offset)
            signature(project, document, offset)
        list(hints(project, document, 0, end))
