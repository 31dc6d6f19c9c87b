"""A scenario's cluster with only `set` lines changes those parameters of the plan's cluster."""

from pathlib import Path

import pytest
from tests.support.running import ran

from planc.cli.main import main

pytestmark = pytest.mark.process

SERVICE = '''
"""A node whose status is its parameters."""
import asyncio
import json


async def main(node):
    async def serve(reader, writer):
        if await reader.read(4096):
            writer.write(b"HTTP/1.0 200 OK\\r\\n\\r\\n" + json.dumps(dict(node.params)).encode())
        writer.close()

    await (await asyncio.start_server(serve, node.address, 8000)).serve_forever()
'''
SERVICES = """library "Services"
service app {
  python "parameters_app:main"
  ports  http 8000
  status GET "/" returns json
  param  size = 1
  param  colour = "red"
  param  backend = ""
}
"""
CLUSTERS = """library "Clusters"
use "services.plan"
client api { get() GET "/" returns json }
cluster db {
  nodes 2 of app as db
  set   colour = "blue"
  after ready { call api.get() on db.db2 }
}
cluster cache {
  nodes      1 of app as cache
  depends on db
}
cluster web {
  nodes 1 of app as web
  set   backend = url(cache, http)
}
"""
HEAD = 'plan "Parameters"\nuse "clusters.plan"\n'
BIGGER = "cluster db { set size = 5 }"


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").touch()
    Path("plans/parameters_app.py").write_text(SERVICE)
    Path("plans/services.plan").write_text(SERVICES)
    Path("plans/clusters.plan").write_text(CLUSTERS)
    return tmp_path


def plan(*bodies, head=HEAD):
    scenarios = (f'scenario "s{i}" {{; {body}\n}}\n' for i, body in enumerate(bodies))
    return head + "".join(scenarios).replace("; ", "\n  ")


def output(capsys, text, *command):
    Path("plans/small.plan").write_text(text)
    main([*command, "plans/small.plan"])
    return "".join(capsys.readouterr())


def test_only_that_parameter_of_that_scenario_changes(project):
    bodies = [
        f'{BIGGER}; expect db2.status.size == 5 and db1.status.colour == "blue"',
        "expect db.db2.status.size == 1",
        f"{BIGGER}; expect db2.status.size == 1",
        'cluster db { set colour = "green" }; expect db1.status.colour == "green"',
    ]

    verdicts = [each.verdict for each in ran(project, plan(*bodies))]

    assert verdicts == ["passed", "passed", "failed", "passed"]


def test_the_clusters_that_depend_on_it_start_after_it(project):
    check = "expect web.status.backend == url(cache, http) and db1.status.size == 5"
    bodies = [f"{BIGGER}; {check}", f"cluster web {{ set size = 2 }}; {BIGGER}; {check}"]

    assert [each.verdict for each in ran(project, plan(*bodies))] == ["passed", "passed"]


@pytest.mark.parametrize(
    ("use", "body"),
    [
        ('"services.plan"', "cluster app { set size = 5 }; expect all(app.status.size == 5)"),
        ('"clusters.plan" as shop', f"{BIGGER}; expect shop.db.db1.status.size == 5"),
    ],
)
def test_a_default_cluster_and_one_with_a_prefix_can_be_changed(project, use, body):
    [result] = ran(project, plan(body, head=f'plan "P"\nuse {use}\n'))

    assert result.verdict == "passed"


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("cluster db { set sise = 5 }", "did you mean `size`"),
        ('cluster db { set size = "big" }', "the parameter `size`"),
        ("cluster db { links 5ms }", "add the cluster's `nodes` lines"),
        ("cluster other { set size = 5 }", "has no nodes"),
        ("extend db { param size = 5 }", "cluster NAME { set PARAM = VALUE }"),
    ],
)
def test_a_mistake_is_explained(capsys, line, words):
    assert words in output(capsys, plan(f"{line}; expect db.db1.running"), "check")


def test_explain_names_only_what_changes(capsys):
    text = output(capsys, plan(f"{BIGGER}; expect web.status.size == 1"), "explain")

    assert text.count("The parameter") == 1
    assert "The parameter `size` of the cluster `db` is 5." in text


def test_lint_counts_the_plans_cluster_as_used(capsys):
    head = 'plan "P"\nuse "services.plan"\ncluster db { nodes 1 of app }\n'
    text = plan(f"{BIGGER}; expect n1.running", head=head)

    assert "unused" not in output(capsys, text, "lint")


def test_diff_sees_the_value_and_not_the_spelling(capsys):
    head = 'plan "P"\nuse "services.plan"\ncluster db { nodes 1 of app }\n'
    forms = [BIGGER, "cluster db {; nodes 1 of app; set size = 5; }", BIGGER.replace("5", "6")]
    for number, form in enumerate(forms):
        Path(f"v{number}").mkdir()
        Path(f"v{number}/services.plan").write_text(SERVICES)
        text = plan(f"{form}; expect n1.running", head=head)
        Path(f"v{number}/p.plan").write_text(text)

    for version, words in (("v1", "no semantic changes"), ("v2", "(size): 5 -> 6")):
        main(["diff", "v0", version])
        assert words in capsys.readouterr().out
