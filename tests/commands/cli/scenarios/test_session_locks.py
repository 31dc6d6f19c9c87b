"""Locks that belong to a session may expire after a fault, and at no other time."""

import json

import pytest
from tests.support.launch import planc

from planc.pipeline.diff_snapshots import snapshots
from planc.tools.diff import Verdict, compare

SYSTEM = """
import asyncio, json, os, uuid
from pathlib import Path

from planc_runtime.clients.python import Conflict

TIMEOUT = 6


async def main(node):
    bug, now, saved = os.environ["BUG"], asyncio.get_running_loop().time, Path("locks")
    locks = json.loads(saved.read_text()) if saved.exists() and bug != "forgets" else {}
    heard = {session: now() for session, _ in locks.values()}

    def answer(session, verb, lock=None, owner=None):
        expired = {each for each, at in heard.items() if now() > at + TIMEOUT}
        for name in [name for name, (holder, _) in locks.items() if holder in expired]:
            del locks[name]
        for each in expired:
            del heard[each]
        if bug != "ignores heartbeats" or session not in heard:
            heard[session] = now() if verb != "close" else -TIMEOUT
        if verb == "acquire" and lock not in locks:
            locks[lock] = [session, owner]
        elif verb == "release" and locks.get(lock) == [session, owner]:
            del locks[lock]
        else:
            return False
        saved.write_text(json.dumps(locks))
        return True

    async def serve(reader, writer):
        if line := await reader.readline():
            writer.write(json.dumps(answer(*json.loads(line))).encode())
        writer.close()

    await (await asyncio.start_server(serve, node.ip, node.ports["api"])).serve_forever()


class Session:
    def __init__(self, endpoint):
        self.endpoint, self.id = endpoint, uuid.uuid4().hex
        self.heartbeats = asyncio.create_task(self.beat())

    async def beat(self):
        while True:
            await asyncio.sleep(TIMEOUT / 3)
            await asyncio.gather(self.send("beat"), return_exceptions=True)

    async def send(self, *request):
        reader, writer = await asyncio.open_connection(self.endpoint.ip, self.endpoint.port)
        try:
            writer.write(json.dumps([self.id, *request]).encode() + b"\\n")
            if not json.loads(await reader.read()):
                raise Conflict("refused")
        finally:
            writer.close()

    async def acquire(self, lock, owner):
        await self.send("acquire", lock, owner)

    async def release(self, lock, owner):
        await self.send("release", lock, owner)

    async def close(self):
        self.heartbeats.cancel()


class ClosingSession(Session):
    async def close(self):
        await super().close()
        await asyncio.gather(self.send("close"), return_exceptions=True)
"""
PLAN = """
plan "Session locks"

service server {{
  python "locks:main"
  ports  api 8000
  env    BUG = "{bug}"
}}

client locks over python "locks:{client}" on port api {{
  acquire(lock, owner)
  release(lock, owner)
  timeout 1s
  {lease}
}}

cluster store {{
  nodes 1 of server
}}

workload traffic on store {{
  client  locks
  clients 4
  think   200ms
  mix     acquire 75%, release 25%
  keys    10 uniform
}}

scenario "s" {{
  run traffic for 16s {{
    {fault}
  }}
  expect history is mutually-exclusive
}}
"""
PER_SESSION = "lease for 6s per session"
LONG_STALL, SHORT_STALL = "at 2s pause n1 for 8s", "at 2s pause n1 for 1500ms"
CRASH = "at 2s crash n1 for 300ms"
CASES = {
    "undeclared": ("", "Session", "", LONG_STALL, "failed", "per session`"),
    "expiry": ("", "Session", PER_SESSION, LONG_STALL, "passed", "may have expired"),
    "calm": ("", "Session", PER_SESSION, 'at 1s mark "m"', "passed", "second owners"),
    "restart": ("", "Session", PER_SESSION, CRASH, "passed", ""),
    "forgotten": ("forgets", "Session", PER_SESSION, CRASH, "failed", "which c"),
    "early": ("ignores heartbeats", "Session", PER_SESSION, 'at 1s mark "m"', "failed", "which c"),
    "closed": ("", "ClosingSession", PER_SESSION, SHORT_STALL, "inconclusive", "closing it"),
}


@pytest.mark.process
def test_only_an_expiry_is_excused(tmp_path):
    plans = tmp_path / "plans"
    plans.mkdir()
    (tmp_path / "planc.yaml").write_text("backend: sim\n")
    (plans / "locks.py").write_text(SYSTEM)
    for name, (bug, client, lease, fault, _, _) in CASES.items():
        text = PLAN.format(bug=bug, client=client, lease=lease, fault=fault)
        (plans / f"{name}.plan").write_text(text)

    done = planc("run", cwd=tmp_path)

    print(done.stdout, done.stderr)
    for name, (*_, verdict, phrase) in CASES.items():
        [path] = tmp_path.glob(f"reports/{name}/scenarios/*/summary.json")
        assert json.loads(path.read_text())["verdict"] == verdict, name
        assert phrase in path.read_text(), name


@pytest.mark.parametrize(
    ("old", "expected"),
    [
        ("", Verdict.WEAKER),
        ("lease for 9s per session", Verdict.WEAKER),
        ("lease for 6s", Verdict.DIFFERENT),
    ],
)
def test_a_diff_shows_what_a_session_excuses(old, expected, tmp_path):
    for name, lease in (("old", old), ("new", PER_SESSION)):
        (tmp_path / name).mkdir()
        text = PLAN.format(bug="", client="Session", lease=lease, fault=CRASH)
        (tmp_path / name / "p.plan").write_text(text)

    comparison = compare(*snapshots(str(tmp_path / "old"), str(tmp_path / "new")))

    assert [each.verdict for each in comparison.changes] == [expected]
