"""Faults have their effect under imitations of Docker Desktop, WSL 2 and GitHub's runners.

The observers are the ordinary sockets of `project/plans/observer.py` and `awkward_sockets.py`.
"""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from planc.project.host_capabilities import missing_on_engine
from planc_runtime.linux.detection import network_mode
from support import denied
from support.docker import python_image, require_engine

pytestmark = pytest.mark.system

HERE = Path(__file__).parent
DESKTOP = ("NO_DESTROY",)
WSL = ("NO_DESTROY", "NO_BRIDGE", "NO_FWD")
RUN = (sys.executable, "-m", "planc", "run", "--on", "local", "-k")


@pytest.fixture(scope="module")
def project(tmp_path_factory: pytest.TempPathFactory) -> Path:
    if not network_mode.probe("root").capabilities or not shutil.which("cc"):
        pytest.skip("the imitations need root and a C compiler")
    return Path(shutil.copytree(HERE / "project", tmp_path_factory.mktemp("kernels") / "project"))


def imitation(folder: Path, *options: str) -> str:
    library = folder / "imitation.so"
    flags = ["-shared", "-fPIC", *(f"-D{each}" for each in options)]
    subprocess.run(["cc", *flags, "-o", library, HERE / "imitation.c"], check=True)
    return str(library)


def output(folder: Path, *command: str, status: int = 0, **variables: str) -> str:
    environment = {**os.environ, "COLUMNS": "500", **variables}
    done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True)
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout


@pytest.mark.parametrize(
    ("options", "mode"), [(DESKTOP, "root"), (WSL, "userns")], ids=["desktop", "wsl"]
)
def test_link_faults_work(options: tuple[str], mode: str, project: Path, tmp_path: Path) -> None:
    variables = {"LD_PRELOAD": imitation(tmp_path, *options), network_mode.VARIABLE: mode}
    assert "1 passed" in output(project, *RUN, "imitated", **variables)


def test_without_namespaces_faults_work_and_a_failure_names_the_mode(project: Path) -> None:
    # The private network keeps the lookup of a node's name away from this host's name server.
    private = ("unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh")
    restricted = (sys.executable, denied.__file__, "unshare")
    printed = output(project, *private, *restricted, *RUN, "proxied", status=1)
    assert "the network mode was `redirect`" in printed
    summaries = [
        json.loads(each.read_text()) for each in project.glob("reports/*/scenarios/*/summary.json")
    ]
    found = {each["title"]: (each["verdict"], "".join(each["remarks"][:1])) for each in summaries}
    verdict, remark = found["proxied: the common faults"]
    assert (verdict, "network mode" in remark) == ("passed", False), printed
    assert "for the full network: in a container: `docker run" in found["proxied: a name"][1]


def test_sockets_in_any_state_are_reset(project: Path, tmp_path: Path) -> None:
    script = str(HERE / "awkward_sockets.py")
    output(project, sys.executable, script, LD_PRELOAD=imitation(tmp_path, *WSL))


def test_a_fault_that_the_kernel_only_accepts_is_missing(project: Path, tmp_path: Path) -> None:
    code = (
        "from planc_runtime.linux.detection import link_trials, network_probe\n"
        "link_trials._TIMEOUT, link_trials._DELAY = 0.1, 0.5\n"
        "network_probe.main()"
    )
    library = imitation(tmp_path, "NO_EFFECT")
    found = json.loads(output(project, sys.executable, "-c", code, "root", LD_PRELOAD=library))
    for name in ("partition", "refuse", "on_port", "cut", "cut_silently", "slow", "cut_mid_reply"):
        assert found["missing"][name] == "the kernel accepts the fault, but it has no effect"


def test_the_doctor_and_init_learn_what_the_engines_kernel_lacks(
    project: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    require_engine()
    assert missing_on_engine().keys().isdisjoint({"partition", "slow", "cut"})
    imitation(tmp_path, *WSL, "NO_NETDEV")
    (tmp_path / "Dockerfile").write_text(
        f"FROM {python_image()}\nCOPY imitation.so /\nENV LD_PRELOAD=/imitation.so\n"
    )
    output(tmp_path, "docker", "build", "-q", "-t", "planc-test/old-kernel", ".")
    monkeypatch.setenv("PLANC_RUNNER_BASE", "planc-test/old-kernel")
    monkeypatch.setenv("PLANC_RUNNER_SOCKET", "/var/run/docker.sock")
    assert missing_on_engine().keys() & {"partition", "slow", "cut"} == {"partition", "slow"}
    printed = output(project, sys.executable, "-m", "planc", "doctor")
    line = dict(each.split(None, 1) for each in printed.splitlines())["docker"]
    assert line.startswith("available with limits")
    assert "partition" in line


@pytest.mark.nightly
def test_the_fallbacks_pass_the_conformance_suite(project: Path, tmp_path: Path) -> None:
    suite = (sys.executable, "-m", "pytest", "tests/runtime/conformance/test_backends.py")
    options = ("-k", "local-userns", f"--basetemp={tmp_path / 'suite'}")
    printed = output(HERE.parents[2], *suite, *options, LD_PRELOAD=imitation(tmp_path, *WSL))
    assert " passed" in printed
