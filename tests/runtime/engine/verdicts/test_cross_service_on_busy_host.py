"""The reason that an invariant across services gives if a busy host may explain a missing row."""

from pathlib import Path

import pytest

from planc_runtime.engine.judge.run_doubts import RunDoubts
from planc_runtime.engine.overload.cpu_waits import CpuWaits
from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.results.summary import Reason
from planc_vocabulary.result_kinds import ResultKind
from support.running import ran

PLAN = """plan "Busy"
service shop {
  python "shop:main"
  ports  http 8000
}
cluster web { nodes 1 of shop }
client api over http {
  place(value id) POST "/orders/{id}"
  rows() GET "/rows"
}
scenario "it" {
  call api.place(7) on n1
  expect every acknowledged api.place appears at least once in call api.rows() on n1 within 1s
}
"""
SHOP = """
import asyncio


async def answer(reader, writer):
    await reader.readuntil(b"\\r\\n\\r\\n")
    writer.write(b"HTTP/1.1 200 OK\\r\\nConnection: close\\r\\nContent-Length: 2\\r\\n\\r\\n[]")
    writer.close()


async def main(node):
    await (await asyncio.start_server(answer, "0.0.0.0", 8000)).serve_forever()
"""


@pytest.mark.parametrize("others", [[], ["the load generator could not keep up"]])
def test_the_reason_leads_with_what_is_missing_and_points_to_the_logs(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, others: list[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "plans").mkdir()
    # Only the reads up to the bound get an answer.
    silent = "if asyncio.get_running_loop().time() > SILENT_FROM:\n        return\n    writer.write"
    start = "async def main(node):\n    global SILENT_FROM\n"
    start += "    SILENT_FROM = asyncio.get_running_loop().time() + 1.5"
    shop = SHOP.replace("writer.write", silent).replace("async def main(node):", start)
    (tmp_path / "plans/shop.py").write_text(shop)
    (tmp_path / "planc.yaml").write_text("plans: plans\n")
    monkeypatch.setattr(OverloadMonitor, "explain_delay", lambda *_: "the host was busy")
    monkeypatch.setattr(CpuWaits, "around", lambda _, start, end: end - start)
    reasons = [Reason(kind=ResultKind.OVERLOAD, text=each) for each in others]
    monkeypatch.setattr(RunDoubts, "reasons", lambda *_: reasons)

    [summary] = ran(tmp_path, PLAN)

    assert summary.verdict == "inconclusive", summary.because
    first, *rest = summary.because.splitlines()
    assert first.endswith(
        ": 1 missing (1 operation acknowledged); check the nodes' logs for a broken service. "
        "The result is inconclusive because the host was busy"
    )
    assert rest == others


@pytest.mark.parametrize(("rows", "verdict"), [("[]", "failed"), ("[7]", "inconclusive")])
def test_a_busy_host_excuses_only_what_comes_late(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, rows: str, verdict: str
) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "plans").mkdir()
    body = f'" + (b"{rows:3}" if asyncio.get_running_loop().time() > began + 4 else b"[] "))'
    shop = SHOP.replace("Length: 2", "Length: 3").replace('[]")', body)
    start = "async def main(node):\n    global began\n    began = asyncio.get_running_loop().time()"
    (tmp_path / "plans/shop.py").write_text(shop.replace("async def main(node):", start))
    (tmp_path / "planc.yaml").write_text("plans: plans\n")
    monkeypatch.setattr(CpuWaits, "around", lambda _, start, end: end - start)

    [summary] = ran(tmp_path, PLAN)

    assert summary.verdict == verdict, summary.because
    assert "1 missing" in summary.because
