"""The findings and the trials of `explore together` do not depend on the number of stacks."""

from xml.etree import ElementTree

import pytest

from .test_explore_together import BOOK, MOVE, PLAN, VOTE, explore, findings, races

pytestmark = pytest.mark.system

FIXED_SET = PLAN.replace(" for %(time)s", "")


def results(summary):
    trials = summary.expectations[-1].data["trial_list"]
    return (
        summary.verdict,
        findings(summary),
        [each.measured for each in races(summary)],
        sorted(tuple(each.values()) for each in trials),
    )


@pytest.mark.parametrize("product", ["sqlite", pytest.param("postgres", marks=pytest.mark.nightly)])
def test_two_stacks_run_the_trials_of_one_and_find_the_same(tmp_path, monkeypatch, product):
    block = [BOOK, MOVE, VOTE, "call api.programme()", "crash web"]
    alone = explore(tmp_path, "buggy", block, product, plan=FIXED_SET)
    monkeypatch.setenv("PLANC_STACKS", "2")

    divided = explore(tmp_path, "buggy", block, product, plan=FIXED_SET)

    assert [each.expectations[-1].data["stacks"] for each in (alone, divided)] == [1, 2]
    assert len(findings(alone)) == 3
    assert results(divided) == results(alone)
    [folder] = tmp_path.glob("reports/*/scenarios/*")
    assert list(folder.glob("stack-2/*.log"))
    assert not list(tmp_path.glob("reports/*/stack-2"))
    [junit] = tmp_path.glob("reports/*/junit.xml")
    assert [suite.get("tests") for suite in ElementTree.parse(junit).getroot()] == ["1", "3"]


@pytest.mark.nightly
@pytest.mark.parametrize("stacks", ["1", "2"])
def test_the_first_failure_ends_the_block_if_that_is_asked_for(tmp_path, monkeypatch, stacks):
    monkeypatch.setenv("PLANC_STACKS", stacks)
    block = [BOOK, VOTE, "crash web"]

    summary = explore(tmp_path, "buggy", block, plan=FIXED_SET, arguments=("run", "-x"))

    assert summary.verdict == "failed"
    assert 1 <= len(findings(summary)) <= int(stacks)
    assert any("stopped at its first failure" in each for each in summary.remarks)


def test_a_check_that_fails_only_on_a_further_stack_allows_no_pass(tmp_path, monkeypatch):
    monkeypatch.setenv("PLANC_STACKS", "2")
    check = 'expect exec "realpath {web.data}" on web has not (output contains "/stack-2/")'
    plan = f"{FIXED_SET.rstrip().removesuffix('}')}{check}\n}}\n"

    summary = explore(tmp_path, "", [BOOK, VOTE], plan=plan)

    [block] = (each for each in summary.expectations if "trial_list" in each.data)
    assert summary.verdict == "inconclusive"
    assert "the scenario failed on a further stack (see stack-2)" in summary.because
    assert block.data["stacks"] == 1
    assert block.data["writes"] == {"api.book": "tested", "api.vote": "tested"}
