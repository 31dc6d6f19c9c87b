"""Whether a result blames the plan or the system."""

import runpy

import pytest

from planc.cli.main import main
from planc_runtime.engine.loads import operation_proof
from planc_runtime.engine.loads.broken_loads import set_up_of
from planc_runtime.engine.options import Options
from planc_runtime.engine.options import Test as Identity
from planc_runtime.engine.run import run_scenario
from planc_runtime.results.failure_text import failure_text

from .conftest import Project

pytestmark = pytest.mark.process

READ = 'read(k) GET "/kv/{k}" returns json.value'
WRITE = 'write(k, v) PUT "/kv/{k}" body "{v}"'
LOST_WRITE = WRITE.replace("/kv/", "/key/")
PAUSE = "run traffic for 3s { at 1s pause n1 for 200ms }"
LINEARIZABLE = "expect history is linearizable"


def system(*operations: str, election: float = 0, cluster: str = "", load: str = "") -> str:
    return f"""
service app {{ python "programs:registers"; ports http 7000; env ELECTION = "{election}" }}
cluster store {{ nodes 1 of app; {cluster} }}
client kv over http on port http {{; {"; ".join(operations)}; timeout 300ms; }}
workload traffic on store {{ client kv; clients 4; think 20ms; keys 3 uniform; {load} }}"""


@pytest.mark.parametrize(
    ("broken", "answer", "advice"),
    [
        (LOST_WRITE, "404 no such route", "check its path"),
        (READ.replace("/kv/", "/key/"), "404 no such route", "check its path"),
        (READ.replace("json.value", "json.val"), "cannot read the answer", "its `returns`"),
        ('cas(k, old, new) PUT "/cas"', "404 no such route", "check its path"),
        ('list() GET "/login"', "401", "credentials"),
    ],
)
def test_one_broken_operation_keeps_a_run_from_passing(
    project: Project, broken: str, answer: str, advice: str
) -> None:
    name = broken.partition("(")[0]
    others = [each for each in (READ, WRITE) if not each.startswith(name)]
    summary = project.run(system(broken, *others), f"{PAUSE}; expect ready(store)")
    assert summary.verdict == "inconclusive", summary.because
    text = "\n".join([summary.because, *summary.remarks])
    assert f"`{name}` of the workload traffic never worked" in text
    assert answer in text
    assert advice in text


def test_a_wrong_field_is_not_blamed_on_a_fault_in_the_declared_run(project: Project) -> None:
    declarations = system(READ.replace("json.value", "json.val"), WRITE)

    summary = project.run(declarations, f"stress off; {PAUSE}; expect ready(store)")

    assert summary.verdict == "inconclusive", summary.because


@pytest.mark.parametrize(
    ("declarations", "check"),
    [
        (system(READ, WRITE, election=1.5), LINEARIZABLE),
        (system(READ, WRITE, 'cas(k, old, new) PUT "/conflict"'), LINEARIZABLE),
        (system(READ, LOST_WRITE, 'ping() GET "/tables"', load="mix read 50%, ping 50%"), ""),
        (system(READ, WRITE, 'list() GET "/login"'), "expect error rate of list == 100%"),
        (system(READ, WRITE, 'add(v) PUT "/kv/set" fails when status == 200'), ""),
    ],
    ids=["an election", "conflicts", "unwritten keys", "expected errors", "declared refusals"],
)
def test_a_healthy_plan_passes(project: Project, declarations: str, check: str) -> None:
    summary = project.run(declarations, f"{PAUSE}; {check}")
    assert summary.verdict == "passed", summary.because


@pytest.mark.parametrize(
    "check",
    [
        "expect error rate <= 100%",
        "expect error rate of list <= 100%",
        "expect error rate > 0%",
        "expect error rate of logs == 100%",
    ],
)
def test_only_errors_that_a_line_demands_of_it_excuse_an_operation(
    project: Project, check: str
) -> None:
    declarations = system(READ, WRITE, 'list() GET "/login"', 'logs() GET "/login"')

    summary = project.run(declarations, f"{PAUSE}; {check}")

    assert summary.verdict == "inconclusive", summary.because
    assert "`list`" in summary.because


