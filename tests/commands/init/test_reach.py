"""The incidents of a recording's plan follow the connections between its services."""

import re
from pathlib import Path

from tests.commands.init.recorded_shop import Shop
from tests.commands.init.test_learning import Person, bearer
from tests.commands.init.test_recorded_plans import InProcess, files_of, project  # noqa: F401

from planc.init.recorded_plan.plan_printer import RecordedPlan
from planc.init.recorded_plan.reach import Reach, reach_of
from planc.init.recorded_plan.replays import replay_recording
from planc.init.recorded_plan.running_stack import Stores
from planc.init.recording.exchanges import Recording
from planc_formats.compose.loader import load_stack

LINKS = [
    ("worker", "mailer"),
    ("worker", "cache"),
    ("api", "cache"),
    ("api", "db"),
    ("web", "api"),
    ("proxy", "web"),
    ("dashboard", "metrics"),
]
OTHERS = ["api", "cache", "worker", "mailer", "proxy", "dashboard", "metrics"]
STORES = Stores(
    has_tables=True,
    sql_servers=["db"],
    links=LINKS,
    listeners=["web", "db", *(each for each in OTHERS if each != "worker")],
)


def test_a_write_reaches_the_servers_behind_its_entry_point_and_their_workers():
    assert reach_of(["web"], OTHERS, STORES) == Reach(
        relays=["api"],
        ends=["cache", "mailer"],
        workers=["worker"],
        unreached=["proxy", "dashboard", "metrics"],
    )


def test_a_worker_on_sqlite_needs_no_connection():
    assert reach_of(["web"], ["worker"], Stores(listeners=["web"])).workers == ["worker"]


def plan_for(missing):
    names = ["db", *OTHERS]
    services = "".join(f"  {name}: {{image: {name}}}\n" for name in names)
    Path("compose.yaml").write_text(
        f"services:\n  web: {{image: web, ports: ['8000:8000']}}\n{services}"
    )
    bearer(person := Person())
    stack = InProcess(Shop())
    replayed = replay_recording(Recording(person.exchanges), stack, stack.save(), {}, print)
    replayed.stores = STORES
    return RecordedPlan(replayed, load_stack(".", ["compose.yaml"]), [], [], missing)


def incidents_of(plan):
    text = files_of(plan).texts["plans/stack.plan"]
    return re.findall(r"(?m)^ +((?:crash|pause|restart|isolate|upgrade) \w+)", text)


def test_each_reached_service_has_its_incidents_and_needs_no_load():
    plan = plan_for({})

    assert incidents_of(plan) == [
        "crash web",
        *("restart worker", "crash worker"),
        *("pause api", "restart api", "crash api"),
        *("pause cache", "restart cache", "isolate cache"),
        *("pause mailer", "restart mailer", "isolate mailer"),
        *("pause db", "restart db", "crash db", "upgrade db"),
    ]
    assert not plan.blind_spot
    assert "did not reach them:\n  proxy\n  dashboard\n  metrics" in "\n".join(plan.summary())


def test_an_engine_without_link_faults_isolates_nothing():
    incidents = incidents_of(plan_for({"partition": "it has no nftables"}))

    assert [each for each in incidents if "cache" in each] == ["pause cache", "restart cache"]
