"""The rules for images that need no engine: commands, Dockerfile references and ignore files."""

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from planc_formats.build_context import IgnoreRules, walk
from planc_runtime.backends.docker.image_process import (
    image_process,
    own_user,
    runs_own_server,
    stop_policy,
)
from planc_runtime.backends.docker.images import dockerfile
from planc_runtime.backends.docker.images.image import Image
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.container import Container
from planc_runtime.interfaces.node import Placement, StopPolicy
from support.docker import launch_of

PLACE = Placement("n1", "10.0.0.1", {}, Path("/node"))
SERVER = {"Entrypoint": ["/bin/entry"], "Cmd": ["serve", "-v"], "WorkingDir": "/srv"}


def _process(config: dict[str, Any], container: Container | None, **changes: Any) -> Any:
    launch = launch_of("s", container, **changes)
    return image_process(launch, PLACE, Image("i", "id", config), launch)


@pytest.mark.parametrize(
    ("container", "launch", "argv"),
    [
        (Container(), {}, "/bin/entry serve -v"),
        (None, {}, "/bin/entry serve -v"),
        (Container(), {"extra_args": ("--bug",)}, "/bin/entry serve -v --bug"),
        (Container(command=("other",)), {}, "/bin/entry other"),
        (Container(command=()), {}, "/bin/entry"),
        (Container(entrypoint=("sh",)), {}, "sh"),
        (Container(entrypoint=(), command=("other",)), {}, "other"),
        (Container(command=("other",)), {"argv": ("mine",)}, "/bin/entry mine"),
        (Container(), {"argv": ("entry", "mine")}, "entry mine"),
        (None, {"argv": ("mine",)}, "mine"),
    ],
)
def test_the_command_line(container: Container | None, launch: dict[str, Any], argv: str) -> None:
    assert " ".join(_process(SERVER, container, **launch).argv) == argv


def test_an_image_without_a_command_is_an_error() -> None:
    with pytest.raises(CannotRun, match="no ENTRYPOINT or CMD"):
        _process({}, Container())


def test_a_command_for_local_keeps_the_data_directory_where_it_needs_it() -> None:
    argv, files = ("server", "a.conf"), {"a.conf": ""}
    assert _process({}, None, argv=argv).folder == "/node"
    assert _process({}, None, argv=argv).user == own_user()
    assert _process(SERVER, None, argv=argv).folder == "/srv"
    assert _process(SERVER, None, argv=argv, files=files).folder == "/node"
    assert _process({"User": "app"}, None, argv=argv).user == "app"
    first = launch_of("s", None, argv=argv, files=files)
    upgraded = replace(first, container=Container("new"), files={})
    assert image_process(upgraded, PLACE, Image("i", "id", SERVER), first).folder == "/node"


def test_the_plan_overrides_the_stop_signal_of_the_container_and_the_image() -> None:
    image = Image("i", "id", {"StopSignal": "int"})
    assert stop_policy(launch_of("s", Container()), image).signal == "SIGINT"
    launch = launch_of("s", Container(stop_signal="SIGQUIT"))
    assert stop_policy(launch, image).signal == "SIGQUIT"
    assert stop_policy(replace(launch, stop=StopPolicy(declared=True)), image).signal == "SIGTERM"


@pytest.mark.parametrize(
    ("usual", "command", "expected"),
    [
        ("redis-server", None, True),
        ("redis-server", ("redis-server", "--save"), True),
        ("redis-server", ("--save",), True),
        ("redis-server", ("redis-cli",), False),
        ("python3", ("python3", "worker.py"), False),
    ],
)
def test_only_the_images_own_server_is_awaited(usual: str, command: Any, expected: bool) -> None:
    launch = launch_of("s", Container(command=command))
    assert runs_own_server(launch, Image("i", "id", {"Cmd": [usual]})) is expected


@pytest.mark.parametrize(
    ("text", "names"),
    [
        ("FROM a AS one\nfrom ONE\nFROM scratch\nCOPY --from=0 x y\nCOPY --from=b:1 x y", "a b:1"),
        (
            "FROM --platform=$P \\\r\n  a:2 as x\r\nRUN --mount=type=bind,from=c,target=/c ls",
            "a:2 c",
        ),
        ("ARG R=r V\nARG N=${R}/n\nFROM $N:${V}\nARG V=late\nFROM a:${W:-3}", "r/n:given a:3"),
        ("FROM a:${UNKNOWN}", "a:${UNKNOWN}"),
    ],
)
def test_the_base_images_of_a_dockerfile(text: str, names: str) -> None:
    found = dockerfile.references(text, {"V": "given"})
    assert " ".join(reference.name for reference in found) == names


@pytest.mark.parametrize(
    ("rules", "kept"),
    [
        ("*.md", "d d/a.md d/e d/e/b"),
        ("**/*.md\n!/A.md", "A.md d d/e d/e/b"),
        ("a.md", "A.md d d/a.md d/e d/e/b"),
        ("*\n!d/e/b", "d d/e d/e/b"),
        ("# d\n./d/\n", "A.md"),
    ],
)
def test_an_ignore_file(tmp_path: Path, rules: str, kept: str) -> None:
    (tmp_path / "d/e").mkdir(parents=True)
    for name in ("A.md", "d/a.md", "d/e/b"):
        (tmp_path / name).touch()
    assert " ".join(walk(tmp_path, IgnoreRules(rules))) == kept