@pytest.mark.parametrize(
    ("path", "election", "verdict"), [("/login", 0, "inconclusive"), ("/tables", 1.5, "passed")]
)
def test_a_restart_before_the_load_is_not_the_first_fault(
    project: Project, path: str, election: float, verdict: str
) -> None:
    body = f"restart n1; {PAUSE}; expect ready(store)"
    summary = project.run(system(READ, WRITE, f'list() GET "{path}"', election=election), body)
    assert summary.verdict == verdict, summary.because
    text = "\n".join([summary.because, *summary.remarks])
    assert ("after `restart n1`" in text) == (verdict == "inconclusive")


DENIED = """
class Client:
    def __init__(self, endpoint):
        pass

    def write(self, k, v):
        raise RuntimeError("wrong password")
"""


@pytest.mark.system
def test_a_broken_python_client_gets_no_fault_after_the_set_up(project: Project) -> None:
    (project.root / "plans/denied.py").write_text(DENIED)
    declarations = system("write(k, v)").replace("over http", 'over python "denied:Client"')
    summary = project.run(declarations, f"restart n1; {PAUSE}; {LINEARIZABLE}", "local")
    assert [each.kind for each in summary.faults] == ["restart"]
    for part in ("never worked", "wrong password", 'client kv over python "denied:Client"'):
        assert part in failure_text(summary)


def test_what_worked_before_a_restart_is_no_mistake_of_the_plan(project: Project) -> None:
    declarations = system('read(k) GET "/" returns json').replace(
        "registers", "store_that_starts_once"
    )
    declarations = declarations.replace("7000", "7000; ready tcp on http within 2s")
    summary = project.run(declarations, f"call kv.read(1); restart n1; {PAUSE}")
    assert summary.verdict != "passed"
    assert "of the workload traffic never worked" not in str([summary.because, summary.remarks])


@pytest.mark.system
def test_a_read_of_the_wrong_field_shows_the_whole_response(project: Project) -> None:
    declarations = system(READ.replace("json.value", "json.val or none"), WRITE)
    summary = project.run(declarations.replace("300ms", "30s"), f"{PAUSE}; {LINEARIZABLE}", "local")
    assert 'response: 200 {"value":' in failure_text(summary)


def test_a_set_up_call_stays_out_of_the_default_mix(project: Project) -> None:
    set_up = "after ready { wait until call kv.create() within 5s }"
    declarations = system('create() POST "/tables"', READ, WRITE, cluster=set_up)
    summary = project.run(declarations, f"run traffic for 2s; {LINEARIZABLE}")
    assert summary.verdict == "passed", summary.because


@pytest.mark.parametrize(
    "line",
    [
        "expect sorted(rows) == []",
        "let ordered = sorted(rows); expect ordered == []",
        "eventually within 5s max(rows) == 1 and ready(store)",
        "always sum(rows) == 0 and ready(store); wait 1s",
        "over 1s { always sum(rows) == 0 and ready(store) }",
    ],
)
def test_sorting_records_is_an_error_of_the_plan(project: Project, line: str) -> None:
    body = f"wait 100ms; let rows = call kv.rows(); {line}"
    summary = project.run(system('rows() GET "/tables" returns json'), body)
    assert summary.verdict == "error", summary.because
    assert "the plan has a mistake" in summary.because
    assert "sorted(rows by id)" in summary.because


@pytest.mark.parametrize(("code", "verdict"), [("misspelt", "error"), ("{}[0]", "failed")])
def test_an_undefined_name_is_an_error_of_the_plan(
    project: Project, code: str, verdict: str
) -> None:
    (project.root / f"plans/{verdict}_check.py").write_text(f"def check():\n    return {code}\n")
    summary = project.run(system(READ), f'expect python "{verdict}_check:check"()')
    assert summary.verdict == verdict, summary.because


