"""Tests of the gates in the reports, which are kept when the reports are rendered again."""

import json
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest
from lxml import html

from planc_runtime.report import analyze, assemble, render
from planc_runtime.results import quality_gate_results
from planc_runtime.results.manifest import begin_run

Leave = Callable[..., Path]
EVIL = "<script>alert(1)</script> | <!-- end of gates -->"
FOUND = {
    "profile": "ci",
    "gates": [
        {"name": "success rate", "verdict": "passed", "measured": "98 %", "wanted": "95 %"},
        {
            "name": "weakening", "verdict": "failed", "measured": "1 change", "wanted": "nothing",
            "details": [f"a.plan:3: {EVIL}"],
        },
        {"name": "code coverage", "verdict": quality_gate_results.GateVerdict.INCONCLUSIVE.value,
         "measured": "none", "wanted": "80 %"},
    ],
}  # fmt: skip


@pytest.fixture
def gated(leave: Leave, reports: Path) -> Path:
    leave()
    leave(plan="web/deep/gateway")
    (reports / quality_gate_results.FILE_NAME).write_text(json.dumps(FOUND))
    return reports


def rows(reports: Path) -> list[list[str]]:
    document = html.parse(str(reports / "index.html"))
    return [
        [" ".join(cell.text_content().split()) for cell in row.xpath("span | b")]
        for row in document.xpath("//section[@id='gates']/ul/li")
    ]


ROWS = [
    ["passed", "success rate", "98 %", "wanted 95 %"],
    ["failed", "weakening", "1 change", "wanted nothing"],
    ["inconclusive", "code coverage", "none", "wanted 80 %"],
]


def test_gates_are_on_every_page_and_summary(gated: Path) -> None:
    assemble(gated)
    assert rows(gated) == ROWS
    summary = json.loads((gated / "summary.json").read_text())
    assert (summary["profile"], summary["gates"][1]) == ("ci", FOUND["gates"][1])
    text = (gated / "summary.md").read_text()
    assert text.startswith("## planc: 2 passed\n\n### Gates of profile ci\n")
    assert "| ❌ failed | weakening | 1 change | nothing |" in text
    for page in ("consensus/first", "web/deep/gateway"):
        document = html.parse(str(gated / page / "index.html"))
        [line] = document.xpath("//p[contains(@class, 'gates-line')]")
        assert "weakening: failed" in line.text_content()
        target = gated / page / line.xpath("a/@href")[0].partition("#")[0]
        assert target.resolve() == (gated / "index.html").resolve()


@pytest.mark.process
def test_rendering_again_gives_the_same_files(gated: Path) -> None:
    render(analyze(gated), quality_gate_results.GateResults.model_validate(FOUND))
    names = ["index.html", "summary.json", "summary.md", "consensus/first/index.html"]
    first = [(gated / name).read_text() for name in names]
    command = [sys.executable, "-m", "planc_runtime.report", str(gated)]
    subprocess.run(command, check=True, capture_output=True)
    assert [(gated / name).read_text() for name in names] == first


def test_details_of_gates_are_escaped(gated: Path) -> None:
    assemble(gated)
    document = html.parse(str(gated / "index.html"))
    assert len(document.xpath("//script[not(@data-packed)]")) == 1
    [reason] = document.xpath("//section[@id='gates']//details//li")
    assert EVIL in reason.text_content()


def test_a_new_run_does_not_inherit_the_gates_of_the_last(gated: Path, leave: Leave) -> None:
    assemble(gated)
    begin_run(gated, ["consensus/first"])
    leave()
    assemble(gated)
    assert rows(gated) == []
    assert "gates" not in json.loads((gated / "summary.json").read_text())


@pytest.mark.parametrize("text", ["", "{", '{"gates": [1]}', '{"gates": []}', "[]"])
def test_a_damaged_file_costs_the_gates_and_nothing_else(gated: Path, text: str) -> None:
    (gated / quality_gate_results.FILE_NAME).write_text(text)
    assemble(gated)
    assert rows(gated) == []
