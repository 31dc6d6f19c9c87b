"""The conformance plans pass on `local` and on `docker`, with and without an image or root."""

import json
from pathlib import Path

import pytest

from planc import model as m
from planc import pipeline
from planc.model.base import fields
from planc_runtime.engine.startup.backend_registry import find_backend
from planc_runtime.interfaces.backend import Backend
from planc_runtime.testing.conformance import plan_suite
from planc_vocabulary.protocols import PROTOCOLS
from support.docker import python_image, require_engine
from support.ordinary_user import OrdinaryUser

NOT_SETTINGS = {*dict(fields(m.Declaration)), "kind", "folder", "tolerates"}
CONTAINERS_ONLY = {"compose", "image", "build", "entrypoint", "container", "volumes"}
"""Settings that only `docker` has, so that the backends cannot differ in them."""
LOCAL_ONLY = {"sandbox", "setup_reuse"}


def test_every_setting_of_a_service_has_a_case() -> None:
    settings = set(dict(fields(m.Service))) - NOT_SETTINGS - CONTAINERS_ONLY - LOCAL_ONLY
    assert plan_suite.covered("setting") == settings, f"add a scenario to {plan_suite.PROJECT}"


def test_every_protocol_has_a_case() -> None:
    assert plan_suite.covered("protocol") == set(PROTOCOLS), f"add one to {plan_suite.PROJECT}"


def test_the_plans_compile(tmp_path: Path) -> None:
    result = pipeline.check(root=str(plan_suite.copy_project(tmp_path)))
    assert [each.message for each in result.diagnostics] == []


def _with_python_image() -> str:
    """Return a planc.yaml that runs every service from an image with this host's Python."""
    return json.dumps({"backends": {"docker": {"image": python_image()}}})


@pytest.mark.system
@pytest.mark.nightly
class TestOnEachBackend(plan_suite.TestPlans):
    @pytest.fixture(params=["local", "docker", "image"])
    def place(self, request: pytest.FixtureRequest) -> str:
        if request.param != "local":
            require_engine()
        return str(request.param)

    @pytest.fixture
    def backend(self, place: str) -> Backend:
        return find_backend("local" if place == "local" else "docker")

    @pytest.fixture
    def project_config(self, place: str) -> str:
        return _with_python_image() if place == "image" else ""


@pytest.mark.system
@pytest.mark.nightly
@pytest.mark.parametrize("image", [False, True], ids=["docker", "image"])
@pytest.mark.parametrize("plan", plan_suite.PLANS)
def test_access_to_the_engine_is_enough(plan: str, image: bool) -> None:
    with OrdinaryUser() as user:
        root = plan_suite.copy_project(user.home, _with_python_image() if image else "")
        ended = user.run(plan_suite.run_command("docker", plan, as_root=False), root)
    assert ended.returncode == 0, ended.stdout + ended.stderr
