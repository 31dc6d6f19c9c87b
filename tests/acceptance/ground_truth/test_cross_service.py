"""Invariants across services in shapes of plans that the grid of families does not have."""

import pytest

from .families.orders import CLIENT
from .families.plans import plan
from .runner import run_plan

pytestmark = pytest.mark.process

OPERATIONS = f"""{CLIENT}
  broken() GET "/broken"
  slow() GET "/slow" returns json.value
  count() GET "/shipments" returns len(json.value)
  serials() GET "/serials" returns json.value
  order(number) GET "/order/{{number}}" returns json.value
  timeout 3s"""
EXTRAS = """
import asyncio

from orders import Orders
from reference import Status


class Extras(Orders):
    async def on_broken(self, _):
        return Status(500)

    async def on_slow(self, key):
        await asyncio.sleep(2)
        return await self.on_shipments(key)

    async def on_serials(self, _):
        return list(range(1, len(self.rows) + 1))

    async def on_order(self, key):
        return next((order for number, order in self.rows if str(number) == key), Status(404))

    async def on_later(self, key, value):
        asyncio.get_running_loop().call_later(0.5, self.prices.__setitem__, key, value)


async def main(node):
    await Extras(node).run()
"""
RUN = "run traffic for 2s\n"
PLACE = "expect every acknowledged api.place"
ONCE = "appears exactly once in call api.shipments() within"
BY_RESULT = f"{RUN}{PLACE} by {{ number: result }} {ONCE} 1s"
LOOKUP = f"{RUN}{PLACE} appears at least once in call api.order(result) within 1s"
CACHE = "expect call api.cached(k) agrees with call api.stored(k)"
LATER = 'http PUT "{url(n1, http)}/later/a" json { value: 2 }'

