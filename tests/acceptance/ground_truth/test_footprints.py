"""The checks of plans that `planc init` learns: deletions, many slow reads, and awaited jobs."""

import re

import pytest

from .runner import run_plan

pytestmark = pytest.mark.process

PLAN = """plan "Footprints" { stress off }
service shop {
  python "footprints:main"
  env    BEHAVIOUR = "%s"
  ports  http 8000
}
client api over http on port http {
  create(other n)     POST "/create" json { item: "tea{n}" } returns json.value
  update(id, other n) PUT "/change/{id}" json { item: "milk{n}" }
  remove(id, other n) DELETE "/change/{id}"
  shows(id, n)        GET "/order/{id}" returns code != 404 and text contains "{n}"
  item(id)            GET "/order/{id}" returns json.value
  other_item(id)      GET "/order/{id}" returns json.value
  hanging(id)         GET "/hanging/{id}" returns json.value
  load()              GET "/load" returns json
  change(other n, other m) flow {
    let id = call create(n)
    call item(id)
    wait 1s
    call update(id, m)
  }
  drop(other n) flow {
    let id = call create(n)
    call item(id)
    wait 1s
    call remove(id, n)
  }
}
client db over http on port http {
  rows(table) GET "/rows/{table}" returns json.value
  numbers()   GET "/numbers" returns json.value
  has(n)      GET "/has/{n}" returns json.value
}
cluster store { nodes 1 of shop }
workload creations on store {
  client  api
  clients 4
  rate    10/s
  mix     create 100%%
}
workload changes on store {
  client  api
  clients 60
  rate    40/s
  mix     change 50%%, drop 50%%
}
scenario "cell" {
  %s
}
"""
RUN, LONG_RUN = "run creations, changes for 2s\n", "run creations, changes for 12s\n"
GONE = 'expect no acknowledged api.remove by "tea{n}" appears in '
ORDERS = 'call db.rows("orders") within 5s\n'
CREATED = 'expect every acknowledged api.create of creations by "tea{n}" appears '
SHIPPED = f'{CREATED}at least once in call db.rows("shipped") within 90s\n'
UPDATED = 'expect every acknowledged api.update by "milk{n}" appears exactly once in '
SHOWN = "expect call api.shows(id, n) agrees with call db.has(n) for each api.%s within 5s\n"
BY_RESULT = (
    "expect call api.shows(result, n) agrees with call db.has(n) for each api.create of creations "
    "within 5s\n"
)
LOOKUP = "call api.item(id) within 5s\n"
READS = SHOWN % "update" + SHOWN % "remove" + BY_RESULT + GONE + LOOKUP + UPDATED + LOOKUP
ALL = f"together {{\n{READS}{GONE}{ORDERS}{UPDATED}{ORDERS}}}\n"
MOST = "let load = call api.load()\nexpect load.most"

CASES = {
    "deletions": ("healthy", RUN + GONE + ORDERS, "passed", r"rows of \d+ ack.* were gone"),
    "an undone deletion": ("undoes", RUN + GONE + ORDERS, "failed", r"still present.*remove\("),
    "deletions by lookup": ("healthy", RUN + GONE + LOOKUP, "passed", "rows with such an id"),
    "an undone deletion by lookup": ("undoes", RUN + GONE + LOOKUP, "failed", "still present"),
    "no deletion": ("healthy", GONE + ORDERS + RUN, "inconclusive", "no operation had been"),
    "a misspelled id": (
        "undoes", RUN + GONE.replace("tea", "tee") + ORDERS, "inconclusive", "like tee1",
    ),
    "serial numbers for unique values": (
        "undoes", RUN + GONE.replace('"tea{n}"', "n") + "call db.numbers() within 5s",
        "inconclusive", "check the id",
    ),
    "a lookup that never finds anything": (
        "healthy", RUN + GONE + LOOKUP.replace("item", "other_item").replace("(id)", "(id + 9999)"),
        "inconclusive", "before the deletion",
    ),
    "a lookup that another check has proven": (
        "healthy", f"{RUN}{CREATED}exactly once in call api.other_item(result) within 1s\n"
        + GONE + LOOKUP.replace("item", "other_item"), "passed", "were gone",
    ),
    "absent keys": ("healthy", RUN + SHOWN % "remove" + GONE + ORDERS, "passed", r"for \d+ keys"),
    "a cache after an unknown outcome": (
        "stale", RUN + SHOWN % "update" + GONE + ORDERS, "failed",
        r"shows\(.*returned false, and db.has.*returned true.*\n"
        r"  after update\(.*outcome unknown \(500\)",
    ),
    "a cached deletion": (
        "stale", LONG_RUN + SHOWN % "remove" + GONE + ORDERS, "failed", "returned true, and",
    ),
    "a cache that expires in time": ("expiring", LONG_RUN + ALL, "passed", "agreed"),
    "operations without a result": (
        "healthy", f"run creations for 3s\n{BY_RESULT}{SHIPPED}", "passed", "skipped 3 operations",
    ),
    "many slow reads": (
        "healthy", f"{LONG_RUN}{ALL.replace('5s', '60s')}{MOST} <= 12", "passed", "agreed",
    ),
    "more readers for a short bound": (
        "healthy", f"{LONG_RUN}{ALL}{MOST} <= 40", "passed", "agreed",
    ),
    "an undone update among many": ("undoes", LONG_RUN + UPDATED + LOOKUP, "failed", "missing"),
    "a rate limiter": (
        "limited", f"run creations for 30s\ntogether {{\n{BY_RESULT}"
        f"{CREATED}exactly once in call api.item(result) within 5s\n}}",
        "inconclusive", "read too slowly",
    ),
    "a rate limiter and a long bound": (
        "limited", f"run creations for 30s\n{BY_RESULT.replace('5s', '60s')}", "passed", "agreed",
    ),
    "occasional errors": (
        "flaky", f"run creations for 60s\ntogether {{\n{BY_RESULT}"
        f"{CREATED}exactly once in call api.item(result) within 5s\n}}", "passed", "agreed",
    ),
    "a lost job": ("loses_job", RUN + SHIPPED, "failed", r"missing \(no row at 9\d"),
    "a refused job that comes later": ("refuses", RUN + SHIPPED, "failed", "refused but present"),
}  # fmt: skip


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    return tmp_path_factory.mktemp("footprints")


