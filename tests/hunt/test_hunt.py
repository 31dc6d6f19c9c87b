"""planc hunt: a schedule that nobody wrote, small and as a plan."""

from __future__ import annotations

import json
from collections import Counter
from pathlib import Path
from random import Random

import pytest
from tests.cli.conftest import Planc

from planc.cli.verbs.hunt import _seconds
from planc.errors import UsageError
from planc.format import format_source
from planc.hunt import confirmation
from planc.hunt.base_scenario import Start
from planc.hunt.corpus import Corpus
from planc.hunt.fault_model import Arena, bearable
from planc.hunt.plan_printer import Case, write
from planc.hunt.recorded_trial import recorded
from planc.hunt.scenario_loader import starts_of
from planc.hunt.schedule import Strike
from planc.hunt.search import Score
from planc.hunt.shrinker import shrink
from planc.hunt.state_coverage import Visited, events_in, visited
from planc.hunt.strategies import deal, scatter, tactics_for
from planc.project.project import Project

NODES = tuple(f"n{number}" for number in range(1, 6))
STORE = Arena(
    "store", NODES, ("leader", "follower"), bearable(["crash", "partition", "slow", "skew"])
)


@pytest.fixture
def started(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, planc: Planc) -> Path:
    """The project that `planc init` writes: its service forgets all in a crash, with a bug."""
    monkeypatch.chdir(tmp_path)
    assert planc("init").status == 0
    return tmp_path


def starts(project: Path) -> list[Start]:
    return starts_of(Project(project, Project.find().config), ["plans/first.plan"])


