"""Two clusters whose nodes have the same names are never confused."""

import asyncio
import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from planc.hunt.scenarios.fault_model import FaultKinds, FaultModel
from planc_runtime.clients.programs.command_transport import CommandTransport
from planc_runtime.clients.spec import ClientSpec, Command, Endpoint, OperationSpec
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation
from planc_runtime.interfaces.node_commands import NODE_PROGRAMS
from planc_runtime.report.node_role_timeline import DOWN, read_events
from planc_runtime.report.operation_columns import read_columns
from planc_runtime.results.summary import ScenarioSummary
from planc_vocabulary.cluster_tag import ClusterTag
from planc_vocabulary.result_kinds import ResultKind
from support.running import ran

STORE = """import asyncio, json

async def main(node):
    values, mode, ended = {}, node.params["mode"], asyncio.Event()
    print("started in mode", mode, flush=True)

    async def serve(reader, writer):
        while True:
            try:
                head = (await reader.readuntil(b"\\r\\n\\r\\n")).decode().split("\\r\\n")
            except (OSError, asyncio.IncompleteReadError):
                return writer.close()
            method, path, _ = head[0].split()
            length = [int(x[15:]) for x in head if x.lower().startswith("content-length:")]
            if method == "PUT":
                values[path] = json.loads(await reader.readexactly(length[0]))["value"]
            if path == "/exit":
                ended.set()
            await asyncio.sleep(60 if mode == "silent" and "values" in path else 0.002)
            body = json.dumps({"value": values.get(path), "mode": mode}).encode()
            if path == "/metrics":
                body = b"# TYPE writes_total counter\\nwrites_total %d\\n" % len(values)
            head = b"HTTP/1.1 200 OK\\r\\ncontent-length: %d\\r\\n\\r\\n" % len(body)
            writer.write(head + body)

    await asyncio.start_server(serve, node.address, 8000)
    await ended.wait()
    raise SystemExit(3)
"""
HEAD = """plan "Two stores"

service store {
  python "store:main"
  ports  http 8000
  param  mode = "healthy"
  ready  GET "/health" on http within 10s
  status GET "/health" on http
  metrics GET "/metrics" on http
}

client kv over http on port http {
  read(k)     GET "/values/{k}" returns json.value
  write(k, v) PUT "/values/{k}" json { value: v }
  mode()      GET "/mode" returns json.mode
  exit()      GET "/exit"
  visit(k)    flow {
    call read(k)
  }
}

cluster orders {
  nodes 1 of store
}

cluster users {
  nodes 1 of store
}

workload buying on orders {
  client  kv
  clients 2
  rate    20/s
  mix     read 50%, write 50%
}

workload browsing on users {
  client  kv
  clients 2
  rate    20/s
  mix     read 50%, write 50%
}

workload visiting on users {
  client kv
  rate   20/s
  mix    visit 100%
}
"""
Run = Callable[..., ScenarioSummary]


