"""gRPC in plans: diagnostics, the tools that follow `.proto` files, and whole scenarios."""

import shutil
import subprocess
from pathlib import Path

import pytest
from tests.acceptance.plans.test_real_systems import run

from planc import pipeline
from planc.cli.main import main
from planc_host import program_lookup
from support.grpc_servers import SOURCE
from support.running import ran

pytestmark = pytest.mark.process
SUITE = Path(__file__).parents[3] / "plans" / "grpc"
API = """syntax = "proto3";
package shop;
import "common/types.proto"; // import "gone.proto";
import "google/api/annotations.proto";
service Orders {
  rpc Get(Query) returns (Order) { option (google.api.http) = { get: "/orders/{id}" }; }
}
message Query { int64 id = 1; oneof by { string name = 2; string code = 3; } }
"""
TYPES = """syntax = "proto3";
package shop;
import "google/protobuf/timestamp.proto";
message Order { repeated Item items = 1; google.protobuf.Timestamp placed = 2; }
message Item { string name = 1; }
message Unused { int32 count = 1; }
"""
PLAN = """plan "x"
service s {
  python "asyncio:sleep"
  ports  rpc 7000
}
cluster c { nodes 1 of s }
client orders over grpc "api/shop/orders.proto" on port rpc {
  read(k) grpc Orders.Get { id: k } returns message.items[0].name
}
scenario "reads" {
  expect call orders.read(1) has value == "a"
}
"""


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    files = {"api/shop/orders.proto": API, "api/common/types.proto": TYPES, "plans/x.plan": PLAN}
    for name, text in {**files, "planc.yaml": "backend: sim\n"}.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    monkeypatch.chdir(tmp_path)
    return tmp_path


def edit(path: Path, old: str, new: str) -> None:
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new))


def findings(project: Path) -> list[str]:
    found = pipeline.check(root=str(project)).diagnostics
    return [f"{each.span.line} {each.code} {each.message}; {each.help}" for each in found]


@pytest.mark.parametrize(
    ("old", "new", "start", "part"),
    [
        ("Orders.Get", "Orders.Gett", "8 PLC0471", "did you mean `Get`?"),
        ("Orders.Get", "Order.Get", "8 PLC0471", "did you mean `Orders`?"),
        ("{ id: k }", "{ ids: k }", "8 PLC0472", "did you mean `id`?"),
        ("[0].name", "[0].nmae", "8 PLC0472", "`shop.Item` has no field `nmae`"),
        ("[0].name", ".name.first", "8 PLC0472", "is not a message"),
        ("{ id: k }", '{ id: "one" }', "8 PLC0473", "`id` takes an integer"),
        ("{ id: k }", '{ name: "a", code: "b" }', "8 PLC0473", "only one of"),
        ("{ id: k }", "{} until true", "8 PLC0473", "returns one message"),
        ("orders.proto", "order.proto", "7 PLC", "is not a file in this project"),
        ("  read(k)", "  fail on ABORT\n  read(k)", "8 PLC", "did you mean `ABORTED`?"),
    ],
)
def test_a_mistake_gets_its_line_and_a_fix(
    project: Path, old: str, new: str, start: str, part: str
) -> None:
    edit(project / "plans/x.plan", old, new)

    [found] = findings(project)
    assert found.startswith(start)
    assert part in found


def test_a_subscriber_needs_a_stream(project: Path) -> None:
    edit(project / "plans/x.plan", "  read(k)", "  write(k, v) grpc Orders.Get\n  read(k)")
    workload = "workload w on c {\n  client orders\n  subscribers 1 of read\n}\nscenario"
    edit(project / "plans/x.plan", "scenario", workload)

    [found] = findings(project)
    assert "`read` is not a stream" in found


def test_the_formatter_keeps_a_method_together(project: Path) -> None:
    edit(project / "plans/x.plan", "Orders.Get { id: k }", "shop.Orders / Get(k)")

    assert main(["fmt"]) == 0
    assert "grpc shop.Orders/Get (k) returns" in (project / "plans/x.plan").read_text()


