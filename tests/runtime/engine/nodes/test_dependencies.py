"""Tests of the lookup of a service's programs, and of the installation hints."""

from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

import planc_runtime.api as planc
from planc_host.program_lookup import install_wheels
from planc_runtime.engine.nodes.program_lookup import check_needs, hidden_programs, program_of
from planc_runtime.errors import NotInstalled

SYSTEMS = "plans/record/systems"


@pytest.fixture
def root(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A project, with a `server` of the system on the PATH."""
    monkeypatch.delenv("PLANC_REQUIRE_SYSTEMS", raising=False)
    monkeypatch.setenv("PATH", str(program(tmp_path / "usr/bin/server").parent))
    (tmp_path / SYSTEMS).mkdir(parents=True)
    return tmp_path


def program(path: Path) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(b"\x7fELF")
    path.chmod(0o755)
    return path


def service(**where: str) -> Any:
    needs = [planc.binary("server", **where)]
    return planc.service("server", folder=SYSTEMS, command=planc.text("server"), needs=needs)


def missing(root: Path, **where: str) -> str:
    config: Any = SimpleNamespace(root=root)
    world: Any = SimpleNamespace(name="local")
    with pytest.raises(NotInstalled) as caught:
        check_needs([service(**where)], config, world)
    return caught.value.message


def test_a_program_on_the_path_does_not_replace_that_of_a_wheel(root: Path) -> None:
    assert program_of(service(wheel="planc-no-such-wheel"), "server", root) == "server"
    assert "pip install planc-no-such-wheel" in missing(root, wheel="planc-no-such-wheel")


def test_a_program_on_the_path_does_not_replace_that_of_a_project_path(root: Path) -> None:
    assert program_of(service(path="versions/server-1"), "server", root) == "server"
    place = f"{SYSTEMS}/versions/server-1"
    assert missing(root, path="versions/server-1").endswith(f"server is expected at {place}")


def test_a_wheel_that_is_installed_wins(root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    carried = program(root / "site/server")
    monkeypatch.setattr(
        "planc_runtime.engine.nodes.program_lookup.in_wheel", lambda name, wheel, root: carried
    )
    both = service(wheel="server-dist", package="server")
    assert program_of(both, "server", root) == str(carried)


@pytest.mark.parametrize(
    "where",
    [{"package": "server"}, {"wheel": "planc-no-such-wheel", "package": "server"}, {}],
    ids=["package", "wheel or package", "no source"],
)
def test_a_package_of_the_system_is_on_the_path(root: Path, where: dict[str, str]) -> None:
    assert program_of(service(**where), "server", root) == str(root / "usr/bin/server")


def test_either_a_package_or_a_path_is_enough(root: Path) -> None:
    either = service(package="server", path="bin")
    assert program_of(either, "server", root) == str(root / "usr/bin/server")
    own = program(root / SYSTEMS / "bin/server")
    assert program_of(either, "server", root) == str(own)


@pytest.mark.parametrize("folder", [SYSTEMS, "plans/record", "."])
def test_the_install_script_for_a_path_is_suggested(root: Path, folder: str) -> None:
    program(root / folder / "install")
    name = f"{folder}/install".removeprefix("./")
    assert f"where `{name}` installs it" in missing(root, path="versions/server-1")


def test_all_that_is_missing_is_named_at_once_with_one_command(root: Path) -> None:
    modules = [planc.module("no_such_web", wheel="no-such-web"), planc.module("no_such_mail")]
    site = planc.service("site", folder=SYSTEMS, python="site:main", needs=[*modules, modules[0]])
    mail = planc.service("mail", folder=SYSTEMS, python="mail:main", needs=[modules[1]])
    config: Any = SimpleNamespace(root=root)
    world: Any = SimpleNamespace(name="sim")
    with pytest.raises(NotInstalled) as caught:
        check_needs([site, mail], config, world)
    assert caught.value.message == (
        "services 'site' and 'mail' need 'no_such_web' and 'no_such_mail', "
        "which are not installed: "
        f"`{install_wheels('no-such-web', 'no_such_mail')}`"
    )


def test_an_install_script_that_is_not_executable_is_not_suggested(root: Path) -> None:
    (root / SYSTEMS / "install").write_text("how to install it")
    assert "installs it" not in missing(root, path="versions/server-1")


def test_a_wheel_that_hides_the_program_of_the_host_is_named(
    root: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    of_host, both = root / "usr/bin/server", service(wheel="server-bin", package="server")
    assert list(hidden_programs(both, root)) == []

    of_wheel = program(root / "wheel/server")
    monkeypatch.setattr("planc_host.program_lookup.in_wheel", lambda *_: (of_wheel, "6.2"))
    assert list(hidden_programs(both, root)) == [
        f"server comes from the wheel server-bin 6.2; to run {of_host} instead, "
        "uninstall that wheel or, for a cluster of one service, "
        'write `extend CLUSTER { needs binary server from package "server" }`'
    ]

    of_host.unlink()
    of_host.symlink_to(of_wheel)
    assert list(hidden_programs(both, root)) == []
