"""Test that the terminal, JSON, Markdown, JUnit and HTML outputs of one real run agree."""

import json
import re
from pathlib import Path

import pytest
from lxml import etree, html
from tests.commands.cli.conftest import Planc

pytestmark = pytest.mark.process

PLAN = """plan "Everything can happen" {
}

scenario "this is so" {
  let one = 1
  expect one == 1
}

scenario "this | is *not* <so>" {
  let one = 1
  expect one == 2
  expect one == 3
}

scenario "this runs elsewhere" {
  skip on sim "it needs real disks"
  wait 1ms
}
"""
TITLES = ["this is so", "this | is *not* <so>", "this runs elsewhere"]


def test_five_outputs_of_one_run_agree(project: Path, planc: Planc) -> None:
    (project / "plans/small.plan").write_text(PLAN)
    done = planc("run", "--on", "sim")
    reports = project / "reports"
    output = of_json(reports)
    assert output == dict(zip(TITLES, ["passed", "failed", "skipped"], strict=True))
    assert of_terminal(done.out) == output
    assert of_markdown(reports) == output
    assert of_junit(reports) == output
    assert of_page(reports) == output
    for name in ("summary.md", "small/junit.xml", "small/index.html"):
        text = (reports / name).read_text()
        assert text.count("one was 1") >= 2, name
        assert "it needs real disks" in text
    # The list has both findings, and the first is then reported in full.
    assert done.out.count("one was 1") == 3
    assert "it needs real disks" in done.out
    assert "1 failed, 1 passed, 1 skipped" in done.out


def of_json(reports: Path) -> dict[str, str]:
    [plan] = json.loads((reports / "summary.json").read_text())["plans"]
    return {each["title"]: each["verdict"] for each in plan["scenarios"]}


def of_terminal(out: str) -> dict[str, str]:
    rows = re.findall(r"^\[\d\S*\] (\w+) +small.plan:\d+  (.*) \(\S+ s\)$", out, re.MULTILINE)
    return {title: verdict for verdict, title in rows}


def of_markdown(reports: Path) -> dict[str, str]:
    lines = (reports / "summary.md").read_text().splitlines()
    rows = [line for line in lines if line.startswith("| ") and "sim, 0" in line]
    plain = [row.replace("\\", "").replace("|", "¦").split(" ¦ ") for row in rows]
    return {" ¦ ".join(row[1:-3]).replace("¦", "|"): row[0].split()[-1] for row in plain}


def of_junit(reports: Path) -> dict[str, str]:
    found = {}
    for case in etree.parse(str(reports / "small/junit.xml")).iterfind("testsuite[1]/testcase"):
        inside = [child for child in case if child.tag in ("failure", "error", "skipped")]
        kind = inside[0].get("type") or inside[0].tag if inside else "passed"
        found[str(case.get("name"))] = "skipped" if kind == "skipped" else str(kind)
    return found


def of_page(reports: Path) -> dict[str, str]:
    details = html.parse(str(reports / "small/index.html")).xpath(
        "//details[contains(@class, 'scenario ')]"
    )
    return {
        " ".join(each.xpath("string(summary/h2)").split()): each.get("class").split()[-1]
        for each in details
    }