def test_a_changed_import_invalidates_the_cache(project: Path) -> None:
    types = project / "api/common/types.proto"
    types.write_bytes(b"\xef\xbb\xbf" + TYPES.replace("\n", "\r\n").encode())
    assert findings(project) == []

    edit(types, "string name = 1;", "string name = 1")
    [found] = findings(project)
    assert found.startswith('7 PLC0470 api/common/types.proto:5:32: Expected ";"')


def test_an_import_cannot_leave_the_project(
    project: Path, tmp_path_factory: pytest.TempPathFactory
) -> None:
    types = project / "api/common/types.proto"
    types.symlink_to(types.rename(tmp_path_factory.mktemp("outside") / "types.proto"))

    [found] = findings(project)
    assert "outside the project" in found


def test_a_missing_extra_is_named(project: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    find = program_lookup.find_module
    monkeypatch.setattr(
        program_lookup,
        "find_module",
        lambda name, *rest: None if name == "h2" else find(name, *rest),
    )

    [found] = findings(project)
    assert found.startswith("8 PLC0474")
    assert found.endswith("pip install 'planc[grpc]'")


@pytest.mark.nightly
def test_only_the_used_messages_are_part_of_the_plan(
    project: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["compile"]) == 0
    git = ["git", "-c", "user.name=t", "-c", "user.email=t@example.org"]
    for command in (["init", "-q"], ["add", "."], ["commit", "-qm", "first"]):
        subprocess.run([*git, *command], check=True)
    types = project / "api/common/types.proto"

    edit(types, "int32 count", "int64 count")
    assert main(["compile", "--check"]) == 0
    edit(types, "string name = 1", "string name = 2")
    assert main(["compile", "--check"]) != 0
    capsys.readouterr()
    main(["diff", "--against", "HEAD"])
    assert "an operation of `orders` (read)" in capsys.readouterr().out
    main(["run", "--changed-since", "HEAD"])
    assert "1 of 1 scenarios can be affected" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("plant", "verdicts"),
    [
        (None, ["passed", "passed", "passed"]),
        ("racy_compare", ["failed", "passed", "passed"]),
        pytest.param("no_journal", ["failed", "passed", "failed"], marks=pytest.mark.nightly),
        pytest.param("no_replay", ["passed", "failed", "failed"], marks=pytest.mark.nightly),
    ],
)
def test_the_suite_on_sim(project: Path, plant: str | None, verdicts: list[str]) -> None:
    (project / "plans/x.plan").unlink()
    shutil.copytree(SUITE / "systems", project / "plans/systems")

    results = ran(project, (SUITE / "store.plan").read_text(), plant=plant)

    assert [each.verdict for each in results] == verdicts


def test_the_names_of_fields_and_metadata_are_interpolated(project: Path) -> None:
    (project / "plans/x.plan").unlink()
    shutil.copytree(SUITE / "systems", project / "plans/systems")
    plan = """plan "x"
use "systems/store.plan"
cluster one { nodes 1 of grpc_store }
client named over grpc "systems/store.proto" on port rpc {
  patch(k, f) grpc Store.Put { key: k, "{f}": "b" } header "X-{k}" "1" header x-b "2"
}
scenario "sent" {
  let r = call named.patch("a", "value") on one
  expect r.code == "OK"
  expect call kv.read("a") on one has value == "b"
}
scenario "collision" { expect call named.patch("B", "value") on one }
"""

    assert [each.verdict for each in ran(project, plan)] == ["passed", "error"]


def test_a_status_that_reads_the_code_sees_an_error(project: Path) -> None:
    (project / "plans/x.plan").unlink()
    shutil.copytree(SUITE / "systems", project / "plans/systems")
    (project / "plans/systems/admin.proto").write_text(
        'syntax = "proto3"; message None {} service Admin { rpc State(None) returns (None); }'
    )
    status = 'status grpc Admin.State from "admin.proto" on rpc returns { seen: code }'
    edit(project / "plans/systems/store.plan", "  ready ", f"  {status}\n  ready ")
    plan = """plan "x"
use "systems/store.plan"
cluster one { nodes 1 of grpc_store }
scenario "code" { eventually within 1s one.n1.status.seen == "UNIMPLEMENTED" }
"""

    assert [each.verdict for each in ran(project, plan)] == ["passed"]


