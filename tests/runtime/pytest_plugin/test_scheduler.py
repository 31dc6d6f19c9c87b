"""Tests of the scheduler's rules, with real tenancies and folders, and with scripted runs.

A script has one act for each run of its scenario. An act is a list of steps, one for each poll.
"""

from contextlib import closing
from itertools import chain, repeat
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

pytest.importorskip("fcntl")

from planc_runtime.backend_support.tenancy import Tenancy
from planc_runtime.engine.options import Options
from planc_runtime.history.verdict import Concern, Result
from planc_runtime.pytest_plugin import neighbours, scheduler
from planc_runtime.pytest_plugin.execution import RESULT_AHEAD
from planc_runtime.pytest_plugin.forked_run import Ending
from planc_runtime.results.progress_messages import Phase, ScenarioAdvanced, encode
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary, ScenarioVerdict
from planc_vocabulary.scenario_facts import Facts

pytestmark = pytest.mark.only_on("Linux")
LONG = ["idle"] * 9


class Stage:
    def __init__(self, folder):
        self.folder, self.scripts, self.seconds = folder, {}, {}
        self.history = []
        """The start of each run, with "+" if it has a tenancy, and each write."""

    def play(self, tags=None, **scripts):
        self.scripts = {name: iter(acts) for name, acts in scripts.items()}
        items = [self._item(name, (tags or {}).get(name)) for name in scripts]
        with closing(scheduler.Scheduler(Mock(), items)) as tested:
            turns = []
            for item, _ in tested.turns():
                turns.append(item)
                with tested.calling(item):
                    if RESULT_AHEAD not in item.stash and not item.get_closest_marker("skip"):
                        run = ScriptedRun(self, item, None)
                        while run.ending is None:
                            run.progress()
        assert turns == items
        return " ".join(self.history)

    def summary(self, name):
        return ScenarioSummary.read(self.folder / name)

    def _item(self, name, tag):
        item = Mock(pytest.Function, stash={}, nodeid=name)
        item.iter_markers = lambda: [SimpleNamespace(name=tag, kwargs={})] if tag else []
        item.get_closest_marker = lambda wanted: wanted == tag or None
        return item


class ScriptedRun:
    result = None

    def __init__(self, stage, item, tenancy):
        self.stage, self.name, self.tenancy = stage, item.nodeid, tenancy and Tenancy(tenancy)
        self.steps, self.ending, self.cpu_wait = list(next(stage.scripts[self.name], [])), None, 0
        self.summary = ScenarioSummary(plan="", source="", title="", test="", verdict="passed")
        self.summary.wall = 10
        stage.history.append(self.name + "+" * bool(tenancy))

    def fileno(self):
        return 0

    def interrupt(self):
        self.steps, self.summary.verdict = [], ScenarioVerdict.INTERRUPTED

    def progress(self):
        match step := self.steps.pop(0) if self.steps else "end":
            case "write" if self.tenancy is None or self.tenancy.ask_for_host("it writes db"):
                self.stage.history.append(f"{self.name}:write")
            case "timer" if self.tenancy:
                self.tenancy.refuse_guard("it has a timer")
            case "handler":
                self.tenancy.note_interruptible("n1 handles SIGCHLD")
            case "busy":
                self.cpu_wait = 0.9
            case "violate" | "stall":
                concern = Concern.SAFETY if step == "violate" else Concern.LIVENESS
                failure = ExpectationSummary(
                    line="", text="", result=Result.FAILED, concern=concern
                )
                self.summary.verdict, self.summary.expectations = ScenarioVerdict.FAILED, [failure]
                if self.tenancy and step == "violate":
                    self.tenancy.note_violation()
            case "end":
                (self.stage.folder / self.name).mkdir()
                self.summary.write(self.stage.folder / self.name)
                self.ending = Ending(cpu_wait=self.cpu_wait)
        return [encode(ScenarioAdvanced(self.name, Phase.START))]


