"""Trends on the index, and the behaviour without earlier runs."""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from lxml import html

from planc_runtime.report import assemble
from planc_runtime.report.sparklines import spark
from planc_runtime.report.trend_store import FILE, Run, Trend
from planc_runtime.results.manifest import begin_run

Leave = Callable[..., Path]


def run(leave: Leave, reports: Path, number: int, text: str = "expect p99 latency < 1s") -> Any:
    """Write the n-th run. Every third run fails, and each takes longer than the last."""
    begin_run(reports, ["consensus/first"])
    bad = number % 3 == 2
    expectation = {
        "line": "first.plan:34",
        "text": text,
        "result": "failed" if bad else "passed",
        "measured": "p99 latency",
        "data": {"value": 0.1 + number / 100, "unit": "s"},
    }
    leave(verdict="failed" if bad else "passed", seed=number, expectations=[expectation])
    assemble(reports)
    return html.parse(str(reports / "index.html"))


def test_ten_runs_are_ten_bars_and_a_line(leave: Leave, reports: Path) -> None:
    for number in range(10):
        document = run(leave, reports, number)
    bars = document.xpath("//div[@class='trend']//rect/@class")
    assert bars.count("run failed") == 3
    assert bars.count("run passed") == 7
    assert "7 of the last 10 runs passed" in document.xpath("string(//div[@class='trend'])")
    [line] = document.xpath("//div[@class='series']/div")
    assert line.xpath("string(span[@class='text'])") == "p99 latency < 1s"
    assert line.xpath("string(span[@class='last'])") == "190 ms"
    assert line.xpath("string(svg/path/@d)").count(",") == 10


def test_a_report_that_is_made_again_is_no_new_run(leave: Leave, reports: Path) -> None:
    run(leave, reports, 0)
    run(leave, reports, 1)
    assemble(reports)
    document = html.parse(str(reports / "index.html"))
    assert len(document.xpath("//div[@class='trend']//rect")) == 2


def test_what_is_no_longer_expected_is_not_shown(leave: Leave, reports: Path) -> None:
    for number in range(3):
        run(leave, reports, number)
    for number in range(3, 5):
        document = run(leave, reports, number, text="expect p99 latency < 2s")
    text = document.xpath("//div[@class='series']//span[@class='text']/text()")
    assert text == ["p99 latency < 2s"]


def test_a_fall_in_power_is_marked_as_worse(leave: Leave, reports: Path) -> None:
    for number, noticed in enumerate((50, 49, 50, 50, 41, 40, 39, 41, 40)):
        begin_run(reports, ["consensus/first"])
        expectation = {
            "line": "first.plan:34",
            "text": "expect history is linearizable",
            "result": "passed",
            "data": {"power": {"kinds": {"stale reads": [noticed, 50]}}},
        }
        leave(seed=number, expectations=[expectation])
        assemble(reports)
    document = html.parse(str(reports / "index.html"))
    [line] = document.xpath("//div[@class='series']/div")
    assert line.xpath("string(span[@class='text'])") == "power of history is linearizable"
    assert line.xpath("string(span[@class='last'])") == "80.00 %"
    page = html.parse(str(reports / "trends.html"))
    assert page.xpath("string(//figure/figcaption/span)") == "worse"
    assert json.loads((reports / "summary.json").read_text())["trends"] == [], "no gate judges it"


@pytest.mark.parametrize("content", [b"", b"not a database", None])
def test_a_file_that_is_damaged_or_gone_costs_the_trend_only(
    leave: Leave, reports: Path, content: bytes | None
) -> None:
    run(leave, reports, 0)
    (reports / FILE).unlink()
    if content is not None:
        (reports / FILE).write_bytes(content)
    document = run(leave, reports, 1)
    assert "The store survives" in document.xpath("string(//h2/a)")
    assert not document.xpath("//div[@class='trend']//rect")


def courses(leave: Leave, reports: Path, values: list[float], better: str = "lower") -> Any:
    """Return the trend of a measure from the last run's summary."""
    for number, value in enumerate(values):
        begin_run(reports, ["consensus/first"])
        data = {"value": value, "unit": "s", "better": better}
        text = "expect p99 latency < 1s"
        leave(
            seed=number,
            expectations=[{"line": "a.plan:3", "text": text, "result": "passed", "data": data}],
        )
        assemble(reports)
    [found] = json.loads((reports / "summary.json").read_text())["trends"]
    return found


def test_the_last_runs_are_compared_with_the_earlier_ones(leave: Leave, reports: Path) -> None:
    found = courses(leave, reports, [0.1, 0.11, 0.09, 0.1, 0.2, 0.21, 0.2, 0.22, 0.19])
    assert found["runs"] == 9
    assert found["ratio"] == pytest.approx(2, abs=0.1)
    assert found["interval"][0] > 1.5
    page = html.parse(str(reports / "trends.html"))
    assert "times the earlier ones" in page.xpath("string(//figure)")
    assert "p99 latency < 1s" in page.xpath("string(//figcaption)")


def test_too_few_runs_give_no_comparison(leave: Leave, reports: Path) -> None:
    assert courses(leave, reports, [0.1, 0.2, 0.3])["interval"] is None
    page = html.parse(str(reports / "trends.html"))
    assert "a comparison needs 9 runs, and there are 3" in page.xpath("string(//figure)")
    assert "dashed line" not in page.xpath("string(//main)")


def test_each_value_that_a_search_tried_has_its_own_trend(leave: Leave, reports: Path) -> None:
    """Throughput falls at 200/s from the sixth run on, and at 100/s it does not."""
    for number in range(10):
        begin_run(reports, ["consensus/first"])
        found = {100.0: 95 + number % 3, 200.0: (190 if number < 5 else 120) + number % 3}
        tried = [
            {
                "value": rate,
                "result": "passed",
                "expectations": [
                    {
                        "line": "a.plan:4",
                        "text": "expect throughput > 90/s",
                        "result": "passed",
                        "data": {"value": value, "unit": "/s", "better": "higher"},
                    }
                ],
            }
            for rate, value in found.items()
        ]
        data = {"value": 200.0, "unit": "/s", "better": "higher", "name": "load", "tried": tried}
        text = "for load in [100/s, 200/s] find largest"
        search = {"line": "a.plan:3", "text": text, "result": "passed", "data": data}
        leave(seed=number, expectations=[search])
        assemble(reports)
    courses = json.loads((reports / "summary.json").read_text())["trends"]
    ratios = {each["text"]: each["ratio"] for each in courses}
    assert ratios == {
        text: pytest.approx(1, abs=0.05),
        "expect throughput > 90/s at load 100/s": pytest.approx(1, abs=0.05),
        "expect throughput > 90/s at load 200/s": pytest.approx(0.63, abs=0.05),
    }


def test_a_skipped_run_does_not_count_as_passed() -> None:
    runs = [Run(0, verdict, 1, 1, 1) for verdict in ("passed", "skipped")]
    assert spark(Trend(runs)).words == "1 of the last 2 runs passed, 1 skipped"
