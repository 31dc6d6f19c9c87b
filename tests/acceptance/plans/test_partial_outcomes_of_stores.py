"""Stores that are known to be crash-safe lose no acknowledged write under any partial outcome.

A failure here is a fault of the disk model, until the source of the store shows otherwise.
"""

import json
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from tests.benchmarks.real_bugs.installation import install
from tests.benchmarks.real_bugs.manifest import PAIRS, load_pairs

from planc_vocabulary.disk_outcomes import OUTCOMES
from planc_vocabulary.faults import FAULTS

pytestmark = pytest.mark.system

SQLITE = """
import sqlite3, sys, threading
from server import serve

db, lock = sqlite3.connect("db", isolation_level=None, check_same_thread=False), threading.Lock()
db.executescript(f'''pragma synchronous = EXTRA; pragma journal_mode = {sys.argv[2]};
    pragma wal_autocheckpoint = 8; create table if not exists kv (k primary key, v)''')
assert db.execute("pragma integrity_check").fetchall() == [("ok",)]

def first(query, *values):
    with lock:
        return (db.execute(query, values).fetchall() or [[None]])[0][0]

serve(
    read=lambda k, _: first("select v from kv where k = ?", k),
    write=lambda k, v: first("replace into kv values (?, ?)", k, v) or "",
)
"""
OVER_HTTP = """
service store {
  command "COMMAND"
  ports http 8000
  ready tcp on http within 60s
}
client registers over http on port http {
  read(k) GET "/read?k={k}" returns text
  write(k, v) PUT "/write?k={k}" body "{v}"
  unknown on timeout, connection lost, 5xx
}
cluster db {
  nodes 1 of store
}
"""
POSTGRES = """
use "planc/postgres"
client maintenance over sql "psycopg" on port sql {
  connect host node.ip, port node.port, user node.user, dbname node.database
  checkpoint() query "checkpoint"
}
cluster db {
  nodes 1 of postgres
}
"""
# With so many keys, a later write rarely hides the loss of an earlier one.
WRITES = """
workload writes on db {
  client registers
  clients 1
  mix write 100%
  keys 500 uniform
  values size 1KiB..9KiB
  operations 6
}
"""
WRITING = "run writes {\nFAULT\n}"
CHECKPOINT = """together {
  FAULT
  expect call maintenance.checkpoint() on db has outcome != ""  # Any outcome is right.
}"""
EVERY_OUTCOME = [(kind, each) for kind in OUTCOMES for each in OUTCOMES[kind]]
Place = tuple[str, str, int]
"""The block around a fault, and the file and the occurrence of its step."""
EVERY_SYNC: list[Place] = [(WRITING, "*", occurrence) for occurrence in range(1, 6)]
"""SQLite's commit with a rollback journal has five syncs."""


def faults(kind: str, outcome: str, places: list[Place]) -> list[str]:
    fault = FAULTS[kind].render(
        lambda slot: {"nodes": "n1", "outcome": f'"{outcome}"'}.get(slot, "")
    )
    verb, ready = "writes" if kind == "fill_disk" else "syncs", "wait until ready(n1) within 60s"
    lines = []
    for cause, file, occurrence in places:
        step = f'before it {verb} "{file}" occurrence {occurrence}'
        lines.append(cause.replace("FAULT", f"{fault} {step} for 100ms"))
        if kind != "lose_unsynced":
            # Only a power cut shows what an error has kept from the disk.
            lines += ['lose unsynced writes of n1 with "random"', "start n1"]
        lines += [ready, "run writes"]
    return lines


def scenario(title: str, steps: list[str]) -> str:
    lines = ["timeout 10min", "run writes", *steps, "expect no acknowledged write is lost"]
    return f'scenario "{title}" {{\n' + "\n".join(lines) + "\n}\n"


def verdicts(folder: Path, system: str, scenarios: list[str]) -> tuple[list[str], str]:
    (folder / "plans").mkdir()
    (folder / "plans/store.plan").write_text(f'plan "Store"\n{system}{WRITES}{"".join(scenarios)}')
    command = [
        sys.executable,
        "-m",
        "planc",
        "run",
        "--on",
        "local",
        "--no-coverage",
        "--seed",
        "1",
    ]
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=1200)
    found = [json.loads(each.read_text()) for each in folder.glob("**/scenarios/*/summary.json")]
    if found and all(each["skip"] for each in found):
        pytest.skip(found[0]["because"])
    return [each["verdict"] for each in found], done.stdout + done.stderr


def assert_loses_nothing(folder: Path, system: str, places: list[Place]) -> None:
    scenarios = [scenario(" ".join(each), faults(*each, places)) for each in EVERY_OUTCOME]
    found, output = verdicts(folder, system, scenarios)
    assert found == ["passed"] * len(scenarios), output


def sqlite(folder: Path, journal: str) -> str:
    shutil.copy(PAIRS.parent / "servers/server.py", folder)
    (folder / "app.py").write_text(SQLITE)
    command = f"{sys.executable} -S {folder}/app.py {{node.ip}}:{{port.http}} {journal}"
    return OVER_HTTP.replace("COMMAND", command)


def test_sqlite_in_the_middle_of_a_commit(tmp_path: Path) -> None:
    steps = [line for each in EVERY_OUTCOME for line in faults(*each, [(WRITING, "db", 1)])]
    found, output = verdicts(tmp_path, sqlite(tmp_path, "delete"), [scenario("all", steps)])
    assert found == ["passed"], output


@pytest.mark.nightly
@pytest.mark.parametrize("journal", ["delete", "wal"])
def test_sqlite_at_every_sync(tmp_path: Path, journal: str) -> None:
    assert_loses_nothing(tmp_path, sqlite(tmp_path, journal), EVERY_SYNC)


@pytest.mark.nightly
def test_sqlite_without_a_journal_fails_only_if_a_write_is_torn(tmp_path: Path) -> None:
    scenarios = [
        scenario(e, faults("lose_unsynced", e, EVERY_SYNC)) for e in ("no names", "torn write")
    ]
    found, output = verdicts(tmp_path, sqlite(tmp_path, "off"), scenarios)
    assert sorted(found) == ["failed", "passed"], output


@pytest.mark.nightly
def test_postgres(tmp_path: Path) -> None:
    commits = [(WRITING, "pg/pg_wal/*", occurrence) for occurrence in (1, 2, 3)]
    checkpoints = [(CHECKPOINT, "pg/base/*/*", 1), (CHECKPOINT, "pg_control", 1)]
    assert_loses_nothing(tmp_path, POSTGRES, commits + checkpoints)


@pytest.mark.nightly
@pytest.mark.skipif(not shutil.which("go"), reason="Go is not installed")
def test_bbolt(tmp_path: Path) -> None:
    [pair] = [each for each in load_pairs() if each.name == "bbolt"]
    command = f"{install(pair, 'fixed', tmp_path)}/app {{node.ip}}:{{port.http}}"
    assert_loses_nothing(tmp_path, OVER_HTTP.replace("COMMAND", command), EVERY_SYNC)
