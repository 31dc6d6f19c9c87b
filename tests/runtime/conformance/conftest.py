"""Run the conformance suite against every built-in backend, and against `local` in every mode.

Process and disk faults do not depend on the network mode. In the modes that a run would not select,
only network tests run, unless PLANC_EVERY_MODE is set. Containers share the test network of
`local`, so only their partition and delay tests run on every change, and the other network tests
run nightly.
"""

import os
from typing import NamedTuple

import pytest

from planc_host.network_mode_variable import LOOPBACK
from planc_runtime.engine.startup.backend_registry import BUILT_IN, find_backend
from planc_runtime.interfaces.backend import Backend
from planc_runtime.linux.detection import network_mode
from support.docker import require_engine


class Place(NamedTuple):
    backend: str
    mode: str | None = None
    """The forced network mode. None selects the best available one."""


DOCKER = Place("docker")
ELSEWHERE = {"external", "kubernetes"}
"""`external` starts no nodes, and tests/runtime/kubernetes runs this suite on the test cluster."""
PLACES = [
    *map(Place, sorted(BUILT_IN.keys() - ELSEWHERE)),
    *(Place("local", mode) for mode in network_mode.MODES),
]


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    if "backend" not in metafunc.fixturenames or "place" in metafunc.fixturenames:
        return
    exercised = getattr(metafunc.function, "capabilities", set())
    everywhere = (
        bool(exercised & network_mode.NETWORK_CAPABILITIES) or "PLANC_EVERY_MODE" in os.environ
    )
    places = [place for place in PLACES if place.mode is None or everywhere]
    ids = [place.backend + (f"-{place.mode}" if place.mode else "") for place in places]
    tried = [pytest.param(place, marks=_marks(place, exercised)) for place in places]
    metafunc.parametrize("backend", tried, indirect=True, ids=ids)


def _marks(place: Place, exercised: set[str]) -> list[pytest.MarkDecorator]:
    marks = [pytest.mark.deterministic] if place.backend == "sim" else []
    return [*marks, pytest.mark.nightly] if _is_nightly(place, exercised) else marks


def _is_nightly(place: Place, exercised: set[str]) -> bool:
    """Return whether CI leaves a test to the nightly job.

    Containers and the other namespace modes inject faults with the same code as the default mode
    of `local`, so CI runs only the commonest faults there. `redirect` has its own implementation.
    """
    if "on_port" in exercised and place.backend != "sim" and exercised != {"on_port", "partition"}:
        return True
    if place == DOCKER:
        return not exercised <= {"partition", "pause", "slow"}
    return place.mode not in (None, "redirect") and not exercised <= {"partition"}


@pytest.fixture
def backend(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Backend:
    place: Place = request.param
    if place.backend == "docker":
        require_engine()
    if place.mode is not None:
        _force(place.mode, monkeypatch)
    return find_backend(place.backend)


def _force(mode: str, monkeypatch: pytest.MonkeyPatch) -> None:
    if "PLANC_EVERY_MODE" not in os.environ and network_mode.select().name == mode:
        pytest.skip("this is the mode of the plain `local`")
    tried = network_mode.probe(mode)
    if not tried.capabilities and mode != LOOPBACK:
        pytest.skip(f"the network mode {mode} is not available: {tried.missing['partition']}")
    monkeypatch.setenv(network_mode.VARIABLE, mode)
