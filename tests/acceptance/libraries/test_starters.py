"""`planc init --system NAME` followed by `planc run` passes on the real server, and fails with the
unsafe value of the starter's setting."""

import json
import re
import subprocess
from collections.abc import Iterable
from pathlib import Path

import pytest

from planc.init.system_project import starters
from support import launch

UNSAFE = {
    "etcd": ("fsync", "false"),
    "kafka": ("acks", '"1"'),
    "mariadb": ("flush_log_at_trx_commit", "0"),
    "mongodb": ("write_concern", '"1"'),
    "mysql": ("flush_log_at_trx_commit", "0"),
    "nats": ("sync_interval", '"2m"'),
    "postgres": ("synchronous_commit", '"off"'),
    "rabbitmq": ("queue_type", '"classic"'),
    "redis": ("appendfsync", '"everysec"'),
    "redis-cluster": ("config", '"cluster-require-full-coverage yes"'),
    "valkey-cluster": ("config", '"cluster-require-full-coverage yes"'),
    "valkey": ("appendfsync", '"everysec"'),
}


def cases(systems: Iterable[str]) -> list[object]:
    """CI runs the starter of the lightest server."""
    return [pytest.param(each, marks=[pytest.mark.nightly] * (each != "redis")) for each in systems]


def run_starter(project: Path, system: str, *, unsafe: bool) -> subprocess.CompletedProcess[str]:
    if "before the first run" in (
        hints := launch.planc("init", "--system", system, cwd=project).stdout
    ):
        pytest.skip(hints)
    if unsafe:
        plan, (name, value) = project / "plans" / f"{system}.plan", UNSAFE[system]
        plan.write_text(re.sub(rf"(param +{name} = ).*", rf"\g<1>{value}", plan.read_text()))
    done = launch.planc("run", cwd=project, timeout=1500)
    if "mysqld is MariaDB" in done.stdout:
        pytest.skip("MySQL is not first on the PATH")
    return done


@pytest.mark.parametrize("system", starters())
def test_the_setting_of_a_starter_has_an_unsafe_value_that_its_comment_names(system: str) -> None:
    text = starters()[system].read_text()
    settings = re.findall(r"^ +param +(\w+) =", text, re.MULTILINE)

    assert settings == list(UNSAFE.get(system, ())[:1])
    assert not settings or re.search(rf"^# With .*{re.escape(UNSAFE[system][1])}", text, re.M)


@pytest.mark.system
@pytest.mark.parametrize("system", cases(starters()))
def test_a_starter_passes(system: str, tmp_path: Path) -> None:
    # No Unix socket can have a whole path in this project.
    (project := tmp_path / ("long" * 27)).mkdir()

    done = run_starter(project, system, unsafe=False)

    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.system
@pytest.mark.parametrize("system", cases(UNSAFE))
def test_a_starter_fails_with_the_unsafe_value(system: str, tmp_path: Path) -> None:
    done = run_starter(tmp_path, system, unsafe=True)

    assert done.returncode == 1, done.stdout + done.stderr
    summaries = tmp_path.glob("reports/*/scenarios/*/summary.json")
    expectations = (e for path in summaries for e in json.loads(path.read_text())["expectations"])
    # A server that does not start again shows no loss. Only etcd loses the list of its members too.
    wanted = {"safety", "liveness"} if system == "etcd" else {"safety"}
    if system.endswith("-cluster"):
        wanted = {"service"}  # This setting costs availability, and loses nothing.
    assert wanted & {e["concern"] for e in expectations if e["result"] == "failed"}, done.stdout
