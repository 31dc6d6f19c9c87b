"""Advice for a planc that is installed apart from the project, and for a host without Docker."""

import shlex
import sys
from pathlib import Path

import pytest

from planc_host.program_lookup import import_advice, install_extra, install_wheels
from support.running import ran
from support.virtual_environments import MODULE, create

from .conftest import Planc

pytestmark = pytest.mark.only_on("Linux")

PLAN = """
plan "App"
service app {
  python "app:main"
  ports  http 8000
}
cluster apps { nodes 1 of app }
scenario "it starts" {
  expect ready(n1)
  python "steps:check"()
}
"""
APP = """
import asyncio

async def main(node):
    server = await asyncio.start_server(lambda _, writer: writer.close(), node.address, 8000)
    await server.serve_forever()
"""


@pytest.fixture
def shop(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    (tmp_path / "plans").mkdir()
    (tmp_path / "planc.yaml").write_text("backend: docker\n")
    (tmp_path / "plans/small.plan").write_text(PLAN)
    (tmp_path / "app.py").write_text(APP)
    (tmp_path / "steps.py").write_text("def check(*_): pass")
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("VIRTUAL_ENV", raising=False)
    return tmp_path


@pytest.mark.process
@pytest.mark.parametrize("file", ["app.py", "steps.py"])
def test_a_failed_import_names_both_environments(shop: Path, planc: Planc, file: str) -> None:
    project = create(shop / ".venv")
    (shop / file).write_text(f"import {MODULE}\n{(shop / file).read_text()}")
    [result] = ran(shop, PLAN)
    for text in (result.because, planc("check", "--on", "sim").out):
        assert f"the project's environment, {project}" in " ".join(text.split())
        assert f"planc's, {sys.prefix}" in " ".join(text.split())


def test_planc_is_not_sent_into_an_environment_whose_python_is_too_old(shop: Path) -> None:
    project = create(shop / ".venv")
    assert f"and run {project}/bin/planc" in import_advice(MODULE, shop)
    (project / "pyvenv.cfg").write_text("version = 3.9.1")
    assert "start a service with `command`" in import_advice(MODULE, shop)
    assert import_advice("nowhere", shop) == ""


def test_the_command_for_a_uv_tool_repeats_what_is_installed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    asked = '{ name = "planc", extras = ["tls"] }, { name = "httpx", specifier = "<9" }'
    (tmp_path / "uv-receipt.toml").write_text(f"[tool]\nrequirements = [{asked}]")
    monkeypatch.setattr(sys, "prefix", str(tmp_path))
    *command, planc, option, other = shlex.split(install_extra("sql"))
    assert (command, option, other) == (["uv", "tool", "install"], "--with", "httpx<9")
    assert planc.startswith("planc[sql,tls]")
    assert install_wheels("shop").endswith("--with shop")


def test_the_command_for_pipx_names_the_packages_of_an_extra(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "pipx_metadata.json").write_text("{}")
    monkeypatch.setattr(sys, "prefix", str(tmp_path))
    assert install_extra("tls").startswith(f"pipx inject {tmp_path.name} 'cryptography>=")


def test_pip_is_that_of_plancs_environment(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", "/nowhere")
    assert sys.executable in install_extra("sql")


@pytest.mark.process
@pytest.mark.realtime
@pytest.mark.parametrize(
    ("old", "new", "is_advised"),
    [
        ("", "", True),
        ('python "app:main"', 'image "nginx"', False),
        ("  expect", "  only on docker\n  expect", False),
    ],
)
def test_local_is_advised_without_an_engine_if_it_would_work(
    shop: Path, planc: Planc, monkeypatch: pytest.MonkeyPatch, old: str, new: str, is_advised: bool
) -> None:
    monkeypatch.setenv("DOCKER_HOST", f"unix://{shop}/no.sock")
    (shop / "plans/small.plan").write_text(PLAN.replace(old, new))
    done = planc("run")
    assert "no container engine responds" in done.out
    assert ("--on local" in done.out + done.err) == is_advised
