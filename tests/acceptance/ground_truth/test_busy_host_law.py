"""A failure stays a failure on a busy host unless it is slowness, and a healthy system never fails.

The host is busy only in the overload monitor's records. A starved service takes as much longer for
its work as those records say.
"""

from random import Random

import pytest

from planc_runtime.engine.overload.cpu_waits import Period
from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.engine.overload.patience import Standstill
from planc_vocabulary.result_kinds import ResultKind

from .families.plans import plan
from .runner import run_plan

pytestmark = pytest.mark.process

SERVICE = '''
import asyncio
import os
import time

from reference import FOREVER, Service, Status

WORK = 0.8 * float(os.environ["SLOWDOWN"])
"""Seconds for a start, and for copying a row."""


class Shop(Service):
    def __init__(self, node):
        super().__init__(node)
        self.started = self.written = time.monotonic()
        self.rows = {}

    async def on_total(self, key):
        if self.after_restart("hangs"):
            await asyncio.sleep(FOREVER)
        if self.after_restart("fails_slowly"):
            await asyncio.sleep(1)
        age = time.monotonic() - self.started
        if self.after_restart("fails", "fails_slowly") or (self.restarted and age < WORK):
            return Status(503)
        return Status(503) if self.after_restart("fails_for_long") and age < 12 else 1

    async def on_ready(self, key):
        return Status(503) if time.monotonic() < self.started + WORK else 1

    async def on_place(self, key):
        self.rows[int(key)] = time.monotonic()

    async def on_rows(self, key):
        return list(self.rows)

    async def on_copies(self, key):
        copied = [row for row, at in self.rows.items() if time.monotonic() >= at + WORK]
        if self.has("trickles"):
            copied = copied[: int((time.monotonic() - self.written) / 0.9)]
        return copied[1:] if self.has("loses") else copied

    async def on_job(self, key):
        return Status(503) if self.has("fails") and int(key) % 3 == 0 else key

    async def on_write(self, key, value):
        if not (self.has("loses") and self.elapsed() > 1):
            self.rows[key] = value
        self.written = time.monotonic()

    async def on_read(self, key):
        is_behind = self.has("lags") and time.monotonic() < self.written + 2 * WORK
        return None if is_behind else self.rows.get(key)


async def main(node):
    await Shop(node).run()
'''
CLIENT = """timeout 2s
  total() GET "/total"
  place(value id) POST "/place/{id}"
  rows() GET "/rows" returns json.value
  copies() GET "/copies" returns json.value
  job(value id) GET "/job/{id}" returns json.value
  read(k) GET "/read/{k}" returns json.value
  write(k, v) PUT "/write/{k}" json { value: v }
  order(value id) flow {
    let found = call job(id) until code == 200 within 300ms
    expect found == id
  }"""
RESTART = "call api.total() on n1\n restart n1\n"
ORDERS = "call api.place(1) on n1\n call api.place(2) on n1\n"
CRASH = "run traffic for {}s {{ at 1s crash n1 for 100ms }}\n"
WAIT = f"{RESTART} wait until call api.total() on n1 has code == 200 within 1s"
EVENTUALLY = f"{RESTART} eventually within 1s call api.total() on n1 has code == 200"
APPEARS = "expect every acknowledged api.place appears exactly once in call api.copies() on n1"
AGREES = "expect call api.rows() on n1 agrees with call api.copies() on n1"

