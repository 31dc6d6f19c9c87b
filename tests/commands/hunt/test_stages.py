"""How a hunt shares its workers among stages, and its opening among clusters and hunts."""

import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from tests.commands.hunt.test_opening import PLAN

from planc.hunt.corpus import Corpus
from planc.hunt.corpus_progress import Progress
from planc.hunt.incidents.episode_queue import EpisodeQueue
from planc.hunt.incidents.opening_rounds import EpisodeOutcome, Round
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.scenarios.unclaimed_faults import scheduled_unclaimed
from planc.hunt.schedules.trial_generator import TrialGenerator
from planc.hunt.stages import Dispatcher, Stage
from planc.hunt.stats import HuntStats
from planc.hunt.trials.trial_result import TrialResult, TrialViolation
from planc.project.project import Project

PASS, FAIL, OPEN = (
    Round(EpisodeOutcome.PASSED),
    Round(EpisodeOutcome.FAILED),
    Round(EpisodeOutcome.NOT_TRIED),
)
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


def queue(progress=None, clusters=0, plan=PLAN):
    Path("plans/p.plan").write_text(plan.replace("TOLERATES", ""))
    bases = load_base_scenarios(Project.find(), ["plans/p.plan"], "local")
    generator = TrialGenerator(None, (), lambda _: None, False)
    episodes = EpisodeQueue(bases, generator, 1, "local", progress or Progress())
    if clusters:
        episodes.spread(clusters)
    return episodes


def take(episodes):
    taken = episodes.take(lambda cell: not cell.episode.is_late)
    return taken and taken[0]


def places(cells):
    return [(each.episode.victim, each.episode.incident.name) for each in cells]


def test_the_first_episodes_each_start_a_cluster():
    whole, spread = take(queue()), queue(clusters=4)
    batches = [*iter(lambda: take(spread), None)]

    assert places(each[0] for each in batches[:4]) == places(whole[:4])
    assert sorted(places(cell for each in batches for cell in each)) == sorted(places(whole))
    assert [set(unclaimed(each)) for each in batches] == [{False}] * 4 + [{True}]
    assert unclaimed(whole) == sorted(unclaimed(whole))


def unclaimed(cells):
    return [bool(scheduled_unclaimed(each.trial)) for each in cells]


def test_a_hang_belongs_to_the_round_in_which_it_happened():
    result = TrialResult("interrupted", rounds=(PASS, OPEN, OPEN)).as_hang("no result")
    assert (result.verdict, result.failed_round) == ("failed", 2)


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
    first = short_hunt((PASS, PASS, OPEN))
    whole = claimed(first)
    second = short_hunt((PASS,) * (len(whole) - 2))
    assert claimed(second) == whole[2:] + whole[:2]
    assert places(each for each in second if each.passed_earlier) == whole[:2]

    third = short_hunt((PASS, FAIL), verdict="failed")
    assert claimed(third) == whole
    fourth = short_hunt(())
    assert (claimed(fourth)[0], fourth[0].passed_earlier) == (whole[1], False)
    assert claimed(fourth)[-1] == whole[0]


def claimed(cells):
    return places(each for each in cells if not scheduled_unclaimed(each.trial))


@pytest.mark.parametrize(
    "change",
    [{"target": ("docker", "")}, {"target": ("local", "bug")}, {"plan": PLAN.replace("15s", "5s")}],
    ids=["backend", "planted bug", "check"],
)
def test_a_pass_does_not_count_for_another(change):
    short_hunt((PASS,))
    assert any(each.passed_earlier for each in short_hunt(()))
    assert not any(each.passed_earlier for each in short_hunt((), **change))
