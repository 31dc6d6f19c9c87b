"""A message shows an expression as the plan has written it."""

import pytest

from .compiled import HEADER, Project

pytestmark = pytest.mark.process

WRITTEN = (
    "len(n1.log)",
    "len(log(n1))",
    "len(leader(store).url)",
    "n1.open_files",
    "len([x for x in xs if 0 < x])",
    "len([x for x in xs if x > 0])",
    "len([x for x in xs if none != x])",
    "len(xs + (1..3))",
    "len((set(xs) | set(xs)) & set(xs))",
    'len("{xs[0]:>{xs[1]}}")',
)


def test_the_evidence_quotes_each_expression(project: Project) -> None:
    lines = "".join(f"expect {each} != -1\n" for each in WRITTEN)

    (observed,) = project.run([f'{HEADER}scenario "case" {{\nlet xs = [1, 2]\n{lines}}}\n'])

    evidence = "\n".join(observed.messages)
    assert [each for each in WRITTEN if f": {each} was " not in evidence] == [], evidence
