"""The table of a scenario's measurements per case, in every output format."""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

from lxml import html

from planc_runtime.report import assemble
from planc_runtime.report.case_comparison_tables import COLUMNS, ROWS

Leave = Callable[..., Path]
EVIL = "<script>alert(1)</script>|`*"


def measured(text: str, value: float | None, unit: str, result: str = "passed") -> dict[str, Any]:
    data = {"value": value, "unit": unit, "samples": 100}
    line = f"first.plan:{sum(text.encode())}"
    return {"line": line, "text": text, "result": result, "data": data}


def case(leave: Leave, size: int, *expectations: dict[str, Any], **fields: Any) -> None:
    known = {
        "test": f"test_size_nodes_serve[{size}]",
        "title": f"{size} nodes serve",
        "params": {"size": size},
        "expectations": expectations,
    }
    leave(**(known | fields))


def page_rows(reports: Path) -> list[list[str]]:
    page = html.parse(str(reports / "consensus/first/index.html"))
    rows = page.xpath("//section[@id='measured']//tr")
    return [[" ".join(cell.text_content().split()) for cell in row] for row in rows]


def stored_tables(reports: Path) -> list[dict[str, Any]]:
    found: list[dict[str, Any]] = json.loads(
        (reports / "consensus/first/summary.json").read_text()
    )["tables"]
    return found


def test_cases_are_rows_and_measures_are_columns(leave: Leave, reports: Path) -> None:
    rate, late = "expect throughput > 100/s", "expect p95 latency < 20ms"
    condition = {"line": "first.plan:9", "text": "expect x == 1", "result": "passed"}
    for size, reached, latency, result in (
        (20, 1200.0, 0.041, "failed"),
        (3, 400.0, 0.0123, "passed"),
        (5, 800.0, None, "inconclusive"),
    ):
        expectations = (
            measured(rate, reached, "/s"),
            condition,
            measured(late, latency, "s", result),
        )
        case(leave, size, *expectations, verdict=result)
    assemble(reports)

    assert page_rows(reports) == [
        ["size", "verdict", "throughput > 100/s", "p95 latency < 20ms"],
        ["3", "passed", "400.0/s", "12.3 ms"],
        ["5", "inconclusive", "800.0/s", "–"],
        ["20", "failed", "1,200.0/s", "41 ms"],
    ]
    page = html.parse(str(reports / "consensus/first/index.html"))
    marked = page.xpath("//section[@id='measured']//td[@class='num']/span[@class='badge failed']")
    assert [each.text for each in marked] == ["41 ms"]

    markdown = (reports / "summary.md").read_text()
    assert "Measured: … nodes serve\n" in markdown
    assert "| 3 | ✅ passed | 400\\.0/s | 12\\.3 ms |" in markdown
    assert "| 20 | ❌ failed | 1,200\\.0/s | ❌ 41 ms |" in markdown

    [table] = stored_tables(reports)
    assert [each["unit"] for each in table["measures"]] == ["/s", "s"]
    assert [row["params"]["size"] for row in table["rows"]] == [3, 5, 20]
    assert table["rows"][2]["measured"][1]["value"] == 0.041
    assert table["rows"][2]["measured"][1]["result"] == "failed"


def test_amounts_have_their_units(leave: Leave, reports: Path) -> None:
    for delay in (0.08, 0.005):
        seen = measured("expect throughput > 1/s", 10.0, "/s")
        leave(
            test=f"test_far[{delay}]",
            params={"delay": delay, "who": "all"},
            units={"delay": "s"},
            expectations=[seen],
        )
    assemble(reports)
    assert [row[:2] for row in page_rows(reports)] == [
        ["delay", "who"],
        ["5 ms", "all"],
        ["80 ms", "all"],
    ]


def test_repetitions_of_a_case_share_its_row(leave: Leave, reports: Path) -> None:
    for size in (3, 5):
        for repeat, latency in enumerate((0.030, 0.010, 0.012)):
            bad = size == 5 and repeat == 0
            result = "failed" if bad else "passed"
            seen = measured("expect p95 latency < 20ms", latency, "s", result)
            test = f"test_size_nodes_serve[{size}-planc_repeat{repeat}]"
            case(leave, size, seen, test=test, repeat=repeat, verdict=result)
    assemble(reports)
    _, three, five = page_rows(reports)
    assert three == ["3", "passed 3 runs", "12 ms (10 ms to 30 ms)"]
    assert five == ["5", "failed 3 runs", "12 ms (10 ms to 30 ms)"]
    assert (
        stored_tables(reports)[0]["rows"][1]["folder"] == "test_size_nodes_serve[5-planc_repeat0]"
    )


def test_what_was_not_reached_leaves_a_gap(leave: Leave, reports: Path) -> None:
    case(leave, 3, measured("expect throughput > 1/s", 9.0, "/s"))
    case(leave, 5, verdict="error", because="n1 was not ready")
    assemble(reports)
    assert page_rows(reports)[1:] == [["3", "passed", "9.0/s"], ["5", "error", "–"]]


def test_one_case_or_no_measure_makes_no_table(leave: Leave, reports: Path) -> None:
    case(leave, 3, measured("expect throughput > 1/s", 9.0, "/s"))
    for role in ("admin", "viewer"):
        seen = {"line": "first.plan:9", "text": "expect reply.status == 200", "result": "passed"}
        leave(test=f"test_role[{role}]", params={"role": role}, expectations=[seen])
    assemble(reports)
    assert stored_tables(reports) == []
    assert page_rows(reports) == []
    assert "Measured" not in (reports / "summary.md").read_text()


def test_a_table_is_bounded_and_says_what_it_leaves_out(leave: Leave, reports: Path) -> None:
    for size in range(ROWS + 2):
        seen = [measured(f"expect {'x' * n} > 1/s", 9.0, "/s") for n in range(COLUMNS + 1)]
        case(leave, size, *seen)
    assemble(reports)
    rows = page_rows(reports)
    assert len(rows) == ROWS + 1
    assert {len(row) for row in rows} == {COLUMNS + 2}
    page = (reports / "consensus/first/index.html").read_text()
    assert "2 more cases and 1 more measure in summary.json" in page


def test_what_a_plan_says_in_a_table_is_text(leave: Leave, reports: Path) -> None:
    for who in (EVIL, "bob"):
        seen = measured(f"expect throughput of {EVIL} > 1/s", 9.0, "/s")
        leave(
            test=f"test_evil[{len(who)}]",
            title=f"{EVIL} of {who}",
            params={"who": who},
            expectations=[seen],
        )
    assemble(reports)
    page = html.parse(str(reports / "consensus/first/index.html"))
    [section] = page.xpath("//section[@id='measured']")
    assert not section.xpath(".//script")
    assert section.text_content().count("<script>alert(1)</script>") == 3
    rows = [r for r in (reports / "summary.md").read_text().splitlines() if "9\\.0/s" in r]
    assert len(rows) == 2
    assert all(row.replace("\\|", "").count("|") == 4 for row in rows)
