"""Run the conformance suite against every backend of the project, and `local` on every rung.

What is done to processes and disks does not depend on the rung: on those that a run would not take
by itself, only what goes over the network is tried, unless PLANC_EVERY_RUNG says otherwise.
Containers stand in the lab of `local`: of what goes over the network, they are cut off and slowed
down with each change, and put through the rest at night.
"""

import os
from typing import NamedTuple

import pytest

from planc_runtime.engine.startup.backend_registry import BUILT_IN, find_backend
from planc_runtime.interfaces.backend import Backend
from planc_runtime.linux.detection import network_mode
from planc_runtime.linux.netns.rpc_server import LOOPBACK
from support.docker import require_engine


class Place(NamedTuple):
    backend: str
    mode: str | None = None
    """Forced, where the backend has several; None is the one that a run would take."""


DOCKER = Place("docker")
PLACES = [
    *map(Place, sorted(BUILT_IN)),
    *(Place("local", mode) for mode in network_mode.MODES),
]


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    if "backend" not in metafunc.fixturenames:
        return
    exercised = getattr(metafunc.function, "capabilities", set())
    everywhere = (
        bool(exercised & network_mode.NETWORK_CAPABILITIES) or "PLANC_EVERY_RUNG" in os.environ
    )
    places = [place for place in PLACES if place.mode is None or everywhere]
    ids = [place.backend + (f"-{place.mode}" if place.mode else "") for place in places]
    seldom = bool(exercised) and exercised <= network_mode.NETWORK_CAPABILITIES - {
        "partition",
        "slow",
    }
    tried = [
        pytest.param(place, marks=[pytest.mark.nightly] if seldom and place == DOCKER else [])
        for place in places
    ]
    metafunc.parametrize("backend", tried, indirect=True, ids=ids)


@pytest.fixture
def backend(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Backend:
    place: Place = request.param
    if place.backend == "docker":
        require_engine()
    if place.mode is not None:
        _force(place.mode, monkeypatch)
    return find_backend(place.backend)


def _force(mode: str, monkeypatch: pytest.MonkeyPatch) -> None:
    if "PLANC_EVERY_RUNG" not in os.environ and network_mode.select().name == mode:
        pytest.skip("this is the rung of the plain `local`")
    tried = network_mode.probe(mode)
    if not tried.capabilities and mode != LOOPBACK:
        pytest.skip(f"the rung {mode} is refused here: {tried.missing['partition']}")
    monkeypatch.setenv(network_mode.VARIABLE, mode)
