"""A plan without a cluster, a protocol or a workload means what its spelled-out form means."""

import re
from itertools import combinations
from pathlib import Path

import pytest

from planc.cache import Inputs
from planc.cli.main import main
from planc.hunt.findings.finding_text import ScenarioPlan, can_join, fit_beside
from planc.hunt.plans.plan_printer import print_plan
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.scenarios.parameter_variation import resize_cluster, scale_workloads
from planc.hunt.trials.trial import Trial
from planc.live.statement_compiler import PlanSnapshot
from planc.pipeline.build import Build
from planc.project.project import Project
from planc.tools.diff.compare import compare
from planc.tools.diff.revisions.revision_snapshot import Snapshot
from planc.tools.lsp import navigation, project_index, rename_symbol
from planc.tools.lsp.completion import complete
from planc.tools.lsp.positions import Encoding, PositionMap
from support import launch


def service(name, ports="http 8000"):
    return f'service {name} {{\n  python "systems.register:main"\n  ports {ports}\n}}\n'


def client(name):
    return (
        f'client {name} {{\n  read(k) GET "/values/{{k}}" returns json.value\n'
        '  write(k, v) PUT "/values/{k}" json { value: v }\n}\n'
    )


def scenario(*lines):
    return 'scenario "s" {\n' + "".join(f"  {each}\n" for each in lines) + "}\n"


def power_cut(load, target="store"):
    fault = f"at 2s lose unsynced writes of {target} for 1s"
    return scenario(
        f"run {load} for 5s at 50/s {{ {fault} }}", "expect no acknowledged write is lost"
    )


STORE, KV = service("store"), client("kv")
SHORT = STORE + KV + power_cut("kv")
SHARED = STORE + client("store") + power_cut("store")
DATABASE = service("pg", "sql 5432") + "cluster db { nodes 1 of pg }\n"
LIBRARIES = {
    "service.plan": STORE,
    "both.plan": STORE + KV,
    "steps.plan": STORE + KV + "steps load() { run kv for 5s at 50/s { at 1s crash n1 for 1s } }\n",
}
SHAPES = {
    "short": SHORT,
    "shared name": SHARED,
    "client first": client("store") + STORE + power_cut("store", "n1"),
    "another port": SHORT.replace("http 8000", "web 8000"),
    "two ports": SHORT.replace("http 8000", "admin 9000, http 8000"),
    "two services": service("other") + SHARED,
    "beside a cluster": DATABASE + SHORT,
    "own cluster": SHARED.replace("  run", "  cluster store { nodes 2 of store }\n  run"),
    "extended": SHARED + "extend store { replicas 2 }\n",
    "library": 'use "service.plan"\n' + client("store") + power_cut("store"),
    "alias": 'use "both.plan" as lib\n' + power_cut("lib.kv", "lib.store"),
    "replaced": 'use "steps.plan"\ncluster store { nodes 2 of store }\n' + power_cut("kv", "n2"),
}


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("planc.yaml").touch()
    for name, text in LIBRARIES.items():
        Path(name).write_text(f'library "l"\n{text}')


def analysed(text):
    Path("a.plan").write_text(text if text.startswith("plan") else f'plan "p"\n{text}')
    build = Build(Inputs(str(Path.cwd())), None)
    return build.analyzer.plan("a.plan"), build.diagnostics("a.plan")


def model(text):
    plan, diagnostics = analysed(text)
    assert [each.message for each in diagnostics] == []
    return plan


def started(text):
    plan = model(text)
    [only] = plan.scenarios
    return [each.name for each in (*map(plan.declaration, only.clusters), *only.own_clusters)]


def changes(old, new):
    found = compare(Snapshot({"a.plan": model(old)}), Snapshot({"a.plan": model(new)})).changes
    return [each.verdict.name.lower() for each in found]


def shown_defaults(text, capsys):
    model(text)
    assert main(["show", "a.plan"]) == 0
    block = capsys.readouterr().out.partition("\ndefaults\n")[2].partition("\n\n")[0]
    return [each.strip() for each in block.splitlines()]


def with_lines(text, lines):
    for line in lines:
        if line.startswith("client"):
            text = re.sub(r"(?m)^client \w+", line, text)
        else:
            text = f"{line}\n{text}"
    return text


@pytest.mark.parametrize("shape", SHAPES)
def test_a_shape_starts_one_cluster_and_a_hunt_keeps_it(shape):
    assert started(SHAPES[shape]) == ["store"]
    assert main(["lint", "a.plan", "--select", "shadowed-name"]) == 0

    [base] = load_base_scenarios(Project.find(), ["a.plan"])

    assert started(print_plan(Trial(base, base.own_schedule, 5000, 1))) == ["store"]


