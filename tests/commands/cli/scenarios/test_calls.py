"""Tests of the calls in a plan: after `ready`, from other hosts, and their effect on verdicts."""

import sys
from pathlib import Path

import pytest
from tests.support.running import ran

STORE = """
import asyncio


async def main(node):
    kept, asked = {}, []

    async def serve(reader, writer):
        peer = writer.get_extra_info("peername")[0]
        while line := await reader.readline():
            word, key, *value = line.decode().split()
            if word == "write" and key != "forgotten" and kept.get("mode") != "deaf":
                kept[key] = value[0]
            elif word == "drop":
                kept.pop(key, None)
            elif word == "turn":
                kept["mode"] = key
            elif word in ("knock", "GET"):
                asked.append(peer)
            said = {"knock": asked.count(peer), "who": peer}.get(word, kept.get(key, "-"))
            if word == "GET":
                await reader.readuntil(b"\\r\\n\\r\\n")
                said = f"HTTP/1.1 200 OK\\r\\ncontent-length: 2\\r\\n\\r\\n{asked.count(peer)}"
            writer.write(f"{said}\\n".encode())

    await (await asyncio.start_server(serve, node.address, 7000)).serve_forever()
"""
HEAD = """plan "Steps"
service store {
  python "store:main"
  ports  line 7000
  # more
}
client kv over tcp on port line {
  read(k)     line "read {k}" returns if reply == "-" then none else reply
  write(k, v) line "write {k} {v}"
  turn(mode)  line "turn {mode}"
  knock()     line "knock -" returns reply
  who()       line "who -" returns reply
}
cluster db { nodes 1 of store }
workload load on db {
  client kv
  rate   50/s
  keys   2 uniform
  mix    read 50%, write 50%
}
"""


def run(project: Path, text: str, more: str = "", on: str = "sim") -> str:
    (project / "plans/store.py").write_text(STORE)
    done = ran(project, HEAD.replace("# more", more) + text, on)
    return " ".join(f"<{each.verdict.value}> {each.because} {each.expectations}" for each in done)


def test_steps_after_ready_are_taken_once_for_each_cluster(project: Path) -> None:
    text = """cluster wrong {
      nodes 1 of store
      after ready {
        wait until call kv.read("a") has value == "never" within 1s
      }
    }
    scenario "fails" { call kv.knock() on wrong }
    scenario "once" {
      cluster pair {
        nodes 2 of store as p
        after ready {
          wait until http GET "{url(node, line)}/" has json == 2 within 1s
          call kv.write("a", node.name)
        }
      }
      expect call kv.knock() on db has value == "2"
      expect call kv.knock() on p2 has value == "1"
      expect call kv.read("a") on p1 has value == "p1"
    }
    """
    said = run(project, text, "after ready { call kv.knock() }")
    assert said.count("<passed>") == 1, said
    assert "small.plan:24: `after ready` of the cluster wrong" in said


def test_a_window_holds_only_what_was_seen_in_it(project: Path) -> None:
    text = """scenario "deaf for a while" {
      run load for 4s {
        at 0s    mark "a"
        at 1s    call kv.turn("deaf")
        at 2s    call kv.turn("well")
        at 2.1s  mark "b"
        at 3.9s  mark "c"
      }
      expect history is not linearizable between "a" and "b"
      expect history is linearizable between "b" and "c"
      expect history is read-your-writes between "b" and "c"
    }
    """
    said = run(project, text)
    assert said.count("<passed>") == 1, said


HOSTS = """scenario "each has its address" {
  call kv.knock() from "alice"
  http GET "{url(db, line)}/" from "alice"
  expect call kv.knock() on n1 from "alice" has value == "3"
  expect http GET "{url(db, line)}/" from "bob" has json == 1
  expect call kv.knock() has value == "1"
}
"""
NODES = """scenario "a node has its own" {
  cluster office { nodes 1 of store as desk }
  expect call kv.who() on db from desk has value == desk.ip
}
"""


def test_a_call_comes_from_a_named_host(project: Path) -> None:
    said = run(project, HOSTS)
    assert said.count("<passed>") == 1, said


@pytest.mark.system
def test_real_calls_come_from_hosts_and_nodes(project: Path) -> None:
    said = run(project, HOSTS + NODES, on="local")
    assert said.count("<passed>") == 2 or "cannot give a caller an address" in said, said


