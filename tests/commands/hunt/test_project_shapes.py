"""The plans that a hunt generates compile, however a project arranges its files and blocks."""

from dataclasses import replace
from pathlib import Path

import pytest

from planc.hunt.findings.finding_store import FindingStore
from planc.hunt.incidents.opening import episodes
from planc.hunt.plans.plan_printer import print_plan
from planc.hunt.plans.syntax_node_helpers import name
from planc.hunt.points.scripts import Scripts
from planc.hunt.points.subjects import subjects_of
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.scenarios.fault_model import clusters_of
from planc.hunt.schedules.fault_schedule import ScheduledFault
from planc.hunt.trials.trial import Trial
from planc.pipeline.build import Build
from planc.pipeline.lint_driver import EditedInputs
from planc.project.project import Project

SERVICE = """service app {
  command "app"
  ports http 80
}
client kv over http on port http {
  read(k) GET "/{k}" returns json.value
  write(k, v) PUT "/{k}" json { value: v }
}
let few = 3
"""
DB = 'use "app.plan"\ncluster db { nodes 2 of app as pg }\n'
WEB = """use "app.plan"
use "db.plan"
cluster web {
  nodes 2 of app
  depends on db
}
workload traffic on web {
  client kv
  keys few uniform
  rate 5/s
}
"""
USE = 'use "lib/web.plan"\n'
RUN = "run traffic for 3s\n"
CHECK = "expect history is linearizable\n"
COMPOSE = "services: {db: {image: db, scale: 2}, cache: {image: cache}}\n"
OWN = 'use "lib/app.plan"\ncluster db { nodes 3 of app }\nworkload traffic on db { client kv }\n'
ALIASED = WEB.replace('db.plan"', 'db.plan" as d').replace("on db", "on d.db")
SCHEMA = 'values like schema_file("value.json")'

SHAPES = {
    "second use": {},
    "third use": {
        "head": 'use "lib/load.plan"',
        "load": 'use "web.plan" as w\nuse "app.plan" as a\n'
        "workload traffic on w.web { client a.kv }",
    },
    "diamond": {"head": USE + 'use "lib/db.plan"'},
    "diamond with an alias": {"head": USE + 'use "lib/db.plan" as x'},
    "alias": {"head": 'use "lib/web.plan" as w', "body": "run w.traffic for 3s"},
    "alias without load": {
        "head": 'use "lib/web.plan" as w',
        "body": "eventually within 5s ready(w.web)",
        "check": "",
    },
    "inner alias": {"web": ALIASED},
    "clashing names": {"head": USE + "let db = 1\nlet kv = 2\nlet lib = 3\nlet pg1 = 4"},
    "clashing cluster": {"head": USE + 'use "lib/app.plan"\ncluster db { nodes 1 of app }'},
    "variables": {"body": "let db = 1s\nlet web = db\nlet pg1 = web\nwait pg1\n" + RUN},
    "same nodes": {"db": DB.replace(" as pg", ""), "body": RUN + "invariant expect n1.running"},
    "node like its cluster": {"db": DB.replace("2 of app as pg", "1 of app as db")},
    "variables of an episode": {
        "body": "let good = 1s\nlet child_processes = good\nwait child_processes\n" + RUN
    },
    "own fault": {
        "head": USE + "fault f() { crash n1 for 1s }",
        "body": "run traffic for 3s { at 1s f() }",
    },
    "own cluster": {
        "head": USE + 'use "lib/app.plan"',
        "body": "cluster db { nodes 3 of app as own }\n" + RUN,
    },
    "extended inside": {"web": WEB + "extend db { replicas 3 }"},
    "extended here": {"head": USE + 'use "lib/db.plan" as x\nextend x.db { replicas 3 }'},
    "fewer replicas": {"head": USE + "extend web { replicas 1 }"},
    "stack": {"db": 'use "compose.yaml" without cache'},
    "aliased stack": {"web": ALIASED.replace("db.plan", "compose.yaml")},
    "bundled": {"db": 'use "planc/redis" as r\ncluster db { nodes 1 of r.redis as pg }'},
    "cluster of a library's fault": {
        "web": WEB.replace("depends on db", "") + "fault f() { crash db.pg1 for 1s }",
        "body": "run traffic for 3s { at 1s f() }",
    },
    "cluster of a dropped check": {
        "head": OWN + "cluster side { nodes 1 of app as s }",
        "body": RUN + "eventually within 1s count(running(side)) > 0",
    },
    "invariant of another plan": {
        "other": 'use "lib/db.plan"\nscenario "o" {\n  invariant always count(running(db)) >= 0\n}'
    },
    "variant of another plan": {
        "head": OWN,
        "other": 'use "lib/app.plan"\nlet size = 5\ncluster big { nodes size of app }',
    },
    "schema of a library": {"web": WEB.replace("rate 5/s", SCHEMA)},
    "schema of the plan": {
        "head": OWN.replace("client kv", f"\n client kv\n {SCHEMA}\n").replace('("', '("lib/')
    },
    "marks": {
        "body": 'mark "a"\nrun traffic for 3s { at 1s mark "b" }\nmark "c"\n'
        'invariant expect availability between "a" and "c" > 1%\n'
        'invariant expect availability between "a" and "b" > 1%'
    },
    "variable after a fault": {"body": RUN + "crash n1\nlet r = 5/s\nrun traffic for 4s at r"},
}
BLOCKS = [
    "repeat 2 times {\nRUN}",
    "let r = 1s\nwait r\nfor r in [5/s, 9/s] {\nrun traffic for 3s at r\nCHECK}\nwait r",
    "for x in nodes(web) {\nrun traffic for 3s { at 1s crash x for 1s }\nCHECK}",
    "for r in 1..9 find largest {\nrun traffic for 3s at r * 1/s\nCHECK}",
    'for v in 3 values like "integer" {\nlet w = v\nwait w * 1s\nRUN}',
    "when n1.running {\nrepeat 2 times {\nRUN}\n}",
    "when not n1.running {\nwait 1s\n} else {\nRUN}",
    "when 1 > 2 {\nrun traffic for 9s\n} else {\nRUN}",
    "run traffic for 1s\nrepeat 2 times {\nRUN}",
]