@pytest.mark.parametrize("shape", ["short", "shared name", "another port", "library"])
def test_writing_the_shown_defaults_is_no_change(shape, capsys):
    short = SHAPES[shape]
    defaults = shown_defaults(short, capsys)

    assert len(defaults) == 3
    assert shown_defaults(with_lines(short, defaults), capsys) == []
    for lines in (each for size in (1, 2, 3) for each in combinations(defaults, size)):
        spelled = with_lines(short, lines)
        assert changes(short, spelled) == changes(spelled, short) == []


def with_traffic(*settings, at=" at 50/s"):
    lines = "".join(f"  {each}\n" for each in ("client kv", *settings))
    return (
        service("server")
        + "cluster store { nodes 1 of server }\n"
        + client("kv over http on port http")
        + f"workload traffic on store {{\n{lines}}}\n"
        + power_cut("traffic").replace(" at 50/s", at)
    )


@pytest.mark.parametrize(
    ("spelled", "verdicts"),
    [
        (with_traffic(), []),
        (with_traffic("keys 10 uniform", "mix read 50%, write 50%"), []),
        (with_lines(SHORT, ["client kv over http"]), []),
        (with_lines(SHORT, ["client kv over http on port 8000"]), []),
        (with_traffic("rate 50/s", at=""), ["neutral"]),
        (with_traffic("rate 90/s", at=""), ["weaker"]),
        (with_traffic("clients 4"), ["neutral"]),
        (with_traffic("clients 8"), ["weaker"]),
        (with_lines(SHORT, ["cluster store { nodes 3 of store }"]), ["weaker"]),
    ],
    ids=range(9),
)
def test_shortening_a_plan_reports_only_what_it_loses(spelled, verdicts):
    assert changes(spelled, SHORT) == changes(spelled, SHARED) == verdicts
    assert len(changes(SHORT, spelled)) == len(verdicts)


def test_one_client_is_weaker_than_the_default():
    assert changes(SHORT, with_traffic("clients 1")) == ["weaker"]


def test_the_default_is_weaker_on_a_system_that_may_be_running():
    own, running = "nodes 1 of server", '\n  nodes 1 of server\n  addresses "127.0.0.1:8000"\n'
    old, new = (with_traffic(*each).replace(own, running) for each in (["clients 4"], []))

    assert changes(old, new) == ["weaker"]


def test_the_first_port_is_not_the_default_port():
    short = service("store", "admin 9000, http 8000") + KV + scenario('call kv.read("a")')

    assert changes(with_lines(short, ["client kv over http"]), short) == ["different"]


@pytest.mark.parametrize(
    ("text", "code"),
    [
        (SHORT.replace("http 8000", "api 8000, admin 9000"), "PLC0484"),
        (service("other") + SHORT, "PLC0485"),
        (
            "cluster store { nodes 1 of store }\n"
            + SHORT.replace("  run", "  cluster big { nodes 3 of store }\n  run"),
            "PLC0485",
        ),
    ],
    ids=["ports", "services", "own cluster"],
)
def test_an_ambiguity_is_one_error_whose_fix_works(text, code):
    [error] = analysed(text)[1]

    assert error.code == code
    model(with_lines(text, re.findall("`(.+?)`", error.help)[-1:]))


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (DATABASE + STORE + scenario("crash store", "crash n1"), "each have a node `n1`"),
        (SHORT + "cluster big { nodes 3 of store }\n", "a service is not a node"),
        (SHARED + client("store"), "already the name of a client"),
        (SHORT + "let kv = 1\n", "already the name of a client"),
        (SHORT.replace("run kv", "run store"), "is a service, not a workload"),
        (service("other") + STORE + KV + scenario('call kv.read("a")'), "specify a cluster"),
    ],
    ids=range(6),
)
def test_nothing_else_is_guessed(text, message):
    [error] = analysed(text)[1]

    assert message in error.message


def test_a_call_goes_to_the_service_with_the_clients_name():
    calls = scenario('call a.read("k")', 'call b.read("k")')
    plan = model(service("a") + service("b") + client("a") + client("b") + calls)

    assert [each.call.on.name for each in plan.scenarios[0].body] == ["a", "b"]


def test_a_call_starts_the_lone_service_that_has_its_port():
    assert started(DATABASE + STORE + KV + scenario('call kv.read("a")')) == ["store"]


def test_a_spare_service_leaves_a_declared_cluster_the_only_one():
    declared = STORE + service("v2") + KV + "cluster old { nodes 1 of store }\n"

    assert started(declared + scenario('call kv.read("a")', "upgrade n1 to v2")) == ["old"]


