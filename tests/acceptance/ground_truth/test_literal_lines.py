"""Short outages, rejected sessions and forgotten keys count, and missing evidence is no pass."""

import pytest

from .families.plans import plan
from .runner import run_plan

pytestmark = pytest.mark.process

SERVICE = """
import asyncio
import time

from reference import Service, Status


class Site(Service):
    def __init__(self, node):
        super().__init__(node)
        self.values = {} if self.has("forgets") else dict(self.recorded())
        self.written, self.busy, self.homes, self.logins = {}, 0, 0, []

    def is_down(self, *behaviours):
        return self.has(*behaviours) and self.elapsed() > 1 and self.elapsed() % 1 < 0.2

    async def on_login(self, key):
        self.logins.append(time.monotonic())
        lifetime = ', "expires_in": 2' if self.has("states_expiry") else ""
        return Status(200, '{"value": "token"' + lifetime + "}")

    async def on_home(self, key):
        self.homes += 1
        is_expired = self.has("states_expiry") and time.monotonic() > self.logins[-1] + 2
        if is_expired or self.has("rejects_all") or (self.has("rejects") and self.homes % 90 == 0):
            return Status(401)
        if self.is_down("swallows"):
            await asyncio.sleep(60)
        return Status(500) if self.is_down("flaps") else 1

    async def on_race(self, key):
        self.busy += 1
        await asyncio.sleep(0.004)
        is_shared, self.busy = self.busy > 1, self.busy - 1
        return Status(500) if is_shared and self.has("races") else 1

    async def on_read(self, key):
        age = time.monotonic() - self.written.get(key, -60)
        is_hidden = (self.has("lags") and age < 0.5) or (self.has("evicts") and self.elapsed() > 3)
        return Status(404) if is_hidden else self.values.get(key, Status(404))

    async def on_write(self, key, value):
        if self.is_down("refuses_writes"):
            return Status(500)
        self.written.setdefault(key, time.monotonic())
        self.values[key] = value
        self.record(key, value)

    async def on_delete(self, key):
        self.values.pop(key, None)

    async def on_clear(self, key):
        self.values.clear()


async def main(node):
    await Site(node).run()
"""
CLIENT = """home() GET "/home"
  race(v) POST "/race/{v}"
  read(k) GET "/read/{k}" returns json.value
  write(k, v) PUT "/write/{k}" json { value: v }
  delete(k) POST "/delete/{k}"
  clear() POST "/clear"
  visit() flow { call home() }
  look(key k) flow {
    call read(k)
    expect true
  }
  """
DOOR = 'client door over http on port http { enter() POST "/login" returns json.value }'
RUN = "run traffic for 4s\n"
CRASH = "run traffic for 3s { at 1s crash n1 for 300ms }\n"
NO_DOWNTIME, NO_ERRORS = "expect downtime == 0s", "expect error rate == 0%"
KEYS = "read 50%, write 50%"
LOGIN, SHARED_LOGIN = "auth call door.enter()", "auth once call door.enter()"


def summary_of(project, body, mix, behaviour, *, settings="", nodes=1):
    load = f"clients 4\n rate 40/s\n keys 5 uniform\n mix {mix if '%' in mix else f'{mix} 100%'}"
    text = plan("website", CLIENT + settings, load, body, declarations=DOOR, nodes=nodes)
    text = text.replace("$behaviour", behaviour or "healthy").replace("$expectations", "")
    return run_plan(project, text, files={"website.py": SERVICE}).summary


def check(summary, verdict):
    assert summary.verdict == verdict, [
        summary.because,
        *(e.measured for e in summary.expectations),
    ]


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    return tmp_path_factory.mktemp("literal")


OUTAGES = {
    "none": (RUN + NO_DOWNTIME, "home", "", 1, "passed"),
    "errors": (RUN + NO_DOWNTIME, "home", "flaps", 1, "failed"),
    "errors at every node": (RUN + NO_DOWNTIME, "home", "flaps", 3, "failed"),
    "timeouts": (RUN + NO_DOWNTIME, "home", "swallows", 1, "failed"),
    "only writes": (RUN + NO_DOWNTIME, KEYS, "refuses_writes", 1, "failed"),
    "a share": (RUN + "expect availability over time >= 99%", "home", "flaps", 1, "failed"),
    "within the limit": (RUN + "expect downtime < 1s", "home", "flaps", 1, "passed"),
    "before a crash": (CRASH + "expect downtime before faults == 0s", "race", "", 1, "passed"),
    "outside a crash": (CRASH + "expect downtime outside faults == 0s", "race", "", 1, "passed"),
    "other nodes serve": (CRASH + NO_DOWNTIME, "race", "", 3, "passed"),
}  # fmt: skip


