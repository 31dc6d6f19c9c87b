"""The compiler's capability tables match what the worlds report and what the suite tests."""

import inspect
import os
from pathlib import Path

import pytest

from planc.vocabulary.backends import BACKENDS, CAPABILITIES, Mode
from planc.vocabulary.backends.capability_types import WITHOUT_PODS
from planc_host.network_mode_variable import LOOPBACK
from planc_runtime.engine.startup.backend_registry import BUILT_IN, find_backend
from planc_runtime.interfaces.backend import ReportsMissing, Settings, World
from planc_runtime.linux.detection import network_mode
from planc_runtime.testing import conformance
from support.docker import require_engine

ROWS = [
    pytest.param(name, mode, id=f"{name}-{mode.name}")
    for name, backend in BACKENDS.items()
    for mode in backend.modes
    # tests/runtime/kubernetes compares this table with a world on the test cluster.
    if name != "kubernetes"
]


def _named(name: str, directory: Path) -> tuple[frozenset[str], dict[str, str]]:
    """Return the capabilities of a world on this host, and the reasons for the missing ones."""

    async def main(world: World) -> tuple[frozenset[str], dict[str, str]]:
        reasons = world.missing if isinstance(world, ReportsMissing) else {}
        return world.capabilities, dict(reasons)

    return find_backend(name).execute(Settings(seed=1, directory=directory), main)


@pytest.mark.system
@pytest.mark.parametrize(("name", "mode"), ROWS)
def test_a_world_reports_the_capabilities_of_its_table(
    name: str, mode: Mode, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    if name == "local":
        tried = network_mode.probe(mode.name)
        if not tried.capabilities and mode.name != LOOPBACK:
            pytest.skip(
                f"the network mode {mode.name} is not available: {tried.missing['partition']}"
            )
        monkeypatch.setenv(network_mode.VARIABLE, mode.name)
    if name == "docker":
        require_engine()
    named, reasons = _named(name, tmp_path)

    assert named <= mode.capabilities
    refused = {one: reasons[one] for one in sorted(mode.capabilities - named)}
    if refused and not _must_have(refused):
        pytest.skip("; ".join(f"no {one}: {reason}" for one, reason in refused.items()))
    assert refused == {}
    if reasons:
        # The faults of pods are missing on every host, so the table alone gives their reason.
        assert set(reasons) == set(CAPABILITIES) - named - set(WITHOUT_PODS)


def _must_have(refused: dict[str, str]) -> bool:
    """Return whether a capability is missing for a reason other than an old kernel."""
    required = os.environ.get("PLANC_REQUIRE_SYSTEMS") == "1"
    return required and not all("this kernel has no" in reason for reason in refused.values())


def test_every_capability_is_exercised_by_the_suite() -> None:
    exercised: set[str] = set()
    for suite in conformance.__all__:
        for _, test in inspect.getmembers(getattr(conformance, suite), inspect.isfunction):
            exercised |= getattr(test, "capabilities", set())

    # The faults of pods need a release, so tests/runtime/kubernetes has their tests.
    # The clients hang up without calling the backend, so scenarios test that.
    # Only `local` has a sandbox, and tests/runtime/lifecycle has its tests.
    assert exercised == set(CAPABILITIES) - set(WITHOUT_PODS) - {"hang_up", "file_view"}


def test_the_table_knows_every_backend_of_the_release() -> None:
    assert set(BACKENDS) == set(BUILT_IN)
