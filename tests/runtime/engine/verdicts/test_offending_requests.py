"""The request that a failed measure shows is one that broke its limit."""

from pathlib import Path

import pytest

from planc_runtime.interfaces.exchange import Origin
from planc_runtime.report.error_tables import error_tables
from planc_runtime.results.failure_text import failure_lines
from planc_runtime.results.summary import ScenarioSummary
from planc_vocabulary.result_kinds import OFFENDERS
from support.running import ran

NODE = r"""import asyncio, itertools

async def main(node):
    numbers = itertools.count()

    async def serve(reader, writer):
        while not reader.at_eof():
            try:
                await reader.readuntil(b"\r\n\r\n")
            except (asyncio.IncompleteReadError, OSError):
                return
            number = next(numbers)
            await asyncio.sleep(0.3 if number == 12 else 0.001)
            status = 503 if number % 2 else 200
            writer.write(f"HTTP/1.1 {status} X\r\nContent-Length: 0\r\n\r\n".encode())

    await (await asyncio.start_server(serve, node.address, node.ports["http"])).serve_forever()
"""
PLAN = """plan "Limits"
service app {
  python "node:main"
  ports  http 8000
  ready  tcp on http
}
client api over http {
  fail on 503
  order(value) POST "/orders/{value}"
}
workload traffic on app {
  client api
  rate 10/s
  clients 8
}
scenario "limits" {
  stress off
  run traffic for 4s {
    at 2s  mark "half"
    at 3.5s  mark "end"
  }
  expect goodput == 0/s
  expect max latency < 200ms
  expect availability between "half" and "end" > 99%
  expect files(app, "*") == range(100)
}
"""


@pytest.fixture
def summary(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> ScenarioSummary:
    (tmp_path / "plans").mkdir()
    (tmp_path / "plans/node.py").write_text(NODE)
    (tmp_path / "planc.yaml").write_text("backend: sim\n")
    monkeypatch.chdir(tmp_path)
    return ran(tmp_path, PLAN)[0]


def test_each_measure_quotes_a_request_that_broke_its_own_limit(summary: ScenarioSummary) -> None:
    [served], [slowest], [refused] = (each.examples for each in summary.expectations[:3])
    assert (served.response, slowest.response) == ("acknowledged", "acknowledged")
    assert slowest.first - served.first == pytest.approx(1.5, abs=0.05)
    assert refused.response.startswith("503")
    assert refused.request != summary.errors[0].request  # That one came before the window.
    [load] = summary.workloads
    assert len(summary.expectations[0].data[OFFENDERS]) == load.ok == 20


def test_the_errors_of_the_load_are_its_failed_operations(summary: ScenarioSummary) -> None:
    [load], table = summary.workloads, error_tables(summary)[0]
    assert {each.origin for each in table.samples} == {Origin.LOAD}
    assert (table.total, table.others) == (load.fail + load.unknown, [])


def test_verbose_output_has_each_list_that_the_short_form_cuts(summary: ScenarioSummary) -> None:
    short, verbose = (
        "\n".join(e.text for e in failure_lines(summary, verbose=v)) for v in (False, True)
    )
    assert "`-v` and the report have the rest" in short
    assert "57, 58" not in short
    assert "57, 58" in verbose
