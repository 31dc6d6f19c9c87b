"""Hover text for measures."""

from pathlib import Path

import pytest

pytest.importorskip("pygls", reason="pip install -e '.[lsp]'")

from planc.tools.lsp.hover import hover
from planc.tools.lsp.project_index import Project

PLAN = """plan "x"
scenario "a" {
  expect availability >= 99%
  expect availability over time >= 99%
  expect increase of metric "x_total" of n1 <= 3
  expect max of metric "x" of n1 < 3
  expect max latency < 5ms
  expect p99 latency > 1ms
  expect open files growth of n1 < 3
  expect no log line matches "panic" ignoring case
}
"""


@pytest.mark.parametrize(
    ("words", "reported"),
    [
        ("availability >=", "the share of operations served"),
        ("availability over", "the share of time that is not downtime"),
        ("increase of", "of a scraped Prometheus metric"),
        ("max of", "of a scraped Prometheus metric"),
        ("max latency", "**measures**"),
        ("latency <", "from an operation's scheduled start"),
        ("p99", "from an operation's scheduled start"),
        ("files growth", "growth of a node's open files"),
        ("line matches", "`expect` checks"),
    ],
)
def test_hover_describes_the_measure(words: str, reported: str, tmp_path: Path) -> None:
    project = Project(str(tmp_path))
    project.open("plans/x.plan", PLAN)
    found = hover(project, "plans/x.plan", PLAN.index(words) + 1)
    assert found is not None
    assert reported in found[0]
