"""What an engine says about itself, and what follows for planc."""

import os
import platform
import socket
import struct
import sys
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

lazy from docker.errors import DockerException

from planc_runtime.container_engine import runner_context
from planc_runtime.container_engine.address import DEFAULT_SOCKET, Address
from planc_runtime.container_engine.connection import explain
from planc_runtime.errors import CannotRun

RUNNER_VARIABLE = "PLANC_RUNNER_SOCKET"
"""The path of the engine's socket on the engine's own host. Setting it forces a runner."""
_NO_CGROUPS = "a rootless engine needs cgroups v2 and systemd for it"
_NO_QUOTA = "the kernel of the container engine does not support CPU quotas"
DOCKER, DESKTOP, PODMAN = "Docker", "Docker Desktop", "Podman"
_DESKTOP_SOCKET = "/var/run/docker.sock.raw"
"""The engine in Docker Desktop's virtual machine, without the proxy that rewrites mounts."""


@dataclass(frozen=True)
class Description:
    address: Address
    product: str
    version: str
    architecture: str
    """As images name it, such as `arm64`."""
    is_rootless: bool
    info: dict[str, Any]

    @property
    def name(self) -> str:
        return f"{'rootless ' * self.is_rootless}{self.product} {self.version}"

    @property
    def limits(self) -> dict[str, str]:
        """The capabilities that this engine lacks, each with the reason."""
        return limits_of(self.info)

    def full_name(self, image: str) -> str:
        """Return the name by which to pull an image. Podman has no default registry."""
        return image if "/" in image or self.product != PODMAN else f"docker.io/{image}"

    def needs_runner(self) -> bool:
        """A rootless engine's containers cannot start this host's programs in their network."""
        return self.is_rootless or not self.shares_this_host()

    def shares_this_host(self) -> bool:
        """Return whether the engine sees the files and processes that this process sees."""
        if runner_context.current() is not None:
            return True
        return (
            self.address.socket is not None
            and not os.environ.get(RUNNER_VARIABLE)
            and self.product != DESKTOP
            and self.info.get("KernelVersion") == platform.release()
            and self.info.get("Name") == socket.gethostname()
            and _is_in_this_pid_namespace(self.address.socket)
        )

    def host_pid_mounts(self) -> list[dict[str, str]]:
        """Return the mounts of a container in the pid namespace of the engine's host.

        A rootless engine may not mount a new /proc for it, and Docker 20.10 tries that.
        """
        return [{"Type": "bind", "Source": "/proc", "Target": "/proc"}] * self.is_rootless

    def own_sockets(self) -> list[str]:
        """Return the paths at which the engine's own host may have its socket, the likeliest first.

        The API does not tell, and the command's path often leads to a proxy instead.
        """
        if chosen := os.environ.get(RUNNER_VARIABLE):
            return [chosen]
        found = [_DESKTOP_SOCKET] * (self.product == DESKTOP)
        if self.product == PODMAN:
            found += filter(None, [self.info.get("PodmanSocket")])
        elif not self.is_rootless:
            found.append(DEFAULT_SOCKET)
        path = self.address.socket or (self.address.scheme == "ssh" and _ssh_path(self.address))
        found += [path] if path else []
        if self.is_rootless and self.product != PODMAN:
            found.append("/run/user/1000/docker.sock")  # As in the image docker:dind-rootless.
        return list(dict.fromkeys(found))


def limits_of(info: Mapping[str, Any]) -> dict[str, str]:
    """Return the capabilities that an engine lacks, each with the reason."""
    if info.get("CgroupDriver") == "none":
        return dict.fromkeys(("pause", "throttle_cpu"), _NO_CGROUPS)
    return {} if info.get("CpuCfsQuota", True) else {"throttle_cpu": _NO_QUOTA}


def describe(client: Any, address: Address) -> Description:
    """Raises CannotRun if the engine does not respond, or cannot run Linux containers."""
    try:
        info, version = client.api.info(), client.api.version()
        product = DESKTOP if info.get("OperatingSystem") == DESKTOP else DOCKER
        if any(each["Name"] == "Podman Engine" for each in version.get("Components") or ()):
            product, info["PodmanSocket"] = PODMAN, _podman_socket(client.api)
    except (DockerException, OSError) as error:
        raise CannotRun(
            f"the container engine at {address.url} does not respond: {explain(error)}",
            help="check that `docker info` works",
        ) from None
    if info.get("OSType", "linux") != "linux":
        raise CannotRun(
            f"the container engine at {address.url} runs only Windows containers",
            help="choose `Switch to Linux containers` in the menu of Docker Desktop",
        )
    is_rootless = "name=rootless" in (info.get("SecurityOptions") or ())
    return Description(
        address, product, version.get("Version", ""), version.get("Arch", ""), is_rootless, info
    )


def _podman_socket(api: Any) -> str:
    response = api.get(f"{api.base_url}/v4.0.0/libpod/info", timeout=api.timeout)
    host = response.json().get("host", {}) if response.ok else {}
    return str(host.get("remoteSocket", {}).get("path", "")).removeprefix("unix://")


def _ssh_path(address: Address) -> str:
    path = address.url.removeprefix("ssh://").partition("/")[2]
    return f"/{path}" if path else ""


def _is_in_this_pid_namespace(path: str) -> bool:
    """Return whether the process that listens on a socket has the same pids as this one."""
    if sys.platform != "linux":
        return False
    try:
        with socket.socket(socket.AF_UNIX) as peer:
            peer.connect(path)
            pid = struct.unpack("3i", peer.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[0]
    except OSError:
        return False
    # The pid is 0 in a container with the host's socket. /proc may hide other users' processes.
    return pid != 0 and _pid_depth(str(pid)) in (0, _pid_depth("self"))


def _pid_depth(process: str) -> int:
    try:
        lines = Path("/proc", process, "status").read_bytes().splitlines()
    except OSError:
        return 0
    return sum(len(line.split()) - 1 for line in lines if line.startswith(b"NSpid:"))
