"""Tests of the decision on a scenario's runs, and of their folders. Nothing is run."""

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

import pytest

from planc_runtime.engine.attempts import Attempt, ScenarioOutcome
from planc_runtime.engine.attempts.decision import decide
from planc_runtime.engine.attempts.further_seeds import SEEDS
from planc_runtime.engine.options import Options
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.scenario_folder import RunFolders
from planc_runtime.engine.state.run_notes import RunNotes
from planc_runtime.engine.strategy import OnlyRun, Strategy
from planc_runtime.plan.declarations.entities import Plan
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_vocabulary.scenario_facts import Facts, Feature
from planc_vocabulary.scenario_runs import Run

PASSED, FAILED = ScenarioVerdict.PASSED, ScenarioVerdict.FAILED
INCONCLUSIVE = ScenarioVerdict.INCONCLUSIVE
MEASURED = Facts(
    features=frozenset({Feature.CHECK}), workloads=frozenset({"w"}), measures=frozenset({"p99"})
)


def play(
    script: Sequence[tuple[ScenarioVerdict, RunNotes]], facts: Facts, **options: object
) -> tuple[list[ScenarioConfig], ScenarioOutcome]:
    """Answer each run of a decision with the next row of a script, which it must use up."""
    declaration = ScenarioDeclaration(Plan("p", "p.plan"), "s", print, stated_facts=facts)
    config = ScenarioConfig(declaration, Options(seed=5, **options), 5, Path(), output=Path())
    decision = decide(config)
    orders = [next(decision)]
    for number, (verdict, notes) in enumerate(script):
        order = orders[-1]
        summary = ScenarioSummary.model_construct(verdict=verdict, run=order.run, seed=order.seed)
        try:
            orders.append(decision.send(Attempt(summary, notes, number)))
        except StopIteration as end:
            assert len(orders) == len(script)
            return orders, end.value
    raise AssertionError(f"the decision wants another {orders[-1].run} run")


@pytest.mark.parametrize("verdict", ScenarioVerdict)
def test_no_verdict_alone_gets_another_run(verdict: ScenarioVerdict) -> None:
    _, outcome = play([(verdict, RunNotes())], Facts())
    assert outcome.summary.verdict is verdict


def test_a_measure_gets_the_declared_run_after_the_stress_run() -> None:
    orders, outcome = play([(PASSED, RunNotes()), (PASSED, RunNotes())], MEASURED)
    assert [each.run for each in orders] == [Run.STRESS, Run.DECLARED]
    assert [each.number for each in outcome.runs] == [1, 0]


@pytest.mark.parametrize(("only", "run"), [(OnlyRun.FIRST, "stress"), (OnlyRun.LAST, "declared")])
def test_a_strategy_may_ask_for_one_run(only: OnlyRun, run: str) -> None:
    [order], _ = play([(PASSED, RunNotes())], MEASURED, strategy=Strategy(only_run=only))
    assert order.run == run


def test_leftovers_of_the_stress_run_get_new_keys() -> None:
    dirty = RunNotes(began_with_data=True)
    script = [(PASSED, RunNotes()), (FAILED, dirty), (PASSED, replace(dirty))]
    orders, outcome = play(script, MEASURED)
    assert [each.fresh_keys for each in orders] == [False, False, True]
    assert outcome.summary.verdict is PASSED
    assert outcome.discarded is not None
    assert (outcome.discarded.number, outcome.discarded.summary.remarks) == (1, [])


def test_an_old_seed_is_followed_by_others_until_one_fails() -> None:
    script = [(each, RunNotes()) for each in (PASSED, INCONCLUSIVE, FAILED)]
    orders, outcome = play(script, Facts(), simulator=1)
    assert [each.seed for each in orders] == [5, 6, 7]
    assert "write `seed 7`" in outcome.summary.seed_search


def test_an_old_seed_decides_if_no_other_fails() -> None:
    _, outcome = play([(PASSED, RunNotes())] * SEEDS, Facts(), simulator=1)
    assert (outcome.deciding.number, outcome.summary.seed) == (0, 5)
    assert "5 to 24: 20 passed" in outcome.summary.seed_search


@pytest.mark.parametrize(
    ("main", "others", "files"),
    [
        (3, {}, {"3"}),
        (0, {}, {"0"}),
        (2, {1: "discarded", 3: "stress"}, {"2", "discarded/1", "stress/3"}),
        (3, {1: "discarded", 2: "declared"}, {"3", "discarded/1", "declared/2"}),
    ],
)
def test_the_folder_keeps_only_the_chosen_runs(
    tmp_path: Path, main: int, others: dict[int, str], files: set[str]
) -> None:
    folders = RunFolders(tmp_path)
    for kind in ("stress", "declared", "declared", "stress"):
        (tmp_path / str(folders.begin(kind))).touch()
    folders.keep(main, others)
    found = (each for each in tmp_path.rglob("*") if each.is_file())
    assert {each.relative_to(tmp_path).as_posix() for each in found} == files
