"""Builds with both builders, and pulls from a registry on the engine's loopback interface."""

import asyncio
import base64
import contextlib
import json
import os
import random
import re
import shutil
import subprocess
import time
import uuid
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import pytest

from planc_formats.build_context import IgnoreRules, walk
from planc_runtime.backends.docker.config import DockerConfig
from planc_runtime.backends.docker.engine_client import EngineClient
from planc_runtime.backends.docker.images import build_tools
from planc_runtime.backends.docker.images.image import Image
from planc_runtime.backends.docker.images.store import ImageStore
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.container import Build, Container
from planc_runtime.interfaces.images import ProjectRun
from support.base_image import import_image
from support.docker import launch_of, require_engine, server_image

pytestmark = pytest.mark.system

USERS = "user:$2b$04$esH9/ILUtQvgmidTDf1zPusVFbaXgkno8FZ8n4h9mJv.ZkLAWfHoy\n"
"""The password is `secret`."""
REGISTRY = """\
version: 0.1
storage: {filesystem: {rootdirectory: /tmp/registry}}
auth: {htpasswd: {realm: test, path: /users}}
"""


@dataclass
class Project:
    """A directory whose images are provided as in separate scenarios."""

    folder: Path
    engine: EngineClient
    name: str = field(default_factory=lambda: f"t{uuid.uuid4().hex[:8]}")
    milestones: list[str] = field(default_factory=list)

    def write(self, **files: str) -> None:
        for name, text in files.items():
            (self.folder / name).write_text(text)

    def built(self, **build: Any) -> Container:
        return Container(build=Build(str(self.folder), **build))

    def provide(self, *containers: Container, run: str = "") -> list[Image]:
        def report(text: str, milestone: bool) -> None:
            self.milestones += [text.split()[0]] * milestone

        async def main() -> list[Any]:
            engine = EngineClient.connect()
            store, state = ImageStore(engine, DockerConfig()), self.folder / ".planc"
            launches = [launch_of(f"{self.name}-{n}", c) for n, c in enumerate(containers)]
            try:
                await store.prepare(launches, ProjectRun(run, state, (state,), report))
                return [await store.of(launch) for launch in launches]
            finally:
                await store.close()
                engine.close()

        self.milestones.clear()
        return asyncio.run(main())

    def output(self, image: Image, command: str) -> str:
        options = {"entrypoint": "sh", "network_mode": "none", "detach": True}
        container = self.engine.client.containers.run(image.id, ["-c", command], **options)
        try:
            # A log that is followed while the container exits can lack its last line.
            assert container.wait()["StatusCode"] == 0
            return container.logs(stderr=False).decode()
        finally:
            container.remove(force=True)

    def tags(self) -> list[str]:
        tags = (tag for image in self.engine.client.api.images() for tag in image["RepoTags"] or ())
        return [tag for tag in tags if self.name in tag]


@pytest.fixture
def project(tmp_path: Path) -> Iterator[Project]:
    require_engine()
    (tmp_path / "project").mkdir()
    made = Project(tmp_path / "project", EngineClient.connect())
    yield made
    for tag in made.tags():
        made.engine.client.api.remove_image(tag)
    made.engine.close()


