"""The engine adapts to the declared traits of backends and libraries, and not to their names."""

import ast
import re
from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace

import pytest

import planc_runtime
from planc_host import bundled_libraries
from planc_runtime.backends import catalog
from planc_runtime.backends.sim import SimBackend
from planc_runtime.interfaces.backend import Traits

ENGINE = Path(planc_runtime.__file__).parent / "engine"
ENGINE_PARTS = [ENGINE.with_name(name) for name in ("hunt", "live", "races", "suites")]


class Inheriting(SimBackend):
    name = "inheriting"


class Declaring(SimBackend):
    name = "declaring"
    traits = Traits(simulated=True)


@pytest.fixture
def plugins(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    points = {each.name: SimpleNamespace(load=lambda e=each: e) for each in (Inheriting, Declaring)}
    monkeypatch.setattr(catalog, "entry_points", lambda group: points)
    yield
    catalog.traits_of.cache_clear()


@pytest.mark.parametrize(
    ("name", "is_simulated"),
    [("sim", True), ("declaring", True), ("inheriting", False), ("missing", False)],
)
def test_a_plug_in_is_treated_as_it_declares(plugins: None, name: str, is_simulated: bool) -> None:
    assert catalog.traits_of(name).simulated is is_simulated


def test_the_engine_compares_no_name_of_a_backend_or_library() -> None:
    found = [
        f"{path.name}:{node.lineno}"
        for folder in (ENGINE, *ENGINE_PARTS)
        for path in folder.rglob("*.py")
        for test in ast.walk(ast.parse(path.read_text()))
        if isinstance(test, ast.Compare)
        or "startswith" in ast.dump(getattr(test, "func", ast.Pass()))
        for node in ast.walk(test)
        if isinstance(node, ast.Constant) and node.value in (*catalog.BUILT_IN, "planc_libraries.")
    ]
    assert found == []


def test_the_traits_of_the_libraries_cover_their_services() -> None:
    plans = {p.stem: p.read_text() for p in Path(bundled_libraries.directory()).glob("*.plan")}
    forms = re.findall(r'^  python +"(.+)"$', "\n".join(plans.values()), re.MULTILINE)
    assert set(forms) == bundled_libraries.STAND_INS
    stores = "\n".join(plans[name] for name in ("mariadb", "postgres", "redis", "valkey"))
    assert set(re.findall(r'status +python "(.+)"', stores)) == bundled_libraries.STALE_REPLICAS
