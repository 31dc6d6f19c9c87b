"""The counts, the times and the marks of a page, compared with the files of generated runs.

The expected values are read from those files without the report's code.
"""

import json
import re
import shutil
from collections import Counter
from itertools import accumulate
from pathlib import Path
from random import Random
from typing import Any, NamedTuple
from urllib.parse import unquote

import pytest
from lxml import html

from support import launch
from support.documents.pictures import unpacked

pytestmark = pytest.mark.process

ROOT = Path(__file__).parents[3]
SCENARIOS = 4
HEAD = """plan "Generated runs"
use "plans/consensus/systems/raft.plan"
cluster store { nodes 3 of raft_kv }
workload registers on store {
  client roaming_kv
  clients 3
  rate 40/s
  mix read 50%, write 30%, cas 20%
  keys 2 uniform
}
fault cut_off(target) {
  partition target | others for 700ms
}
"""
FAULTS = (
    "cut_off(leader(store))",
    "crash leader(store) for 400ms",
    "pause any 1 of followers(store) for 300ms",
    "drop 60% on links of leader(store) for 400ms",
)
CHECKS = (
    "expect history is linearizable",
    "expect no acknowledged write is lost",
    "expect p50 latency < 1ms",
    "expect availability > 1%",
    "expect count(store) == 4",
    "expect count(store) == 3",
)


def scenario_text(number: int) -> str:
    rng = Random(number)
    faults = [FAULTS[0], *rng.sample(FAULTS[1:], 2)]
    lines = [
        f'scenario "run {number}" {{',
        "catches stale_read",
        "wait until count(leaders(store)) == 1 within 5s",
        "run registers for 4s {",
        *(f"at {300 + 1300 * at + rng.randrange(100)}ms {each}" for at, each in enumerate(faults)),
        "}",
        CHECKS[0],
        *rng.sample(CHECKS[1:], rng.randrange(2, 5)),
        "}",
    ]
    return "\n".join([*lines, ""])


class Run(NamedTuple):
    section: Any
    timeline: dict[str, Any]
    folder: Path
    summary: dict[str, Any]

    def rows(self, name: str) -> list[dict[str, Any]]:
        return list(map(json.loads, (self.folder / name).read_text().splitlines()))

    def table(self, title: str) -> list[list[str]]:
        rows = self.section.xpath(".//h3[.=$title]/following-sibling::*[1]//tbody/tr", title=title)
        return [[" ".join(cell.text_content().split()) for cell in row] for row in rows]


@pytest.fixture(scope="module")
def runs(tmp_path_factory: pytest.TempPathFactory) -> list[Run]:
    project = tmp_path_factory.mktemp("project")
    (project / "planc.yaml").write_text("backend: sim\n")
    shutil.copytree(ROOT / "plans/consensus/systems", project / "plans/consensus/systems")
    (project / "plans/runs.plan").write_text(HEAD + "".join(map(scenario_text, range(SCENARIOS))))
    done = launch.planc("run", "plans/runs.plan", "--plant", "stale_read", cwd=project)
    assert done.returncode == 1, done.stdout + done.stderr
    return read_runs(project)


def read_runs(project: Path) -> list[Run]:
    found = []
    for section in html.parse(project / "reports/runs/index.html").xpath("//details[.//script]"):
        folder = project / "reports/runs/scenarios" / unquote(section.get("id"))
        summary = json.loads((folder / "summary.json").read_text())
        found.append(Run(section, unpacked(section.findtext(".//script")), folder, summary))
    assert len(found) == SCENARIOS
    return found


def test_the_counts_of_operations_are_those_of_the_history(runs: list[Run]) -> None:
    for run in runs:
        history = run.rows("history.jsonl")
        outcomes = Counter(each["outcome"] for each in history)
        bands = {name: sum(run.timeline["bands"][name]) for name in outcomes}
        assert (bands, run.timeline["operations"]["total"]) == (outcomes, len(history))
        [load] = run.table("Load")
        operations, ok, *not_ok = (int(each.replace(",", "")) for each in load[3:8])
        assert operations == ok + sum(not_ok) <= len(history)
        errors = [int(row[0]) for row in run.table("Errors of the load") if row[1] != "in all"]
        assert sum(errors) == sum(not_ok)


