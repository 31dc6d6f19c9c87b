"""Runs of plans with flows: their verdicts, their history and their requests."""

from pathlib import Path

import pytest

from acceptance.ground_truth.families.plans import plan
from acceptance.ground_truth.runner import run_plan
from planc_runtime.report.flow_summary import flow_rows
from planc_runtime.report.operation_columns import bands, encoded, read_columns

FLOW = """read(k) GET "/read/{k}" returns json.value
  submit(k, v) POST "/submit/{k}" json { value: v } returns json.value
  job(id) GET "/job/{id}"
  task(k, v) flow {
    let id = call submit(k, v)
    call job(id) until code == 200 every 20ms within 2s
    let found = call read(k)
    expect found == v
  }"""


def flow_plan(body, behaviour="healthy", client=FLOW, load="", declarations=""):
    text = plan("jobs", client, f"operations 10\n {load}", body, declarations=declarations)
    return text.replace("$behaviour", behaviour).replace("$expectations", "")


@pytest.mark.parametrize(
    ("body", "behaviour", "client", "verdict"),
    [
        ("run traffic", "reports_done_early", FLOW, "failed"),
        ('let r = call api.task("a", "1")', "reports_done_early", FLOW, "failed"),
        ("run traffic", "healthy", FLOW.replace("code == 200", "false"), "failed"),
    ],
    ids=["load", "call", "missed deadline"],
)
def test_an_expect_in_a_flow_decides_the_verdict(
    body: str, behaviour: str, client: str, verdict: str, tmp_path: Path
) -> None:
    summary = run_plan(tmp_path, flow_plan(body, behaviour, client)).summary
    assert summary.verdict.value == verdict, summary.because
    assert "found == v" in summary.because or "did not meet its condition" in summary.because


def test_the_history_and_the_report_have_flows_and_requests(tmp_path: Path) -> None:
    body = "run traffic\n expect mean latency > 30ms\n expect max latency of submit < 30ms"
    summary = run_plan(tmp_path, flow_plan(body)).summary
    assert summary.verdict.value == "passed", summary.because
    assert [each.text for each in summary.expectations][:1] == ["expect found == v"]

    columns = read_columns(next(tmp_path.glob("reports/**/history.jsonl")))
    rows = {row["name"]: row for row in flow_rows(columns)}
    assert list(rows) == ["task", "submit", "job", "read"]
    assert rows["task"]["counts"] == rows["read"]["counts"] == [10, 0, 0]
    assert sum(bands(columns, 5.0)["ok"]) == 10
    shown = encoded(columns, (), limit=len(columns) // 2)
    names = [shown["words"][call].partition("(")[0] for call in shown["call"]]
    assert 0 < names.count("task") == names.count("read") < 10


@pytest.mark.system
@pytest.mark.nightly
def test_flows_keep_their_requests_in_several_processes(tmp_path: Path) -> None:
    text = flow_plan("run traffic", load="clients 2\n processes 2\n keys 1000 sequential")
    assert run_plan(tmp_path, text, backend="local").summary.verdict.value == "passed"
    rows = flow_rows(read_columns(next(tmp_path.glob("reports/**/history.jsonl"))))
    assert [row["counts"] for row in rows if row["name"] in ("task", "read")] == [[10, 0, 0]] * 2


def test_a_project_file_is_uploaded_as_it_is(tmp_path: Path) -> None:
    run_plan(tmp_path, flow_plan("expect n1.running"))
    (tmp_path / "plans/logo.png").write_bytes(b"\x89PNG\r\n\x00")
    body = """http POST "{sink.url}/" multipart { logo: { file: "logo.png" } }
  expect sink.requests[0].text contains "filename=\\"logo.png\\""
  expect sink.requests[0].text contains "PNG\\r\\n\\x00\\r\\n--"
"""
    text = flow_plan(body, declarations='mock sink { POST "/" -> 200 }')
    summary = run_plan(tmp_path, text).summary
    assert summary.verdict.value == "passed", summary.because


OTHER_PROTOCOLS = {
    "python": """client other over python "counting:Counter" {
  next()
  twice() flow { let a = call next() \n let b = call next() } returns [a, b]
}""",
    "sql": """client other over sql "sqlite3" {
  connect database "{node.data}/a.db"
  plus(n) query "select {n} + 1 as n" returns rows[0].n
  twice() flow { let a = call plus(0) \n let b = call plus(a) } returns [a, b]
}""",
}
COUNTER = """import itertools
class Counter:
    def __init__(self, endpoint): self.numbers = itertools.count(1)
    async def next(self): return next(self.numbers)
"""
REAL = (pytest.mark.system, pytest.mark.nightly)


@pytest.mark.parametrize(
    ("over", "backend"),
    [("python", "sim"), *(pytest.param(each, "local", marks=REAL) for each in OTHER_PROTOCOLS)],
)
def test_flows_work_over_other_protocols(over: str, backend: str, tmp_path: Path) -> None:
    run_plan(tmp_path, flow_plan("expect n1.running"))
    (tmp_path / "plans/counting.py").write_text(COUNTER)
    body = "expect call other.twice() on n1 has value == [1, 2]"
    text = flow_plan(body, declarations=OTHER_PROTOCOLS[over])
    summary = run_plan(tmp_path, text, backend=backend).summary
    assert summary.verdict.value == "passed", summary.because