@pytest.fixture(params=["buildkit", pytest.param("classic", marks=pytest.mark.nightly)])
def builder(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> str:
    if request.param == "classic":
        monkeypatch.setattr(build_tools, "buildkit_program", lambda path: None)
    elif build_tools.buildkit_program(os.environ["PATH"]) is None:
        pytest.skip("no `docker` program has BuildKit")
    return str(request.param)


def test_a_changed_context_never_runs_a_stale_image(project: Project, builder: str) -> None:
    api, base, users_tag = project.engine.client.api, server_image(), f"{project.name}:mine"
    api.tag(base, *users_tag.split(":"))
    project.write(Dockerfile=f"FROM {base}\nCOPY . /app\n", code="one", notes="a")
    project.write(**{".dockerignore": "notes"})
    builds = replace(project.built(), image=users_tag)
    first, borrowed = project.provide(builds, Container(users_tag))
    assert project.milestones == ["building", "built"]
    assert borrowed.id == first.id

    project.write(notes="b")
    assert project.provide(builds)[0].id == first.id
    assert project.milestones == []

    times = (project.folder / "code").stat()
    project.write(code="two")
    os.utime(project.folder / "code", ns=(times.st_atime_ns, times.st_mtime_ns))
    (second,) = project.provide(builds)
    assert project.output(second, "cat /app/code; ls /app") == "twoDockerfile\ncode\n"
    assert api.inspect_image(users_tag)["Id"] == api.inspect_image(base)["Id"]
    assert sorted(project.tags()) == sorted([users_tag, second.name])


@pytest.mark.nightly
def test_arguments_targets_and_base_images_are_inputs(project: Project, builder: str) -> None:
    base = f"{project.name}-base"
    text = (
        "ARG TAG=none\nFROM " + base + ":${TAG} AS one\nARG WORD\nRUN echo $WORD > /word\n"
        "FROM one\nRUN echo last > /word\n"
    )

    def content(word: str, target: str | None) -> list[str]:
        args = {"TAG": "1", "WORD": word}
        (image,) = project.provide(project.built(dockerfile_inline=text, args=args, target=target))
        return project.output(image, "cat /word /version").split()

    import_image(f"{base}:1", files={"/version": "v1"})
    assert content("a", "one") == ["a", "v1"]
    assert content("b", "one") == ["b", "v1"]
    assert content("b", None) == ["last", "v1"]
    import_image(f"{base}:1", files={"/version": "v2"})
    assert content("b", None) == ["last", "v2"]


@pytest.mark.nightly
def test_a_service_builds_on_the_image_of_another(project: Project, builder: str) -> None:
    (project.folder / "docker").mkdir()
    project.write(**{"docker/base": f"FROM {server_image()}\nCOPY code /\n", "code": "new"})
    project.write(**{".dockerignore": "docker"})
    base = replace(project.built(dockerfile="docker/base"), image=project.name)
    derived = project.built(dockerfile_inline=f"FROM {project.name}:latest\nENV A=b\n")
    image, _ = project.provide(derived, base)
    assert project.output(image, "cat /code; echo $A") == "newb\n"


@pytest.mark.nightly
def test_buildkit_features_work_or_are_explained(project: Project, builder: str) -> None:
    project.write(token="hidden")
    text = f"FROM {server_image()}\nRUN --mount=type=secret,id=t wc -c < /run/secrets/t > /n\n"
    container = project.built(dockerfile_inline=text, secrets={"t": f"{project.folder}/token"})
    if builder == "buildkit":
        assert project.output(project.provide(container)[0], "cat /n") == "6\n"
        return
    with pytest.raises(CannotRun, match="requires BuildKit") as failure:
        project.provide(container)
    assert "buildx" in failure.value.help


def test_a_failed_build_shows_its_output_once_per_run(project: Project, builder: str) -> None:
    project.write(Dockerfile=f"FROM {server_image()}\nRUN echo compiler $((6 * 7)); exit 3\n")
    for milestones in (["building"], []):
        with pytest.raises(CannotRun, match=r"cannot build the image of service .*: 3") as failure:
            project.provide(project.built(), run="the same")
        assert "compiler 42" in failure.value.help
        assert project.milestones == milestones
    assert project.tags() == []


def test_missing_inputs_of_a_build_are_named(project: Project) -> None:
    with pytest.raises(CannotRun, match=r"there is no file .*/Dockerfile"):
        project.provide(project.built())
    with pytest.raises(CannotRun, match="there is no directory"):
        project.provide(Container(build=Build(str(project.folder / "absent"))))
    project.write(**{".dockerignore": "[z-a]", "Dockerfile": "FROM scratch"})
    with pytest.raises(CannotRun, match="not a valid pattern"):
        project.provide(project.built())


@pytest.mark.nightly
@pytest.mark.parametrize("seed", range(12))
def test_the_context_has_the_files_that_docker_sends(project: Project, seed: int) -> None:
    draw = random.Random(seed)
    names = ["a", "B", "b", ".git", "x.py"]
    for _ in range(60):
        *folders, leaf = draw.choices(names, k=draw.randint(1, 4))
        project.folder.joinpath(*folders).mkdir(parents=True, exist_ok=True)
        project.folder.joinpath(*folders, f"{leaf}.md").touch()
    parts = [*names, "*", "**", "*.md", "?", "[a-c]*", "a.md"]
    patterns = [
        draw.choice(["", "", "!", "/", "./"]) + "/".join(draw.choices(parts, k=draw.randint(1, 3)))
        for _ in range(6)
    ]
    # Older versions of Docker overlook an exception that has a wildcard before its last part.
    patterns = [line for line in patterns if not re.match(r"!.*[*?].*/|!.*\*\*", line)]
    project.write(**{".dockerignore": "\r\n".join(["# a comment", *patterns])})
    program = build_tools.buildkit_program(os.environ["PATH"]) or pytest.skip("needs BuildKit")
    sent, dockerfile = project.folder.parent / "sent", project.folder.parent / "Dockerfile"
    dockerfile.write_text("FROM scratch\nCOPY . /\n")
    command = [program, "build", "-q", "-f", dockerfile, "-o", sent, project.folder]
    subprocess.run(command, env={**os.environ, "DOCKER_BUILDKIT": "1"}, check=True)
    ours = {name for name in walk(project.folder, IgnoreRules.of(project.folder)) if ".md" in name}
    assert ours == {str(path.relative_to(sent)) for path in sent.rglob("*.md")}, patterns


@contextlib.contextmanager
def _registry(engine: EngineClient) -> Iterator[str]:
    """Run a registry with a password, and yield its address."""
    if shutil.which("docker-registry") is None:
        required = os.environ.get("PLANC_REQUIRE_SYSTEMS") == "1"
        (pytest.fail if required else pytest.skip)("apt install docker-registry")
    files = {"/users": USERS, "/config.yml": REGISTRY}
    image = import_image("planc-test/registry:1", ["docker-registry"], files=files)
    server = engine.client.containers.run(
        image,
        ["docker-registry", "serve", "/config.yml"],
        environment={"REGISTRY_HTTP_ADDR": "127.0.0.1:0"},
        network_mode="host",
        detach=True,
    )
    try:
        deadline = time.monotonic() + 60
        while "listening on " not in (log := server.logs().decode()):
            assert "level=fatal" not in log, f"is the engine's loopback interface up?\n{log}"
            assert time.monotonic() < deadline, log
            time.sleep(0.05)
        yield log.partition("listening on ")[2].partition('"')[0]
    finally:
        server.remove(force=True)


def test_a_missing_image_is_pulled_with_the_users_credentials(
    project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    api = project.engine.client.api
    monkeypatch.setenv("DOCKER_CONFIG", str(project.folder))
    project.write(**{"config.json": "{}"})
    with _registry(project.engine) as address:
        name = f"{address}/{project.name}:1"

        def publish(version: str) -> None:
            api.import_image_from_data(b"\0" * 1024, name[:-2], "1", [f"ENV V={version}"])
            assert "error" not in api.push(
                name, auth_config={"username": "user", "password": "secret"}
            )

        publish("old")
        api.remove_image(name)
        with pytest.raises(CannotRun, match="pull policy is `never`"):
            project.provide(Container(name, pull_policy="never"))
        with pytest.raises(CannotRun, match=f"cannot pull {name}") as refusal:
            project.provide(Container(name))
        assert f"docker login {address}" in refusal.value.help

        auth = {address: {"auth": base64.b64encode(b"user:secret").decode()}}
        project.write(**{"config.json": json.dumps({"auths": auth})})
        with pytest.raises(CannotRun, match="manifest unknown") as refusal:
            project.provide(Container(f"{name}0"))
        assert "the tag" in refusal.value.help
        (old,) = project.provide(Container(name))
        assert (project.milestones, old.config["Env"]) == (["pulling", "pulled"], ["V=old"])

        publish("new")
        api.tag(old.id, name[:-2], "1", force=True)
        assert project.provide(Container(name))[0].id == old.id
        for milestones in (["pulling", "pulled"], []):
            (new,) = project.provide(Container(name, pull_policy="always"), run="the same")
            assert (project.milestones, new.config["Env"]) == (milestones, ["V=new"])
        assert api.inspect_image(name)["Id"] == old.id
        api.remove_image(new.id, force=True)
