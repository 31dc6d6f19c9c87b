"""Tests of backend availability: missing capabilities are reported early, and plug-ins are
found.
"""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc

from planc.project import host_capabilities
from support import denied, launch

PLAN = """plan "Lossy" {
  owner "us"
  tags  small
}

service sleeper {
  command "sleep 1000"
}

cluster store {
  nodes 3 of sleeper
}

scenario "some are lost" {
  covers con-lifecycle
  drop 5% on links of all of store for 1s
}
"""


@pytest.fixture(autouse=True)
def lossy(project: Path) -> None:
    (project / "plans/lossy.plan").write_text(PLAN)


@pytest.mark.system
def test_a_capability_that_the_network_mode_lacks_is_named_with_its_fix(
    planc: Planc, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("PLANC_NETWORK_MODE", "redirect")

    done = planc("check", "--on", "local")

    assert done.status == 1
    assert "PLC0605" in done.out
    assert "the proxy forwards TCP streams" in done.out
    assert "uses the network mode `redirect` here" in done.out
    assert "unset PLANC_NETWORK_MODE" in done.out


def test_other_backends_do_not_probe_the_host(
    planc: Planc, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(host_capabilities, "DOCTOR", "no_such_module")

    on_sim = planc("check", "--on", "sim")
    assert on_sim.status == 1
    assert "`sim` cannot run the program of the service `sleeper`" in on_sim.out
    assert planc("check").status == 0


@pytest.mark.system
def test_the_probe_imports_nothing_from_the_project(planc: Planc, project: Path) -> None:
    for name in ("docker", "argparse", "json"):
        (project / f"{name}.py").write_text("open('imported', 'w')")

    done = planc("check", "--on", "local")

    assert done.status in (0, 1), done.err
    assert not (project / "imported").exists()


@pytest.mark.process
@pytest.mark.only_on("Linux")
def test_a_probe_that_crashes_is_a_plain_error(
    planc: Planc, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(host_capabilities, "DOCTOR", "no_such_module")

    done = planc("check", "--on", "local")

    assert (done.status, "run `planc doctor`" in done.err) == (2, True), done.err


@pytest.mark.system
def test_the_error_of_a_failed_probe_is_quoted(project: Path) -> None:
    here = [sys.executable, denied.__file__, "unshare", sys.executable, "-m", "planc"]
    done = subprocess.run(
        [*here, "check", "--on", "local"], cwd=project, capture_output=True, text=True, check=False
    )

    assert done.returncode == 1, done.stderr
    assert "no network namespaces: unshare: Operation not permitted" in done.stdout
    assert "docker run --cap-add SYS_ADMIN" in done.stdout


@pytest.mark.only_on("Linux")
def test_available_capabilities_are_cached_and_missing_ones_are_not(
    project: Path, planc: Planc, monkeypatch: pytest.MonkeyPatch
) -> None:
    asked = []
    answer = {"backends": {"local": {"rung": "root", "missing": {}, "remedies": []}}}

    def run(command: list[str], **options: object) -> subprocess.CompletedProcess[str]:
        asked.append(command)
        return subprocess.CompletedProcess(command, 0, json.dumps(answer), "")

    monkeypatch.setattr(subprocess, "run", run)
    assert planc("check", "--on", "local").status == 0
    assert planc("check", "--on", "local").status == 0
    assert len(asked) == 1

    answer["backends"]["local"]["missing"] = {"drop": "no bridge"}
    monkeypatch.setenv("PLANC_NETWORK_MODE", "userns")
    assert planc("check", "--on", "local").status == 1
    assert planc("check", "--on", "local").status == 1
    assert len(asked) == 3


@pytest.mark.only_on("Linux")
def test_the_probe_of_another_installation_is_ignored(
    project: Path, planc: Planc, monkeypatch: pytest.MonkeyPatch
) -> None:
    answer = {"backends": {"local": {"rung": "root", "missing": {}, "remedies": []}}}

    def run(command: list[str], **options: object) -> subprocess.CompletedProcess[str]:
        return subprocess.CompletedProcess(command, 0, json.dumps(answer), "")

    monkeypatch.setattr(subprocess, "run", run)
    assert planc("check", "--on", "local").status == 0
    answer["backends"]["local"]["missing"] = {"drop": "no bridge"}
    assert planc("check", "--on", "local").status == 0

    monkeypatch.setattr(host_capabilities, "this_compiler", lambda: "another")
    assert planc("check", "--on", "local").status == 1


@pytest.mark.system
def test_an_unknown_network_mode_is_a_usage_error(
    planc: Planc, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("PLANC_NETWORK_MODE", "ladder")

    done = planc("check", "--on", "local")

    assert done.status == 2
    assert "there is no network mode 'ladder'" in done.err
    assert "root, userns, redirect, loopback" in done.err


# --- plug-in backends


@pytest.fixture
def brought(tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch) -> Path:
    """An installed package with a backend whose module raises on import."""
    folder = tmp_path_factory.mktemp("installed")
    (folder / "lunar.py").write_text("raise ImportError('no moon today')")
    info = folder / "lunar-1.0.dist-info"
    info.mkdir()
    (info / "METADATA").write_text("Metadata-Version: 2.1\nName: lunar\nVersion: 1.0\n")
    (info / "entry_points.txt").write_text("[planc.backends]\nmoon = lunar:Moon\n")
    monkeypatch.syspath_prepend(folder)
    return folder


@pytest.mark.usefixtures("brought")
def test_a_plugin_backend_is_known_by_name(planc: Planc) -> None:
    assert planc("check", "--on", "moon").status == 0


ELSEWHERE = """
scenario "there" {
  only on moon
  wait 1ms
}

scenario "here" {
  skip on moon "there is no air"
  wait 1ms
}
"""


@pytest.mark.nightly
@pytest.mark.system
@pytest.mark.usefixtures("brought")
def test_scenarios_may_name_a_plugin_backend(planc: Planc, project: Path) -> None:
    small = project / "plans" / "small.plan"
    small.write_text(small.read_text() + ELSEWHERE)

    assert planc("check").status == 0
    assert planc("check", "--on", "moon").status == 0
    done = planc("run", "plans/small.plan", "--on", "sim", "--no-coverage")
    assert done.status == 0, done.out
    assert "skipped small.plan" in done.out


def test_a_scenario_cannot_name_an_unknown_backend(planc: Planc, project: Path) -> None:
    small = project / "plans" / "small.plan"
    small.write_text(small.read_text() + ELSEWHERE)
    done = planc("check")

    assert done.status == 1
    assert done.out.count("there is no backend `moon`") == 2


@pytest.mark.usefixtures("brought")
def test_suggestions_for_an_unknown_backend_include_plugins(planc: Planc) -> None:
    done = planc("check", "--on", "moom")

    assert done.status == 2
    assert "there is no backend `moom`" in done.err
    assert "did you mean `moon`?" in done.err


@pytest.mark.nightly
@pytest.mark.system
def test_a_run_passes_a_plugin_backend_to_the_runtime(project: Path, brought: Path) -> None:
    """Only the run imports the module, and it reports the exception."""
    env = {**os.environ, "PYTHONPATH": str(brought)}
    done = launch.planc("run", "plans/small.plan", "--on", "moon", cwd=project, env=env)

    assert done.returncode != 0
    assert "the backend 'moon' of lunar 1.0 cannot be loaded: no moon today" in done.stdout


@pytest.mark.system
def test_a_missing_container_engine_is_reported_with_a_fix(
    planc: Planc, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("DOCKER_HOST", "unix:///nowhere/docker.sock")

    done = planc("check", "--on", "docker")

    assert done.status == 1
    assert "on this host: no container engine responds" in done.out
    assert "fix:" in done.out


@pytest.mark.parametrize("words", ["run --on local", "mutate --on docker"])
def test_other_systems_without_an_engine_get_one_sentence_about_linux(
    project: Path, planc: Planc, monkeypatch: pytest.MonkeyPatch, words: str
) -> None:
    pytest.importorskip("docker")  # Its imports fail once the platform is changed.
    monkeypatch.setattr("sys.platform", "darwin")
    monkeypatch.setenv("DOCKER_HOST", f"unix://{project}/none.sock")
    done = planc(*words.split())
    assert done.status == 2
    assert "` needs Linux for its namespaces" in done.err
    assert "here with `--on sim`" in done.err
    assert not (project / "reports").exists()