CHECKS = {
    # The body, the load's mix, the defect, and the verdict on a healthy system that is starved.
    "wait until": (WAIT, "total", "fails", "passed"),
    "wait until, near the timeout": (f"timeout 1200ms\n {WAIT}", "total", "fails", "passed"),
    "eventually": (EVENTUALLY, "total", "fails", "inconclusive"),
    "appears": (f"{ORDERS} {APPEARS} within 1s", "total", "loses", "inconclusive"),
    "agrees with": (f"{ORDERS} {AGREES} within 1s", "total", "loses", "inconclusive"),
    "flows": (
        'allow stopped-flows "a few"\n run traffic for 2s\n expect availability > 90%',
        "order",
        "fails",
        "passed",
    ),
    "recovery": (
        CRASH.format(15) + "expect recovery after each fault < 1200ms",
        "total", "fails_for_long", "inconclusive",
    ),
    "downtime": (
        CRASH.format(15) + "expect downtime < 1200ms", "total", "fails_for_long", "inconclusive"
    ),
    "errors outside faults": (
        CRASH.format(15) + "expect error rate outside faults < 20%",
        "total", "fails_for_long", "passed",
    ),
    "lost writes": (
        "run traffic for 2s\n expect no acknowledged write is lost", "write", "loses", "passed"
    ),
    "a baseline": (
        "run traffic for 18s { at 6s crash n1 for 100ms }\n"
        "expect availability not slower than baseline by 60%",
        "total", "fails_for_long", "passed",
    ),
    "staleness": (
        "run traffic for 8s\n expect max staleness < 1s", "read 50%, write 50%", "loses", "passed"
    ),
    "every request works again": (CRASH.format(2), "total", "fails", "passed"),
}  # fmt: skip


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    return tmp_path_factory.mktemp("busy")


class Host:
    """A host that takes a share of all time away from the nodes, or from planc."""

    def __init__(self, project, monkeypatch, seed):
        self._project, self._seed = project, Random(seed).randrange(1000)
        self.share = share = Random(seed).uniform(0.55, 0.7)
        self.is_busy, self.delays_planc = True, False
        initialize = OverloadMonitor.__init__

        def busy(monitor, *arguments, **options):
            initialize(monitor, *arguments, **options)
            tenths = [(n / 10, (n + 1) / 10) for n in range(1200 if self.is_busy else 0)]
            monitor.nodes.periods = [Period(start, end, share / 10) for start, end in tenths]
            if self.delays_planc:
                monitor.spans = [(end - share / 10, end) for _, end in tenths]

        monkeypatch.setattr(OverloadMonitor, "__init__", busy)

    def run(self, body, behaviour, mix="total", *, is_starved=False, service=""):
        slowdown = 1 / (1 - self.share) if is_starved else 1
        load = f"clients 20\n rate 10/s\n mix {mix if '%' in mix else f'{mix} 100%'}"
        load += "\n keys 2 uniform" if "write" in mix else ""
        service += f'\n env SLOWDOWN = "{slowdown}"'
        text = plan("shop", CLIENT, load, f"stress off\n {body}", service=service)
        text = text.replace("$behaviour", behaviour).replace("$expectations", "")
        return run_plan(self._project, text, self._seed, files={"shop.py": SERVICE}).summary


@pytest.fixture
def host(project, monkeypatch, request):
    return Host(project, monkeypatch, request.node.name)


@pytest.mark.parametrize("check", CHECKS)
def test_a_failure_stays_a_failure(host, check):
    body, mix, defect, _ = CHECKS[check]

    for host.delays_planc in (False, True):
        summary = host.run(body, defect, mix)

        assert summary.verdict == "failed", summary.because


@pytest.mark.parametrize("check", CHECKS)
def test_a_healthy_system_does_not_fail_although_it_is_starved(host, check):
    body, mix, _, verdict = CHECKS[check]

    unaffected, starved = (host.run(body, "healthy", mix, is_starved=e) for e in (False, True))

    assert unaffected.verdict == "passed", unaffected.because
    assert starved.verdict == verdict, starved.because
    assert all(e.kind is ResultKind.OVERLOAD for e in starved.expectations if e.result != "passed")


@pytest.mark.parametrize("defect", ["hangs", "fails_slowly"])
@pytest.mark.parametrize("body", [WAIT, EVENTUALLY], ids=["wait until", "eventually"])
def test_slowness_is_inconclusive(host, body, defect):
    summary = host.run(body, defect)

    assert summary.expectations[0].kind is ResultKind.OVERLOAD, summary.because