def bases_of(root, head=USE, body=RUN, check=CHECK, other="", **libraries):
    (root / "plans/lib").mkdir(parents=True)
    steps = "".join(f"  {line}\n" for line in f"{body}\n{check}".splitlines())
    files = {
        "planc.yaml": "backend: docker\n",
        "plans/lib/compose.yaml": COMPOSE,
        "plans/lib/value.json": '{"type": "integer"}',
        "plans/a.plan": f'plan "a"\n{head}\nscenario "s" {{\n{steps}}}\n',
        "plans/other.plan": f'plan "other"\n{other}\n',
    }
    for stem, text in {"app": SERVICE, "db": DB, "web": WEB, **libraries}.items():
        files[f"plans/lib/{stem}.plan"] = f'library "{stem}"\n{text}\n'
    for path, text in files.items():
        (root / path).write_text(text)
    project = Project.find(root)
    expected = started(project, "plans/a.plan", files["plans/a.plan"])
    [base] = load_base_scenarios(project, ["plans/a.plan"], "docker")
    return project, base, expected


def started(project, path, text):
    """Compile a plan, and return the nodes of each cluster that its scenario starts."""
    build = Build(EditedInputs(str(project.root), {path: text}), None, project.config)
    plan = build.model(path)
    assert plan, "\n".join([*(each.message for each in build.project.problems.all()), text])
    return {each.name: each.node_names for each in clusters_of(plan, plan.scenarios[0])}


def trials_of(base):
    """A node must have its name both with and without a statement that names its cluster."""
    nodes = [node for each in base.fault_models for node in (*each.nodes, *each.neighbours)]
    on_nodes = [f"when {each}.running {{ pause {each} for 1ms }}" for each in nodes]
    clusters = [name for each in base.fault_models for name in (each.cluster, *each.dependencies)]
    on_clusters = [f"when ready({each}) {{ pause all of {each} for 1ms }}" for each in clusters]
    for lines in (on_nodes, on_nodes + on_clusters):
        schedule = (ScheduledFault(1, 0, tuple(map(name, lines))),)
        yield Trial(base, schedule, 9000, 1)
    yield Trial(base, base.own_schedule, 9000, 1, base.invariants, is_flushed=True)
    for subject in subjects_of([base], ())[:1]:
        loop = Scripts(subject, None).loop(None, 1, 1)
        yield replace(loop, invariants=tuple(map(name, on_nodes)))


def assert_compiles(project, base, expected):
    store = FindingStore(project, None, "planc hunt")
    for trial in trials_of(base):
        plan = store.unsaved(trial)
        assert started(project, plan.path, plan.text) == expected, plan.text
    for variant in base.variants:
        started(project, "plans/trial.plan", print_plan(Trial(variant, (), 9000, 1)))


@pytest.mark.parametrize("shape", SHAPES)
def test_a_finding_names_every_cluster_and_node(tmp_path: Path, shape: str) -> None:
    assert_compiles(*bases_of(tmp_path, **SHAPES[shape]))


@pytest.mark.parametrize("shape", ["second use", "aliased stack", "variables of an episode"])
def test_the_opening_compiles(tmp_path: Path, shape: str) -> None:
    project, base, expected = bases_of(tmp_path, **SHAPES[shape])
    *earlier, last = episodes(base, (), "local")

    text = print_plan(replace(last, earlier=tuple(earlier)))

    assert started(project, "plans/trial.plan", text) == expected


@pytest.mark.parametrize("block", BLOCKS, ids=lambda block: block.partition("\n")[0])
def test_a_load_in_a_block_is_hunted_with_its_checks(tmp_path: Path, block: str) -> None:
    body = block.replace("RUN", RUN + CHECK).replace("CHECK", CHECK)
    project, base, expected = bases_of(tmp_path, body=body, check="")

    assert base.target_load.seconds == 3
    assert [each.text for each in base.notes if each.is_checked] == [CHECK.strip()]
    assert_compiles(project, base, expected)


def test_a_finding_uses_only_the_libraries_that_it_names(tmp_path: Path) -> None:
    _, base, _ = bases_of(tmp_path)

    assert print_plan(Trial(base, (), 9000, 1)).count("\nuse ") == 1
    assert [(each.cluster, *each.nodes) for each in base.fault_models] == [
        ("db", "pg1", "pg2"),
        ("web", "n1", "n2"),
    ]
