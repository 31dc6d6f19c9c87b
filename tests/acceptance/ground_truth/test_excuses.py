"""An observation that contradicts a line fails it, unless an excuse applies and is printed."""

import pytest

from support import launch

from .families.plans import plan
from .runner import run_plan

pytestmark = pytest.mark.process

SERVICE = """
import asyncio
import time

from reference import Service, Status

LOADING = {"loads_with_none": None, "loads_with_404": Status(404), "loads_with_503": Status(503)}


class Site(Service):
    def __init__(self, node):
        super().__init__(node)
        self.values, self.jobs, self.homes = {}, {}, 0
        self.values.update(each for each in self.recorded() if len(each) == 2)
        self.errors = len(self.recorded()) if self.has("restores_counter") else 0

    async def on_home(self, key):
        self.homes += 1
        if self.after_restart("starts_slowly") and self.homes < 5:
            return Status(503)
        return Status(404) if self.has("loses_route") and self.homes % 2 == 0 else 1

    async def on_read(self, key):
        if self.after_restart(*LOADING) and self.elapsed() < 0.55:
            return LOADING[self.behaviour]
        if self.after_restart("loads_for_5s") and self.elapsed() < 5:
            return None
        if self.has("stays_pending"):
            return "pending"
        loaded_at = 1 if "probe" in key else 2.7
        if self.after_restart("loads_in_stages") and self.elapsed() < loaded_at:
            return None
        return self.values.get(key, Status(410 if key == "gone" or self.has("says_410") else 404))

    async def on_write(self, key, value):
        is_converted = self.has("keeps_numbers") and isinstance(value, str) and "probe" in value
        self.values[key] = 0 if is_converted else value
        self.record(key, self.values[key])

    async def on_book(self, key):
        return Status(409) if self.requests % 2 else 1

    async def on_export(self, key):
        return Status(500) if self.requests % 2 else 1

    async def on_submit(self, key):
        drops = self.has("drops_jobs") and len(self.jobs) % 4 == 1
        if not (drops or (self.after_restart("drops_one_later") and len(self.jobs) == 35)):
            self.record(key)
        self.jobs[key] = time.monotonic()

    async def on_state(self, key):
        return [key] in self.recorded() and time.monotonic() > self.jobs.get(key, 0) + 0.15

    async def on_take(self, key):
        return None if self.requests > 3 or self.has("never_delivers") else self.requests

    async def on_slow(self, key):
        await asyncio.sleep(0.5)
        return Status(200, '{"latency": 0, "code": 7, "state": "paid"}')

    async def on_fail(self, key):
        self.errors += 1
        self.record("error")

    async def on_metrics(self, key):
        return Status(200, f"errors_total {self.errors}\\n")


async def main(node):
    await Site(node).run()
"""
CLIENT = """home() GET "/home"
  read(k) GET "/read/{k}" returns json.value
  write(k, v) PUT "/write/{k}" json { value: v }
  book(v) POST "/book/{v}"
  export() GET "/export"
  submit(v) POST "/submit/{v}"
  state(v) GET "/state/{v}" returns json.value
  slow() GET "/slow" returns json
  trip() POST "/fail"
  dequeue() POST "/take" returns json.value
  visit() flow {
    call home()
    expect true
  }
  job(v) flow {
    call submit(v)
    call state(v) until json.value == true within 500ms
  }
  loop(v) flow {
    call submit(v)
    let done = false
    repeat until done within 500ms {
      let found = call state(v)
      set done = found
      wait 100ms
    }
  }
  store(k, v) flow {
    call write(k, v)
    wait 100ms
    call read(k) until json.value == v within 300ms
  }
  consume_next() flow { call dequeue() until json.value != none within 200ms }"""
OTHERS = """client page over http on port http { get() GET "/home" }
client cell over http on port http {
  read() GET "/read/only" returns json.value
  write(v) PUT "/write/only" json { value: v }
}
client exports over http on port http { export() GET "/export" }
workload register on store { client cell
  rate 20/s
  mix read 90%, write 10% }
workload rivals on store { client api
  clients 20
  keys 1 uniform
  rate 20/s
  mix store 100% }"""
RUN = "run traffic for 2s\n"
CRASH = "run traffic for 5s { at 1s crash n1 for 300ms }\n"
NO_ERRORS = "expect error rate == 0%"
KEYS = "read 50%, write 50%"
NO_LOSS = "expect no acknowledged write is lost\n"
RESTART = "crash n1 for 300ms\n"
NO_INCREASE = 'expect increase of metric "errors_total" of store == 0'
WARM_UP = 'steps "warm up" { run traffic for 20s }\n'
EXPORTS = 'steps "exports" {\n run exports for 1s at 20/s\n expect availability >= 95%\n }'

