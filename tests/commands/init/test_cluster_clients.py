"""The first plan of each kind of data, with each client, tells a durable store from a lossy one.

Redis and PostgreSQL run the requests as `planc init` writes them. `test_cluster_kinds` has HTTP.
"""

import json
import re
import shutil
import sys
from dataclasses import dataclass, field
from pathlib import Path

import pytest
from tests.support.launch import planc

from planc.cli.main import main
from planc.vocabulary.data_kinds import DATA_KINDS

pytestmark = pytest.mark.system

PLAN = Path("plans/cluster.plan")
NEED_WORKERS = ("jobs", "cron")
SYNCS = "{param.syncs}"
STORE = f"{sys.executable} {{project}}/plans/store.py"
REDIS_TRANSACTION = (
    "local steps = cjson.decode(ARGV[1]) for _, step in ipairs(steps) do "
    "if step[1] == 'append' then redis.call('RPUSH', step[2], step[3]) "
    "elseif redis.call('LLEN', step[2]) > 0 then step[3] = redis.call('LRANGE', step[2], 0, -1) "
    "end end return cjson.encode(steps)"
)


@dataclass(frozen=True)
class System:
    options: tuple[str, ...]
    """The options of `planc init`. SYNCS stands for `on` or `off`."""
    gaps: dict[str, str] = field(default_factory=dict)
    """The patterns of the plan's TODOs, with what a team would write."""
    service: str = ""


SYSTEMS = {
    "tcp": System(
        ("--command", f"{STORE} tcp {{node.ip}} {{port.tcp}} SYNCS"),
        {
            r'(\w+)(\(.*line ")\{TODO\}': r"\1\2\1",
            '"local_read': '"read',
            "returns TODO": "returns json(reply).value",
            "fails when TODO": "fails when json(reply).refused",
            "unknown when TODO": 'unknown when reply == ""',
        },
    ),
    "grpc": System(
        ("--command", f"{STORE} grpc {{node.ip}} {{port.grpc}} SYNCS"),
        {
            "over grpc": 'over grpc "store.proto"',
            r"TODO\.TODO": "Store.Call",
            r"(\w+)(\(.*todo: )TODO": r'\1\2"\1"',
            '"local_read': '"read',
            "returns TODO": "returns message.value",
            "fails when TODO": "fails when message.refused",
        },
    ),
    "exec": System(
        (
            *("--command", f"{STORE} tcp {{node.ip}} {{port.api}} SYNCS"),
            *("--client", f"{sys.executable} -S plans/client.py {{node.ip}} {{node.port}}"),
        )
    ),
    "redis": System(
        ("--command", "redis-server redis.conf --appendfsync SYNCS", "--port", "redis=6379"),
        {
            r"\[TODO\]": '["PING"]',
            r"\[TODO, ": f'["EVAL", "{REDIS_TRANSACTION}", 0, ',
            "appendfsync SYNCS": 'appendfsync {if param.syncs == "on" then "always" else "no"}',
        },
    ),
    "sql": System(
        (
            *("--setup", "initdb -D pg -U postgres -A trust -E UTF8 --no-locale -N"),
            "--command",
            "postgres -D pg -h {node.ip} -p {port.sql} -c unix_socket_directories= "
            "-c hba_file={node.data}/hba.conf -c synchronous_commit=SYNCS -c wal_writer_delay=10s",
        ),
        {
            r"\{TODO\}": "1",
            "user TODO": 'user "postgres"',
            "  setup ": "  setup once ",
            # PostgreSQL opens its port before its recovery has ended.
            "tcp on sql": 'log "is ready to accept connections"',
            # The lossy server must lose rows, and not the table.
            '("create table.*")': r'["set local synchronous_commit = on", \1]',
        },
        """user "postgres"
        file "hba.conf" = "host all all all trust"
        needs binary postgres from path "/usr/lib/postgresql/*/bin" or package "postgresql"
        """,
    ),
}


def write_plan(kind, system):
    """Fill in the plan for one node, and keep its power cut with and without the store's syncs."""
    Path("redis.conf").write_text("appendonly yes\nprotected-mode no\n")
    data = [] if kind == "default" else ["--data", kind]
    assert main(["init", "--nodes", "3", *data, *system.options]) == 0
    shutil.copytree(Path(__file__).with_name("one_node_store"), "plans", dirs_exist_ok=True)
    text = PLAN.read_text()
    edits = {
        **system.gaps,
        "SYNCS": SYNCS,
        "leader when TODO": "leader when status != none",
        "service server {": f'service server {{\nparam syncs = "on"\n{system.service}',
        "nodes 3": "nodes 1",
    }
    for old, new in edits.items():
        text = re.sub(old, new, text)
    body = re.search(r'(?ms)^scenario "all nodes lose power" \{(.*?^\})', text)[1]
    lossy = '  cluster store {\n    nodes 1 of server\n    set syncs = "off"\n  }'
    head = text.partition("\nscenario")[0]
    PLAN.write_text(f'{head}\nscenario "durable" {{{body}\nscenario "lossy" {{\n{lossy}{body}\n')


@pytest.mark.parametrize("kind", ["default", *(e for e in DATA_KINDS if e not in NEED_WORKERS)])
@pytest.mark.parametrize("client", SYSTEMS)
@pytest.mark.sampled(1)
def test_a_power_cut_tells_a_durable_store_from_a_lossy_one(kind, client, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    write_plan(kind, SYSTEMS[client])

    done = planc("run")

    print(done.stdout, done.stderr)
    paths = sorted(Path("reports/cluster/scenarios").glob("*/summary.json"))
    durable, lossy = (json.loads(each.read_text()) for each in paths)
    assert durable["verdict"] == "passed"
    failed = [each["text"] for each in lossy["expectations"] if each["result"] == "failed"]
    assert failed
    assert all(text.startswith("expect ") for text in failed)
