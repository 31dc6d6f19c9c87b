"""A mock can be crashed and paused like a node."""

from pathlib import Path

import pytest
from tests.support.running import ran

from planc.cli.main import main

pytestmark = pytest.mark.process

SERVICE = '''
"""A shop that asks its provider for each request. With the planted bug, one error is final."""
import asyncio
from urllib.parse import urlsplit


async def main(node):
    provider, errors = urlsplit(node.params["provider"]), []

    async def ask():
        reader, writer = await asyncio.open_connection(provider.hostname, provider.port)
        try:
            writer.write(b"GET /rate HTTP/1.0\\r\\n\\r\\n")
            await reader.readline()
        finally:
            writer.close()

    async def serve(reader, writer):
        if await reader.read(4096):
            try:
                await asyncio.wait_for(ask(), 0.5)
                status = 503 if errors and node.planted else 200
            except OSError as error:
                errors.append(error)
                status = 503
            writer.write(b"HTTP/1.0 %d -\\r\\n\\r\\n" % status)
        writer.close()

    await (await asyncio.start_server(serve, node.address, node.ports["http"])).serve_forever()
'''
HEAD = """plan "Mocks" { stress off }
mock bank {
  GET "/rate" -> 200 body "1"
  GET "/turn" -> 201 then 202
  GET "/slow" -> 200 after 50s
}
mock post { GET "/" -> 200 }
service shop {
  python "mock_faults_shop:main"
  ports  http 8000
  param  provider = ""
  plant  gives_up "stays down after one error of its provider"
}
cluster web {
  nodes 1 of shop
  set   provider = bank.url
}
client api { price() GET "/price" }
workload traffic on web {
  client api
  rate   20/s
  clients 20
}
steps outage(target) { crash target }
"""
RATE, SLOW, TURN = (f'http GET "{{bank.url}}/{each}"' for each in ("rate", "slow", "turn"))
HOLDING = {
    "a crash refuses, and keeps the script and the requests": (
        f"expect {TURN} has code == 201; crash bank; expect {RATE} fails; start bank; "
        f"expect {TURN} has code == 202; expect count(bank.requests) == 2"
    ),
    "a pause holds a request": (
        f"pause bank; expect {RATE} timeout 200ms times out; expect count(bank.requests) == 0; "
        f"resume bank; expect {RATE} has code == 200"
    ),
    "a paused mock can be crashed": (
        f"pause bank; crash bank; resume bank; expect {RATE} fails; heal bank; {RATE}"
    ),
    "a node sees the outage": (
        "outage(bank); expect call api.price() on web has code == 503; heal; "
        "restart bank, post; expect call api.price() on web has code == 200"
    ),
}
IN_FLIGHT = (
    f"expect web.n1.running; together {{; {SLOW} timeout 60s; repeat 1 times {{; "
    "wait until count(bank.requests) == 1 within 5s; crash bank; }; }"
)


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").touch()
    Path("plans/mock_faults_shop.py").write_text(SERVICE)
    return tmp_path


def plan(bodies):
    scenarios = (f'scenario "{title}" {{; {body}; }}\n' for title, body in bodies.items())
    return HEAD + "".join(scenarios).replace("; ", "\n")


@pytest.mark.parametrize(
    "backend", ["sim", pytest.param("local", marks=[pytest.mark.system, pytest.mark.realtime])]
)
def test_a_mock_goes_down_and_returns(project, backend):
    *results, cut = ran(project, plan({**HOLDING, "in flight": IN_FLIGHT}), on=backend)

    assert [(each.verdict, each.because) for each in results if each.verdict != "passed"] == []
    assert len(results) == len(HOLDING)
    assert "the server hung up" in cut.because


@pytest.mark.parametrize(("plant", "verdict"), [(None, "passed"), ("gives_up", "failed")])
def test_a_service_must_recover_with_its_mock(project, plant, verdict):
    check = "expect availability during faults < 50%"
    bodies = {
        fault: f"run traffic for 8s {{ at 1s {fault} bank for 2s }}; {check}"
        for fault in ("crash", "pause")
    }

    assert [each.verdict for each in ran(project, plan(bodies), plant=plant)] == [verdict] * 2


def test_a_fault_that_needs_a_node_never_passes_on_a_mock(project, capsys):
    Path("plans/small.plan").write_text(plan({"s": "skew bank by 1s; expect web.n1.running"}))
    assert main(["check", "plans/small.plan"]) == 1
    assert "a mock can be crashed" in "".join(capsys.readouterr())

    [result] = ran(project, plan({"s": "for t in [bank] { skew t by 1s }; expect web.n1.running"}))
    assert result.verdict == "error"
