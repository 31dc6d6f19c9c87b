"""Each rule of the auditor rejects a small record that contradicts it, and accepts a right one."""

import ast
import gzip
import json
import sys
from pathlib import Path

import pytest

from . import audit, require_no_contradiction
from .__main__ import main

LISTS = (
    "expectations faults exits reasons not_executed not_reached idle_faults remarks statements "
    "parts tags"
)


def operation(f, *args, at, took=0.01, value=None, error=None, outcome=None, **more):
    return {
        "process": 0,
        "f": f,
        "args": args,
        "intended": at,
        "invoked": at,
        "completed": at + took,
        "outcome": outcome or ("fail" if error else "ok"),
        "value": value,
        "error_class": error,
        "workload": "" if f == "final_read" else "load",
        "node": "n2",
        **more,
    }


def event(kind, t, **fields):
    return {"kind": kind, "t": t, **fields}


def fault(kind, start, end, *, name="a fault", line="a.plan:3", met=None):
    own = {"kind": kind, "name": name, "line": line, "start": start, "end": end, "met": met}
    return own | {"targets": ["n1"], "hold": "installed"}


def store(folder, text="expect true", history=(), events=(), plan="", at=10, result=(), **summary):
    """Write a passed run with one result at a.plan:4, whose load began at 0 s."""
    passed = {"line": "a.plan:4", "text": text, "result": "passed", "measured": "", **dict(result)}
    events = [event("workload", 0, phase="start"), *events, event("expectation", at, **passed)]
    summary = {
        **{key: [] for key in LISTS.split()},
        "verdict": "passed",
        "title": "a",
        "line": "a.plan:1",
        "source": "plans/a.plan",
        "params": {},
        "control": None,
        "simulator": None,
        "run": None,
        "nodes": [{"name": f"n{n}", "service": "app", "log": "node.log"} for n in (1, 2, 3)],
        "expectations": [{"run": None, "data": {}} | passed],
        **summary,
    }
    history = [each | {"index": index} for index, each in enumerate(history)]
    for name, lines in (("history", history), ("events", sorted(events, key=lambda e: e["t"]))):
        (folder / f"{name}.jsonl").write_text("".join(f"{json.dumps(each)}\n" for each in lines))
    (folder / "summary.json").write_text(json.dumps(summary))
    (folder / "source.plan").write_text(plan)
    (folder / "node.log").write_text("started\npanic: no memory\n")
    (folder / "metrics").mkdir(exist_ok=True)
    pages = "".join(f"# read at {t} s\nerrors_total {n}\n" for t, n in enumerate((5, 8, 1)))
    (folder / "metrics/n1.txt.gz").write_bytes(gzip.compress(pages.encode()))
    return folder


def excused(name):
    return [{"name": name, "count": 1, "text": "a printed line"}]


def every_second(f, *args, first=0, last=9, **fields):
    return [operation(f, *args, at=at, **fields) for at in range(first, last + 1)]


def status(t, node="n1", role=None, **fields):
    return event("status", t, node=node, role=role, fields=fields)


HALF_ABSENT = every_second("read", "k") + every_second("read", "k", error="not_found")
HALF_BROKEN = every_second("home", last=4) + every_second("home", first=5, error="error")
OUTAGE = [
    *every_second("write", "k", "1", last=1),
    *every_second("write", "k", "1", first=2, last=7, error="timeout"),
    *every_second("write", "k", "1", first=8),
]
TWO_WRITES = [operation("write", "k", "1", at=1), operation("write", "k", "2", at=2)]
AT_FOLLOWER = {"off_route": True, "at_follower": True}
STALE, FRESH = (operation("final_read", "k", at=8 + n, value=n + 1) for n in range(2))
CRASH = [fault("crash", 1.5, 7.5)]
WAITED = {"result": {"data": {"value": 8}}}
IN_RUN = 'scenario "a" {\n  run load {\n    at 2s crash n1\n    eventually within 1s up\n  }\n}'
WORKERS = """service app { ports http 80 }
service job { python "jobs:main" }
cluster apps { nodes 3 of app }
cluster jobs {
  nodes 1 of job
  depends on apps
}"""
SECOND_PART = {
    "history": HALF_BROKEN,
    "events": [event("step", 5, line="a.plan:2"), event("workload", 5, phase="start")],
    "parts": [{"title": "second", "line": "a.plan:2"}],
}
LOST_ANSWER = {"faults": [fault("partition_one_way", 1, 3, name="partition n1 -> clients")]}

