"""The page's examples and the cases of each topic have their marked results.

A case is a scenario's body, or whole declarations. A comment marks each line that `fails`, is
`inconclusive`, is `refused` or needs a `warning`.
"""

import re
import tomllib
from pathlib import Path

import pytest

from support.documents.blocks import ROOT, read

from .comparison import describe, disagreement, expected_of
from .compiled import HEADER, Project

PAGE = "docs/reference/meaning.md"


def cases():
    blocks = read(PAGE, (ROOT / PAGE).read_text("utf-8"))
    # The first example tests another system, and the tests of the manual run it.
    for block in (each for each in blocks if each.language == "plan" and not each.title):
        title = re.search('scenario "(.*)"', block.text)[1]
        yield pytest.param(block.text, True, id="page-" + re.sub(r"\W+", "-", title))
    for file in sorted(Path(__file__).with_name("conformance").glob("*.toml")):
        modelled = tomllib.loads(file.read_text("utf-8"))
        others = modelled.pop("beyond-the-reference", {})
        for name, text in (modelled | others).items():
            yield pytest.param(text, name in modelled, id=f"{file.stem}-{name}")


def marked(plan: str, word: str) -> set[int]:
    lines = enumerate(plan.splitlines(), start=1)
    return {number for number, line in lines if line.endswith(f"# {word}")}


@pytest.mark.process
@pytest.mark.parametrize(("text", "is_modelled"), list(cases()))
def test_case(project: Project, text: str, is_modelled: bool) -> None:
    plan = HEADER + (text if 'scenario "' in text else f'scenario "case" {{\n{text}}}\n')
    wanted = {
        "refused": marked(plan, "refused"),
        "failed": marked(plan, "fails"),
        "inconclusive": marked(plan, "inconclusive"),
    }

    (observed,) = project.run([plan])

    shown = describe(plan, observed, observed.verdict)
    assert observed.verdict == next(filter(wanted.get, wanted), "passed"), shown
    assert observed.errors == wanted["refused"], shown
    assert observed.warnings >= marked(plan, "warning"), shown
    for result in ("failed", "inconclusive"):
        assert {line for line, each in observed.results if each == result} == wanted[result], shown
    if is_modelled:
        assert disagreement(expected_of(plan), observed) == "", shown
