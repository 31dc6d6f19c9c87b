"""Selection of the best available way to build the test network: root, user namespaces, proxy or
loopback.

In order of preference, the modes are `root`, `userns` (namespaces owned by an unprivileged user),
`redirect` (loopback addresses and a proxy, which need no privilege) and `loopback` (no link
faults).
"""

import functools
import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

from planc_host.network_mode_variable import LOOPBACK, REDIRECT, ROOT, USERNS
from planc_host.network_mode_variable import VARIABLE as VARIABLE
from planc_host.platform_support import with_backend
from planc_host.system_calls import namespaces
from planc_runtime.errors import CannotRun
from planc_runtime.linux.detection.network_setup_hints import remedies
from planc_runtime.linux.netns.network_capabilities import NetworkMode

_PACKAGE_ROOT = Path(__file__).resolve().parents[3]
_BOOTSTRAP_CODE = (
    "import sys; sys.path.insert(0, sys.argv.pop(1));"
    "from planc_runtime.linux.detection.network_probe import main; main()"
)
_TIMEOUT = 60.0
"""Timeout of a probe in seconds. It takes about 0.1 s unless the host is overloaded."""
_IMPAIRMENTS = (
    *("slow", "drop", "duplicate", "reorder", "corrupt", "limit"),
    *("cut_mid_reply", "refuse_requests"),
)
"""The capabilities that the switch provides."""
FILE_VIEW = "file_view"
"""The capability to give nodes a view of the files. Without it, they get a copy of the project."""
NETWORK_CAPABILITIES = frozenset(
    {"partition", "refuse", "cut", "cut_silently", "on_port", *_IMPAIRMENTS}
    | {"fail_names", "move_name", "retransmit", "ipv6", "multicast", FILE_VIEW}
)
"""All capabilities that depend on the network mode."""
_KERNEL_FEATURES = frozenset({"retransmit", "ipv6", FILE_VIEW})
"""The capabilities that a user namespace lacks too if root lacks them."""

PROXY_CAPABILITIES = frozenset({"partition", "slow", "limit", "refuse", "cut"})
"""The capabilities that the proxy provides."""
MODES = (ROOT, USERNS, REDIRECT, LOOPBACK)
"""The modes in order of preference."""
_NO_PACKETS = "the proxy forwards TCP streams and does not see packets"
_PROXY_LIMITS = {
    "on_port": "the proxy applies each fault to all connections between two hosts",
    **dict.fromkeys(("fail_names", "move_name"), "nodes read the hosts file of this host"),
    "ipv6": "the addresses in 127.0.0.0/8 are IPv4 only",
    "multicast": "all nodes share one interface and its multicast groups",
    "retransmit": "the setting is global to this host, so planc does not change it",
    FILE_VIEW: "overlays need a mount namespace",
}
_SHARED = "all nodes share the network of this host"


def select(wanted: str | None = None) -> NetworkMode:
    """Return the mode that `wanted` or the environment forces, or else the best available mode.

    Raises CannotRun if a forced mode is unknown or not available.
    """
    wanted = wanted or os.environ.get(VARIABLE)
    if not wanted:
        return _best()
    if wanted not in MODES:
        raise CannotRun(
            f"there is no network mode {wanted!r}",
            help=f"{VARIABLE} is one of {', '.join(MODES)}",
        )
    mode = probe(wanted)
    if wanted != LOOPBACK and not mode.capabilities:
        raise CannotRun(
            f"{VARIABLE} selects the network mode {wanted!r}, which this host does not allow: "
            f"{mode.missing['partition']}",
            help="unset it and run `planc doctor` for a fix",
        )
    return mode


