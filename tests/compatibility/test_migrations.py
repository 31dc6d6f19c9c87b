"""Old shapes of files that the stored projects do not happen to contain."""

import json

import pytest

from planc.init.printing.merging.checksums import Checksums
from planc_runtime.report.race_picture import race_picture
from planc_runtime.results.carried_results import read_carried
from planc_runtime.results.events import read_events
from planc_runtime.results.failure_order import in_order_seen
from planc_runtime.results.manifest import read_manifest
from planc_runtime.results.story_builder import story_of
from planc_runtime.results.summary import ScenarioSummary

IDENTITY = {"plan": "p", "source": "plans/p.plan", "title": "T", "test": "test_t"}
FAULT = {"name": "crash victim for 1s", "targets": ["n2"], "start": 1.0, "hold": "installed"}


def read(folder, **fields):
    (folder / "summary.json").write_text(json.dumps(IDENTITY | fields))
    return ScenarioSummary.read(folder)


def failure(text, **fields):
    return {"line": "p.plan:3", "text": text, "result": "failed", **fields}


def test_a_fault_gets_its_kind_and_its_nodes(tmp_path):
    named = FAULT | {"name": "pause n2"}

    faults = read(tmp_path, faults=[FAULT, named]).faults

    assert [(each.kind, each.label) for each in faults] == [
        ("crash", "crash victim for 1s (on n2)"),
        ("pause", "pause n2"),
    ]


def test_an_exit_without_a_time_leads_the_failures(tmp_path):
    results = [failure("call kv.read()", concern="step"), failure("no node ends by itself")]

    summary = read(tmp_path, version=2, expectations=results)

    assert [each.kind for each in in_order_seen(summary.expectations)] == [
        "unexpected_exit",
        "step",
    ]


def test_a_current_summary_is_read_as_it_was_written(tmp_path):
    results = [failure("no node ends by itself"), failure("x", kind="unexpected_exit")]
    fields = {"faults": [FAULT], "expectations": results, "verdict": "inconclusive"}
    written = ScenarioSummary.model_validate(IDENTITY | fields)
    written.write(tmp_path)

    assert ScenarioSummary.read(tmp_path) == written


def test_a_race_without_an_excerpt_is_told_whole(tmp_path):
    lines = [["A: POST /a", "B: POST /b"], ["INSERT t", ""], ["-> 200", "-> 201"]]
    race = failure("call a", kind="race", data={"side_by_side": lines, "rows": [], "replay": ""})

    [result] = read(tmp_path, version=2, reasons=[], expectations=[race]).expectations

    assert story_of(result, []).order == ["A: INSERT t"]


def test_a_race_without_roles_is_drawn_whole_beside_its_lines_of_text(tmp_path):
    lines = [["A: POST /a", "B: POST /b"], ["", "INSERT t"], ["-> 200", "-> 201"]]
    data = {"side_by_side": lines, "telling": lines, "rows": ["now: 2 rows"], "replay": ""}
    results = [
        failure("call a", kind="race", data=data),
        failure("explore together", data={"differences": [data]}),
    ]

    race, block = read(tmp_path, version=2, reasons=[], expectations=results).expectations

    for picture in map(race_picture, (race.data, *block.data["differences"])):
        assert picture.sections == [(False, [(1, "B:", "INSERT t", "")])]
        assert (picture.damaged_rows, picture.other_evidence) == ([], ["now: 2 rows"])


def test_a_carried_summary_is_converted_too(tmp_path):
    result = {"plan": "p", "name": "test_t", "summary": IDENTITY | {"faults": [FAULT]}}
    (tmp_path / "carried.json").write_text(json.dumps({"version": 1, "results": [result]}))

    [carried] = read_carried(tmp_path)

    assert carried.summary.faults[0].label == "crash victim for 1s (on n2)"


@pytest.mark.parametrize(
    ("folder", "test"),
    [("test_t", "test_t"), ("test_t-a-1", "test_t[a-1]"), ("test_t+bug", "test_t")],
)
def test_an_omitted_scenario_gets_the_name_of_its_test(tmp_path, folder, test):
    row = {"plan": "p", "title": "T", "folders": [f"p/scenarios/{folder}"]}
    (tmp_path / "run.json").write_text(json.dumps({"version": 1, "did_not_run": [row]}))

    assert read_manifest(tmp_path).did_not_run[0].test == test


def test_a_fault_event_gets_its_kind(tmp_path):
    event = {"kind": "fault", "t": 1, "name": "crash n1", "phase": "start"}
    (tmp_path / "events.jsonl").write_text(json.dumps(event) + "\n")

    assert [each.fault_kind for each in read_events(tmp_path)] == ["crash"]


def test_checksums_that_cover_only_a_part_of_a_plan_are_dropped():
    assert Checksums.read("init 01 02\noffered 03\nunknown 04\n") == Checksums()


@pytest.mark.parametrize("text", ["[]", '{"faults": [3]}', '{"expectations": [{}]}'])
def test_a_malformed_summary_is_no_result(tmp_path, text):
    (tmp_path / "summary.json").write_text(text)

    assert ScenarioSummary.find(tmp_path) is None