CASES = {
    # The body, the mix, the behaviour, the verdict, and the names of the excuses.
    "404 for a key": (RUN + NO_ERRORS, KEYS, "", "passed", {"absent key"}),
    "404 within the limit": (RUN + "expect error rate < 90%", KEYS, "", "passed", set()),
    "404 for a fixed URL": (RUN + NO_ERRORS, "home", "loses_route", "failed", set()),
    "404 for a fixed URL of a read": (
        "run page for 2s at 20/s\n" + NO_ERRORS, "home", "loses_route", "failed", set()
    ),
    "404 for the only register": (
        "run register for 3s\n" + NO_ERRORS, "home", "", "passed", {"absent key"}
    ),
    "404 for a fixed URL in a flow": (RUN, "visit", "loses_route", "inconclusive", set()),
    "404 for a call of a fixed URL": (
        "call page.get()\n call page.get()", "home", "loses_route", "failed", set()
    ),
    "404 for a call of a key": (
        'call api.write("a", 1)\n call api.read("a")\n call api.read("b")', "home", "", "passed",
        {"absent key"},
    ),
    "a probe that finds its data": (RUN + RESTART + NO_LOSS, KEYS, "", "passed", set()),
    "a probe that gets none": (
        RUN + RESTART + NO_LOSS, KEYS, "loads_with_none", "passed", {"catch-up"}
    ),
    "a probe that gets 404": (
        RUN + RESTART + NO_LOSS, KEYS, "loads_with_404", "passed", {"catch-up"}
    ),
    "a probe that waits too long": (RUN + RESTART + NO_LOSS, KEYS, "loads_for_5s", "failed", set()),
    "a probe after a wait": (
        RUN + RESTART + "wait 4s\n" + NO_LOSS, KEYS, "loads_for_5s", "passed", {"catch-up"}
    ),
    "final reads that wait after a probe": (
        RUN + RESTART + NO_LOSS, KEYS, "loads_in_stages", "failed", set()
    ),
    "a probe that gets errors": (RUN + RESTART + NO_LOSS, KEYS, "loads_with_503", "passed", set()),
    "a probe whose value is converted": (
        RUN + RESTART + NO_LOSS, KEYS, "keeps_numbers", "passed", set()
    ),
    "a probe after calls": (
        'call api.write("a", 1)\n' + RESTART + NO_LOSS, KEYS, "loads_with_404", "passed",
        {"catch-up"},
    ),
    "conflicts": (RUN + NO_ERRORS, "book", "", "passed", {"declined request"}),
    "refused connections": (
        CRASH + "expect p97 latency < 1s", "home", "", "passed", {"untimed request"}
    ),
    "a short outage": (CRASH + "expect downtime == 0s", "home", "", "failed", set()),
    "an outage within the limit": (CRASH + "expect downtime < 2s", "home", "", "passed", set()),
    "errors while clients reconnect": (
        CRASH + "expect error rate outside faults == 0%", "home", "starts_slowly", "passed",
        set(),
    ),
    "no error after the heal": (
        CRASH + "expect error rate outside faults == 0%", "home", "", "passed", set()
    ),
    "jobs in time": (RUN, "job", "", "passed", set()),
    "a missed `until`": (RUN, "job", "drops_jobs", "failed", set()),
    "a missed `repeat until`": (RUN, "loop", "drops_jobs", "failed", set()),
    "a miss before a fault": (CRASH, "job", "drops_jobs", "failed", set()),
    "a miss after the recovery": (CRASH, "job", "drops_one_later", "inconclusive", set()),
    "a miss under a fault": (
        "run traffic for 5s { at 1s crash n1 for 1s }", "job", "", "passed", {"flow under a fault"}
    ),
    "allowed misses": (
        RUN + 'allow stopped-flows of job "a few"', "job", "drops_jobs", "passed", {"allowed stops"}
    ),
    "misses of another operation": (
        RUN + 'allow stopped-flows of submit "a few"', "job", "drops_jobs", "failed", set()
    ),
    "misses that a limit counts": (
        RUN + "expect availability >= 50%", "job", "drops_jobs", "failed", set()
    ),
    "flows that read a rival's value": ("run rivals for 2s", "home", "", "passed", {"rival flow"}),
    "stuck flows with one key": (
        "run rivals for 2s", "home", "stays_pending", "inconclusive", set()
    ),
    "an empty queue": (RUN, "consume_next", "", "passed", {"nothing to take"}),
    "a queue that never delivers": (RUN, "consume_next", "never_delivers", "inconclusive", set()),
    "a part after a warm-up": (WARM_UP + EXPORTS, "home", "", "failed", set()),
    "a part after a plain run": ("run traffic for 20s\n" + EXPORTS, "home", "", "failed", set()),
    "a part without a run": (
        WARM_UP + 'steps "measure" { expect availability == 100% }', "home", "", "passed", set()
    ),
    "a counter before a restart": (
        "call api.trip()\n restart n1\n wait 1s\n" + NO_INCREASE, "home", "", "failed", set()
    ),
    "a counter at the start of a second run": (
        f"run traffic for 200ms\n {NO_INCREASE}\n"
        f"run traffic for 2s {{ at 100ms call api.trip() }}\n {NO_INCREASE}",
        "home", "", "failed", set(),
    ),
    "a counter that is restored or reset": (
        "call api.trip()\n run traffic for 3s { at 1s crash n1 for 100ms }\n" + NO_INCREASE,
        "home", "restores_counter", "inconclusive", set(),
    ),
    "a counter that stays at zero": (CRASH + NO_INCREASE, "home", "", "passed", set()),
    "a latency in the body": (
        "let r = call api.slow()\n expect r.latency < 100ms", "home", "", "failed", set()
    ),
    "other fields of the body": (
        'let r = call api.slow()\n expect r.code == 7 and r.state == "paid"', "home", "", "passed",
        set(),
    ),
    "a clock that nobody reads": (
        "run traffic for 2s { at 1s jump n1 by 1h for 500ms }", "home", "", "passed", set()
    ),
}  # fmt: skip


