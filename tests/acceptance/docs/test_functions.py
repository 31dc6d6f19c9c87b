"""The example of each built-in function compiles, runs and passes.

A function that the compiler declares and the runtime lacks fails here.
"""

import json
import re
import shutil
from textwrap import indent

import pytest

from planc.emit.syntax_allowlist import PLANC
from planc.vocabulary import FAULTS, FUNCTIONS
from planc.vocabulary.functions import reference
from planc_runtime import api
from support import launch
from support.documents.blocks import ROOT

NEED_PROCESSES = {"memory", "open_files", "connections", "children"}

SHOP = """
import asyncio


async def answer(reader, writer):
    head = await reader.readuntil(b"\\r\\n\\r\\n")
    is_forged = b"/orders" in head and b"x-csrf-token: x7" not in head.lower()
    status = b"403 Forbidden" if is_forged else b"200 OK"
    writer.write(b"HTTP/1.0 %s\\r\\nSet-Cookie: token=x7\\r\\n\\r\\npens_in_stock 3\\n" % status)
    writer.close()


async def main(node):
    (node.data / "stock.txt").write_text("3 pens")
    print("listening", flush=True)
    server = await asyncio.start_server(answer, node.ip, node.ports["http"])
    await server.serve_forever()
"""

SYSTEM = """
plan "The examples of the functions"

use "systems/raft.plan"

service shop_process {
  python  "shop:main"
  ports   http 8000
  ready   GET "/health" on http within 30s
  metrics GET "/metrics" on http
}

cluster shop {
  nodes 1 of shop_process as shop
}

cluster pool {
  nodes 1 of shop_process as p
  spare 1 of shop_process as extra
}

cluster store {
  nodes 3 of raft_kv
}

client directory on port http {
  owners(k) GET "/status" returns json.members
}

workload traffic on store {
  client  kv
  clients 2
  think   100ms
  mix     read 50%, write 50%
}
"""
ELECTION = "wait until count(leaders(store)) == 1 within 5s"
USE_OF_THE_CLIENT = "call browser.log_in() on shop\ncall browser.buy() on shop"


def scenario(name):
    example, declaration = FUNCTIONS[name].example, ""
    if example.startswith("client "):
        declaration, example = example, USE_OF_THE_CLIENT
    if re.search(r"\b(store|traffic)\b", example):
        example = f"{ELECTION}\n{example}"
    elif not re.search(r"\b(shop|pool)\b", example):
        example = f"{example}\nexpect shop.running"
    return f'{declaration}\nscenario "{name}" {{\n{indent(example, "  ")}\n}}\n'


@pytest.mark.parametrize(
    ("backend", "names"),
    [
        pytest.param("sim", FUNCTIONS.keys() - NEED_PROCESSES, marks=pytest.mark.process),
        pytest.param("local", NEED_PROCESSES, marks=pytest.mark.system),
    ],
    ids=["sim", "local"],
)
def test_each_example_passes(tmp_path, backend, names):
    plans = tmp_path / "plans"
    shutil.copytree(ROOT / "plans/consensus/systems", plans / "systems")
    (tmp_path / "planc.yaml").write_text(f"backend: {backend}\n")
    (plans / "shop.py").write_text(SHOP)
    (plans / "order.json").write_text('{"type": "object", "required": ["id"]}')
    (plans / "examples.plan").write_text(SYSTEM + "".join(map(scenario, sorted(names))))

    done = launch.planc("run", cwd=tmp_path)

    files = tmp_path.glob("reports/examples/scenarios/*/summary.json")
    summaries = [json.loads(file.read_text("utf-8")) for file in files]
    verdicts = {each["title"]: each["verdict"] for each in summaries}
    assert verdicts == dict.fromkeys(names, "passed"), done.stdout + done.stderr


def test_each_example_calls_its_function():
    assert [name for name, each in FUNCTIONS.items() if f"{name}(" not in each.example] == []


def test_the_runtime_exports_each_name_that_a_module_may_use():
    names = PLANC - FAULTS.keys()  # Most faults have no function of their own.

    assert sorted(name for name in names if not hasattr(api, name)) == []


def test_the_page_is_up_to_date():
    assert (ROOT / "docs/reference/functions.md").read_text("utf-8") == reference.page()
