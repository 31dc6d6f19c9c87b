"""After a heal, the load returns to every node, also to one that the fault has not named."""

import json
from collections import Counter

import pytest

from .runner import run_plan

pytestmark = pytest.mark.process

SERVICE = '''import asyncio, contextlib, time

async def main(node):
    """n2 answers only if n3 does, and after a wait for n3 it is silent for two more seconds."""
    silent_until = 0.0

    async def ask_n3():
        nonlocal silent_until
        began = time.monotonic()
        reader, writer = await asyncio.open_connection(node.peers[-1].address, 8000)
        writer.write(b"GET / HTTP/1.1\\r\\n\\r\\n")
        await reader.readline()
        writer.close()
        if time.monotonic() > began + 1:
            silent_until = time.monotonic() + 2
        await asyncio.sleep(max(0, silent_until - time.monotonic()))

    async def serve(reader, writer):
        with contextlib.suppress(OSError, asyncio.IncompleteReadError):
            while await reader.readuntil(b"\\r\\n\\r\\n"):
                if node.name == "n2":
                    await ask_n3()
                writer.write(b"HTTP/1.1 200 OK\\r\\nContent-Length: 0\\r\\n\\r\\n")

    await (await asyncio.start_server(serve, node.address, 8000)).serve_forever()
'''
PLAN = """plan "p"
service member {
  python "forwarding:main"
  ports  http 8000
}
cluster store { nodes 3 of member }
client site over http on port http {
  page() GET "/"
  timeout 500ms
}
workload traffic on store {
  client  site
  clients 6
  think   100ms
}
scenario "s" {
  stress off
  run traffic for 12s { at 1s pause n3 for 3s }
  expect availability > 50%
}
"""


def test_the_clients_of_a_node_that_a_fault_has_silenced_return(tmp_path):
    run_plan(tmp_path, PLAN, files={"forwarding.py": SERVICE})

    [history] = tmp_path.glob("reports/**/history.jsonl")
    operations = map(json.loads, history.read_text().splitlines())
    late = Counter(each["node"] for each in operations if each.get("invoked", 0) > 10)
    used = sorted(node for node, count in late.items() if count > late.total() / 4)
    assert used == ["n1", "n2", "n3"]
