"""On a restrictive host, the next network mode is selected and the reason is reported."""

import json
import os
import shutil
import subprocess
import sys
from typing import Any

import pytest

from planc_host.network_mode_variable import VARIABLE
from planc_runtime.linux.detection.network_setup_hints import remedies
from support import denied

pytestmark = pytest.mark.system

POWERLESS = "echo 0 > /proc/sys/user/max_user_namespaces && exec setpriv --bounding-set=-all " + (
    '--inh-caps=-all "$@"'
)
"""Run a command without user namespaces and without capabilities."""


def _refused(*command: str) -> subprocess.CompletedProcess[str]:
    if not (shutil.which("unshare") and shutil.which("setpriv")):
        pytest.skip("unshare and setpriv of util-linux make the place to try it in")
    place = ["unshare", "--user", "--map-root-user", "sh", "-c", POWERLESS, "sh"]
    if subprocess.run([*place, "true"], capture_output=True, check=False).returncode:
        pytest.skip("user namespaces are refused here to begin with")
    return subprocess.run([*place, *command], capture_output=True, text=True, check=False)


def _denied(words: str, *command: str) -> subprocess.CompletedProcess[str]:
    """Run a command where some system calls fail; see tests/support/denied.py."""
    place = [sys.executable, denied.__file__, words]
    return subprocess.run([*place, *command], capture_output=True, text=True, check=False)


def _examined(done: subprocess.CompletedProcess[str]) -> dict[str, Any]:
    assert done.stderr == ""
    found: dict[str, Any] = json.loads(done.stdout)
    return found


DOCTOR = (sys.executable, "-m", "planc_runtime.doctor.linux_report", "--format", "json")


def test_the_doctor_names_the_setting_that_refuses() -> None:
    done = _refused(*DOCTOR)
    found = _examined(done)
    assert done.returncode == 0
    assert found["rung"] == "redirect"
    assert found["network_abilities"] == ["cut", "limit", "partition", "refuse", "slow"]
    assert found["rungs"]["userns"]["missing"]["partition"].startswith("unshare:")
    assert found["remedies"] == ["`sudo sysctl -w user.max_user_namespaces=15000`"]


REFUSALS = {
    "unshare": ("redirect", "unshare: Operation not permitted"),
    "setns": ("redirect", "setns: Operation not permitted"),
    "netlink": ("redirect", "netlink (rtnetlink): Operation not permitted"),
    "nft": ("redirect", "netlink (nf_tables): Operation not permitted"),
    "unshare,seccomp": ("loopback", "unshare: Operation not permitted"),
}


@pytest.mark.parametrize("words", REFUSALS)
def test_a_restrictive_host_selects_the_next_mode_with_a_reason(words: str) -> None:
    mode, reason = REFUSALS[words]
    done = _denied(words, *DOCTOR)
    found = _examined(done)
    assert (found["rung"], done.returncode) == (mode, int(mode == "loopback"))
    assert found["rungs"]["userns"]["missing"]["partition"] == reason
    assert "docker run" in found["remedies"][0]


def test_without_ipv6_the_network_uses_ipv4() -> None:
    found = _examined(_denied("ipv6", *DOCTOR))
    carrying = [mode for mode in ("root", "userns") if found["rungs"][mode]["carries"]]
    if not carrying:
        pytest.skip("there are no network namespaces here to begin with")
    assert found["rung"] == carrying[0]
    assert "partition" in found["network_abilities"]
    assert found["missing"]["ipv6"] == (
        "the kernel assigns no IPv6 address: Address family not supported by protocol"
    )


def test_without_seccomp_there_is_no_proxy_and_no_slow_disk() -> None:
    found = _examined(_denied("unshare,seccomp", *DOCTOR))
    refused = "seccomp notifications: Operation not permitted"
    assert found["rungs"]["redirect"]["missing"]["partition"] == refused
    assert "slow_disk" in found["node_missing"]


REQUIRING = """
import asyncio, tempfile, pathlib
from planc_runtime.backends.local.backend import LocalBackend
from planc_runtime.interfaces.backend import Settings
from planc_runtime.faults.capability_checks import require

async def main(world):
    require("{kind}", world)
    print(sorted(world.capabilities))

LocalBackend().execute(Settings(1, pathlib.Path(tempfile.mkdtemp())), main)
"""


def test_a_scenario_reports_why_link_faults_are_not_possible() -> None:
    done = _denied("unshare,seccomp", sys.executable, "-c", REQUIRING.format(kind="isolate"))
    assert "NotSupported: backend 'local' cannot isolate here: unshare:" in done.stderr


def test_a_scenario_that_the_proxy_supports_runs() -> None:
    done = _denied("unshare", sys.executable, "-c", REQUIRING.format(kind="isolate"))
    assert "'partition'" in done.stdout, done.stderr


def test_a_packet_fault_reports_why_the_proxy_lacks_it() -> None:
    done = _denied("unshare", sys.executable, "-c", REQUIRING.format(kind="drop"))
    assert "cannot drop here: the proxy forwards TCP streams" in done.stderr
    assert "(no network namespaces: unshare: Operation not permitted)" in done.stderr


def test_the_doctor_prints_one_line_per_backend() -> None:
    done = _denied("unshare", *DOCTOR[:-2])
    lines = dict(line.split(None, 1) for line in done.stdout.splitlines())
    assert list(lines) == ["sim", "local", "docker", "kubernetes", "external"]
    assert lines["local"].startswith("available with limits: network mode redirect")
    assert "missing corrupt, cut_mid_reply, cut_silently, drop" in lines["local"]
    assert "unshare: Operation not permitted" in lines["local"]
    assert "fix: in a container: `docker run" in lines["local"]
    assert "loopback" not in done.stdout
    assert "tests/" not in done.stdout


def test_the_variable_forces_a_mode_and_is_named_in_the_fix() -> None:
    environment = {**os.environ, VARIABLE: "loopback"}
    found = _examined(subprocess.run(DOCTOR, env=environment, capture_output=True, text=True))
    assert found["rung"] == "loopback"
    assert found["remedies"][0] == f"unset {VARIABLE}, which forces this network mode"


def test_a_seccomp_filter_suggests_container_options(tmp_path: Any) -> None:
    (tmp_path / "self").mkdir()
    (tmp_path / "self/status").write_text("Name:\tx\nSeccomp:\t2\n")
    assert "docker run" in remedies(["unshare: Operation not permitted"], tmp_path)[0]
    (tmp_path / "self/status").write_text("Name:\tx\nSeccomp:\t0\n")
    assert remedies(["unshare: Operation not permitted"], tmp_path) == ["run as root"]


def test_missing_kernel_modules_are_named(tmp_path: Any) -> None:
    assert "modprobe" in remedies(["bridge hub: Operation not supported"], tmp_path)[0]


def test_read_only_sysctls_suggest_a_container_option(tmp_path: Any) -> None:
    reason = "net.ipv4.tcp_rto_max_ms: Read-only file system"
    assert "systempaths=unconfined" in remedies([reason], tmp_path)[0]


def test_a_closed_pipe_causes_no_traceback() -> None:
    done = subprocess.run(
        ["bash", "-c", '"$@" | true; exit ${PIPESTATUS[0]}', "_", *DOCTOR[:-2]],
        capture_output=True, text=True,
    )  # fmt: skip
    assert "Traceback" not in done.stderr
    assert "BrokenPipe" not in done.stderr


def test_nothing_is_advised_where_nothing_is_refused() -> None:
    assert remedies([]) == []
