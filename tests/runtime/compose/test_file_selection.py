"""Which Compose files `planc init`, the compiler and a run choose."""

from pathlib import Path

import pytest
from tests.runtime.compose.test_plans import SCENARIO, USE, started
from tests.runtime.compose.test_reader import found, read
from tests.support.compose_oracle import write_files

from planc.errors import UsageError
from planc.init.starting.compose_files import compose_files, use_statement
from planc_formats.compose.loader import load_stack
from planc_runtime.errors import CannotRun

A, B = "services:\n  a: {image: x}\n", "services:\n  b: {image: y}\n"


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("COMPOSE_FILE", raising=False)


@pytest.mark.parametrize(
    ("files", "named", "services"),
    [
        ({"docker-compose.local.yml": A, "ci.yml": "services: [redis]"}, [], ["a"]),
        ({"compose.yaml": A, "b.yml": B}, [], ["a"]),
        ({"compose.yaml": A, "b.yml.dist": B}, ["b.yml.dist"], ["b"]),
        ({"d/a.yml": A, "b.yml": B}, ["d/a.yml", "b.yml"], ["a", "b"]),
        ({"d/a.yml": A, "d/b.yml": B, ".env": "COMPOSE_FILE=d/a.yml:d/b.yml"}, [], ["a", "b"]),
    ],
)
def test_init_finds_the_stack(files: dict[str, str], named: list[str], services: list[str]) -> None:
    write_files(Path(), files)
    assert list(load_stack(".", compose_files(Path(), named)).services) == services


def test_init_writes_the_files_of_the_environment_into_the_plan(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    write_files(Path(), {"compose.yaml": A, "b.yml": B})
    monkeypatch.setenv("COMPOSE_FILE", "compose.yaml:b.yml")
    assert use_statement(compose_files(Path())) == 'use "compose.yaml" with "b.yml"'


@pytest.mark.parametrize(
    ("named", "expected"),
    [
        ([], "several Compose files.*a.yml, b.yml"),
        (["c.yml"], "no file `c.yml`"),
        (["outside.yml"], "outside the project"),
        (["Stackfile"], "no `.yaml` or `.yml`"),
    ],
)
def test_init_does_not_guess(named: list[str], expected: str) -> None:
    write_files(Path(), {"p/a.yml": A, "p/b.yml": B, "p/Stackfile": A, "outside.yml": A})
    with pytest.raises(UsageError, match=expected):
        compose_files(Path("p"), named)


def test_a_list_that_is_not_followed_is_reported(tmp_path: Path) -> None:
    other = read(tmp_path, {"compose.yaml": A, "b.yml": B, ".env": "COMPOSE_FILE=b.yml"})
    assert (list(other.services), found(other)) == (["a"], [("compose-not-applied", 0)])
    (error,) = read(tmp_path, {".env": "COMPOSE_FILE=compose.yaml:c.yml"}).errors
    assert "`c.yml`, which COMPOSE_FILE lists" in error.message


def test_the_environment_of_a_run_cannot_add_a_service(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    write_files(tmp_path, {"b.yml": B, "user.yml": "services: {db: {user: other}}"})
    monkeypatch.setenv("COMPOSE_FILE", "compose.yaml:user.yml")
    assert started(tmp_path, USE + SCENARIO)["db"].members[0].service.container.user == "other"
    monkeypatch.setenv("COMPOSE_FILE", "compose.yaml:b.yml")
    with pytest.raises(CannotRun, match="adds the service `b`"):
        started(tmp_path, USE + SCENARIO)