@pytest.mark.parametrize(
    ("body", "mix", "behaviour", "nodes", "verdict"), OUTAGES.values(), ids=OUTAGES
)
def test_every_outage_counts(project, body, mix, behaviour, nodes, verdict):
    check(summary_of(project, body, mix, behaviour, nodes=nodes), verdict)


SESSIONS = {
    "none": ("", NO_ERRORS, "home", "", "passed"),
    "errors": ("", NO_ERRORS, "home", "rejects", "failed"),
    "availability": ("", "expect availability == 100%", "home", "rejects", "failed"),
    "downtime": ("", NO_DOWNTIME, "home", "rejects", "failed"),
    "in a flow": ("", NO_ERRORS, "visit", "rejects", "failed"),
    "latency": ("", "expect max latency < 2s", "home", "rejects", "passed"),
    "accepted": ("ok on 401", NO_ERRORS, "home", "rejects", "passed"),
    "lasting": ("ok on 401", NO_ERRORS, "home", "rejects_all", "failed"),
    "a stated expiry": ("", NO_ERRORS, "home", "states_expiry", "passed"),
}


@pytest.mark.parametrize("login", [LOGIN, SHARED_LOGIN])
@pytest.mark.parametrize(
    ("setting", "line", "mix", "behaviour", "verdict"), SESSIONS.values(), ids=SESSIONS
)
def test_a_rejected_session_counts(project, login, setting, line, mix, behaviour, verdict):
    summary = summary_of(project, RUN + line, mix, behaviour, settings=f"{login}\n {setting}")

    check(summary, verdict)


AFTER_HEAL = CRASH + "expect error rate after heal == 0%"
CLEARED = "run traffic for 6s { at 3s STEP }\n" + NO_ERRORS
ABSENCES = {
    "kept in a crash": (AFTER_HEAL, KEYS, "", "", "passed"),
    "forgotten in a crash": (AFTER_HEAL, KEYS, "forgets", "", "failed"),
    "declared": (AFTER_HEAL, KEYS, "forgets", "absent on 404", "passed"),
    "in an earlier run": (
        f"{RUN}{NO_ERRORS}\n restart n1\n wait 1s\n{RUN}{NO_ERRORS}", KEYS, "forgets", "", "failed"
    ),
    "evicted": (RUN + NO_ERRORS, KEYS, "evicts", "", "failed"),
    "read by a flow": (RUN + NO_ERRORS, "look 50%, write 50%", "evicts", "", "failed"),
    "a flow stops": (RUN, "look 50%, write 50%", "evicts", "", "inconclusive"),
    "late": (RUN + NO_ERRORS, KEYS, "lags", "", "passed"),
    "deleted": (RUN + RUN + NO_ERRORS, "read 80%, write 10%, delete 10%", "", "", "passed"),
    "cleared by a call": (CLEARED.replace("STEP", "call api.clear()"), KEYS, "", "", "passed"),
    "cleared by a request": (
        CLEARED.replace("STEP", 'http POST "{url(n1, http)}/clear"'), KEYS, "", "", "passed"
    ),
}  # fmt: skip


@pytest.mark.parametrize(
    ("body", "mix", "behaviour", "setting", "verdict"), ABSENCES.values(), ids=ABSENCES
)
def test_an_acknowledged_key_is_not_absent(project, body, mix, behaviour, setting, verdict):
    check(summary_of(project, body, mix, behaviour, settings=setting), verdict)


@pytest.mark.parametrize(("seconds", "verdict"), [(8, "passed"), (15, "failed")])
def test_replicas_get_time_to_catch_up(project, seconds, verdict):
    body = f"run traffic for {seconds}s\n{NO_ERRORS}"

    check(summary_of(project, body, "read 95%, write 5%", "evicts", nodes=2), verdict)


@pytest.mark.parametrize(("behaviour", "verdict"), [("", "passed"), ("races", "failed")])
@pytest.mark.parametrize(
    "steps",
    [
        "run traffic for 6s { at 3s crash n1 for 300ms }",
        "crash n1 for 300ms\n run traffic for 8s",
    ],
    ids=["before it", "after it"],
)
def test_a_crash_hides_no_errors_of_two_requests(project, steps, behaviour, verdict):
    body = f"{steps}\n expect error rate outside faults == 0%"

    check(summary_of(project, body, "race", behaviour), verdict)


@pytest.mark.parametrize(
    ("fault", "is_said"), [("slow links of n1 by 3s", True), ("slow links of n1 by 5ms", False)]
)
def test_a_property_says_that_nothing_succeeded_in_a_fault(project, fault, is_said):
    body = f"run traffic for 5s {{ at 1s {fault} for 2s }}\n expect history is linearizable"

    summary = summary_of(project, body, KEYS, "")

    check(summary, "passed")
    assert any("no request succeeded during" in each for each in summary.remarks) == is_said
