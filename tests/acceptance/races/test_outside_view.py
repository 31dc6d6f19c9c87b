"""A pass of `explore together` covers limits, mocks, reads and invariants, and every write."""

from functools import partial

import pytest

from planc_runtime.results.failure_text import failure_lines

from . import test_explore_together
from .test_explore_together import findings, races

pytestmark = pytest.mark.system

PLAN = """plan "Library"
%(server)s
mock mail { POST "/mails" -> 200 }
service desk {
  command "%(python)s {project}/library.py"
  env MODE = "%(mode)s"
  env PRODUCT = "%(product)s"
  env FILE = "%(file)s"
  env MAIL = "{mail.url}"
  ports http 8000
  ready GET "/health" on http within 60s
}
cluster web {
  nodes 1 of desk
  %(depends)s
}
client account over http on port 8000 {
  login() POST "/login" returns json.value
}
client api over http on port 8000 {
  auth once call account.login()
  lend()      POST "/lend"
  buy()       POST "/buy"
  reserve(other quota, other code) POST "/reserve/{quota}/{code}"
  sell()      POST "/sell"
  donate()    POST "/donate"
  announce()  POST "/announce"
  remind()    POST "/remind"
  draw()      POST "/draw"
  give()      POST "/give"
  prolong()   POST "/prolong"
  wish()      POST "/wish"
  digitize()  POST "/scan"
  tickets()   GET "/tickets"
  total()     GET "/total" returns json.value
  copies()    GET "/copies" returns json.value
  balanced() flow {
    let cents = call total()
    expect cents == 1000
  }
}
client tables over sql "sqlite3" {
  connect database "%(file)s"
  poorest() query "select min(cents) as n from cards where id > {0}" returns rows[0].n
}
scenario "overlaps" {
  %(allow)s
  call api.total() on web
  explore together {
    %(block)s
  }
}
"""
explore = partial(test_explore_together.explore, plan=PLAN)


def calls(*names):
    return [f"call api.{name}()" for name in names]


def failed_lines(summary):
    return {each.text for each in summary.expectations if each.result == "failed"}


EVERYTHING = calls("lend", "sell", "donate", "draw", "give", "prolong", "tickets")
REMINDERS = "api.remind,api.remind"
ONE_MAIL = "expect count(mail.requests) <= 1"


@pytest.mark.nightly
def test_each_bug_is_found(tmp_path):
    summary = explore(tmp_path, "buggy", EVERYTHING)

    assert findings(summary) == [
        'both-succeed by api.sell in "gifts"',
        'duplicate by api.lend in "books"',
        'lost-amount by api.give in "cards"',
        'lost-update by api.prolong in "reading_sessions"',
        'not-serial by api.draw in "tickets"',
    ]
    assert any("kept lowering cards.cents" in each for each in summary.remarks)


@pytest.mark.nightly
def test_the_healthy_twin_passes_although_its_sessions_race(tmp_path):
    block = [*calls("lend", "announce", "draw", "tickets", "balanced"), ONE_MAIL]

    summary = explore(tmp_path, "trail", block)

    assert summary.verdict == "passed"
    assert summary.expectations[-1].data["writes"] == dict.fromkeys(
        ["api.lend", "api.announce", "api.draw"], "tested"
    )
    assert "not tried at a limit, because 11 calls reached none: api.draw" in summary.remarks


@pytest.mark.nightly
@pytest.mark.parametrize(("quota", "status"), [(1, 429), (3, 429), (3, 500)])
def test_a_limit_in_the_database_may_have_any_status(tmp_path, quota, status):
    summary = explore(tmp_path, "buggy", [f"call api.reserve({quota}, {status})"])

    assert findings(summary) == ['duplicate by api.reserve in "sales"']


@pytest.mark.nightly
def test_a_quota_that_holds_is_tested(tmp_path):
    assert explore(tmp_path, "", ["call api.reserve(1, 429)"]).verdict == "passed"


@pytest.mark.nightly
def test_a_refusal_that_outlasts_a_restore_is_no_limit(tmp_path):
    summary = explore(tmp_path, "buggy limiter", ["call api.reserve(3, 429)"])

    assert summary.verdict == "passed"
    assert any("a rate limit or an error came first: api.reserve" in e for e in summary.remarks)


@pytest.mark.nightly
def test_a_known_lost_update_does_not_hide_the_limit(tmp_path):
    known = [f'xfail {harm} by api.buy "known"' for harm in ("lost-update", "lost-amount")]

    summary = explore(tmp_path, "buggy", [*calls("buy"), *known])

    assert findings(summary) == ['duplicate by api.buy in "sales"']