ON_GO = """plan "x"
service server {
  command "SERVER {node.ip}:{port.rpc} DESCRIPTORS {tls.cert} {tls.key} {tls.ca}"
  ports   rpc 50051 tls
  ready   grpc health on rpc within 60s
  status  grpc Probe.Echo { flag: true } from "probe.proto" on rpc
  role    leader when status.flag
}
cluster c { nodes 1 of server }
client trusted over grpc on port rpc {
  echo(text) grpc probe.Probe/Echo { data: text, lease: 90s } returns message.data
  warming()  grpc health { service: "warming" } returns message.status
  typo()     grpc Probe.Echo returns message.txet or none
  timeout    30s
  tls        mutual
}
client anonymous over grpc "probe.proto" on port rpc {
  echo() grpc Probe.Echo
  timeout 30s
}
scenario "mutual TLS, reflection and probes" {
  wait until count(leaders(c)) == 1 within 30s
  expect call trusted.echo("a") on leader(c) has value == "a" and message.lease == 90s
  expect call trusted.warming() has value == "NOT_SERVING"
  expect call anonymous.echo() has outcome == "fail" and error contains "no TLS"
}
scenario "a mistake that only reflection reveals" {
  call trusted.typo()
}
"""


@pytest.mark.system
@pytest.mark.nightly
def test_a_go_service(project: Path, go_program: list[str]) -> None:
    shutil.copy(SOURCE / "probe.proto", project)
    text = ON_GO.replace("SERVER", go_program[0]).replace("DESCRIPTORS", go_program[1])

    healthy, mistaken = ran(project, text, on="local")

    assert healthy.verdict == "passed", healthy
    assert mistaken.verdict == "error"
    assert "small.plan:13" in str(mistaken)
    assert "did you mean `text`?" in str(mistaken)


WITH_TOKENS = """plan "x"
use "planc/etcd"
cluster c { nodes 1 of etcd }
client users over grpc "auth.proto" on port client {
  add(name)   grpc Auth.UserAdd { name: name, password: "secret" }
  grant(name) grpc Auth.UserGrantRole { user: name, role: "root" }
  enable()    grpc Auth.AuthEnable
  login(name) grpc Auth.Authenticate { name: name, password: "secret" } returns message.token
  write(k, v) grpc KV.Put { key: k, value: v }
  timeout     30s
}
client root over grpc "etcd.proto" on port client {
  write(k, v) grpc KV.Put { key: k, value: v }
  auth        call users.login("root")
  header      token "{token}"
  timeout     30s
}
scenario "a token is obtained by a gRPC call" {
  call users.add("root")
  call users.grant("root")
  call users.enable()
  expect call users.write("a", 1) has code == "INVALID_ARGUMENT"
  expect call root.write("a", 1) has code == "OK"
  restart n1
  eventually within 30s  call root.write("a", 2) has code == "OK"
}
"""
AUTH = """syntax = "proto3";
package etcdserverpb;
import "etcd.proto";
service Auth {
  rpc UserAdd(Login) returns (Nothing);
  rpc UserGrantRole(Grant) returns (Nothing);
  rpc AuthEnable(Nothing) returns (Nothing);
  rpc Authenticate(Login) returns (Token);
}
message Nothing {}
message Login { string name = 1; string password = 2; }
message Grant { string user = 1; string role = 2; }
message Token { string token = 2; }
"""


@pytest.mark.system
@pytest.mark.nightly
def test_tokens_of_etcd(project: Path) -> None:
    shutil.copy(SUITE.parent / "etcd/systems/etcd.proto", project)
    (project / "auth.proto").write_text(AUTH)

    [result] = ran(project, WITH_TOKENS, on="local")

    assert result.verdict == "passed", result.because


@pytest.mark.nightly
@pytest.mark.system
@pytest.mark.parametrize(
    "scenario",
    [
        "still_serves_clients",
        *(
            pytest.param(each, marks=pytest.mark.nightly)
            for each in ("json_gateway", "under_load", "watches_deliver")
        ),
    ],
)
def test_the_native_api_of_etcd(scenario: str, tmp_path: Path) -> None:
    summary = run("etcd/native.plan", scenario, tmp_path)

    assert summary["verdict"] == "passed", summary["because"]
