"""The commands work from a laptop whose engine shares neither files nor processes with it."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from support import emulation
from support.isolated_engine import Laptop

pytestmark = pytest.mark.system


def test_a_stack_runs_with_its_inputs_and_its_reports_are_local(laptop: Laptop) -> None:
    output = laptop.planc("run", "-k", "inputs", "--coverage")
    assert "1 passed" in output
    assert "with the engine's socket; the pid namespace of its host" in output
    assert not (laptop.project / "web/written").exists()
    reports = laptop.project / "reports"
    files = (each for each in reports.rglob("*") if each.is_file())
    assert [each for each in files if b"/planc-run" in each.read_bytes()] == []
    lines = (reports / "_coverage/lcov.info").read_text().splitlines()
    assert any(each.startswith("SF:") and each.endswith("web/server.py") for each in lines)
    assert {"DA:20,1", "DA:32,0"} <= set(lines)


@pytest.mark.nightly
def test_init_observes_the_stack(laptop: Laptop) -> None:
    shutil.rmtree(laptop.project / "plans")
    (laptop.project / "planc.yaml").unlink()
    output = laptop.planc("init")
    assert "could not observe" not in output
    assert 'GET "/"' in (laptop.project / "plans/stack.plan").read_text()


@pytest.mark.nightly
def test_a_planted_bug_is_caught_and_its_report_names_local_files(laptop: Laptop) -> None:
    plan = laptop.project / "plans/web.plan"
    plan.write_text(plan.read_text().partition('scenario "the stack recovers"')[0])
    assert "forgets" in laptop.planc("mutate", "-n", "2")
    summaries = laptop.project.glob("reports/mutate/**/scenarios/*/summary.json")
    assert sorted(json.loads(e.read_text())["verdict"] for e in summaries) == ["failed", "passed"]


@pytest.mark.nightly
def test_a_hunt_runs_its_schedules(laptop: Laptop) -> None:
    plan = laptop.project / "plans/web.plan"
    plan.write_text(plan.read_text().partition('scenario "a fault is held"')[0])
    assert "2 schedules" in laptop.planc(
        "hunt", "--runs", "2", "--seed", "1", "-n", "2", "--random"
    )


@pytest.mark.nightly
@pytest.mark.skipif(not shutil.which("go"), reason="needs Go")
def test_coverage_that_needs_a_tool_is_read_on_the_laptop(laptop: Laptop) -> None:
    web = laptop.project / "web"
    (web / "server.py").unlink()
    (web / "go.mod").write_text("module example.com/web\n")
    (web / "main.go").write_text(
        'package main\n\nimport "time"\n\nfunc main() {\n\ttime.Sleep(time.Hour)\n}\n'
    )
    subprocess.run(["go", "build", "-cover", "-buildvcs=false", "-o", "web"], cwd=web, check=True)
    (web / "Dockerfile").write_text('FROM scratch\nCOPY web /\nCMD ["/web"]\n')
    (laptop.project / "compose.yaml").write_text("services: {web: {build: web}}\n")
    (laptop.project / "plans/web.plan").write_text(
        'plan "Go"\nuse "../compose.yaml"\nscenario "it runs" { wait 1s }\n'
    )
    laptop.planc("run", "--coverage")
    assert "DA:6,1" in (laptop.project / "reports/_coverage/lcov.info").read_text()


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("system", "arguments"),
    [
        (emulation.MACOS, ["run", "--on", "local"]),
        (emulation.WINDOWS, ["run", "--on", "sim"]),
        (emulation.WINDOWS, ["mutate"]),
        (emulation.WINDOWS, ["mutate", "--source", "--most", "2"]),
    ],
)
def test_a_backend_that_the_system_lacks_runs_in_the_engine(
    laptop: Laptop, system: str, arguments: list[str]
) -> None:
    laptop.planc("init", "../demo")
    laptop.project, laptop.system = laptop.project.with_name("demo"), system
    output = laptop.planc(*arguments)
    assert "running in a container" in output
    assert "socket" not in output.partition("\n")[0].partition(", with")[2]


@pytest.mark.nightly
def test_the_compose_suite_passes(laptop: Laptop, engine: str) -> None:
    suite = Path(__file__).parents[3] / "plans/compose"
    variables = {**os.environ, "DOCKER_HOST": engine}
    subprocess.run([sys.executable, suite / "base_images.py"], env=variables, check=True)
    laptop.project = Path(shutil.copytree(suite, laptop.project.with_name("shop")))
    assert "1 passed" in laptop.planc("run", "orders.plan")
