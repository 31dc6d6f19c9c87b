"""Services with `image` and `build`, from the plan to the terminal."""

import json
import subprocess
import uuid
from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc

from support import launch
from support.docker import server_image

PLAN = """plan "Images"

service app {
  build "."
  arg   WORD = "{param.word}"
  param word = "built"
}

cluster c {
  nodes 1 of app
}

scenario "it keeps its settings" for attempt in [1, 2] {
  expect exec "test -e /tmp/healthy" on n1
  stop n1
  expect log(n1) contains "built CODE 999 /data"
  expect log(n1) contains "got QUIT"
}
"""
DOCKERFILE = """FROM {base}
ARG WORD
ENV WORD=$WORD
COPY . /app
STOPSIGNAL SIGQUIT
HEALTHCHECK CMD test -e /tmp/healthy
CMD ["sh", "/app/server.sh"]
"""
SERVER = """trap 'echo got QUIT; exit' QUIT
echo $WORD {code} $(id -u) $PWD
sleep 2; touch /tmp/healthy
while :; do sleep 0.1; done
"""


@pytest.mark.parametrize("backend", ["sim", pytest.param("local", marks=pytest.mark.system)])
def test_a_backend_without_containers_names_the_fix(
    project: Path, planc: Planc, backend: str
) -> None:
    (project / "Dockerfile").write_text("FROM scratch\n")
    (project / "plans/images.plan").write_text(PLAN)
    done = planc("check", "--on", backend, "plans/images.plan")
    assert done.status == 1
    assert f"`{backend}` cannot run the image of the service `app`" in done.out
    assert "--on docker" in done.out


def test_an_image_in_planc_yaml_makes_the_command_optional(project: Path, planc: Planc) -> None:
    (project / "plans/bare.plan").write_text('library "x"\nservice app { env A = "1" }\n')
    assert "PLC0402" in planc("check", "plans/bare.plan").out
    (project / "planc.yaml").write_text("backends: {docker: {images: {app: 'app:1'}}}\n")
    assert planc("check", "plans/bare.plan").status == 0


def test_a_build_needs_its_dockerfile(project: Path, planc: Planc) -> None:
    (project / "plans/images.plan").write_text(PLAN)
    assert "there is no file `Dockerfile`" in planc("check", "plans/images.plan").out
    (project / "Dockerfile").write_text("FROM scratch\n")
    assert planc("check", "plans/images.plan").status == 0


@pytest.mark.system
@pytest.mark.nightly
def test_workers_share_one_build_and_an_edit_rebuilds(tmp_path: Path) -> None:
    (tmp_path / "plans").mkdir()
    (tmp_path / "planc.yaml").write_text("backend: docker\n")
    (tmp_path / "Dockerfile").write_text(DOCKERFILE.format(base=server_image()))

    def builds() -> int:
        done = launch.planc("run", "-n", "2", cwd=tmp_path)
        assert done.returncode == 0, done.stdout + done.stderr
        assert "2 passed" in done.stdout
        return done.stdout.count("building the image of service 'app'")

    for _ in range(2):
        code = uuid.uuid4().hex
        (tmp_path / "plans/images.plan").write_text(PLAN.replace("CODE", code))
        (tmp_path / "server.sh").write_text(SERVER.format(code=code))
        assert builds() == 1
    assert builds() == 0, "the reports of the earlier runs are not part of the context"
    (record,) = (tmp_path / ".planc/images").iterdir()
    subprocess.run(["docker", "rmi", json.loads(record.read_text())["image"]], check=True)