@pytest.fixture
def stage(tmp_path, monkeypatch):
    stage = Stage(tmp_path)
    declaration = Mock(only_on=(), skip_on=(), xfail="", clusters=(), builds=(), facts=Facts())
    fakes = {
        "ForkedRun": lambda item, options, *_: ScriptedRun(stage, item, options.tenancy),
        "HostAdmission": Mock(return_value=Mock(had_idle_time=lambda _: False)),
        "LoadDemand": Mock(return_value=Mock(is_exceeded=False)),
        "PERIOD": 0,
        "declaration_of": lambda _: declaration,
        "imported_declaration": lambda _: declaration,
        "folder_of": lambda item: tmp_path / item.nodeid,
        "options_of": lambda *_: Options(backend="docker", reports=tmp_path),
        "rank_of": lambda item, _: -stage.seconds.get(item.nodeid, 0),
        "resume_collections": Mock(),
        "setup_around": lambda _: None,
        "title_of": lambda item, _: item.nodeid,
    }
    for name, fake in fakes.items():
        monkeypatch.setattr(scheduler, name, fake)
    monkeypatch.setattr(neighbours, "_declared_reason", lambda _, __, tags: " ".join(tags))
    return stage


def test_a_scenario_that_runs_alone_keeps_its_place(stage):
    tags = {"b": "skip", "d": "exclusive"}
    assert stage.play(tags, a=[LONG], b=[], c=[], d=[], e=[LONG], f=[]) == "a+ c+ d e+ f+"


def test_the_longest_scenarios_start_first_between_two_barriers(stage):
    stage.seconds = {"b": 20, "c": 30, "f": 90}
    history = stage.play({"d": "exclusive"}, a=[LONG], b=[LONG], c=[LONG], d=[], e=[LONG], f=[LONG])
    assert history == "c+ b+ a+ d f+ e+"


def test_a_scenario_that_starts_before_its_turn_writes_only_in_its_turn(stage):
    stage.seconds = {"b": 20}
    # The host has no room for `a` until `b` has asked for it, so `b` has had no neighbour.
    answers = chain([True], [False] * 4, repeat(True))
    scheduler.HostAdmission().has_room.side_effect = lambda **_: next(answers)
    history = stage.play(a=[LONG], b=[["write"], ["write"]]).split()
    assert history == ["b+", "a", "b", "b:write"]


def test_a_scenario_without_a_possible_neighbour_has_no_guard(stage):
    assert stage.play({"b": "exclusive"}, a=[], b=[], c=[]) == "a b c"


def test_a_reader_that_has_ended_is_repeated_after_the_writer(stage):
    history = stage.play(a=[LONG], b=[[*LONG, "write"], ["write"]], c=[["violate"]])
    assert history == "a+ b+ c+ b+ b:write c"
    assert [stage.summary(each).verdict for each in "abc"] == ["passed"] * 3
    assert stage.summary("c").discarded_runs[0].verdict == "failed"
    assert stage.summary("c/discarded-1").verdict == "failed"


def test_a_write_that_does_not_recur_is_no_pass(stage):
    stage.play(a=[["idle", "idle", "write", "idle"]], b=[LONG])
    assert stage.summary("a").verdict == "inconclusive"
    assert "it writes db" in stage.summary("a").because


def test_a_cache_that_the_earlier_scenario_has_written_is_not_missed(stage):
    stage.play(a=[[*LONG, "write"], ["write"]], b=[["write"]])
    assert stage.summary("b").verdict == "passed"


def test_a_violation_before_the_eviction_stands(stage):
    assert stage.play(a=[["idle", "violate", "write", "idle"]], b=[LONG]) == "a+ b+"
    assert stage.summary("a").verdict == "failed"


def test_a_run_with_frequent_signals_is_repeated_without_the_guard(stage):
    assert stage.play(a=[["idle", "timer"]], b=[LONG]) == "a+ b+ a b"
    assert stage.summary("a").verdict == "passed"


def test_only_a_failure_names_its_handler(stage):
    stage.play(a=[["handler", "violate"]], b=[["handler"]])
    assert "`-n 1`" in stage.summary("a").remarks[0]
    assert not stage.summary("b").remarks


def test_a_run_that_others_starved_is_repeated_before_any_later_start(stage):
    history = stage.play({"c": "exclusive"}, a=[["busy", "stall"]], b=[["busy", "violate"]], c=[])
    assert history == "a+ b+ a c"
    (first,) = stage.summary("a").discarded_runs
    assert (stage.summary("a").verdict, first.verdict, first.is_starved) == ("passed", "failed", 1)


def test_a_run_that_starved_itself_stands(stage):
    assert stage.play(a=[["busy", "stall"]], b=[LONG]) == "a+ b+"
    assert stage.summary("a").verdict == "failed"