def test_a_crash_that_nobody_wrote_is_found_and_kept_as_a_plan(
    started: Path, planc: Planc, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(confirmation, "REPLAYS", 2)
    monkeypatch.setattr("planc.hunt.shrinker.SEEDS", 1)
    monkeypatch.setattr("planc.hunt.trial_generator._LONGEST", 3000)
    plan = started / "plans/first.plan"
    without_faults = plan.read_text().partition('scenario "an acknowledged')[0]
    plan.write_text(without_faults)

    done = planc("hunt", "--plant", "memory_only", "--runs", "2", "--seed", "3", "-n", "1")

    assert done.status == 1, done.out
    assert ", 1 find" in done.out
    [found] = (started / "plans/found").iterdir()
    text = found.read_text()
    assert text.startswith("# `expect history is linearizable` did not hold: client ")
    assert "--plant memory_only --runs 2 --seed 3" in text
    assert "\n  simulator 2\n" in text
    assert text.count("\n    at ") == 1
    assert (started / "reports/hunted" / found.stem / "index.html").is_file()
    assert "| crash |" in (started / "reports/hunt.md").read_text()
    assert planc("lint").status == 0
    assert planc("fmt", "--check", "plans/found").status == 0

    done = planc("hunt", "--plant", "memory_only", "--runs", "2", "--seed", "3", "-n", "1")
    assert done.status == 1
    assert "found before: plans/found/" in done.out
    assert [found] == list((started / "plans/found").iterdir())


def test_what_failed_in_a_run_is_kept_with_its_faults_at_their_times(started: Path) -> None:
    """What `planc run --shrink` begins with."""
    start = starts(started)[1]
    folder = started / "seen"
    folder.mkdir()
    crash = {"name": "crash any 1 of registers for 2s", "targets": ["n1"], "start": 6.5, "end": 8.5}
    late = {"name": "pause n1 for good", "targets": ["n1"], "start": 9.0, "end": None}
    load = [{"kind": "workload", "name": "traffic", "phase": phase, "t": at}
            for phase, at in (("start", 1.5), ("end", 11.5))]  # fmt: skip
    (folder / "summary.json").write_text(json.dumps({"faults": [crash, late]}))
    (folder / "events.jsonl").write_text("".join(json.dumps(each) + "\n" for each in load))

    case = recorded(start, folder, 3, None)

    assert case is not None
    words = " ".join(write(case).split())
    assert "run traffic for 10s { at 5s crash n1 for 2s at 7500ms pause n1 for 2500ms }" in words
    (folder / "events.jsonl").write_text("")
    assert recorded(start, folder, 3, None) is None


def test_a_mistake_in_the_command_line_has_a_way_out(started: Path, planc: Planc) -> None:
    done = planc("hunt", "--plant", "memory_onli", "--runs", "1")
    assert done.status == 2
    assert "did you mean `memory_only`?" in done.err

    done = planc("hunt", "--for", "soon")
    assert done.status == 2
    assert "`soon` is no time" in done.err

    done = planc("hunt", "--save", "/elsewhere", "--runs", "1")
    assert done.status == 2
    assert "lies outside the project" in done.err


def test_plans_without_a_load_are_no_start(project: Path, planc: Planc) -> None:
    done = planc("hunt", "--runs", "1")
    assert done.status == 2
    assert "no scenario of these plans can be hunted from" in done.err


def test_a_start_keeps_loads_and_guarantees_and_nothing_else(started: Path) -> None:
    first, second = starts(started)
    text = write(Case(second, (), 3000, 7))
    assert "run traffic for 3s\n" in text
    assert "expect history is linearizable" in text
    assert "expect no acknowledged write is lost" in text
    assert "at 5s" not in text
    assert "recovery" not in text
    assert first.bugs == {"stale_read", "memory_only"}
    assert "crash" in first.arenas[0].kinds


@pytest.mark.parametrize(
    ("text", "seconds"), [("90s", 90), ("10m", 600), ("8h", 28800), ("1min", 60)]
)
def test_times_are_those_of_plans_and_m_is_a_minute(text: str, seconds: float) -> None:
    assert _seconds(text) == seconds


def test_never_more_than_a_minority_is_down() -> None:
    for seed in range(300):
        strikes = deal(
            random := Random(seed), STORE, random.choice(tactics_for(STORE)), 800, 12_000
        )
        assert strikes
        assert all(each.end <= 12_000 for each in strikes)
        for moment in {each.at for each in strikes}:
            there = [each for each in strikes if each.at <= moment < each.end]
            assert sum(each.down for each in there) <= 2


def test_a_hunt_knows_what_never_happened(tmp_path: Path) -> None:
    status = {"kind": "status", "node": "n1", "role": "leader", "fields": {"term": 1}}
    fault = {"kind": "fault", "phase": "start", "trouble": "crash", "targets": ["n1"]}
    torn = '{"kind": "sta'
    (tmp_path / "events.jsonl").write_text(f"{json.dumps(status)}\n{json.dumps(fault)}\n{torn}")

    seen = visited(list(events_in(tmp_path)))

    drawn = frozenset({"crash", "lose_unsynced"})
    assert list(seen.never({"leader": drawn, "candidate": drawn})) == [
        "no leader met lose unsynced",
        "no node was seen as candidate",
    ]


def test_a_project_says_what_hunts_may_do(started: Path, planc: Planc) -> None:
    settings = started / "planc.yaml"
    settings.write_text("hunt: {without: [restart], down: 0}")
    [arena] = starts(started)[0].arenas
    assert "restart" not in arena.drawn
    assert "crash" in arena.drawn
    assert arena.bearable == 0

    settings.write_text("hunt: {faults: [pause, lose unsynced]}")
    assert starts(started)[0].arenas[0].drawn == {"pause", "lose_unsynced"}

    settings.write_text("hunt: {faults: [pauze]}")
    done = planc("hunt", "--runs", "1")
    assert done.status == 2
    assert "did you mean `pause`?" in done.err


def test_a_corpus_counts_all_hunts_whose_files_lie_there(tmp_path: Path) -> None:
    struck = Visited(Counter({("crash", "leader"): 2}), Counter({"leader": 1}))
    for seed in (5, 5, 6):
        Corpus(tmp_path).add(seed, Score(Counter(passed=3), 1800.0, visited=struck))

    corpus = Corpus(tmp_path)

    assert (corpus.hunts, corpus.runs, corpus.simulated, corpus.seeds) == (3, 9, 5400.0, {5, 6})
    assert corpus.visited.strikes["crash", "leader"] == 6
    (tmp_path / "notes.json").write_text("{}")
    with pytest.raises(UsageError, match="is not what a hunt has written"):
        Corpus(tmp_path)


def test_a_service_bears_what_plans_put_it_through_and_its_like() -> None:
    assert "restart" in bearable(["crash"])
    assert "crash" not in bearable(["pause"])
    assert "lose_unsynced" not in bearable(["crash"])
    assert {"crash", "partition"} <= bearable([])


def test_a_load_is_held_to_what_other_plans_promise_of_its_services(started: Path) -> None:
    plan = started / "plans/first.plan"
    crash, cluster = "    at 5s  crash n1 for 2s\n", "cluster registers {"
    more, pair = (
        "    always count(nodes(registers)) == 1\n",
        "cluster pair {\n  nodes 2 of register\n}\n",
    )
    text = plan.read_text().replace(crash, crash + more)
    plan.write_text(text.replace(cluster, f"{pair}\n{cluster}"))

    first, second = starts(started)

    assert first.promises == second.promises == ("always count(nodes(registers)) == 1",)
    assert write(Case(second, (), 3000, 7, first.promises)).count("always") == 1
    [other] = first.elsewhere
    assert other.arenas[0].nodes == ("n1", "n2")
    assert "cluster registers {\n  nodes 2 of register" in write(Case(other, (), 3000, 7))


def test_shrinking_leaves_the_faults_that_matter(started: Path) -> None:
    start = starts(started)[0]
    strikes = tuple(Strike(at, 1300, f"pause n{at}", frozenset({str(at)})) for at in
                    range(100, 9000, 1400))  # fmt: skip
    wanted = {strikes[1].words, strikes[4].words}
    tried = []

    def fails(case: Case) -> bool:
        tried.append(case)
        return wanted <= {each.words for each in case.strikes}

    small = shrink(Case(start, strikes, 12_000, 0), fails)

    assert {each.words for each in small.strikes} == wanted
    assert all(each.lasts % 500 == 0 for each in small.strikes)
    assert small.length is not None
    assert small.length < 12_000
    assert len(tried) < 60
    assert fails(small)


def test_what_is_written_is_in_the_one_style(started: Path) -> None:
    for start in starts(started):
        case = Case(start, deal(Random(1), start.arenas[0], scatter, 600, 9000), 9000, 1)
        assert format_source(write(case)) == write(case)