@pytest.mark.system
def test_a_broken_load_gets_no_fault_and_runs_once(
    project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(operation_proof, "_PATIENCE_IF_REFUSED", 1.5)
    ready = "after ready { wait until call kv.rows() within 60s }"
    declarations = system(READ, LOST_WRITE, 'rows() GET "/tables"', cluster=ready)
    load = "run traffic for 1min { at 1s pause n1 for 200ms }"
    bodies = [load, f"always ready(store); {load}", f"wait 10ms; {load}"]
    scenarios = "".join(f'scenario "s{i}" {{; {e}; }}\n' for i, e in enumerate(bodies))
    text = f'plan "Broken"\n{declarations}\n{scenarios}'.replace("300ms", "30s")
    (project.root / "plans/small.plan").write_text(text.replace("; ", "\n"))
    assert main(["compile"]) == 0
    tests = runpy.run_path("generated/test_small.py")
    options = Options("local", reports=project.root / "reports", broken_loads=project.root / "seen")
    first, same, other = (
        run_scenario(tests[name].planc_scenario, {}, options, Identity(name))[0]
        for name in ("test_s0", "test_s1", "test_s2")
    )
    assert [each.verdict for each in (first, same, other)] == ["inconclusive"] * 3
    assert not first.faults
    for part in ("PUT /key/traffic-", "404 no such route", "likely cause", LOST_WRITE):
        assert part in failure_text(first)
    assert f"not started, because in the scenario at {first.line}" in same.because
    assert (bool(same.nodes), bool(other.nodes)) == (False, True)


def test_a_load_is_the_same_only_after_the_same_statements(project: Project) -> None:
    seed = "workload traffic_seed on store { client kv; clients 1; keys 3 uniform }"
    before = [
        "",
        "always ready(store)",
        "run traffic_seed for 1s",
        "call kv.write(1, 2)",
        "call kv.write(1,  2)  # as above",
        "call kv.write(1, 3)",
    ]
    scenarios = "".join(f'scenario "s{i}" {{; {e}\n{PAUSE}; }}\n' for i, e in enumerate(before))
    text = f'plan "Loads"\n{system(READ, WRITE)}\n{seed}\n{scenarios}'
    (project.root / "plans/small.plan").write_text(text.replace("; ", "\n"))
    assert main(["compile"]) == 0
    tests = runpy.run_path("generated/test_small.py")

    bodies = (tests[f"test_s{i}"].planc_scenario.body for i in range(len(before)))
    set_ups = [set_up_of(body.__code__, "traffic") for body in bodies]

    assert [set_ups.index(each) for each in set_ups] == [0, 0, 2, 3, 3, 5]


@pytest.mark.system
def test_the_first_fault_waits_for_an_election(project: Project) -> None:
    declarations = system(READ, WRITE, election=3).replace(
        "7000", "7000; ready tcp on http within 60s"
    )
    body = "stress off; run traffic { at 1s { pause n1; wait 300ms; resume n1; wait 1s } }"
    summary = project.run(declarations.replace("300ms", "30s"), body, "local")
    assert summary.verdict == "passed", summary.because
    assert all(
        each.last < summary.faults[0].start for each in summary.errors if "503" in each.response
    )


@pytest.mark.system
def test_a_node_whose_requests_time_out_shows_its_stacks(project: Project) -> None:
    ready = "after ready { wait until call kv.rows() within 60s }"
    calls = ('hang() GET "/hang"', 'rows() GET "/tables"')
    declarations = system(WRITE, *calls, cluster=ready, load="mix write 100%")
    body = "stress off; pause n1 for 10ms; call kv.hang(); run traffic for 1s; call kv.rows()"
    summary = project.run(declarations.replace("300ms", "1s"), body, "local")
    assert summary.stacks[0].startswith("where n1 hangs"), summary.because