@pytest.mark.nightly
@pytest.mark.parametrize("mode", ["buggy", "buggy polite trail"])
def test_a_call_that_an_earlier_one_excludes_is_tried_before_it(tmp_path, mode):
    summary = explore(tmp_path, mode, ["call api.sell()", "let unused = call api.donate()"])

    assert 'both-succeed by api.sell in "gifts"' in findings(summary)


@pytest.mark.nightly
@pytest.mark.parametrize(("mode", "expected"), [("buggy", ["double-effect"]), ("buggy keyed", [])])
def test_a_mail_counts_twice_unless_it_has_a_key(tmp_path, mode, expected):
    summary = explore(tmp_path, mode, calls("announce"))

    assert [each.symptom for each in races(summary)] == expected


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("block", "line"),
    [
        ([*calls("announce"), ONE_MAIL], ONE_MAIL),
        ([*calls("give"), "let held = call api.total()", "expect held > 900"], "expect held > 900"),
        (calls("give", "balanced"), "expect cents == 1000"),
    ],
    ids=["mock", "read", "flow"],
)
def test_an_invariant_is_checked_after_each_trial(tmp_path, block, line):
    allowed = ['allow lost-amount by api.give "known"'] if "give" in block[0] else []

    assert failed_lines(explore(tmp_path, "buggy keyed", block + allowed)) == {line}


@pytest.mark.nightly
def test_an_invariant_is_checked_after_each_serial_run(tmp_path):
    line = "expect call api.tickets() has len(json.value) == 1"

    summary = explore(tmp_path, "", [*calls("draw"), line])

    assert failed_lines(summary) == {line}
    assert "after 2 calls of api.draw" in summary.expectations[0].measured


@pytest.mark.nightly
def test_an_invariant_is_checked_where_a_limit_is_missing(tmp_path):
    line = "expect call api.tickets() has len(json.value) <= 10"

    assert failed_lines(explore(tmp_path, "", [*calls("draw"), line])) == {line}


@pytest.mark.nightly
def test_an_invariant_can_use_a_query(tmp_path):
    block = [*calls("give"), "let least = call tables.poorest() on web", "expect least >= 0"]

    summary = explore(tmp_path, "", block)

    assert failed_lines(summary) == {"expect least >= 0"}
    assert not any("tables.poorest" in each for each in summary.remarks)


@pytest.mark.nightly
def test_a_lock_that_two_calls_get_shows_while_one_waits_for_a_mock(tmp_path):
    summary = explore(tmp_path, "buggy", calls("remind"), arguments=("run", "--calls", REMINDERS))

    [race] = races(summary)
    assert race.symptom == "double-effect"
    assert any("waits for a mock's answer" in each for each in race.evidence)


@pytest.mark.nightly
def test_a_write_outside_the_tables_needs_a_line(tmp_path):
    block = calls("prolong", "wish", "tickets")
    line = 'allow untested by api.wish "REASON"'

    summary = explore(tmp_path, "", block)

    assert (summary.verdict, line in summary.because) == ("inconclusive", True)
    assert explore(tmp_path, "", [*block, line]).verdict == "passed"


@pytest.mark.nightly
def test_idle_faults_do_not_excuse_data_that_was_not_read(tmp_path):
    allow = 'allow idle-faults "one worker"'

    summary = explore(tmp_path, "", calls("prolong", "digitize"), "postgres", allow=allow)

    assert summary.verdict == "inconclusive"
    assert "api.digitize, because it may change pg_largeobject" in summary.because


@pytest.mark.nightly
def test_a_failed_restore_does_not_end_the_search(tmp_path):
    summary = explore(tmp_path, "buggy index", calls("prolong"))

    assert findings(summary) == ['lost-update by api.prolong in "reading_sessions"']


@pytest.mark.nightly
def test_a_write_through_a_function_is_stopped_half_way(tmp_path):
    summary = explore(tmp_path, "buggy function", calls("give"), "postgres")

    assert findings(summary) == ['lost-amount by api.give in "cards"']


@pytest.mark.nightly
def test_a_read_that_stays_stale_fails_without_an_incident(tmp_path):
    summary = explore(tmp_path, "", calls("lend", "copies"), "postgres")

    assert findings(summary) == ["stale-read by api.copies"]
    assert "--calls api." in summary.replay
    printed = "\n".join(each.text for each in failure_lines(summary))
    files = (tmp_path / "reports/office" / name for name in ("junit.xml", "index.html"))
    for view in (printed, *(each.read_text() for each in files)):
        for evidence in ("POST /lend", "in series:", "for 90 s", "usual remedy", "--calls api."):
            assert evidence in view
    assert "order:" in printed
