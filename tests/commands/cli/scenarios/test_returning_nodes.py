"""A node is back when it is ready, for each turn of a fault and for `within`."""

import itertools
import json
from pathlib import Path
from textwrap import indent

import pytest

pytestmark = pytest.mark.process

SERVER = '''
import asyncio
import os


async def main(node):
    """Take `startup` seconds to restart. With `quorum`, get ready only beside a running peer."""
    started = node.data / "started"
    is_restart = started.exists()
    with started.open("w") as file:
        os.fsync(file.fileno())
    if is_restart and node.params["startup"] < 0:
        raise SystemExit(3)
    await asyncio.start_server(lambda _, writer: writer.close(), node.ip, node.ports["peer"])
    await asyncio.sleep(node.params["startup"] if is_restart else 0)
    others = [each for each in node.peers if each.ip != node.ip]
    while node.params["quorum"] and not any([await is_running(each) for each in others]):
        await asyncio.sleep(0.05)
    requests = asyncio.Queue()

    async def serve(reader, writer):
        if line := await reader.readline():
            with (node.data / "log").open("wb") as file:
                os.fsync(file.fileno())
            writer.write(b"ok\\n")
            requests.put_nowait(line)
        writer.close()

    await asyncio.start_server(serve, node.ip, node.ports["http"])
    while await requests.get() != b"exit\\n":
        pass
    raise SystemExit(1)


async def is_running(peer):
    try:
        _, writer = await asyncio.open_connection(peer.ip, peer.ports["peer"])
    except OSError:
        return False
    writer.close()
    return True
'''
HEAD = """plan "Returns"
service member {
  python "server:main"
  ports  http 8000, peer 7000
  param  startup = 0.6
  param  quorum = false
  ready  tcp on http within 6s
}
client text over tcp on port http {
  say(word) line "{word}" returns reply
}
cluster store {
  nodes 3 of member
}
"""
TWO_ARE_READY = "ready(n1) and ready(n2) or ready(n3) and (ready(n1) or ready(n2))"
TURNS = [
    "restart store one by one",
    "restart each of store every 100ms",
    "restart store one by one for 100ms",
    "crash store one by one for 100ms",
    "stop each of store for 100ms every 200ms",
    "lose unsynced writes of store one by one for 100ms",
]
STARTS = [
    ("", "restart n1"),
    ("", "restart store"),
    ("", "restart n1, n2 one by one"),
    ("", "crash n1 for 100ms"),
    ("", "stop n1\nstart n1"),
    ("", "crash n1\nheal"),
    ("", "lose unsynced writes of n1 for 100ms"),
    ("", "together {\nrestart n1\nrestart n2\n}"),
    ("", "within 9s { restart n1 }"),
    ("stop n1", "start n1"),
    ("crash n1", "heal n1"),
    ("stop store", "start store one by one"),
]
"""Lines before a block, and lines in it that start n1."""
PLACES = ["{}", "for n in [n1] together {{\n{}\n}}", "over 5s {{\nat 100ms {{\n{}\n}}\n}}"]
QUORUM = "cluster store { set quorum = true }\nstop store\n"


@pytest.fixture
def results(project, planc):
    """Run one scenario for each body, and return their summaries by body."""

    def run(bodies, *options, head=HEAD):
        Path("plans/server.py").write_text(SERVER)
        scenarios = (
            f'scenario "case {n}" {{\n{indent(body, "  ")}\n}}\n' for n, body in enumerate(bodies)
        )
        Path("plans/small.plan").write_text(head + "".join(scenarios))
        done = planc("run", "-n", "1", *options)
        assert Path("reports/small/summary.json").exists(), done.out + done.err
        found = json.loads(Path("reports/small/summary.json").read_text())["scenarios"]
        return dict(zip(bodies, found, strict=True))

    return run


def failures(summaries):
    return {
        body: each["because"] for body, each in summaries.items() if each["verdict"] != "passed"
    }


def in_turns(fault):
    return f"over 3s {{\nat 100ms {fault}\nalways {TWO_ARE_READY}\n}}"


def with_deadline(seconds, place, before, lines):
    block = place.format(f"within {seconds} {{\n{lines}\n}}\nexpect ready(n1)")
    return f"{before}\n{block}"


def test_a_turn_begins_when_the_last_node_is_ready(results):
    alone = [f"always {TWO_ARE_READY}\n{each}\nexpect ready(n3)" for each in TURNS]
    starts = (
        "stop store\nover 3s {\nat 0s start store one by one\nat 300ms expect not n2.running\n}"
    )
    at_once = in_turns("restart store")
    assert list(failures(results([*map(in_turns, TURNS), *alone, starts, at_once]))) == [at_once]


