"""Interaction with a plan's page in a real browser.

The report comes from a real run of a store with a planted bug, whose nodes go through every state
that a lane can show.
"""

import json
import os
import re
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from tests.runtime.report.conflicts import CASES, Case, early, failure, fault, late
from tests.runtime.report.conftest import failed, summary
from tests.runtime.report.races import race, races
from tests.runtime.report.test_code_coverage import NODE, run_measured

from planc_runtime.report import assemble
from planc_runtime.report.regressions import MIN_RUNS
from planc_runtime.report.trend_store import RECENT
from planc_runtime.results.summary import ExpectationSummary, NodeSummary
from planc_runtime.results.times_of_interest import FURTHER_STACK
from planc_vocabulary.result_kinds import VIOLATED_AT
from planc_vocabulary.rolled_back import FileChange, RolledBack
from support import launch

sync_api = pytest.importorskip("playwright.sync_api", reason="pip install planc[test]")

ROOT = Path(__file__).parents[3]
CHROMIUM = shutil.which("chromium") or shutil.which("google-chrome")
REQUIRED = bool(os.environ.get("PLANC_REQUIRE_SYSTEMS"))
MANY = 100_000
SCREEN = {"width": 1280, "height": 720}
PHONE = {"width": 390, "height": 844}
OURS = ("COVERAGE_", "COV_", "PYTEST_CURRENT_", "PYTEST_XDIST_", "PLANC_")
"""The variables that the test suite sets for its own subprocesses must not reach this run."""
STARTER = ROOT / "compiler/planc/init/demo"
TIMED = """
plan "The register is fast"
use "systems/register.plan"
cluster registers { nodes 1 of register }
workload traffic on registers {
  client kv
  rate 20/s
  mix read 100%
}
scenario "reads are fast" {
  run traffic for 1s
  expect p50 latency < 1s
}
"""

pytestmark = [
    pytest.mark.system,
    pytest.mark.skipif(
        CHROMIUM is None and not REQUIRED,
        reason="there is no Chromium: apt-get install chromium",
    ),
]


def environment() -> dict[str, str]:
    return {name: text for name, text in os.environ.items() if not name.startswith(OURS)}


