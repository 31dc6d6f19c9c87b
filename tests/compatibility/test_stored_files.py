"""Every file that a release has stored opens whole. These files are the tests of the migrations."""

import json
import shutil
import sqlite3
from contextlib import closing, redirect_stdout
from fnmatch import fnmatch
from io import StringIO
from pathlib import Path

import pytest

from planc.execution.impact.line_coverage_store import load_measurements
from planc.hunt.corpus import Corpus
from planc.init.printing.merging.checksums import Checksums
from planc_formats.migrations import upgrade_trends
from planc_host.written_files.signatures import was_added_to_scenario
from planc_runtime.engine.evidence.baseline_store import BaselineStore
from planc_runtime.history.loader import read_histories
from planc_runtime.recheck import command as recheck
from planc_runtime.report.trend_store import SCHEMA
from planc_runtime.results.events import FaultEvent, read_events
from planc_runtime.results.json_record import read_record
from planc_runtime.results.line_coverage import read_line_coverage
from planc_runtime.results.manifest import RunManifest
from planc_runtime.results.quality_gate_results import read_gates
from planc_runtime.results.run_summary import RunSummary, read_plan_source
from planc_runtime.results.scenario_coverage import ScenarioCoverage
from planc_runtime.results.summary import ScenarioSummary
from planc_vocabulary.format_versions import RUN

RELEASES = sorted(Path(__file__).parent.glob("*_release"))
RETIRED_KEYS = {"version", "seed_notice", "tree"}
"""The version becomes today's. The notice was about the choice among several simulators, and
the git tree served only to merge jobs that have no list of their sources."""


def document(path):
    return json.loads(path.read_text("utf-8"))


def lines(path):
    return path.read_text("utf-8").splitlines()


def missing(stored, read, place=""):
    """Yield the places of the stored values that a reader has lost or changed."""
    if isinstance(stored, dict) and isinstance(read, dict):
        for key in stored.keys() - RETIRED_KEYS:
            yield from missing(stored[key], read.get(key), f"{place}.{key}")
    elif isinstance(stored, list) and isinstance(read, list) and len(stored) == len(read):
        for position, pair in enumerate(zip(stored, read, strict=True)):
            yield from missing(*pair, f"{place}[{position}]")
    elif stored != read:
        yield place


def check_record(path, record):
    read = json.loads(record.model_dump_json(by_alias=True))
    assert list(missing(document(path), read)) == [], path


def check_scenario(path):
    summary = ScenarioSummary.read(path.parent)
    check_record(path, summary)
    assert all(fault.kind and fault.applied for fault in summary.faults), path


def check_totals(path):
    if path.with_name("run.json").exists():
        check_record(path, read_record(path, RunSummary, RUN))
    else:
        assert read_plan_source(path.parent) == document(path)["source"], path


def check_history(path):
    if stored := lines(path):
        assert sum(map(len, read_histories(path).values())) == len(stored), path


def check_events(path):
    events = list(read_events(path.parent))
    assert len(events) == len(lines(path)), path
    assert all(each.fault_kind for each in events if isinstance(each, FaultEvent)), path


def check_verdict(path):
    with redirect_stdout(StringIO()) as output:
        recheck.main([str(path.parent)])
    verdict = document(path.with_name("summary.json"))["verdict"]
    assert f"verdict: {verdict}" in output.getvalue().splitlines(), path


def check_own_files(path):
    added = path.with_name("notes.txt")
    added.touch()
    reports, files = path.parents[3], filter(Path.is_file, path.parent.rglob("[!.]*"))
    names = {each.relative_to(reports).as_posix(): each for each in files}
    assert [each for name, each in names.items() if was_added_to_scenario(reports, name)] == [added]
    added.unlink()


def check_trends(path):
    with closing(sqlite3.connect(path)) as database:
        stored = database.execute("SELECT id FROM runs ORDER BY rowid").fetchall()
        database.executescript(SCHEMA)
        upgrade_trends(database)
        query = "SELECT id FROM whole_runs WHERE seeds NOT NULL ORDER BY position"
        assert database.execute(query).fetchall() == stored != []


def check_baseline(path):
    stored = document(path)
    runs = BaselineStore(path, stored["machine"], renew=False, may_save=False).read()
    assert (runs.length, [*map(list, runs.values)]) == (stored["length"], stored["values"])


def check_corpus(path):
    stored, corpus = document(path), Corpus(path.parent)
    assert (corpus.seeds, corpus.runs) == ({stored["seed"]}, stored["runs"])
    assert corpus.coverage.injections.total() == sum(row[2] for row in stored["strikes"])
    target = tuple(stored.get("target", ("sim", "")))
    assert corpus.progress(target).earlier.keys() == stored.get("passed", {}).keys()


def check_checksums(path):
    assert lines(path)[1:] == str(Checksums.read(path.read_text("utf-8"))).splitlines()[1:]


def check_coverage(path):
    assert read_line_coverage([path]), path


def check_measurements(path):
    assert load_measurements(path.parent), path


CHECKS = {
    "*/scenarios/*/summary.json": check_scenario,
    "*/summary.json": check_totals,
    "*/run.json": lambda path: check_record(path, read_record(path, RunManifest, RUN)),
    "*/gates.json": lambda path: check_record(path, read_gates(path.parent)),
    "*/history.jsonl": check_history,
    "*/events.jsonl": check_events,
    "*/record.jsonl": check_verdict,
    "*/.planc-written": check_own_files,
    "*/trends.sqlite": check_trends,
    "*/baselines/*.json": check_baseline,
    "*/corpus/*.json": check_corpus,
    "*.plan.sum": check_checksums,
    "*/coverage.xml": check_coverage,
    "*/coverage/lines.json": lambda path: check_record(
        path, ScenarioCoverage.find(path.parents[1])
    ),
    "*/lines.json": check_measurements,
}
READ_BY_REPORTS = (".coverage.*", "arrivals.jsonl", "sessions.json", "sources.json", "source.plan")
"""The tests of each release read these files when they rebuild its reports."""
ONLY_WRITTEN = ("*.log", "log.txt", "*.html", "*.md", "junit.xml", "sonar.xml", "lcov.info")
ONLY_WRITTEN += ("matrix.json", "status.json", "replica-reads.jsonl")
NOT_OF_PLANC = ("values.json", "lock", "verdicts.json")


@pytest.mark.parametrize("release", RELEASES, ids=lambda release: release.name)
def test_every_stored_file_opens_whole(release, tmp_path):
    copy = shutil.copytree(release, tmp_path / "release")
    stored = [*copy.glob("stored/**/*"), *copy.rglob("*.sum")]
    unknown = []

    for path in filter(Path.is_file, stored):
        if check := next((CHECKS[e] for e in CHECKS if fnmatch(path.as_posix(), e)), None):
            check(path)
        elif not any(map(path.match, (*READ_BY_REPORTS, *ONLY_WRITTEN, *NOT_OF_PLANC))):
            unknown.append(path)

    assert stored
    assert unknown == []