@functools.cache
def probe(name: str) -> NetworkMode:
    """Probe a mode. A mode that is not available has no capabilities."""
    if name == LOOPBACK:
        return NetworkMode(LOOPBACK, missing=dict.fromkeys(NETWORK_CAPABILITIES, _SHARED))
    if name == ROOT and not namespaces.has_sys_admin():
        return NetworkMode(name, missing={"partition": _missing_privilege()})
    mode = try_faults(name)
    if "partition" in mode.missing:
        return NetworkMode(name, missing={"partition": mode.missing["partition"]})
    return mode


def try_faults(name: str) -> NetworkMode:
    """Return whatever works in a mode, even without partitions. `docker` has no other mode."""
    found = _run_probe(name)
    missing: dict[str, str] = found["missing"]
    if not found.get("connects"):
        missing = dict.fromkeys(NETWORK_CAPABILITIES, missing["partition"])
    if name == REDIRECT:
        missing |= {
            capability: _PROXY_LIMITS.get(capability, _NO_PACKETS)
            for capability in NETWORK_CAPABILITIES - PROXY_CAPABILITIES
        }
    if "slow" in missing:
        missing |= dict.fromkeys(_IMPAIRMENTS, missing["slow"])
    return NetworkMode(name, NETWORK_CAPABILITIES - set(missing), missing)


def refusals(selected: NetworkMode) -> list[str]:
    """Return the kernel's reasons for the limits of a mode, or for rejecting the better modes."""
    if selected.name in (ROOT, USERNS):
        return [*selected.missing.values()]
    better = map(probe, MODES[: MODES.index(selected.name)])
    return [mode.missing["partition"] for mode in better if not mode.capabilities]


def fixes(selected: NetworkMode) -> list[str]:
    """Return the ways to what a mode lacks, with the most likely one first."""
    found = remedies(refusals(selected))
    if os.environ.get(VARIABLE) and selected.missing:
        found.insert(0, f"unset {VARIABLE}, which forces this network mode")
    return found


def weakness(selected: NetworkMode) -> str | None:
    """Describe a mode in which a healthy system can fail, with the remedy."""
    if selected.name in (ROOT, USERNS):
        return None
    remedy = ", or ".join(fixes(selected)) or f"see `planc doctor`, or use {with_backend('docker')}"
    return (
        f"the network mode was `{selected.name}`, in which nodes share this host's network, their "
        f"names do not resolve, and some faults are missing; for the full network: {remedy}"
    )


def _missing_privilege() -> str:
    if os.geteuid() == 0:
        return "this process is root but lacks CAP_SYS_ADMIN, which is the default in containers"
    return "this process is not root (CAP_SYS_ADMIN)"


@functools.cache
def _best() -> NetworkMode:
    order = (ROOT, USERNS) if namespaces.has_sys_admin() else (USERNS,)
    if order[0] == ROOT and probe(ROOT).missing.keys() <= _KERNEL_FEATURES:
        return probe(ROOT)
    modes = [probe(name) for name in order]
    available = [mode for mode in modes if mode.capabilities]
    if available:
        return max(available, key=lambda mode: len(mode.capabilities))
    redirect = probe(REDIRECT)
    if redirect.capabilities:
        reason = f"no network namespaces: {modes[-1].missing['partition']}"
        missing = {name: f"{why} ({reason})" for name, why in redirect.missing.items()}
        return NetworkMode(REDIRECT, redirect.capabilities, missing)
    return NetworkMode(
        LOOPBACK, missing=dict.fromkeys(NETWORK_CAPABILITIES, modes[-1].missing["partition"])
    )


def _run_probe(mode: str) -> dict[str, Any]:
    command = [
        sys.executable,
        "-I",
        "-S",
        "-X",
        "utf8",
        "-c",
        _BOOTSTRAP_CODE,
        str(_PACKAGE_ROOT),
        mode,
    ]
    try:
        process = subprocess.run(command, capture_output=True, timeout=_TIMEOUT, check=True)
        found: dict[str, Any] = json.loads(process.stdout)
    except (OSError, subprocess.SubprocessError, ValueError) as error:
        return {"missing": {"partition": f"the probe failed: {error}"}}
    return found
