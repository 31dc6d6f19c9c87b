"""Writer of the HTML, JSON, Markdown and JUnit reports of `planc mutate --controls`."""

from dataclasses import asdict
from itertools import groupby
from pathlib import Path
from typing import Any

from junit_xml import TestCase, TestSuite

from planc.markup_escaping import markdown_text
from planc.mutate.controls.results import Pair, Result, Results, ScenarioControls
from planc.mutate.matrix_report_writer import findings_and_notes, write_matrix
from planc_host.atomic_files import write_atomically
from planc_vocabulary.controls.conditions import control_labelled
from planc_vocabulary.format_versions import CONTROL_MATRIX
lazy from planc_runtime.report.html import render_controls


def write(results: Results, folder: Path) -> list[Path]:
    """Write the page and the three matrix files, and return their paths."""
    document = as_json(results)
    paths = write_matrix(folder, document, as_markdown(results), junit_suites(results))
    write_atomically(folder / "index.html", render_controls(document))
    return [folder / "index.html", *paths]


def as_json(results: Results) -> dict[str, Any]:
    used = {pair.control for each in results.scenarios for pair in each.pairs}
    return {
        "version": CONTROL_MATRIX,
        "totals": results.totals,
        "counts": results.counts,
        "controls": {name: control_labelled(name).defect for name in sorted(used) if name},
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
    lines += findings_and_notes(findings, map(markdown_text, results.notes))
    return "\n".join([*lines, ""])


def _explanation(pair: Pair) -> list[str]:
    lines = [pair.finding, f"measured: {pair.detail}", f"to strengthen it: {pair.advice}"]
    return [*lines, f"replay: {pair.replay}"] if pair.replay else lines


def junit_suites(results: Results) -> list[TestSuite]:
    """Return one suite per plan, with a case for each healthy run and each pair."""
    suites = [
        TestSuite(f"controls {plan}", [*_cases(each) for each in scenarios])
        for plan, scenarios in groupby(results.scenarios, lambda each: each.plan)
    ]
    if results.missed_gate:
        case = TestCase("unavailable-rate", classname="gates", file="planc.yaml")
        case.add_failure_info(results.missed_gate, failure_type="gate")
        suites.append(TestSuite("controls gates", [case]))
    return suites


def _cases(scenario: ScenarioControls) -> list[TestCase]:
    cases: list[TestCase] = []

    def add_case(name: str) -> TestCase:
        title = f"{scenario.title}: {name}"
        cases.append(TestCase(title, classname=scenario.plan, file=scenario.source))
        return cases[-1]

    case = add_case("healthy")
    if scenario.finding:
        case.add_failure_info(scenario.finding, failure_type=scenario.healthy)
    elif scenario.unavailable:
        case.add_failure_info(scenario.because, failure_type=scenario.healthy)
    elif scenario.skipped:
        case.add_skipped_info(scenario.because)
    elif not scenario.pairs:
        add_case("controls").add_skipped_info(scenario.note)
    for pair in scenario.pairs:
        control_label = f"detects {pair.control}" if pair.control else "has no control"
        case = add_case(f"{pair.line} {pair.expectation} {control_label}")
        if pair.is_finding:
            case.add_failure_info(pair.finding, "\n".join(_explanation(pair)), pair.result.value)
        elif pair.result in (Result.NOT_APPLIED, Result.NO_CONTROL):
            case.add_skipped_info(f"{pair.result}: {pair.detail}")
        else:
            case.stdout = f"{pair.result}: {pair.detail}\nreplay: {pair.replay}"
    return cases
