"""The bugs that no hold between two statements shows: planc locks rows, or stops at a mock."""

import shutil
from pathlib import Path

import pytest

from . import test_explore_together
from .test_explore_together import findings, races

pytestmark = pytest.mark.system

PLAN = """plan "Dispatch"
%(server)s
mock mail { POST "/mails" -> 200 }
service office {
  command "%(python)s {project}/dispatch.py"
  env MODE = "%(mode)s"
  env PRODUCT = "%(product)s"
  env FILE = "%(file)s"
  env MAIL = "{mail.url}"
  ports http 8000
  ready GET "/health" on http within 60s
}
cluster web {
  nodes 1 of office
  %(depends)s
}
client api over http on port 8000 {
  health()      GET "/health"
  claim()       POST "/claim" returns json.value
  leave(driver) POST "/leave/{driver}"
  register()    POST "/register"
  approve()     POST "/approve"
}
scenario "overlaps" {
  call api.health() on web
  explore together {
    %(block)s
  }
}
"""
CLAIM = "call api.claim()"


def explore(folder, mode, block, product="sqlite", calls=None):
    shutil.copy(Path(__file__).with_name("dispatch.py"), folder)
    arguments = ("run", "--calls", calls) if calls else ("run",)
    return test_explore_together.explore(
        folder, mode, block, product, plan=PLAN, arguments=arguments
    )


def results(summary, schedule):
    trials = summary.expectations[-1].data["trial_list"]
    return {each["result"] for each in trials if schedule in each["schedule"]}


def test_two_calls_claim_one_task_behind_a_lock(tmp_path):
    summary = explore(tmp_path, "buggy", [CLAIM], "postgres", "api.claim,api.claim")

    assert findings(summary) == ['lost-update by api.claim in "tasks"']
    assert results(summary, "behind locked rows") == {"lost-update"}
    assert any("rows that planc had locked" in each for each in races(summary)[0].evidence)


@pytest.mark.parametrize(
    ("mode", "result"),
    [pytest.param("", "no difference", marks=pytest.mark.nightly), ("skips", "not needed")],
)
def test_a_claim_that_locks_its_row_passes_even_if_it_skips_that_of_planc(tmp_path, mode, result):
    summary = explore(tmp_path, mode, [CLAIM], "postgres")

    assert (summary.verdict, results(summary, "behind locked rows")) == ("passed", {result})


@pytest.mark.nightly
def test_two_writes_of_different_rows_read_each_other_in_a_subquery(tmp_path):
    summary = explore(tmp_path, "", ["call api.leave(1)", "call api.leave(2)"], "postgres")

    assert "not-serial" in results(summary, "behind locked rows")


@pytest.mark.nightly
def test_one_worker_rules_out_no_race_inside_a_statement(tmp_path):
    summary = explore(tmp_path, "single", ["call api.leave(1)"], "postgres")

    assert (summary.verdict, "could not overlap" in summary.because) == ("inconclusive", True)


@pytest.mark.nightly
def test_a_restore_hides_no_deadlock_on_a_gap(tmp_path):
    summary = explore(tmp_path, "", ["call api.register()", "call api.leave(1)"], "mariadb")

    assert "server-error" in results(summary, "held, at SELECT plates")
    assert results(summary, "behind locked rows") == {"no difference"}


def test_a_mail_after_the_last_commit_is_lost_in_a_crash(tmp_path):
    summary = explore(tmp_path, "buggy", ["call api.approve()"])

    assert summary.verdict == "inconclusive"
    assert 'allow unfinished-write by api.approve in "mail"' in summary.because


def test_an_outbox_survives_the_crash_at_its_mail(tmp_path):
    summary = explore(tmp_path, "keyed", ["call api.approve()"])

    assert (summary.verdict, results(summary, "crash at a mock")) == ("passed", {"no difference"})