@pytest.fixture
def run(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Run:
    (tmp_path / "plans").mkdir()
    (tmp_path / "plans/store.py").write_text(STORE)
    (tmp_path / "planc.yaml").touch()
    monkeypatch.chdir(tmp_path)

    def run(body: str, head: str = HEAD) -> ScenarioSummary:
        return ran(tmp_path, f'{head}\nscenario "it" {{\n{body}\n}}\n')[0]

    return run


def stored(name: str) -> Path:
    return next(Path("reports").glob(f"**/scenarios/*/{name}"))


def rows(name: str) -> list[dict[str, Any]]:
    return [json.loads(line) for line in stored(name).read_text().splitlines()]


def test_every_operation_has_its_cluster(run: Run) -> None:
    run("""
  run buying, visiting for 1s
  call kv.write("buying-0", 7) on users.n1
  expect no acknowledged write is lost""")

    history = History.read_jsonl(stored("history.jsonl"))

    assert {(o.workload, o.f, o.display_node) for o in history.without_probes()} == {
        ("buying", "read", "orders.n1"),
        ("buying", "write", "orders.n1"),
        ("visiting", "visit", "users.n1"),
        ("visiting", "read", "users.n1"),
        ("", "write", "users.n1"),
        ("", "final_read", "orders.n1"),
        ("", "final_read", "users.n1"),
    }


def test_the_history_of_one_cluster_does_not_name_it(run: Run) -> None:
    run("  run buying for 1s\n  expect history is linearizable")

    assert {(row["node"], row.get("cluster")) for row in rows("history.jsonl")} == {("n1", None)}


def test_a_cluster_that_the_scenario_declares_counts_from_the_start(run: Run) -> None:
    run("""
  run buying for 1s
  cluster late {
    nodes 1 of store
  }
  expect history is linearizable""")

    assert {row["cluster"] for row in rows("history.jsonl")} == {"orders"}


def results(summary: ScenarioSummary) -> list[str]:
    return [each.result.value for each in summary.expectations]


def test_every_record_names_the_cluster(run: Run) -> None:
    summary = run("""
  mortal
  run buying, browsing for 3s {
    at 1s  crash users.n1 for 200ms
  }
  let ended = call kv.exit() on users.n1
  wait 1s
  call kv.mode() on users.n1""")

    assert [each.name for each in summary.nodes] == ["orders.n1", "users.n1"]
    assert [each.targets for each in summary.faults] == [["users.n1"]]
    assert summary.faults[0].name == "crash users.n1 for 200ms"
    assert [each.node for each in summary.exits] == ["users.n1"]
    assert {each.node for each in summary.errors} == {"users.n1"}
    assert "connection refused on users.n1" in summary.because
    events = [each for each in rows("events.jsonl") if each["kind"] in ("node", "status")]
    assert {each["node"] for each in events} == {"orders.n1", "users.n1"}
    assert "  orders.n1  started" in stored("log.txt").read_text()


def test_the_report_has_a_lane_for_each_node(run: Run) -> None:
    summary = run("  run buying, browsing for 3s {\n    at 1s  crash users.n1 for 200ms\n  }")

    lanes = read_events(stored("events.jsonl").parent, summary).lanes
    columns = read_columns(stored("history.jsonl"))

    was_down = {lane.node: lane.at(summary.faults[0].start + 0.1).role == DOWN for lane in lanes}
    assert was_down == {"orders.n1": False, "users.n1": True}
    assert {columns.words.texts[each] for each in columns.node} == {"orders.n1", "users.n1"}


def test_nodes_of_two_clusters_are_not_equal(run: Run) -> None:
    assert results(run("  expect orders.n1 == users.n1")) == ["failed"]


def test_the_evidence_of_a_condition_names_the_cluster(run: Run) -> None:
    (failed,) = run("  expect orders.n1.status.mode != users.n1.status.mode").expectations

    said = " ".join([failed.measured, *failed.evidence])
    assert 'orders.n1.status.mode was "healthy"' in said
    assert 'users.n1.status.mode was "healthy"' in said


def test_another_cluster_does_not_change_the_random_choices_of_a_fault(run: Run) -> None:
    def downtime(head: str) -> float:
        (fault,) = run(
            "  crash orders.n1 for 1s..9s\n  wait 10s\n  expect ready(users)", head
        ).faults
        assert fault.end is not None
        return fault.end - fault.start

    renamed = HEAD.replace("users {\n  nodes 1 of store", "users {\n  nodes 1 of store as other")

    assert downtime(HEAD) == pytest.approx(downtime(renamed))


def test_each_node_has_its_own_share_of_requests(run: Run) -> None:
    summary = run("  run buying, browsing for 2s\n  expect share of requests per node < 60%")

    assert results(summary) == ["passed"]


def test_a_metric_is_measured_on_each_node(run: Run) -> None:
    summary = run("""
  run buying for 3s
  expect increase of metric "writes_total" of orders.n1, users.n1 < 5""")

    assert results(summary) == ["failed"]


def test_data_in_another_cluster_is_no_evidence_of_durability(run: Run) -> None:
    summary = run("""
  call kv.write("kept", 1) on orders.n1
  crash users.n1 for 200ms
  wait 1s
  call kv.write("late", 2) on users.n1
  expect no acknowledged write is lost""")

    assert results(summary) == ["inconclusive"]


@pytest.mark.parametrize(("link", "result"), [("", "failed"), ("depends on users", "inconclusive")])
def test_an_unrelated_cluster_does_not_excuse_a_missed_write(
    run: Run, link: str, result: str
) -> None:
    summary = run(
        """
  call kv.write("k", 1) on orders.n1
  crash orders.n1 for 200ms
  wait until ready(orders) and ready(users) within 5s
  call kv.read("k") on orders.n1
  call kv.write("k", 2) on orders.n1
  expect no acknowledged write is lost""",
        HEAD.replace("cluster orders {", f"cluster orders {{\n  {link}"),
    )

    assert results(summary) == [result]


def test_a_command_runs_in_the_node_of_its_own_cluster() -> None:
    hosts = []

    async def run_in_node(host: str, argv: tuple[str, ...]) -> Any:
        hosts.append(host)
        return {"exit": 0, "output": "", "errors": ""}

    async def ask() -> None:
        NODE_PROGRAMS.set(run_in_node)
        read = OperationSpec("read", (), lambda _: Command(("true",)))
        transport = CommandTransport(ClientSpec("tool", "exec", {"read": read}))
        await transport.ask(Endpoint("n1", "127.0.0.1", 1, machine="users-n1"), read, {})

    asyncio.run(ask())

    assert hosts == ["users-n1"]


def test_a_hunt_recognizes_the_nodes_of_its_model_in_results() -> None:
    model = FaultModel("users", ("n1",), (), FaultKinds(), display_names=("users.n1",))

    found = [model.spelling_of(each) for each in ("n1", "users.n1", "orders.n1")]

    assert found == ["n1", "n1", None]


def test_an_answer_of_another_cluster_does_not_excuse_timeouts(run: Run) -> None:
    head = HEAD.replace("cluster users {", 'cluster users {\n  set   mode = "silent"')

    summary = run("  run buying, browsing for 2s\n  expect orders.n1.running", head)

    assert [each.kind for each in summary.reasons] == [ResultKind.WORKLOAD_UNANSWERED]


def test_final_reads_of_another_cluster_are_not_in_the_history_of_a_workload() -> None:
    def operation(f: str, workload: str, cluster: str) -> Operation:
        return Operation(0, 0, f, (), 0.0, 0.0, workload=workload, node="n1", cluster=cluster)

    own = [operation("increment", "counting", "orders"), operation("final_read", "", "orders")]
    history = History([*own, operation("final_read", "", "users")])

    assert history.of_workload("counting").operations == own


@pytest.mark.parametrize(
    ("tag", "node", "displayed"),
    [
        (ClusterTag("db"), "n1", "n1"),
        (ClusterTag("db", is_displayed=True), "n1", "db.n1"),
        (ClusterTag("db", is_displayed=True), "db", "db"),
        (ClusterTag("db", is_displayed=True), "", ""),
    ],
)
def test_display_names(tag: ClusterTag, node: str, displayed: str) -> None:
    assert tag.display_name(node) == displayed


def test_a_call_that_misses_the_cluster_of_its_workloads_gets_a_remark(run: Run) -> None:
    head = HEAD.replace("workload buying on orders", "workload buying on users")
    body = "  expect orders.n1.running\n  call kv.mode()\n  run buying for 1s"

    assert "without `on` went to orders, but users" in "".join(run(body, head).remarks)
    assert "without `on`" not in "".join(run(body).remarks)


def test_a_restarted_node_is_not_asked_by_the_load_of_another_cluster(run: Run) -> None:
    cache = """service cache {
  python "store:main"
  ports other 8000
  param mode = "healthy"
}
cluster sessions { nodes 1 of cache }
workload slowly on orders {
  client kv
  clients 1
  think 3s
  mix write 100%
}"""
    body = "run slowly for 5s { at 3500ms crash sessions for 500ms }\ncall kv.mode() on orders"

    summary = run(body, f"{HEAD}\n{cache}")

    assert summary.verdict.value == "passed", summary.because