CASES = {
    "inside a run": (
        "healthy", f"run traffic for 4s {{ at 2s {PLACE} {ONCE} 1s and nothing else }}",
        "passed", "none twice",
    ),
    "inside a run, with a defect": (
        "drops_writes", f"run traffic for 4s {{ at 2s {PLACE} {ONCE} 1s }}", "failed", "missing",
    ),
    "cut off by the end of a run": (
        "healthy", f"run traffic for 2s {{ at 1s {PLACE} {ONCE} 5s }}", "inconclusive", "finished",
    ),
    "before any operation": (
        "healthy", f"{PLACE} {ONCE} 1s\n{RUN}", "inconclusive", "no operation had been ack",
    ),
    "a bound below the lag": ("healthy", f"{RUN}{PLACE} {ONCE} 100ms", "failed", "missing"),
    "a failing query": (
        "healthy", f"{RUN}{PLACE} appears at most once in call api.broken() within 1s",
        "inconclusive", "could never be read",
    ),
    "a query that dies after a good result": (
        "healthy", f"{RUN}wait 1s\ntogether {{\n {PLACE} {ONCE} 2s\n repeat 1 times {{\n"
        "wait 1s\n crash n1 for 5s\n}\n}", "inconclusive", "could not be read at the deadline",
    ),
    "a query that outlasts the bound": (
        "healthy", f"{RUN}{PLACE} appears exactly once in call api.slow() within 100ms",
        "inconclusive", "too slow",
    ),
    "a query without a list": (
        "healthy", f"{RUN}{PLACE} appears exactly once in call api.count() within 1s",
        "inconclusive", "not a list",
    ),
    "the wrong column": (
        "healthy", f"{RUN}{PLACE} by {{ number: v }} appears at most once in call api.shipments() "
        "within 1s", "inconclusive", "acknowledged operations appeared",
    ),
    "ids from responses": ("healthy", f"{BY_RESULT} and nothing else", "passed", "may explain"),
    "a duplicate under a new id": ("applies_twice", BY_RESULT, "inconclusive", "nothing else"),
    "a duplicate under a new id, and nothing else": (
        "applies_twice", f"{BY_RESULT} and nothing else", "failed", "unexplained",
    ),
    "a lookup of each operation": ("healthy", LOOKUP, "passed", "acknowledged operations appeared"),
    "a lookup of a dropped write": ("drops_writes", LOOKUP, "failed", "missing"),
    "a lookup that fails": (
        "healthy", f'{RUN}{PLACE} appears at least once in '
        'http GET "{url(n1, http)}/broken/{v}" within 1s', "inconclusive", "could never be read",
    ),
    "fresh numbers next to those of a workload": (
        "healthy", f"{RUN}repeat 3 times {{\n wait until call api.place(unique_number()) "
        f"within 1s\n}}\n{PLACE} {ONCE} 1s", "passed", "none twice",
    ),
    "calls": (
        "healthy", f'call api.place("a")\ncall api.place(7)\n{PLACE} {ONCE} 1s',
        "passed", "2 of 2 acknowledged",
    ),
    "records as ids": (
        "healthy", f"call api.place({{ a: 1, b: [2] }})\n{PLACE} {ONCE} 1s", "passed", "1 of 1",
    ),
    "rows without the field of the id": (
        "healthy", f'call api.place("a")\n{PLACE} by "{{v}}" {ONCE} 1s',
        "inconclusive", "has several fields",
    ),
    "a serial number instead of the id": (
        "healthy", f"{RUN}{PLACE} appears at least once in call api.serials() within 1s",
        "failed", "check that the query returns the id",
    ),
    "calls with one id": (
        "healthy", f'call api.place("a")\ncall api.place("a")\n{PLACE} {ONCE} 1s',
        "inconclusive", "not unique",
    ),
    "attempts of one request": (
        "healthy", f'call api.place("a")\ncall api.place("a")\n{PLACE} per v {ONCE} 1s',
        "failed", "duplicated (2 rows",
    ),
    "an agreement under load": (
        "healthy", "run traffic for 4s { at 1s expect call api.listing() agrees with "
        "call api.shipments() within 1s }", "passed", "agreed on",
    ),
    "a cache that is right only at first": (
        "stale_cache", f'call api.reprice("a", 1)\n{LATER}\n{CACHE} for each k in ["a"] within 2s',
        "failed", 'api.cached("a") returned 1, and api.stored("a") returned 2',
    ),
    "a cache that follows a late change": (
        "healthy", f'call api.reprice("a", 1)\n{LATER}\n{CACHE} for each k in ["a"] within 600ms',
        "passed", "1 key",
    ),
    "two empty results": (
        "healthy", f'{CACHE} for each k in ["a", "b"] within 1s', "inconclusive", "nothing",
    ),
    "two failing calls": (
        "healthy", "expect call api.broken() agrees with call api.broken() within 1s",
        "inconclusive", "could not be read",
    ),
    "http steps": (
        "healthy", 'call api.reprice("a b", 1)\nexpect http GET "{url(n1, http)}/cached/{k}" '
        "agrees with call api.stored(k) for each acknowledged api.reprice within 1s",
        "passed", "1 key",
    ),
}  # fmt: skip


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    folder = tmp_path_factory.mktemp("cross_service")
    run_plan(folder, text_of("orders", "healthy", "expect n1.running"))
    (folder / "plans/extras.py").write_text(EXTRAS)
    return folder


def text_of(module, behaviour, body):
    text = plan(module, OPERATIONS, "clients 4\n rate 20/s\n mix place 100%", body)
    return text.replace("$behaviour", behaviour).replace("$expectations", "")


@pytest.mark.parametrize(("behaviour", "body", "verdict", "words"), CASES.values(), ids=CASES)
def test_the_verdict_and_its_reason(project, behaviour, body, verdict, words):
    summary = run_plan(project, text_of("extras", behaviour, body)).summary

    reasons = [line for each in summary.expectations for line in (each.measured, *each.evidence)]
    reason = "\n".join([summary.because, *reasons])
    assert summary.verdict == verdict, reason
    assert words in reason


def test_the_evidence_names_operations_outcomes_and_faults(project):
    body = f"run traffic for 3s {{ at 1s slow links of n1 by 20ms for 1s }}\n{PLACE} {ONCE} 1s"

    summary = run_plan(project, text_of("extras", "ships_refused", body)).summary

    (expectation,), (fault,) = summary.expectations, summary.faults
    operations = expectation.data["evidence"]["operations"]
    assert expectation.data["violations"]["refused but present"] == len(operations) == 60 // 7
    for line, each in zip(expectation.evidence, operations, strict=True):
        assert line.startswith("refused but present (1 row at ")
        assert f"sent to n1 at {each['start']:.3f} s, refused (409) at {each['end']:.3f} s" in line
        is_during = "during `slow links of n1 by 20ms for 1s`" in line
        assert is_during == (each["end"] > fault.start and each["start"] < fault.end)
