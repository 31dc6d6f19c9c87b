"""A plan that pins a seed keeps its run, and new runs record the version of the simulator."""

import contextlib
import json
import re
import runpy
import shutil
import sys
from pathlib import Path

import pytest

from planc.cli.main import main
from planc_runtime.engine import options
from planc_runtime.engine.run import run_scenario

from ..acceptance.ground_truth.families.plans import plan
from ..acceptance.ground_truth.runner import run_plan
from ..acceptance.ground_truth.test_partition_laws import summary_of
from .projects import digest

pytestmark = pytest.mark.process

RELEASE = Path(__file__).parent / "first_release"

RECORDED = {
    "test_nodes_come_and_go": "1000 c788b3a21cd31639",
    "test_clocks_disks_and_names_suffer": "1200 bfca741a9a8f429a",
}
"""Digests of the loads of faults/tour.plan, which pins seed 11, from before the versions."""


def run(module, test, **chosen):
    declaration = runpy.run_path(str(module))[test].planc_scenario
    return run_scenario(declaration, {}, options.Options(**chosen), options.Test(test))


@pytest.mark.skipif(sys.version_info >= (3, 12), reason="recorded with the asyncio of Python 3.11")
@pytest.mark.parametrize("test", RECORDED)
def test_a_stored_module_with_a_seed_has_the_recorded_history(tmp_path, monkeypatch, test):
    monkeypatch.chdir(shutil.copytree(RELEASE, tmp_path / "project"))

    summary, folder = run(Path.cwd() / "generated/faults/test_tour.py", test)

    assert digest(folder) == RECORDED[test]
    assert summary.replay.endswith("--seed 11 --simulator 1")


@pytest.mark.skipif(sys.version_info >= (3, 12), reason="recorded with the asyncio of Python 3.11")
@pytest.mark.parametrize(
    ("version", "recorded"),
    [
        (3, "200 12b75eccc9c52e18"),
        (4, "206 542d0b67722075fa"),
        (5, "206 e6f3a3b7f1e568f3"),
        (6, "210 8f7e1382c78663dc"),
    ],
)
def test_an_earlier_simulator_keeps_its_bursts(tmp_path, version, recorded):
    client = """read(k) GET "/load/{k}" returns json.value
  write(k, v) PUT "/store/{k}" json { value: v }"""
    body = f"""seed 5
  simulator {version}
  run traffic for 4s {{ at 1010ms crash n1 for 1s }}
  expect history is linearizable"""
    text = plan("contended", client, "clients 6\n rate 50/s", body, nodes=2)
    run_plan(tmp_path, text.replace("$behaviour", "healthy").replace("$expectations", ""))

    [history] = tmp_path.glob("**/scenarios/*/history.jsonl")
    assert digest(history.parent) == recorded


FOURTH_RELEASE = Path(__file__).parent / "fourth_release"
SHAPES = json.loads((FOURTH_RELEASE / "stored/digests.json").read_text())
"""Digests of loads/shapes.plan with seed 5, by test and simulator, as that release ran it. Together
its scenarios use every rule by which those simulators steer a load.
"""


@pytest.fixture(scope="module")
def shapes(request, tmp_path_factory):
    """A copy of the project, and the names in its module of shapes.plan."""
    project = shutil.copytree(FOURTH_RELEASE, tmp_path_factory.mktemp("shapes") / "project")
    with contextlib.chdir(project):
        if request.param == "recompiled":
            assert main(["compile"]) == 0
        return project, runpy.run_path(str(project / "generated/loads/test_shapes.py"))


@pytest.mark.skipif(sys.version_info >= (3, 12), reason="recorded with the asyncio of Python 3.11")
@pytest.mark.parametrize("test", SHAPES)
@pytest.mark.parametrize(
    ("shapes", "version"),
    [
        ("stored", 2),
        pytest.param("stored", 7, marks=pytest.mark.nightly),
        pytest.param("recompiled", 2, marks=pytest.mark.nightly),
        ("recompiled", 7),
    ],
    indirect=["shapes"],
    scope="module",
)
def test_a_released_simulator_keeps_every_shape_of_load(shapes, monkeypatch, test, version):
    """CI compares every digest, with one of the two modules."""
    project, names = shapes
    monkeypatch.chdir(project)
    chosen = options.Options(seed=5, simulator=version)

    _, folder = run_scenario(names[test].planc_scenario, {}, chosen, options.Test(test))

    assert digest(folder) == SHAPES[test][str(version)]


