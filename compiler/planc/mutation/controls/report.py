"""Writes the results as JSON, Markdown and JUnit. The HTML page is made from the JSON file."""

from __future__ import annotations

import json
import xml.etree.ElementTree as ET
from dataclasses import asdict
from itertools import groupby
from pathlib import Path
from typing import Any

from planc.atomic_write import write_atomically
from planc.escaping import markdown_text, xml_text
from planc.mutation.controls.results import Pair, Result, Results, ScenarioControls
from planc_vocabulary.controls.catalog import CONTROLS
from planc_vocabulary.format_versions import CONTROL_MATRIX


def write(results: Results, folder: Path) -> list[Path]:
    """Write matrix.json, matrix.md and junit.xml, and return their paths."""
    texts = {
        folder / "matrix.json": json.dumps(as_json(results), indent=2) + "\n",
        folder / "matrix.md": as_markdown(results),
        folder / "junit.xml": as_junit(results),
    }
    for path, text in texts.items():
        write_atomically(path, text, errors="replace")
    return list(texts)


def as_json(results: Results) -> dict[str, Any]:
    used = {pair.control for each in results.scenarios for pair in each.pairs}
    return {
        "version": CONTROL_MATRIX,
        "totals": results.totals,
        "counts": results.counts,
        "controls": {name: each.defect for name, each in CONTROLS.items() if name in used},
        "findings": results.findings,
        "missed_gate": results.missed_gate,
        "notes": results.notes,
        "scenarios": [
            asdict(each) | {"finding": each.finding, "pairs": list(map(_pair_json, each.pairs))}
            for each in results.scenarios
        ],
    }


def _pair_json(pair: Pair) -> dict[str, Any]:
    return asdict(pair) | {"finding": pair.finding, "advice": pair.advice}


def as_markdown(results: Results) -> str:
    lines = [f"**Controls**: {results.totals}", ""]
    lines += ["| scenario | expectation | control | result | detail |", "| --- " * 5 + "|"]
    findings = [markdown_text(results.missed_gate)] if results.missed_gate else []
    for scenario in results.scenarios:
        name = markdown_text(f"{scenario.line}  {scenario.title}")
        lines.append(
            f"| {name} | | *none* | {scenario.healthy} | {markdown_text(scenario.because)} |"
        )
        findings += [markdown_text(scenario.finding)] if scenario.finding else []
        for pair in scenario.pairs:
            expectation = markdown_text(f"{pair.line}  {pair.expectation}")
            control = f"`{pair.control}`" if pair.control else ""
            result = f"**{pair.result}**" if pair.is_finding else pair.result
            detail = markdown_text(pair.detail)
            lines.append(f"| {name} | {expectation} | {control} | {result} | {detail} |")
            if pair.is_finding:
                findings.append("<br>".join(map(markdown_text, _explanation(pair))))
    for title, items in (("Findings", findings), ("Notes", map(markdown_text, results.notes))):
        if bullets := [f"- {item}" for item in items]:
            lines += ["", f"## {title}", *bullets]
    return "\n".join([*lines, ""])


def _explanation(pair: Pair) -> list[str]:
    lines = [pair.finding, f"measured: {pair.detail}", f"to strengthen it: {pair.advice}"]
    return [*lines, f"replay: {pair.replay}"] if pair.replay else lines


def as_junit(results: Results) -> str:
    """Return one suite per plan, with a case for each healthy run and each pair."""
    root = ET.Element("testsuites")
    for plan, scenarios in groupby(results.scenarios, lambda each: each.plan):
        suite = ET.SubElement(root, "testsuite", name=xml_text(f"controls {plan}"))
        for scenario in scenarios:
            _add_cases(suite, scenario)
    if results.missed_gate:
        suite = ET.SubElement(root, "testsuite", name="controls gates")
        case = ET.SubElement(suite, "testcase", name="unavailable-rate", classname="gates")
        ET.SubElement(case, "failure", type="gate", message=xml_text(results.missed_gate))
    for suite in root:
        suite.attrib |= {
            "tests": str(len(suite)),
            "failures": str(len(suite.findall("*/failure"))),
            "errors": "0",
            "skipped": str(len(suite.findall("*/skipped"))),
        }
    ET.indent(root)
    return '<?xml version="1.0" encoding="UTF-8"?>\n' + ET.tostring(root, encoding="unicode") + "\n"


def _add_cases(suite: ET.Element, scenario: ScenarioControls) -> None:
    def add_case(name: str) -> ET.Element:
        title = xml_text(f"{scenario.title}: {name}")
        return ET.SubElement(suite, "testcase", name=title, classname=xml_text(scenario.plan))

    case = add_case("healthy")
    if scenario.finding:
        ET.SubElement(case, "failure", type=scenario.healthy, message=xml_text(scenario.finding))
    elif scenario.skipped:
        ET.SubElement(case, "skipped", message=xml_text(scenario.because))
    elif not scenario.pairs:
        ET.SubElement(add_case("controls"), "skipped", message=xml_text(scenario.note))
    for pair in scenario.pairs:
        under = f"detects {pair.control}" if pair.control else "has no control"
        case = add_case(f"{pair.line} {pair.expectation} {under}")
        if pair.is_finding:
            failure = ET.SubElement(
                case, "failure", type=pair.result.value, message=xml_text(pair.finding)
            )
            failure.text = xml_text("\n".join(_explanation(pair)))
        elif pair.result in (Result.NOT_APPLIED, Result.NO_CONTROL):
            ET.SubElement(case, "skipped", message=xml_text(f"{pair.result}: {pair.detail}"))
        else:
            text = f"{pair.result}: {pair.detail}\nreplay: {pair.replay}"
            ET.SubElement(case, "system-out").text = xml_text(text)
