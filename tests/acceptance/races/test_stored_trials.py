"""The rules of `explore together`, on the stored trials of the live tests. No server runs.

After a change of a rule, `python -m tests.acceptance.races.corpus judge` shows what it does.
"""

import ast
from pathlib import Path

import pytest

from planc_runtime.engine.judge.dispatch import judge_observed
from planc_runtime.races.explain.results import results_of

from .corpus import negations, store
from .corpus.live_runs import name_of
from .test_kept_findings import PAIRS, lines_in


@pytest.mark.parametrize("name", store.names())
def test_stored_trials_keep_their_results(name):
    assert store.results_text(name) == store.results_file(name).read_text()


def verdicts_of(test):
    conclusions = store.conclusions(name_of(test))
    return [judge_observed(each.claim) for block in conclusions for each in results_of(block)]


@pytest.mark.parametrize("pair", [e for e in PAIRS if e.findings], ids=lambda each: each.key)
def test_the_stored_trials_of_a_bug_have_its_findings(pair):
    """Unlike the results beside a record, this list is not rewritten by `--accept`."""
    verdicts = verdicts_of(f"test_a_bug_keeps_its_findings[{pair.key}]")

    assert lines_in(e for e in verdicts if e.result != "passed") >= set(pair.findings)


@pytest.mark.parametrize("pair", [e for e in PAIRS if e.has_twin], ids=lambda each: each.key)
def test_the_stored_trials_of_a_healthy_twin_pass(pair):
    verdicts = verdicts_of(f"test_a_healthy_twin_passes[{pair.key}-1]")

    assert {each.result for each in verdicts} == {"passed"}


def test_the_judge_awaits_nothing():
    """The import contracts keep it from files, sockets and clocks."""
    trees = [ast.parse(each.read_text()) for each in negations.JUDGE.glob("*.py")]
    nodes = [node for tree in trees for node in ast.walk(tree)]

    assert len(trees) > 20
    assert not [each for each in nodes if isinstance(each, ast.AsyncFunctionDef | ast.Await)]
    assert not {each.id for each in nodes if isinstance(each, ast.Name)} & {"open", "print"}


def test_each_record_is_that_of_a_live_test():
    sources = "".join(each.read_text() for each in Path(__file__).parent.glob("test_*.py"))
    functions = (each for each in ast.parse(sources).body if isinstance(each, ast.FunctionDef))
    tests = tuple(name_of(each.name) for each in functions if each.name.startswith("test_"))

    assert [each for each in store.names() if not each.startswith(tests)] == []