def test_what_a_call_wrote_must_not_be_lost(project: Path) -> None:
    text = """scenario "beside a load" {
      call kv.write("kept", 1)
      run load for 1s
      expect no acknowledged write is lost
    }
    scenario "lost beside a load" {
      call kv.write("forgotten", 1)
      run load for 1s
      expect no acknowledged write is lost
    }
    scenario "alone" {
      call kv.write("a", 1)
      call kv.write("a", 2)
      expect no acknowledged write is lost
    }
    """
    said = run(project, text)
    assert "the final read found forgotten = nothing" in said, said
    assert said.count("<passed>") == 2


def test_a_call_from_a_simulated_node_has_its_address_and_its_links(project: Path) -> None:
    text = """scenario "from a node" {
      cluster pair { nodes 2 of store as p }
      expect call kv.who() on p1 from p2 has value == p2.ip
      partition p1 | p2
      expect call kv.who() on p1 from p2 fails
      expect call kv.who() on p1 has value != p2.ip
    }
    """
    said = run(project, text)
    assert said.startswith("<passed>"), said


@pytest.mark.parametrize(
    ("operation", "call", "verdict"),
    [
        ('add(name) line "join {name}"', 'add("n2")', "passed"),
        ('add(name, value) line "join {name} {value}"', 'add("n2", "here")', "passed"),
        ('delete(name) line "leave {name}"', 'delete("n2")', "passed"),
        ('delete(k) line "drop {k}"', 'delete("a")', "passed"),
        ('delete(k) line "ignore {k}"', 'delete("a")', "failed"),
        ('write(k, v) line "write {k} {v}"', 'write("b", 1)', "inconclusive"),
    ],
)
def test_administrative_commands_are_not_writes(project, operation, call, verdict):
    text = f"""client admin over tcp on port line {{
      {operation}
    }}
    scenario "orders" {{
      call kv.write("a", 1)
      call admin.{call}
      run load for 1s
      expect no acknowledged write is lost
    }}
    """
    said = run(project, text)
    assert said.startswith(f"<{verdict}>"), said


NEVER = 'eventually within 9s call kv.read("a") has value == "never"'


@pytest.mark.parametrize(
    ("head", "body", "left"),
    [
        ("for 2s", f"at 1s {NEVER}", "eventually"),
        ("for 2s", "at 1s { wait 2s\n expect not n1.running }", "expect"),
        ("for 2s", "repeat every 1s { wait 3s\n call kv.knock() }", "call"),
        ("for 2500ms", "repeat every 1s { wait 900ms\n expect n1.running }", None),
        ("for 2s", "at 1s { pause n1\n wait 2s\n resume n1 }", None),
        ("for 2s", "at 1s stays for 1s n1.running", None),
        ("for 2s", "at 1s stays for 60s n1.running", "stays"),
        ("for 2500ms", "repeat every 1s { stays for 900ms n1.running }", None),
    ],
)
def test_a_statement_that_its_block_cuts_off_does_not_pass(project, head, body, left):
    text = f"""scenario "short" {{
      run load {head} {{
        {body}
      }}
      expect n1.running
    }}
    """
    said = run(project, text)
    assert said.startswith("<inconclusive>" if left else "<passed>"), said
    assert not left or f"too soon for `{left}" in said


def test_a_stays_that_ends_with_its_block_is_checked(project):
    text = 'scenario "close" { run load for 2s { at 1010ms stays for 1s n1.running } }'
    (project / "plans/store.py").write_text(STORE)
    [summary] = ran(project, HEAD + text)
    [judged] = summary.expectations
    assert summary.verdict.value == "passed"
    assert judged.measured.endswith("watched for 0.990 s")


def test_a_scenario_that_lacks_a_package_says_how_to_get_it(project, monkeypatch):
    monkeypatch.setitem(sys.modules, "cryptography", None)
    text = HEAD.replace("7000", "7000 tls") + 'scenario "sealed" { call kv.knock() }'
    (project / "plans/store.py").write_text(STORE)
    [summary] = ran(project, text)
    assert (summary.verdict, summary.skip) == ("inconclusive", "unavailable")
    assert summary.because.endswith("pip install 'planc[tls]'")