# Each case has a record that contradicts its pass, and the changes with which it does not.
CASES = {
    "404 without a printed excuse": (
        {"text": "expect error rate == 0%", "history": HALF_ABSENT},
        {"result": {"excuses": excused("absent key")}},
    ),
    "404 with another excuse": (
        {"text": "expect error rate < 1%", "history": HALF_ABSENT}
        | {"result": {"excuses": excused("catch-up")}},
        {"text": "expect error rate <= 50%"},
    ),
    "404 for a request that names nothing": (
        {"text": "expect availability > 9%", "history": every_second("home", error="not_found")}
        | {"result": {"excuses": excused("absent key")}},
        {"history": HALF_ABSENT},
    ),
    "404 for an acknowledged key": (
        {"text": "expect error rate == 0%", "result": {"excuses": excused("absent key")}}
        | {"history": [*TWO_WRITES, *every_second("read", "k", first=4, error="not_found")]}
        | {"nodes": [{"name": "n1", "service": "app", "log": "node.log"}]},
        {"history": [*TWO_WRITES, *every_second("read", "other", error="not_found")]},
    ),
    "a second login": (
        {"text": "expect error rate == 0%"}
        | {"history": every_second("home", extra={"rejected_session": True})},
        {"history": every_second("home")},
    ),
    "a short outage": (
        {"text": "expect downtime == 0s"}
        | {"history": [operation("home", at=at, error="error") for at in (1.0, 1.2)]},
        {"text": "expect downtime < 1s"},
    ),
    "a part with the load of an earlier part": (
        {"text": "expect availability >= 50%", "result": {"part": "second"}} | SECOND_PART,
        {"result": {}},
    ),
    "errors in a window": (
        {"text": "expect availability during faults > 10%", "history": OUTAGE, "faults": CRASH},
        {"text": "expect availability outside faults == 100%"},
    ),
    "errors more than a second after a fault": (
        {"text": "expect availability outside faults == 100%", "history": OUTAGE}
        | {"faults": [fault("crash", 1.5, 5.5)]},
        {"faults": [fault("crash", 1.5, 6.5)]},
    ),
    "latency above a constant": (
        {"text": "expect p90 latency < soon", "history": every_second("home", took=0.3)}
        | {"plan": "let soon = 200ms"},
        {"plan": "let soon = 1s"},
    ),
    "low throughput": (
        {"text": "expect throughput >= 1/s", "history": HALF_BROKEN},
        {"text": "expect throughput >= 0.5/s"},
    ),
    "slow recovery": (
        {"text": "expect recovery after each fault < 4s", "history": OUTAGE, "faults": CRASH},
        {"text": "expect recovery after each fault < 7s"},
    ),
    "a counter that a restart has reset": (
        {"text": 'expect increase of metric "errors_total" of n1 <= 3'},
        {"text": 'expect increase of metric "errors_total" of n1 <= 4'},
    ),
    "a majority that did not serve": (
        {"text": "always majority_serves(store, 4s)", "history": OUTAGE, "faults": CRASH},
        {"text": "always majority_serves(store, 7s)"},
    ),
    "a stale final read of the next line": (
        {"text": "expect history is linearizable", "history": [*TWO_WRITES, STALE], "at": 5},
        {"events": [event("workload", 6, phase="start")]},
    ),
    "a stale read at a node that the client avoids": (
        {"text": "expect no acknowledged write is lost"}
        | {"history": [*TWO_WRITES, FRESH, STALE | {"extra": AT_FOLLOWER}]},
        {"text": "expect history is linearizable"},
    ),
    "a missing element with padding": (
        {"text": "expect history is set-total"}
        | {"history": [operation("add", "1.x", at=1), operation("final_read", at=2, value=[])]},
        {"history": [operation("add", "1.x", at=1), operation("final_read", at=2, value=["1.xx"])]},
    ),
    "a read of a failed write": (
        {"text": "expect history is linearizable"}
        | {"history": [operation("write", "k", "1", at=1, error="denied"), STALE]},
        {
            "history": [
                operation("write", "k", "1", at=1, error="timeout", outcome="unknown"),
                STALE,
            ]
        },
    ),
    "final reads that caught up": (
        {"text": "expect no acknowledged write is lost", "history": [*TWO_WRITES, STALE, FRESH]},
        {"result": {"excuses": excused("catch-up")}},
    ),
    "final reads that did not catch up": (
        {"text": "expect no acknowledged write is lost", "history": [*TWO_WRITES, STALE]}
        | {"result": {"excuses": excused("catch-up")}},
        {"history": [*TWO_WRITES, FRESH]},
    ),
    "a status that came too late": (
        {"text": "eventually within 2s n1.status.open == true"}
        | WAITED
        | {"events": [status(0, open=False), status(9, open=True)]},
        {"text": "eventually within 9s n1.status.open == true"},
    ),
    "a leader that came too late": (
        {"text": "eventually within 2s count(leaders(store)) == 1"}
        | WAITED
        | {"events": [status(0), status(9, role="leader")]},
        {"text": "eventually within 9s count(leaders(store)) == 1"},
    ),
    "two leaders in a term": (
        {"text": "always count(leaders(store) by term) <= 1"}
        | {"events": [status(1, "n1", "leader", term=1), status(2, "n2", "leader", term=1)]},
        {"events": [status(1, "n1", "leader", term=1), status(2, "n2", "leader", term=2)]},
    ),
    "a forbidden line in a log": (
        {"text": 'expect no log line matches "panic|RACE"'},
        {"text": 'expect no log line matches "RACE"'},
    ),
    "a check before its fault": ({"plan": IN_RUN, "faults": CRASH, "at": 1}, {"at": 2}),
    "a check without a result": (
        {"plan": 'scenario "a" {\n\n', "statements": [{"line": "a.plan:3", "text": "expect a"}]},
        {"plan": 'scenario "a" {\n  when b {\n'},
    ),
    "a fault without an effect": (
        {"faults": [fault("partition", 1, 2, met=0)]},
        {"idle_faults": [{"line": "a.plan:3"}]},
    ),
    "an exit without a cause": (
        {"exits": [{"node": "n1", "cause": ""}]},
        {"exits": [{"node": "n1", "cause": "mortal"}]},
    ),
    "workers that did not start": ({"plan": WORKERS}, {"remarks": ["`jobs` did not start"]}),
    "a request that never arrived": (
        LOST_ANSWER | {"history": [operation("pay", at=2, error="unreachable")]},
        {"history": [operation("pay", at=2, error="timeout", outcome="unknown")]},
    ),
    "a flow that missed its deadline": (
        {"history": [operation("job", at=2, error="missed_deadline", extra={"kind": "flow"})]}
        | {"excuses": excused("flow under a fault")},
        {"faults": CRASH},
    ),
    "an operation that did not recover": (
        {"history": [operation("home", at=0), *every_second("home", last=40, error="error")]}
        | {"faults": CRASH},
        {"excuses": excused("never healed")},
    ),
}