SIMULATOR_8 = json.loads((Path(__file__).parent / "fifth_release/stored/digests.json").read_text())
"""Digests of the same shapes, and of the tour of faults, as the fifth release ran them."""


@pytest.mark.skipif(sys.version_info >= (3, 12), reason="recorded with the asyncio of Python 3.11")
@pytest.mark.parametrize("shapes", ["recompiled"], indirect=True)
@pytest.mark.parametrize("test", SIMULATOR_8["shapes"])
def test_simulator_8_keeps_every_shape_of_load(shapes, monkeypatch, test):
    project, names = shapes
    monkeypatch.chdir(project)
    chosen = options.Options(seed=5, simulator=8)

    _, folder = run_scenario(names[test].planc_scenario, {}, chosen, options.Test(test))

    assert digest(folder) == SIMULATOR_8["shapes"][test]


@pytest.mark.skipif(sys.version_info >= (3, 12), reason="recorded with the asyncio of Python 3.11")
@pytest.mark.parametrize("test", SIMULATOR_8["tour"])
def test_simulator_8_keeps_every_fault(tmp_path, monkeypatch, test):
    monkeypatch.chdir(shutil.copytree(RELEASE, tmp_path / "project"))

    _, folder = run(Path.cwd() / "generated/faults/test_tour.py", test, simulator=8)

    assert digest(folder) == SIMULATOR_8["tour"][test]


FRAMING = """
import asyncio

async def main(node):
    async def serve(reader, writer):
        writer.write(b"%d\\n" % len(await reader.read(65536)))

    await asyncio.start_server(serve, node.address, 7000)
    await asyncio.Future()
"""

PLAN = """
plan "Framing" {{
  {header}
}}
service app {{
  python "app:main"
  ports  line 7000
}}
cluster one {{
  nodes 1 of app
}}
client talk over tcp on port line {{
  send() line "{line}" returns reply
}}
scenario "whole" {{
  {setting}
  expect call talk.send() has value == "20000"
}}
"""


@pytest.mark.parametrize(
    ("header", "setting", "chosen", "version"),
    [
        ("", "", {}, 12),
        ("", "", {"seed": 7}, 12),
        ("", "", {"seed": 7, "simulator": 1}, 1),
        ("seed 7", "", {}, 1),
        ("", "seed 7", {"seed": 7}, 1),
        ("", "seed 7", {"seed": 8}, 12),
        ("simulator 2", "seed 7", {}, 2),
        ("simulator 2", "simulator 1", {}, 1),
        ("simulator 1", "", {"simulator": 2}, 2),
    ],
)
def test_the_version_decides_whether_a_framing_bug_shows(
    tmp_path, monkeypatch, header, setting, chosen, version
):
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").write_text("plans: plans\n")
    Path("plans/app.py").write_text(FRAMING)
    Path("plans/a.plan").write_text(PLAN.format(header=header, setting=setting, line="x" * 19_999))
    assert main(["compile"]) == 0

    summary, _ = run(tmp_path / "generated/test_a.py", "test_whole", **chosen)

    assert (summary.simulator, summary.verdict.value) == (
        version,
        "passed" if version == 1 else "failed",
    )
    assert summary.replay.endswith(f"--simulator {version}")
    assert any(re.search(r"simulator 1\b", each) for each in summary.remarks) == (version == 1)


@pytest.mark.skipif(sys.version_info >= (3, 12), reason="recorded with the asyncio of Python 3.11")
def test_simulator_8_sends_no_side_probes(tmp_path):
    """The digest was recorded with release 0.7.0."""
    faults = "at 1s partition leader(store) | others for 2s\nat 4s pause leader(store) for 2s"
    parts = {"run": f"run traffic for 7s {{\n{faults}\n}}", "settings": "seed 5\nsimulator 8"}
    summary_of(tmp_path, "healthy", **parts)

    [history] = tmp_path.glob("**/scenarios/*/history.jsonl")
    assert digest(history.parent) == "140 c42c70c761598a0a"