def summary_of(project, behaviour, body, **options):
    return run_plan(project, PLAN % (behaviour, body), **options).summary


@pytest.mark.parametrize(("behaviour", "body", "verdict", "words"), CASES.values(), ids=CASES)
def test_the_verdict_and_its_reason(project, behaviour, body, verdict, words):
    summary = summary_of(project, behaviour, body)

    lines = [line for each in summary.expectations for line in (each.measured, *each.evidence)]
    reason = "\n".join([summary.because, *lines, *summary.caveats, *summary.remarks])
    assert summary.verdict == verdict, reason
    assert re.search(words, reason), reason


def test_an_absent_key_is_an_answer_under_unknown_on_4xx(project):
    plan = PLAN % ("healthy", RUN + SHOWN % "remove" + GONE + LOOKUP)

    summary = run_plan(project, plan.replace("  load() ", "  unknown on 4xx\n  load() ")).summary

    assert summary.verdict == "passed", summary.because


@pytest.mark.parametrize(
    ("behaviour", "fault", "seconds"),
    [("healthy", "", 0), ("slow_worker", "", 20), ("healthy", "slow links of n1 by 1ms\n", 90)],
)
def test_awaiting_ends_when_all_has_appeared(project, behaviour, fault, seconds):
    summary = summary_of(project, behaviour, f"run creations for 2s\n{fault}{SHIPPED}")

    assert summary.verdict == "passed", summary.because
    assert seconds < summary.duration < seconds + 10


def test_a_source_that_hangs_does_not_cost_a_timeout_for_each_key(project):
    check = BY_RESULT.replace("shows(result, n)", "hanging(result)")

    summary = summary_of(project, "healthy", f"run creations for 30s\n{check}")

    assert "could not be read" in summary.because
    assert summary.duration < 90


@pytest.mark.parametrize(("behaviour", "count"), [("partial", 1), ("healthy", 0)])
def test_partial_writes_are_one_remark(project, behaviour, count):
    payments = ORDERS.replace("orders", "payments")
    checks = (
        f"{CREATED}{times} once in {query}"
        for times in ("at least", "exactly")
        for query in (ORDERS, payments)
    )

    summary = summary_of(project, behaviour, "run creations for 3s\n" + "".join(checks))

    assert summary.verdict == "passed", summary.because
    remarks = [each for each in summary.remarks if "only in part" in each]
    assert len(remarks) == count
    for each in remarks:
        assert each.startswith("3 operations `api.create`")
        assert "in `db.rows(orders)`, but not in `db.rows(payments)`: create(" in each


@pytest.mark.parametrize(("at", "is_remarked"), [("100ms", True), ("1500ms", False)])
def test_a_remark_says_that_no_deletion_met_a_fault(project, at, is_remarked):
    run = f"run creations, changes for 3s {{ at {at} slow links of n1 by 1ms for 500ms }}\n"

    summary = summary_of(project, "healthy", run + GONE + ORDERS)

    assert summary.verdict == "passed", summary.because
    assert any("no `api.remove` was sent during" in e for e in summary.remarks) == is_remarked


def test_the_control_of_deletions_is_caught(project):
    control = "dropped-writes"

    assert summary_of(project, "healthy", RUN + GONE + ORDERS, control=control).verdict == "failed"
