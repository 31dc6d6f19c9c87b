"""How a hunt shares its workers among stages, and its opening among clusters and hunts."""

from __future__ import annotations

import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from tests.hunt.test_opening import PLAN

from planc.hunt.base_scenario_loader import load_base_scenarios
from planc.hunt.corpus import Corpus
from planc.hunt.corpus_progress import Progress
from planc.hunt.episode_queue import EpisodeQueue
from planc.hunt.opening_rounds import Outcome, Round
from planc.hunt.stages import Dispatcher, Stage
from planc.hunt.stats import HuntStats
from planc.hunt.trial_generator import TrialGenerator
from planc.hunt.trial_result import TrialResult, TrialViolation
from planc.project.project import Project

PASS, FAIL, OPEN = Round(Outcome.PASSED), Round(Outcome.FAILED), Round(Outcome.NOT_TRIED)
LOCAL = ("local", "")


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").touch()


def dispatch(stages, workers):
    dispatcher = Dispatcher(stages, workers)
    with ThreadPoolExecutor(workers) as pool:
        for each in [pool.submit(dispatcher.work) for _ in range(workers)]:
            each.result()


def test_each_stage_gets_its_share_and_the_first_gets_the_rest():
    together, counts, lock = threading.Barrier(8), Counter(), threading.Lock()

    def stage(name, share):
        def step():
            with lock:
                if counts.total() == together.parties:
                    return False
                counts[name] += 1
            together.wait(30)
            return True

        return Stage(step, share)

    dispatch([stage("first", 0.25), Stage(lambda: False, 0.25), stage("last", 0.1)], 8)
    assert counts == {"first": 7, "last": 1}


def test_an_idle_worker_stays_for_the_work_that_another_creates():
    seeds, later, has_looked, together = [1], [], threading.Event(), threading.Barrier(2)

    def create():
        if not take(seeds):
            return False
        has_looked.wait(30)
        later.extend([1, 2])
        return True

    def finish():
        if found := take(later):
            together.wait(30)
        has_looked.set()
        return found

    def take(items):
        try:
            return bool(items.pop())
        except IndexError:
            return False

    dispatch([Stage(create, 1), Stage(finish, 1)], 2)
    assert (later, together.broken) == ([], False)


def queue(progress=None, clusters=1, plan=PLAN):
    Path("plans/p.plan").write_text(plan.replace("TOLERATES", ""))
    bases = load_base_scenarios(Project.find(), ["plans/p.plan"], "local")
    generator = TrialGenerator(None, (), lambda _: None, False)
    episodes = EpisodeQueue(bases, generator, 1, "local", progress or Progress())
    episodes.spread(clusters)
    return episodes


def take(episodes):
    taken = episodes.take(lambda cell: not cell.episode.is_late)
    return taken and taken[0]


def places(cells):
    return [(each.episode.victim, each.episode.incident.name) for each in cells]


def test_the_first_episodes_each_start_a_cluster():
    whole, spread = places(take(queue())), queue(clusters=4)
    batches = [places(each) for each in iter(lambda: take(spread), None)]

    assert [each[0] for each in batches] == whole[:4]
    assert sorted(place for each in batches for place in each) == sorted(whole)


def test_an_episode_whose_late_check_was_cut_off_runs_again():
    episodes = queue()
    batch = take(episodes)
    violation = TrialViolation("once", "twice")
    result = TrialResult("failed", (violation,), rounds=(PASS, OPEN, FAIL, OPEN))

    assert len(episodes.finish(batch, result).earlier) == 3
    assert [each.result for each in batch[:4]] == [PASS, OPEN, FAIL, OPEN]
    assert take(episodes) == [batch[1], *batch[3:]]


def short_hunt(rounds, target=LOCAL, verdict="interrupted", plan=PLAN):
    corpus = Corpus(Path("corpus"))
    episodes = queue(progress := corpus.progress(target), plan=plan)
    batch = take(episodes)
    violations = (TrialViolation("x", "not x"),) * (FAIL in rounds)
    episodes.finish(batch, TrialResult(verdict, violations, rounds=rounds))
    corpus.add(1, HuntStats(), target, progress)
    return batch


def test_short_hunts_continue_where_the_last_ended_and_then_repeat_the_oldest():
    whole = places(short_hunt((PASS, PASS, OPEN)))
    second = short_hunt((PASS,) * (len(whole) - 2))
    assert places(second) == whole[2:] + whole[:2]
    assert [each.passed_earlier for each in second[-3:]] == [False, True, True]

    third = short_hunt((PASS, FAIL), verdict="failed")
    assert places(third) == whole
    fourth = short_hunt(())
    assert (places(fourth)[0], fourth[0].passed_earlier) == (whole[1], False)
    assert places(fourth)[-1] == whole[0]


@pytest.mark.parametrize(
    "change",
    [{"target": ("docker", "")}, {"target": ("local", "bug")}, {"plan": PLAN.replace("15s", "5s")}],
    ids=["backend", "planted bug", "check"],
)
def test_a_pass_does_not_count_for_another(change):
    short_hunt((PASS,))
    assert any(each.passed_earlier for each in short_hunt(()))
    assert not any(each.passed_earlier for each in short_hunt((), **change))