@pytest.fixture
def stalled_planc(host, monkeypatch):
    """planc is late all the time, which allows the longest extension, but the nodes can run."""
    initialize = OverloadMonitor.__init__

    def stalled(monitor, *arguments, **options):
        initialize(monitor, *arguments, **options)
        monitor.nodes.periods, monitor.spans = [], [(0.0, 1000.0)]

    monkeypatch.setattr(OverloadMonitor, "__init__", stalled)
    return host


@pytest.mark.parametrize(
    ("check", "bound"), [("eventually", 1), ("appears", 1), ("agrees with", 1), ("lost writes", 2)]
)
def test_an_answer_that_stays_wrong_ends_the_extension(stalled_planc, monkeypatch, check, bound):
    body, mix, defect, _ = CHECKS[check]

    early = stalled_planc.run(body, defect, mix)
    monkeypatch.setattr(Standstill, "is_over", lambda *_: False)
    patient = stalled_planc.run(body, defect, mix)

    assert (early.verdict, patient.verdict) == ("failed", "failed"), early.because
    assert early.duration < patient.duration - 4 * bound


@pytest.mark.parametrize("check", [APPEARS, AGREES], ids=["appears", "agrees with"])
def test_rows_that_keep_coming_get_the_whole_extension(stalled_planc, check):
    orders = "".join(f"call api.place({each}) on n1\n" for each in range(6))

    summary = stalled_planc.run(f"{orders} {check} within 1s", "trickles")

    assert summary.expectations[0].kind is ResultKind.OVERLOAD, summary.because


def test_a_wait_that_needed_its_extension_says_so(host):
    ready = 'ready GET "/ready" on http within 1s'

    waited = host.run(WAIT, "healthy", is_starved=True)
    started = host.run("call api.rows() on n1", "healthy", is_starved=True, service=ready)
    promised = host.run(EVENTUALLY, "healthy", is_starved=True)

    for summary in (waited, started):
        assert summary.verdict == "passed", summary.because
        assert any(
            "instead of at most 1 s, but the nodes waited" in e.text for e in summary.excuses
        )
    assert "not true after 1 s (only after " in promised.because


def test_final_reads_that_need_the_extra_time_neither_pass_nor_fail(host):
    body = CHECKS["lost writes"][0]

    summary = host.run(body, "lags", "write", is_starved=True)

    assert summary.verdict == "inconclusive", summary.because
    assert summary.expectations[0].kind is ResultKind.OVERLOAD
    assert any("for missing data was extended" in each for each in summary.remarks)


def test_a_recovery_in_the_extra_time_is_no_pass(host):
    summary = host.run(f"tags in-rounds\n {CRASH.format(2)}", "fails_for_long")

    assert summary.verdict == "inconclusive", summary.because
    assert [each.kind for each in summary.reasons] == [ResultKind.OVERLOAD]


def test_latency_stays_inconclusive_beside_prompt_errors(host):
    summary = host.run(CRASH.format(15) + "expect p50 latency < 100us", "fails_for_long")

    assert summary.expectations[0].kind is ResultKind.OVERLOAD, summary.because


def test_a_heal_in_the_extension_does_not_pass_a_wait(host):
    body = "over 5s {\n at 0s crash n1 for 1500ms\n at 100ms wait until ready(n1) within 1s\n }"

    assert host.run(body, "healthy").verdict == "inconclusive"


def test_flows_that_errors_have_stopped_are_not_blamed_on_the_host(host):
    summary = host.run("run traffic for 2s", "fails", "order")

    kinds = [each.kind for each in summary.expectations]
    assert kinds == [ResultKind.MISSED_DEADLINE, ResultKind.FLOWS_STOPPED], summary.because