def test_a_fault_meets_no_more_packets_than_there_were(runs: list[Run]) -> None:
    evidence = " ".join(row[-1] for run in runs for row in run.table("Faults and their evidence"))
    counts = re.findall(r"of (\d+) packets, (\d+) (?:cut off|dropped)", evidence)
    assert len(counts) > SCENARIOS
    assert [each for each in counts if int(each[1]) > int(each[0])] == []


def test_each_operation_is_where_it_was_sent(runs: list[Run]) -> None:
    for run in runs:
        columns = run.timeline["operations"]
        shown = dict(zip(accumulate(columns["index"]), accumulate(columns["sent"]), strict=True))
        assert shown == {e["index"]: round(e["invoked"] * 1e6) for e in run.rows("history.jsonl")}
    assert any(any(run.timeline["operations"]["lag"]) for run in runs)


def test_each_log_line_has_the_time_at_which_it_was_written(runs: list[Run]) -> None:
    for run in runs:
        assert run.timeline["has_exact_log_times"]
        for log in run.timeline["logs"]:
            timed = (run.folder / f"timed-logs/{log['node']}.log").read_text().splitlines()
            lines = (each.split(maxsplit=1) for each in timed)
            written = [(float(at), text) for at, text in lines if text[:3] not in (">>>", "<<<")]
            assert list(zip(log["times"], log["lines"], strict=True)) == written != []


def test_each_line_has_the_mark_of_what_happened(runs: list[Run]) -> None:
    for run in runs:
        rows = run.section.xpath(".//div[@class='source']/div[span[@class='sign']/@title]")
        marks = {f"runs.plan:{row[1].text}": row[0].get("title") for row in rows}
        results = {each["line"]: each["result"] for each in run.summary["expectations"]}
        executed = dict.fromkeys((each["line"] for each in run.summary["statements"]), "passed")
        assert len(run.summary["faults"]) == 3
        assert marks == executed | results


def test_each_failed_check_is_in_one_finding_which_the_timeline_marks(runs: list[Run]) -> None:
    for run in runs:
        failed = [each for each in run.summary["expectations"] if each["result"] == "failed"]
        shown = run.section.xpath(".//dd[@class='identity']")
        reported = [each.xpath("string(ancestor::dl[1]/..)") for each in shown]
        assert 0 < len(shown) <= len(failed)
        assert all(any(each["line"] in text for text in reported) for each in failed)
        marks = {each["finding"]: each for each in run.timeline["moments"] if "finding" in each}
        if not any(each["run"] for each in failed):
            assert list(marks) == [each.findtext("a") for each in shown]
        assert all(0 <= each["at"] <= run.timeline["length"] for each in marks.values())


def test_each_step_of_a_diagram_names_the_operation_of_its_time(runs: list[Run]) -> None:
    wrong_answers = 0
    for run in runs:
        sent = {each["index"]: each["invoked"] for each in run.rows("history.jsonl")}
        for step in run.section.xpath(".//li[not(contains(@class, 'is-fault'))]/*[@data-start]"):
            index = int(step.get("data-index"))
            assert sent[index] == pytest.approx(float(step.get("data-start")), abs=1e-6)
            assert index in dict(run.timeline["marks"])
            wrong_answers += step.findtext("strong") == "The first wrong answer"
    assert wrong_answers


def test_a_sampled_response_is_that_of_an_error_of_the_history(runs: list[Run]) -> None:
    for run in runs:
        history = {each["index"]: each for each in run.rows("history.jsonl")}
        for sample in run.timeline["samples"]:
            operation = history[sample["index"]]
            ends = [
                e["first"] for e in run.summary["errors"] if e["response"] == sample["response"]
            ]
            assert pytest.approx(operation["completed"]) in ends
            assert (operation["f"], operation["error"]) == (sample["name"], sample["error"])
    assert any(each["name"] == "cas" for run in runs for each in run.timeline["samples"])