def test_a_deadline_holds_for_each_node_that_its_block_starts(results):
    cases = [(place, *start) for start, place in zip(STARTS, itertools.cycle(PLACES))]
    # On a timeline, these faults start their node only after their line has ended.
    cases += [(PLACES[2], "", each) for each in ("restart n1", "crash n1 for 100ms")]
    late = [with_deadline("500ms", *each) for each in cases]
    in_time = [with_deadline("3s", *each) for each in cases[::2]]
    summaries = results([*late, *in_time])
    assert list(failures(summaries)) == late
    for each in late:
        assert summaries[each]["verdict"] == "failed"
        assert "the block did not end within 0.5 s" in summaries[each]["because"]
    assert "n1 was not ready" in summaries[late[0]]["because"]


def test_a_deadline_holds_for_a_start_without_a_line(results):
    arm, write = 'crash n1 before it syncs "log" for 100ms', 'expect call text.say("a") on n1 fails'
    exits = 'call text.say("exit") on n1\nwait 10ms'
    cases = [
        (PLACES[0], "", f"{arm}\n{write}"),
        (PLACES[0], arm, write),
        (PLACES[0], arm, f"{write}\nwait 200ms"),
        (PLACES[2], "", f"{arm}\n{write}"),
        (PLACES[0], "mortal", exits),
        (PLACES[0], "mortal", f"{exits}\nwait 200ms"),
    ]
    beside = [(PLACES[2], arm, write), (PLACES[2], "mortal", exits)]
    verdicts = {with_deadline("500ms", *each): "failed" for each in cases}
    verdicts |= {with_deadline("500ms", *each): "inconclusive" for each in beside}
    late = list(verdicts)
    verdicts |= {with_deadline("3s", *each): "passed" for each in (*cases, *beside)}
    verdicts[f"mortal\n{exits}\nwithin 50ms {{ wait 10ms }}\nexpect n3.running"] = "passed"
    summaries = results(list(verdicts), head=HEAD.replace("  ready", "  restart always\n  ready"))
    assert {body: each["verdict"] for body, each in summaries.items()} == verdicts
    for each in late:
        assert "within 0.5 s: n1 was not ready" in summaries[each]["because"]


def test_a_deadline_leaves_other_nodes_alone(results):
    bodies = [
        "restart n2\nwithin 100ms { wait 50ms }",
        "over 2s {\nat 0s within 300ms { wait 200ms }\nat 100ms restart n2\n}",
        "over 3s { at 0s within 300ms { crash n2 for 1s } }",
        "within 300ms {\nrestart n1\ncrash n1\n}",
        "within 1s {\nrestart n1\nwait 990ms\n}",
    ]
    assert failures(results([f"{each}\nexpect n3.running" for each in bodies])) == {}


def test_a_node_that_needs_its_peers_does_not_block_their_start(results):
    lines = ("start n1\nstart n2\nstart n3", "start store one by one", "for n in store { start n }")
    bodies = [f"{QUORUM}within 3s {{\n{each}\n}}\nexpect ready(n1)" for each in lines]
    bodies.append(f"{QUORUM}start store one by one\nexpect ready(n1) and ready(n3)")
    bodies.append(f"{QUORUM}over 3s {{ at 0s start store one by one }}\nexpect ready(n1)")
    alone = f"{QUORUM}within 3s {{ start n1 }}\nexpect ready(n1)"
    summaries = results([*bodies, alone])
    assert list(failures(summaries)) == [alone]
    assert "if n1 needs n2, n3, start them in the same block" in json.dumps(summaries[alone])


def test_a_node_that_does_not_come_back_is_reported(results):
    stuck, exits = "cluster store { set startup = 99 }", "cluster store { set startup = -1 }"
    cases = {
        f"{stuck}\nrestart store one by one": ("failed", "n1 was not ready within 6 s"),
        f"{exits}\nwithin 5s {{ restart n1 }}": ("failed", "n1"),
        "over 2s {\nat 0s within 1s { restart n1 }\nat 300ms crash n1\n}": (
            "inconclusive",
            "`crash n1` has interrupted the start",
        ),
    }
    summaries = results([f"{each}\nexpect n3.running" for each in cases])
    for (verdict, reason), summary in zip(cases.values(), summaries.values(), strict=True):
        assert summary["verdict"] == verdict
        assert reason in summary["because"]


@pytest.mark.realtime
def test_real_processes_take_turns_and_meet_deadlines(results):
    slow = "cluster store { set startup = 5 }\nwithin 1s { restart n1 }\nexpect n3.running"
    turns = f"always {TWO_ARE_READY}\nwithin 60s {{ restart n1, n2 one by one }}\nexpect ready(n2)"
    assert list(failures(results([slow, turns], "--on", "local"))) == [slow]
