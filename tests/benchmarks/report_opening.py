"""Benchmark of the time in which Chromium opens a report with many findings.

    python -m tests.benchmarks.report_opening [--findings 50] [--scenario FOLDER]

The findings are copies of the races in a scenario's folder, which also gives the timeline and the
logs. Without a folder, each race has as many statements as a report keeps. A page is open when it
has drawn its list and its timeline. Each opening has a new browser context.
"""

import argparse
import shutil
import statistics
import tempfile
from itertools import cycle, islice
from pathlib import Path

from playwright.sync_api import Browser, sync_playwright
from tests.runtime.report.conftest import failed, summary
from tests.runtime.report.races import races

from planc_runtime.report import assemble
from planc_runtime.results.findings import findings_of
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary

STATEMENTS, OPENINGS = 200, 5
QUERY = f"SELECT … FROM lines WHERE {' AND '.join(f'lines.column_{n} = {n}' for n in range(8))}"
PAINTED = """new Promise(done =>
  requestAnimationFrame(() => requestAnimationFrame(() => done(performance.now() / 1000))))"""


def generated(count: int) -> ScenarioSummary:
    results = races(count)
    for data in (each.data for each in results):
        data["side_by_side"][1:1] = islice(cycle([(QUERY, ""), ("", QUERY)]), STATEMENTS)
        data["roles"][:0] = [None] * STATEMENTS
    return summary(**failed(expectations=results))


def multiplied(folder: Path, count: int) -> ScenarioSummary:
    def copy(number: int, race: ExpectationSummary) -> ExpectationSummary:
        own = {
            "measured": f"{race.measured} ({number})",
            "data": race.data | {"cause": str(number)},
        }
        return race.model_copy(update=own | {"story": None})

    stored = ScenarioSummary.read(folder)
    found = [each for each in stored.expectations if each.kind == "race"]
    others = [each for each in stored.expectations if each not in found]
    stored.expectations = [*map(copy, range(count), cycle(found)), *others]
    return stored


def seconds_to_open(browser: Browser, path: Path, last_element: str) -> float:
    with browser.new_context() as context:
        page = context.new_page()
        page.goto(path.as_uri())
        page.wait_for_function("each => document.querySelector(each)", arg=last_element)
        return float(page.evaluate(PAINTED))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--findings", type=int, default=50)
    parser.add_argument("--scenario", type=Path, metavar="FOLDER")
    options = parser.parse_args()
    stored, count = options.scenario, options.findings
    scenario = multiplied(stored, count) if stored else generated(count)
    with tempfile.TemporaryDirectory() as name, sync_playwright() as driver:
        reports = Path(name)
        folder = reports / scenario.plan / "scenarios" / scenario.test
        if stored:
            shutil.copytree(stored, folder)
        scenario.write(folder)
        assemble(reports)
        print(f"{len(findings_of(scenario))} findings, {OPENINGS} openings of each page")
        program = shutil.which("chromium") or shutil.which("google-chrome")
        browser = driver.chromium.launch(executable_path=program, args=["--no-sandbox"])
        for page, last_element in (("", "#findings"), (scenario.plan, ".plot canvas")):
            path = reports / page / "index.html"
            times = [seconds_to_open(browser, path, last_element) for _ in range(OPENINGS)]
            print(
                f"{path.relative_to(reports)}: {path.stat().st_size / 1e6:.1f} MB, "
                f"median {statistics.median(times):.2f} s, longest {max(times):.2f} s"
            )


if __name__ == "__main__":
    main()