@pytest.mark.parametrize(("wrong", "repair"), CASES.values(), ids=CASES)
def test_a_rule_rejects_only_the_contradicted_pass(wrong, repair, tmp_path):
    with pytest.raises(AssertionError, match="a pass contradicts its record"):
        require_no_contradiction(store(tmp_path, **wrong))

    found = audit(store(tmp_path, **(wrong | repair)))

    assert found.contradicted == []
    assert len(found.not_audited) == ("text" not in wrong)


def test_any_condition_must_come_true_within_its_bound(tmp_path):
    assert audit(store(tmp_path, "eventually within 2s a == b", **WAITED)).contradicted
    assert audit(store(tmp_path, "eventually within 9s a == b", **WAITED)).not_audited


@pytest.mark.parametrize(
    "text",
    [
        "expect error rate == 0% or availability > 10%",
        "expect 1 - error rate > 10%",
        "expect availability > 10% * availability before 1s",
        "expect availability in 10%..100%",
        "expect availability on n1 > 99%",
        "expect all(r.code == 200 for r in load.requests)",
    ],
)
def test_a_measure_in_an_expression_is_listed_as_not_audited(text, tmp_path):
    found = audit(store(tmp_path, text, HALF_BROKEN))

    assert [each.text for each in found.not_audited] == [text]


def test_the_command_lists_what_it_cannot_audit_and_fails_for_a_contradiction(tmp_path, capsys):
    assert main([str(tmp_path)]) == 2
    assert main([str(store(tmp_path, "expect a == b"))]) == 0
    assert "not audited: a.plan:4  expect a == b" in capsys.readouterr().out
    assert main([str(store(tmp_path, "expect error rate == 0%", HALF_BROKEN))]) == 1
    assert "1 passes contradicted" in capsys.readouterr().out


def test_the_auditor_imports_only_itself_and_the_standard_library():
    imported = set()
    for path in Path(__file__).parent.glob("*.py"):
        if not path.name.startswith("test_"):
            for node in ast.walk(ast.parse(path.read_text())):
                if isinstance(node, ast.Import):
                    imported.update(each.name for each in node.names)
                elif isinstance(node, ast.ImportFrom) and node.level != 1:
                    imported.add("." * node.level + (node.module or ""))

    allowed = sys.stdlib_module_names - {"importlib", "runpy", "subprocess"}
    assert "json" in imported
    assert {each for each in imported if each.partition(".")[0] not in allowed} == set()