@pytest.fixture(scope="module")
def found(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Return the page of a run in which a stale read was found."""
    project = tmp_path_factory.mktemp("project")
    (project / "planc.yaml").write_text("backend: sim\n")
    shutil.copytree(ROOT / "plans/consensus/systems", project / "plans/consensus/systems")
    plan = Path(__file__).parent / "plans/everything.txt"
    shutil.copy(plan, project / "plans/everything.plan")
    done = launch.planc(
        "run",
        "plans/everything.plan",
        "--seed",
        "1",
        "--plant",
        "stale_read",
        cwd=project,
        env=environment(),
    )
    assert done.returncode == 1, done.stdout + done.stderr
    return project / "reports/everything/index.html"


@pytest.fixture(scope="module")
def browser() -> Iterator[Any]:
    # A busy host may need more than the default of 5 s to open a page.
    sync_api.expect.set_options(timeout=60_000)
    with sync_api.sync_playwright() as driver:
        made = driver.chromium.launch(executable_path=CHROMIUM, args=["--no-sandbox"])
        yield made
        made.close()


@pytest.fixture
def page(browser: Any) -> Iterator[Any]:
    """Return a page on which any console error fails the test."""
    context = browser.new_context(viewport={"width": 1280, "height": 900})
    context.grant_permissions(["clipboard-read", "clipboard-write"])
    page = context.new_page()
    text: list[str] = []
    page.on("console", lambda message: text.append(f"{message.type}: {message.text}"))
    page.on("pageerror", lambda error: text.append(str(error)))
    page.on("request", lambda ask: ask.url.startswith(("file:", "blob:")) or text.append(ask.url))
    yield page
    context.close()
    assert text == []


def open_page(page: Any, path: Path) -> Any:
    """Return the timeline of the expanded scenario, once it is drawn."""
    page.goto(path.as_uri())
    plot = page.locator("details[open] .plot").first
    plot.locator("canvas").wait_for()
    # The pointer can reach only elements inside the viewport.
    plot.locator("svg").scroll_into_view_if_needed()
    return plot


def test_the_verdict_comes_first_and_the_counterexample_is_drawn(page: Any, found: Path) -> None:
    open_page(page, found)
    first = page.locator("details[open]").first
    first.get_by_text("This failure as text").click()
    words = first.locator("dl.sentences").first.inner_text()
    assert "Expected" in words
    assert "Measured" in words
    assert "Fault" in words
    assert first.locator("svg [data-operation]").count() >= 2
    assert "although client" in words
    assert first.locator("svg .culprit").count() == 1
    assert first.locator("svg path.before").count() == 1
    assert first.locator(".source .failed, .failed").count() >= 1


def test_each_page_tells_a_failure_once(page: Any, tmp_path: Path) -> None:
    fields = failure(CASES["stale read"], fault("crash n1", 10.0))
    (expectation,) = fields["expectations"]
    fields["because"] = f"{expectation.line}: {expectation.text}: {expectation.measured}"
    for scenario in (summary(test="test_passes"), summary(test="test_stale", **fields)):
        scenario.write(tmp_path / scenario.plan / "scenarios" / scenario.test)
    assemble(tmp_path)

    for path in (tmp_path / "index.html", tmp_path / scenario.plan / "index.html"):
        page.goto(path.as_uri())
        selected = "".join(page.locator(".inspector").all_inner_texts())
        shown = page.locator("body").inner_text().replace(selected, "")
        assert shown.count(expectation.measured) == 1
        assert page.locator("figure:visible").count() == 1

    page.get_by_text("Counterexample:").click()
    assert page.locator("svg .culprit").is_visible()


def page_of(folder: Path, **fields: Any) -> str:
    scenario = summary(**fields)
    scenario.write(folder / scenario.plan / "scenarios" / scenario.test)
    assemble(folder)
    return (folder / scenario.plan / "index.html").as_uri()


def test_a_page_tells_each_race_once(page: Any, tmp_path: Path) -> None:
    results = [race("users"), race("orders"), race("carts", "xfailed")]
    because = f"{results[0].line}: {results[0].text}: {results[0].measured}"
    page.goto(
        page_of(tmp_path, **failed(expectations=results, because=because, replay="planc run"))
    )
    page.locator("details.found:not([open]) > summary").click()

    shown = page.locator("body").inner_text()
    for start in ("POST /", "INSERT INTO ", "rows in ", "--calls shop.add_"):
        assert [shown.count(start + table) for table in ("users", "orders")] == [1, 1], start
    assert shown.count("planc run") == 2
    # A race is recorded after the last trial, which is not when it happened.
    assert page.locator("path.finding, [data-finding]").count() == 0

    # A known bug has no story here, so its picture is among the evidence.
    page.locator(".proof > summary").click()
    assert "SELECT 1 FROM " not in page.locator("body").inner_text()
    for folded in page.locator(".race summary").all():
        folded.click()
    shown = page.locator("body").inner_text()
    for start in ("SELECT 1 FROM ", "rows in ", "--calls shop.add_"):
        assert [shown.count(start + table) for table in ("users", "orders", "carts")] == [1, 1, 1]


def test_a_query_shows_its_table_and_unfolds_its_columns(page: Any, tmp_path: Path) -> None:
    columns, result = ", ".join(f"users.column_{number}" for number in range(99)), race("users")
    result.data["side_by_side"][1] = [f"SELECT {columns} FROM users WHERE id = 7", ""]
    result.data["roles"][0] = "read"
    page.set_viewport_size(PHONE)
    page.goto(page_of(tmp_path, **failed(expectations=[result])))

    sync_api.expect(page.get_by_text("FROM users WHERE id = 7")).to_be_in_viewport()
    assert page.locator(".requests b").all_inner_texts() == ["A: shop.add", "B: shop.put"]
    page.locator(".columns summary").click()
    assert columns in page.locator(".step[data-role=read]").inner_text()
    assert page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"]


def test_one_click_leads_from_the_index_to_any_of_fifty_findings(page: Any, tmp_path: Path) -> None:
    page_of(tmp_path, **failed(expectations=races(50)))
    page.set_viewport_size(PHONE)
    page.emulate_media(color_scheme="dark")
    page.goto((tmp_path / "index.html").as_uri())
    sync_api.expect(page.get_by_text("50 findings, the most harmful first")).to_be_in_viewport()
    sync_api.expect(page.locator(".findings .badge").first).to_have_text("lost data")
    assert page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"]

    page.get_by_role("link", name="both are stored in t40").click()

    write = page.locator(".lane-1", has_text="INSERT INTO t40")
    sync_api.expect(write).to_be_in_viewport()
    # Neither a screen reader nor a narrow screen shows a lane by its position.
    assert "B: write" in write.aria_snapshot()
    assert page.locator("details.found[open]").count() == 2
    assert page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"]


def test_the_timeline_marks_each_finding_and_leads_to_its_log(page: Any, found: Path) -> None:
    plot = open_page(page, found)
    sections = page.locator("details.found").all()
    assert plot.locator("path.finding").count() == len(sections) == 2

    for section in reversed(sections):
        name = section.get_attribute("id")
        page.locator(f".findings a[href='#{name}']").click()
        button = section.locator("button[data-finding]")
        button.click()
        assert f"{pinned_time(page):.3f} s" in button.inner_text()
        assert page.locator(".inspector h4").inner_text().endswith(f"finding {name}")
        assert page.locator(".logs .current").count() == 1
        sync_api.expect(plot).to_be_in_viewport()


def test_each_race_has_a_label_and_leads_to_its_own_logs(page: Any, tmp_path: Path) -> None:
    results = [race("users", harm="lost-update"), race("orders"), race("carts")]
    results[0].data[FURTHER_STACK] = ["stack-2", 5.0]
    results[1].data[VIOLATED_AT] = results[2].data[VIOLATED_AT] = 5.0
    scenario = summary(**failed(expectations=results, nodes=[NodeSummary(name="n1", log="n1.log")]))
    folder = tmp_path / scenario.plan / "scenarios" / scenario.test
    scenario.write(folder)
    (folder / "stack-2").mkdir()
    (folder / "stack-2/web.log").write_text("boom\n")
    (folder / "n1.log").write_text("long " * 60 + "\n")
    assemble(tmp_path)

    page.goto((tmp_path / scenario.plan / "index.html").as_uri())

    plot = page.locator(".plot")
    sync_api.expect(plot.locator("text.finding")).to_have_count(3)
    assert len({each.bounding_box()["y"] for each in plot.locator("text.finding").all()}) == 3
    assert page.locator("canvas.overview").count() == 0
    assert "stack-2, whose time" in page.locator(".inspector").inner_text()
    link = page.locator(".logs").get_by_role("link", name="stack-2/web.log")
    assert link.evaluate("link => link.href") == (folder / "stack-2/web.log").as_uri()
    line = page.locator(".logs .line")
    assert not line.is_visible()
    plot.press("Escape")
    sync_api.expect(line).to_be_visible()
    assert page.locator(".logs .lines").evaluate("box => box.scrollWidth == box.clientWidth")
    assert line.bounding_box()["height"] > 30


def test_a_key_steps_while_the_list_of_nodes_has_the_focus(page: Any, found: Path) -> None:
    open_page(page, found)
    nodes, before = page.get_by_label("logs of which node"), pinned_time(page)
    nodes.press("n")
    assert (nodes.input_value(), pinned_time(page) > before) == ("", True)


@pytest.mark.parametrize(
    ("verdict", "because", "words"),
    [
        ("inconclusive", "first.plan:27: the fault had no effect", "every fault is applied"),
        ("error", "n1 exited before it was ready\nImportError: no redis", "it could not be run"),
    ],
)
def test_a_verdict_without_a_finding_gives_its_reason(
    page: Any, tmp_path: Path, verdict: str, because: str, words: str
) -> None:
    page_of(tmp_path, verdict=verdict, because=because)
    page.set_viewport_size(PHONE)
    page.goto((tmp_path / "index.html").as_uri())
    reason, *rest = because.splitlines()
    assert page.locator("h1").inner_text() == f"Scenarios: 1 {verdict}"
    sync_api.expect(page.get_by_text(reason)).to_be_in_viewport()

    page.get_by_role("link", name="an acknowledged write is never lost").click()

    sync_api.expect(page.locator(f".sentences.{verdict}")).to_contain_text(reason)
    assert words in page.locator(f".sentences.{verdict}").inner_text()
    assert page.locator("#findings, .identity, .badge.passed").count() == 0
    for line in rest:
        page.get_by_text("More details").click()
        assert page.get_by_text(line).is_visible()
    assert page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"]


def test_a_page_lists_every_trial_and_the_evidence_of_each_advisory(page: Any, tmp_path: Path):
    trials = [
        {"calls": "shop.pay", "schedule": f"at <b>UPDATE {number}", "result": result}
        for number, result in enumerate(["no difference", "advisory", "no difference"])
    ]
    advisories = [{"headline": "a cart stays", "evidence": ["now: 1 new row"]}]
    data = {"trial_list": trials, "advisories": advisories}
    block = ExpectationSummary(line="first.plan:3", text="explore", result="passed", data=data)
    scenario = summary(**failed(expectations=[block, race("users", "failed")]))
    scenario.write(tmp_path / scenario.plan / "scenarios" / scenario.test)
    assemble(tmp_path)
    page.goto((tmp_path / scenario.plan / "index.html").as_uri())

    page.get_by_text("3 trials in all: 1 advisory; 2 no difference").click()
    page.get_by_text("Advisory: a cart stays").click()

    rows = page.locator(".trials tbody tr").all_inner_texts()
    assert [row.split("\t") for row in rows] == [list(each.values()) for each in trials]
    assert page.get_by_text("now: 1 new row").is_visible()


def first_screen(page: Any, path: Path) -> list[str]:
    """Return the texts of the first diagram's steps, which must be visible without scrolling."""
    page.set_viewport_size(SCREEN)
    page.goto(path.as_uri())
    steps = page.evaluate(
        """Array.from(document.querySelector(".conflict ol").children, (step) => (
             [step.getBoundingClientRect().toJSON(), step.querySelector("code")?.innerText]))"""
    )
    for box, _ in steps:
        assert 0 <= box["left"] < box["right"] <= SCREEN["width"]
        assert 0 <= box["top"] < box["bottom"] <= SCREEN["height"]
    return [text for _, text in steps]


def test_the_first_screen_of_a_real_run_shows_the_conflict(page: Any, found: Path) -> None:
    *earlier, wrong = first_screen(page, found)
    assert any(each.startswith("client ") for each in earlier)
    assert wrong.endswith("the first wrong answer")


def test_the_first_screen_shows_every_kind_of_conflict(browser: Any, tmp_path: Path) -> None:
    # The diagram needs no script, and drawing the timelines would take most of the time.
    page = browser.new_page(java_script_enabled=False)
    for number, case in enumerate(CASES.values()):
        scenario = summary(plan=f"p{number}", **failure(case, fault("crash n1", 10.0)))
        scenario.write(tmp_path / scenario.plan / "scenarios" / "test_it")
    assemble(tmp_path)
    for number, case in enumerate(CASES.values()):
        first, between, last = first_screen(page, tmp_path / f"p{number}/index.html")
        assert (case.first in first, between, case.last in last) == (True, "crash n1", True)
    page.close()


def test_long_texts_and_many_scenarios_leave_the_conflict_on_the_first_screen(
    page: Any, tmp_path: Path
) -> None:
    key, name = "<img src=x>" + "W" * 80, "<img src=x> partition " * 30
    operations = [early("write", key, key), late("read", key)]
    fields = failure(Case("linearizable", operations, "", ""), *[fault(name, 10.0)] * 40)
    for number in range(12):
        scenario = summary(test=f"test_{number:02}", **(fields if number == 11 else {}))
        scenario.write(tmp_path / scenario.plan / "scenarios" / scenario.test)
    assemble(tmp_path)
    for path in (tmp_path / "index.html", tmp_path / scenario.plan / "index.html"):
        shown = first_screen(page, path)
        assert ["<img src=x>" in text for text in shown] == [True] * 3
        page.set_viewport_size({"width": 390, "height": 844})
        for step in page.locator(".conflict .step code").all():
            box = step.bounding_box()
            assert box["x"] + box["width"] <= 390


def test_wheel_buttons_and_keys_zoom_and_move(page: Any, found: Path) -> None:
    plot = open_page(page, found)
    all_of_it = plot.locator("canvas").screenshot()
    box = plot.bounding_box()
    page.mouse.move(box["x"] + box["width"] / 2, box["y"] + box["height"] / 2)
    page.keyboard.down("Control")
    page.mouse.wheel(0, -300)
    page.keyboard.up("Control")
    settle(page)
    page.mouse.move(0, 0)
    settle(page)
    closer = plot.locator("canvas").screenshot()
    assert closer != all_of_it
    plot.focus()
    page.keyboard.press("ArrowRight")
    settle(page)
    assert plot.locator("canvas").screenshot() != closer
    page.get_by_role("button", name="show the whole run (0)").first.click()
    page.mouse.move(0, 0)
    plot.focus()
    settle(page)
    assert plot.locator("canvas").screenshot() == all_of_it


def test_every_state_of_a_node_is_named_on_its_lane(page: Any, found: Path) -> None:
    plot = open_page(page, found)
    text = set(plot.locator("svg text.role").all_text_contents())
    assert {"leader", "follower", "paused", "clock skewed"} <= text
    assert plot.locator("svg rect.role.down").count() >= 1
    legend = page.locator("details[open] .legend").first.inner_text()
    assert "network fault" in legend


def test_the_item_under_the_pointer_is_described_and_a_click_pins_it(
    page: Any, found: Path
) -> None:
    plot = open_page(page, found)
    lanes = plot.locator("svg").bounding_box()
    page.mouse.move(lanes["x"] + lanes["width"] / 2, lanes["y"] + lanes["height"] * 0.8)
    tip = plot.locator(".tip")
    tip.wait_for(state="visible")
    assert " s" in tip.inner_text()
    page.mouse.click(lanes["x"] + lanes["width"] / 2, lanes["y"] + lanes["height"] * 0.8)
    assert "At " in page.locator("details[open] .inspector").first.inner_text()
    assert plot.locator(".pin").is_visible()


def test_messages_are_drawn_and_lost_ones_crossed_out(page: Any, found: Path) -> None:
    open_page(page, found)
    section = page.locator("details[open] section.messages").first
    assert section.locator("text.node").all_text_contents() == ["n1", "n2", "n3"]
    lost = section.locator(".message.lost")
    assert lost.count() == section.locator(".cross").count() > 0
    assert "(lost)" in lost.first.locator("title").text_content()
    before = section.locator("text.at").first.text_content()
    section.get_by_role("button", name="earlier messages").click()
    assert float(section.locator("text.at").first.text_content()) < float(before)


def test_the_next_operation_that_was_not_ok_is_a_key_away(page: Any, found: Path) -> None:
    plot = open_page(page, found)
    plot.focus()
    page.keyboard.press("n")
    words = page.locator("details[open] .inspector").first.inner_text()
    assert "outcome" in words


def test_a_bar_of_the_counterexample_leads_to_its_operation(page: Any, found: Path) -> None:
    open_page(page, found)
    page.locator("details[open] .proof > summary").first.click()
    bar = page.locator("details[open] svg [data-operation]").first
    number = bar.get_attribute("data-operation")
    bar.focus()
    page.keyboard.press("Enter")
    words = page.locator("details[open] .inspector").first.inner_text()
    assert f"number\n{number}" in words or number in words


def test_logs_scroll_to_the_clicked_time(page: Any, tmp_path: Path) -> None:
    plot = open_page(page, many(tmp_path, 2_000, logs=400))
    lines = page.locator("details[open] .logs .lines").first
    assert lines.locator(".current .text").text_content() == "line 399"  # The failure.
    before = lines.evaluate("box => box.scrollTop")
    lanes = plot.locator("svg").bounding_box()
    page.mouse.click(lanes["x"] + lanes["width"] * 0.8, lanes["y"] + lanes["height"] - 6)
    settle(page)
    assert 0 < lines.evaluate("box => box.scrollTop") < before
    assert lines.locator(".current").count() == 1
    lines.focus()
    chosen = lines.locator(".current .at").text_content()
    page.keyboard.press("ArrowDown")
    settle(page)
    assert lines.locator(".current.on .at").text_content() == chosen
    pinned = plot.locator(".pin").evaluate("line => line.style.left")
    page.keyboard.press("ArrowDown")
    settle(page)
    assert float(lines.locator(".current .at").text_content()) > float(chosen)
    assert plot.locator(".pin").evaluate("line => line.style.left") != pinned


def pinned_time(page: Any) -> float:
    return float(re.search(r"[\d.]+", page.locator(".inspector h4").first.inner_text())[0])


def test_a_line_that_a_node_logged_leads_to_its_time_in_every_view(page: Any, found: Path) -> None:
    plot = open_page(page, found)
    logs, inspector = page.locator(".logs"), page.locator(".inspector")
    logs.get_by_role("searchbox").fill("leader in term 2")
    (line,) = logs.locator(".line").all()
    at, node, text = line.locator("span").all_text_contents()
    assert text in next(found.parent.glob(f"scenarios/*/logs/{node}.log")).read_text().splitlines()

    line.click()
    logs.get_by_role("searchbox").fill("")

    assert pinned_time(page) == float(at)
    # The line has its exact time, and the next poll has yet to see the new role.
    assert re.search(rf"roles of the last poll\n(?s:.*){node}\n[a-z]+", inspector.inner_text())
    assert plot.locator(".pin").is_visible()
    sync_api.expect(logs.locator(".current.on .text")).to_have_text(text)
    before = page.locator(".message.before .at").last.text_content()
    after = page.locator(".message:not(.before) .at").first.text_content()
    # The log's time is rounded to milliseconds.
    assert round(float(before), 3) <= float(at) <= round(float(after), 3)

    logs.locator(".current").click()
    page.keyboard.press("Escape")
    assert inspector.locator(".row").count() == logs.locator(".current").count() == 0
    assert not plot.locator(".pin").is_visible()


def test_the_keys_go_on_from_a_fault_that_was_clicked(page: Any, found: Path) -> None:
    page.set_viewport_size({"width": 1280, "height": 800})
    plot = open_page(page, found)
    failed_at = pinned_time(page)
    fault_row = page.locator("tr[data-fault]", has_text="crash")
    start = float(fault_row.locator("[data-label=from]").inner_text().split()[0])

    fault_row.click()

    assert pinned_time(page) == start
    sync_api.expect(page.locator(".logs .current")).to_be_in_viewport(ratio=0.3)
    ticks = plot.locator(".tick").all_text_contents()
    for _ in range(5):
        page.keyboard.press("+")
    assert plot.locator(".tick").all_text_contents() != ticks
    assert plot.locator(".pin").is_visible()
    page.get_by_role("button", name="zoom in").dispatch_event("click")
    assert plot.locator(".pin").is_visible()
    page.get_by_role("button", name="zoom out").focus()
    page.keyboard.press("p")
    assert failed_at < pinned_time(page) < start
    page.locator("tr[data-fault]").first.click()
    page.keyboard.press("n")
    assert pinned_time(page) < failed_at
    assert "outcome" in page.locator(".inspector").inner_text()


def test_each_step_of_the_failure_leads_to_its_time(page: Any, found: Path) -> None:
    plot = open_page(page, found)
    for step in page.locator(".conflict .step").all():
        step.locator(".event").click()
        assert pinned_time(page) == float(step.locator(".time").inner_text().split()[1])
        sync_api.expect(plot).to_be_in_viewport()
    page.locator(".is-fault .event").first.press("Enter")
    assert "installed" in page.locator(".inspector").inner_text()

    at_fault = pinned_time(page)
    page.locator(".is-violation code").select_text()
    page.locator(".is-violation code").dispatch_event("click")
    assert pinned_time(page) == at_fault


def test_a_page_opens_at_the_failure_and_says_why_it_is_marked(page: Any, found: Path) -> None:
    open_page(page, found)
    wrong = page.locator(".is-violation .time").inner_text()
    assert wrong == f"at {pinned_time(page):.3f} s"
    why = page.locator(".inspector .marked").inner_text()
    assert re.search(r"impossible \(everything.plan:\d+: expect history is linearizable\)", why)
    after = page.locator(".message:not(.before) .at").first.text_content()
    assert float(after) == pytest.approx(pinned_time(page), abs=0.1)


def test_a_failed_check_is_not_hidden_by_one_that_passed(page: Any, tmp_path: Path) -> None:
    scenario = summary(**failed())
    folder = tmp_path / scenario.plan / "scenarios" / scenario.test
    scenario.write(folder)
    events = (
        {"kind": "expectation", "t": scenario.duration, "result": e} for e in ("failed", "passed")
    )
    (folder / "events.jsonl").write_text("\n".join(map(json.dumps, events)))
    assemble(tmp_path)
    page.goto((tmp_path / scenario.plan / "index.html").as_uri())

    marks = [each.get_attribute("class") for each in page.locator("path.moment").all()]
    assert marks == ["moment passed", "moment failed", "moment finding"]
    label, grid = page.locator("text.moment").bounding_box(), page.locator(".lanes").bounding_box()
    assert label["x"] + label["width"] < grid["x"] + grid["width"] - 14


def test_a_list_in_the_row_of_a_fault_opens_in_place(page: Any, tmp_path: Path) -> None:
    cut = fault("lose unsynced writes of n1", 5.0)
    cut.rolled_back = [RolledBack("values.json", FileChange.CREATED)]
    scenario = summary(**failed(faults=[cut]))
    scenario.write(tmp_path / scenario.plan / "scenarios" / scenario.test)
    assemble(tmp_path)
    page.goto((tmp_path / scenario.plan / "index.html").as_uri())
    heading, before = page.get_by_text("every change that was rolled back"), pinned_time(page)

    heading.press("Enter")
    assert page.locator("tr details[open]").count() == 1
    heading.click()

    assert page.locator("tr details[open]").count() == 0
    assert pinned_time(page) == before != cut.start


def test_back_returns_to_the_same_place(page: Any, tmp_path: Path) -> None:
    for name in "abcd":
        scenario = summary(test=f"test_{name}", title=f"scenario {name}", faults=failed()["faults"])
        scenario.write(tmp_path / scenario.plan / "scenarios" / scenario.test)
    assemble(tmp_path)
    page.goto((tmp_path / scenario.plan / "index.html").as_uri())
    third = page.locator("#test_c")

    third.get_by_role("link", name="scenario c").click()
    assert page.url.endswith("#test_c")
    sync_api.expect(third.locator(".plot")).to_be_visible()
    third.locator("summary .right").click()
    page.locator("nav").get_by_text("scenario c").click()
    sync_api.expect(third.locator(".plot")).to_be_in_viewport()
    page.locator("#test_d summary .right").click()
    assert page.url.endswith("#test_d")

    page.locator("#test_d .plot").click()
    selected = page.locator("#test_d .inspector").inner_text()
    top = page.evaluate("scrollY")
    page.locator("a.brand").dispatch_event("click")
    page.wait_for_url((tmp_path / "index.html").as_uri())
    page.go_back()

    sync_api.expect(page.locator("#test_d .inspector")).to_have_text(selected, use_inner_text=True)
    assert third.get_attribute("open") is not None
    assert page.evaluate("scrollY") == top > 0


def test_a_service_that_became_slower_is_marked_in_the_trends(page: Any, tmp_path: Path) -> None:
    shutil.copytree(STARTER, tmp_path, dirs_exist_ok=True)
    (tmp_path / "plans/first.plan").write_text(TIMED)
    service = tmp_path / "plans/systems/register.py"
    for number in range(MIN_RUNS):
        if number == MIN_RUNS - RECENT:
            slow = "await asyncio.sleep(0.02)\n                text = json"
            service.write_text(service.read_text().replace("text = json", slow))
        done = launch.planc("run", "--seed", "1", cwd=tmp_path, env=environment())
        assert done.returncode == 0, done.stdout + done.stderr

    page.goto((tmp_path / "reports/index.html").as_uri())
    page.get_by_role("link", name="trends").click()

    chart = page.locator("figure", has_text="p50 latency")
    assert chart.locator(".badge").inner_text() == "worse"
    assert chart.locator("line.before").count() == 1
    assert "times the earlier ones" in chart.inner_text()


def test_replicas_with_long_names_have_distinct_labels(page: Any, tmp_path: Path) -> None:
    names = ["booking_api1", "booking_api2", "shop_orders_worker_1", "shop_emails_worker_1"]
    scenario = summary(**failed(nodes=[NodeSummary(name=name) for name in names]))
    scenario.write(tmp_path / scenario.plan / "scenarios" / "test_it")
    assemble(tmp_path)
    page.goto((tmp_path / scenario.plan / "index.html").as_uri())
    labels = page.locator("svg text.label.node")
    labels.first.wait_for()
    assert labels.all_text_contents() == names
    page.set_viewport_size({"width": 390, "height": 800})
    sync_api.expect(labels.first).to_contain_text("…")
    assert len(set(labels.all_text_contents())) == len(names)


def test_a_log_that_holds_markup_stays_text(page: Any, tmp_path: Path) -> None:
    evil = "</script><script>document.title = 'taken'</script><img src=x onerror=alert(1)>"
    open_page(page, many(tmp_path, 100, logs=3, line=evil))
    shown = page.locator("details[open] .logs .text").first
    assert shown.inner_text() == evil
    assert page.title() != "taken"
    assert page.locator("img").count() == 0


def test_the_replay_command_can_be_copied(page: Any, found: Path) -> None:
    open_page(page, found)
    button = page.locator("details[open] [data-copy]").first
    wanted = button.get_attribute("data-copy")
    button.click()
    page.get_by_text("copied").first.wait_for()
    assert page.evaluate("navigator.clipboard.readText()") == wanted


def test_the_light_dark_and_system_themes(page: Any, found: Path) -> None:
    open_page(page, found)
    button = page.locator("[data-theme-button]")
    colours = []
    for _ in range(3):
        colours.append(page.evaluate("getComputedStyle(document.body).backgroundColor"))
        button.click()
    assert len(set(colours)) == 2


def test_the_page_fits_a_phone_screen(page: Any, found: Path) -> None:
    page.set_viewport_size({"width": 390, "height": 844})
    open_page(page, found)
    assert page.evaluate("document.documentElement.scrollWidth") <= 390


def test_all_pages_fit_a_phone_screen_and_share_the_theme(page: Any, tmp_path: Path) -> None:
    node = tmp_path / f"{'a_long_name_' * 6}.py"
    node.write_text(NODE)
    scenario, reports = summary(**failed()), tmp_path / "reports"
    scenario.write(folder := reports / scenario.plan / "scenarios" / scenario.test)
    run_measured(folder, node, "greet")
    assemble(reports)
    page.set_viewport_size({"width": 390, "height": 844})
    page.goto((reports / "index.html").as_uri())
    for _ in ("light", "dark"):
        page.locator("[data-theme-button]").click()

    pages = [reports / "index.html", reports / "trends.html", *reports.glob("_coverage/*.html")]
    assert len(pages) == 4
    for path in pages:
        page.goto(path.as_uri())
        assert page.evaluate("document.documentElement.scrollWidth") <= 390, path
        assert page.locator("html").get_attribute("data-theme") == "dark", path


def test_printing_uses_the_light_theme(page: Any, found: Path, tmp_path: Path) -> None:
    page.emulate_media(color_scheme="dark")
    open_page(page, found)
    page.evaluate(
        """addEventListener("beforeprint", () => {
             window.atPrint = {
               colour: getComputedStyle(document.documentElement).getPropertyValue("--card"),
               closed: document.querySelectorAll("details:not([open])").length,
             };
           })"""
    )
    page.locator("details[open] summary .right").first.click()
    printed = page.pdf(print_background=True)
    assert printed.startswith(b"%PDF")
    assert len(printed) > 20_000
    assert page.evaluate("window.atPrint") == {"colour": "#ffffff", "closed": 0}
    assert page.locator("details.scenario:not([open])").count() == 1, "as it was before"


@pytest.mark.nightly
def test_a_hundred_thousand_operations_open_and_zoom(page: Any, tmp_path: Path) -> None:
    plot = open_page(page, many(tmp_path, MANY))
    before = plot.locator("canvas").screenshot()
    plot.focus()
    for _ in range(6):
        page.keyboard.press("+")
    settle(page)
    assert plot.locator("canvas").screenshot() != before


def settle(page: Any) -> None:
    """Wait until pending drawing has finished."""
    page.evaluate("new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))")


def many(folder: Path, operations: int, logs: int = 0, line: str = "line") -> Path:
    """Return the page of a scenario with the given numbers of operations and log lines."""
    reports = folder / "reports"
    scenario = reports / "consensus/first/scenarios/test_kept"
    (scenario / "logs").mkdir(parents=True)
    seconds = 60.0
    with (scenario / "history.jsonl").open("w") as file:
        for index in range(operations):
            due = seconds * index / operations
            outcome = ("ok", "ok", "ok", "fail", "unknown")[index * 7919 % 5]
            row = {
                "index": index, "process": index % 8, "f": "write", "args": [f"k{index % 9}", 1],
                "intended": due, "invoked": due, "completed": due + 0.001 + index % 97 / 1e4,
                "outcome": outcome, "value": None, "node": "n1", "workload": "registers",
            }  # fmt: skip
            file.write(json.dumps(row) + "\n")
    log = scenario / "logs/n1.log"
    with log.open("w") as file, (scenario / "arrivals.jsonl").open("w") as looks:
        for number in range(logs):
            file.write(f"{line}\n" if logs < 10 else f"{line} {number}\n")
            file.flush()
            moment = seconds * number / logs
            size = log.stat().st_size
            looks.write(json.dumps({"t": moment, "log": "n1.log", "size": size}) + "\n")
    nodes = [NodeSummary(name="n1", service="raft_kv", address="10.0.0.1", log="logs/n1.log")]
    summary(**failed(duration=seconds, nodes=nodes)).write(scenario)
    assemble(reports)
    return reports / "consensus/first/index.html"