def text_of(body, mix, behaviour):
    load = f"clients 20\n rate 20/s\n mix {mix if '%' in mix else f'{mix} 100%'}"
    text = plan("website", CLIENT, load, body, declarations=OTHERS)
    return text.replace("$behaviour", behaviour or "healthy").replace("$expectations", "")


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    return tmp_path_factory.mktemp("excuses")


@pytest.mark.parametrize(
    ("body", "mix", "behaviour", "verdict", "names"), CASES.values(), ids=CASES
)
def test_the_verdict_and_its_excuses(project, body, mix, behaviour, verdict, names):
    summary = run_plan(
        project, text_of(body, mix, behaviour), files={"website.py": SERVICE}
    ).summary

    said = [summary.because, *(each.measured for each in summary.expectations), *summary.caveats]
    used = [*summary.excuses, *(each for found in summary.expectations for each in found.excuses)]
    assert summary.verdict == verdict, said
    assert {each.name for each in used} - {"stress errors"} == names, said


def test_the_lag_of_a_probe_excuses_only_the_checks_that_waited_for_it(project):
    text = text_of(RUN + RESTART + NO_LOSS + RUN + NO_LOSS, KEYS, "loads_with_none")

    first, later = run_plan(project, text, files={"website.py": SERVICE}).summary.expectations

    assert [each.text for each in first.excuses] == [
        "acknowledged data was missing from the probes before the final reads for 0.6 s (6 rounds)"
    ]
    assert (later.result, later.excuses) == ("passed", [])


@pytest.mark.parametrize(
    ("body", "behaviour", "statuses"),
    [
        (RUN + NO_ERRORS, "says_410", "410"),
        (
            'call api.write("a", 1)\n call api.read("a")\n call api.read("gone")\n'
            'call api.read("b")',
            "",
            "404 or 410",
        ),
    ],
    ids=["a measure", "calls"],
)
def test_absent_keys_are_reported_with_their_statuses(project, body, behaviour, statuses):
    text = text_of(body, KEYS, behaviour)

    summary = run_plan(project, text, files={"website.py": SERVICE}).summary

    [used] = [*summary.excuses, *(each for found in summary.expectations for each in found.excuses)]
    assert used.text == f"{used.count} answers with {statuses} counted as absent keys"


def test_a_missed_deadline_is_reported_at_its_line(project):
    text = text_of(RUN, "loop", "drops_jobs")

    [result] = run_plan(project, text, files={"website.py": SERVICE}).summary.expectations

    assert result.text.startswith("repeat until done within 500ms")


def test_an_ambiguous_field_gets_a_remark(project):
    text = text_of("let r = call api.slow()\n expect r.code == 7", "home", "")

    summary = run_plan(project, text, files={"website.py": SERVICE}).summary

    assert any("both the response and its value have `code`" in each for each in summary.remarks)


def test_every_report_prints_the_excuse_with_its_count(tmp_path):
    body = f"stress off\n {RUN}{NO_ERRORS}"
    run_plan(tmp_path, text_of(body, KEYS, ""), files={"website.py": SERVICE})

    done = launch.planc("run", "--on", "sim", "-n", "1", cwd=tmp_path)

    [history] = tmp_path.glob("reports/cell/scenarios/*/history.jsonl")
    line = f"{history.read_text().count('not_found')} answers with 404 counted as absent keys"
    assert done.returncode == 0, done.stdout
    assert line in " ".join(done.stdout.split())
    assert line in (tmp_path / "reports/cell/junit.xml").read_text()
    assert line in (tmp_path / "reports/summary.md").read_text()
    assert any(line in page.read_text() for page in tmp_path.glob("reports/cell/**/*.html"))