def test_a_plan_that_uses_another_one_keeps_its_defaults():
    own = 'use "service.plan"\n' + service("own") + KV + power_cut("kv", "own")
    Path("own.plan").write_text(f'plan "own"\n{own}')

    assert started('use "own.plan"\nuse "service.plan"\n' + power_cut("kv", "n1")) == ["own"]


def test_a_client_can_share_the_name_of_a_compose_service():
    Path("compose.yaml").write_text(
        "services: {api: {image: a, expose: [8080]}, db: {image: b, expose: [5432]}}"
    )
    plan = model('use "compose.yaml"\n' + client("api") + scenario("run api for 1s"))
    load = plan.declaration(plan.scenarios[0].body[0].workloads[0].key)
    served = plan.declaration(plan.declaration(load.cluster.key).node_services[0])

    assert dict(served.ports)[plan.declaration(load.client.key).port] == 8080


def test_lint_does_not_remove_a_service_that_no_line_names(capsys):
    model(STORE + KV + service("spare", "sql 1") + power_cut("kv", "n1"))
    main(["lint", "a.plan"])

    assert re.findall(r"nothing uses the (.*)", "".join(capsys.readouterr())) == ["service `spare`"]


def test_a_hunt_varies_the_defaults_and_joins_its_findings():
    model(SHARED)
    [base] = load_base_scenarios(Project.find(), ["a.plan"])
    varied = scale_workloads(resize_cluster(base, 3), "rate", lambda rate: rate / 10)
    first, second = (print_plan(Trial(each, (), 5000, 1)) for each in (base, varied))
    second = second.replace("  client store\n", "  client store\n  clients 2\n")
    earlier = ScenarioPlan.parse(first)

    fitted = fit_beside(ScenarioPlan.parse(second), [earlier], lambda _: ())

    assert "nodes 3 of store" in second
    assert "at 5/s" in second
    assert can_join([earlier, fitted], lambda _: ())
    assert started(fitted.text) == ["store"]


def test_up_starts_a_lone_service_beside_a_cluster_and_runs_its_client():
    model(DATABASE + service("spare", "sql 1") + SHORT)
    held = PlanSnapshot(Path.cwd(), "a.plan").starting(())

    assert len(held.plan.scenarios[0].clusters) == 2
    assert "planc.workload(" in held.compile("run kv for 1s").code


def test_the_language_server_tells_namesakes_apart():
    body = scenario('call store.read("a")', "run store for 1s", "crash store", "start n1")
    text = f'plan "p"\n{STORE}{client("store")}{body}'
    index = project_index.Project(str(Path.cwd()))
    index.open("a.plan", text)

    def end(words):
        return text.index(words) + len(words)

    for use, declaration in {
        "call store": "client store",
        "store.read": "  read",
        "run store": "client store",
        "crash store": "service store",
        "start n1": "service store",
    }.items():
        [found] = navigation.definition(index, "a.plan", end(use) - 1)
        assert found.end == end(declaration)
    for declaration in ("service store", "client store"):
        sites = rename_symbol.rename(index, "a.plan", end(declaration) - 1, "other")["a.plan"]
        assert changes(text, rename_symbol.apply_rename(text, sites, "other")) == []


@pytest.mark.process
def test_each_spelling_has_the_same_history_under_bare_pytest(capsys):
    spelled = with_lines(SHARED, shown_defaults(SHARED, capsys))
    plans = {"short": SHARED, "spelled": spelled, "imported": SHAPES["library"]}
    assert main(["init", "demo"]) == 0
    Path("service.plan").rename("demo/plans/service.plan")
    for name, text in plans.items():
        Path(f"demo/plans/{name}.plan").write_text(f'plan "p"\n{text}')
    launch.planc("compile", cwd=Path("demo").absolute(), check=True)

    modules = (f"generated/test_{name}.py" for name in plans)
    output = launch.pytest(*modules, cwd=Path("demo").absolute()).stdout

    histories = [next(Path("demo/reports", e).rglob("history.jsonl")).read_bytes() for e in plans]
    assert "3 failed" in output
    assert "acknowledged writes lost" in output
    assert histories == histories[:1] * 3


@pytest.mark.parametrize(
    ("typed", "wanted"),
    [("run ", "store"), ("crash ", "n1"), ("crash store.", "n1"), ("call store.", "write")],
)
def test_the_language_server_completes_the_defaults(typed, wanted):
    text = f'plan "p"\n{STORE}{client("store")}{scenario(typed)}'
    index = project_index.Project(str(Path.cwd()))
    index.open("a.plan", text)
    document, offset = index.document("a.plan"), text.rindex("\n}")
    positions = PositionMap(document.source, Encoding())

    found = complete(index, document, positions, offset, snippets=False, markdown=False)

    assert wanted in [each.label for each in found]
