"""What a runner container may do on the engine, which depends on the backends that it runs."""

from collections.abc import Collection
from dataclasses import dataclass
from typing import Any

from planc_runtime.container_engine import network_privileges, runner_context
from planc_runtime.container_engine.description import Description


@dataclass(frozen=True)
class Privileges:
    backends: Collection[str]

    @property
    def needs_socket(self) -> bool:
        return "docker" in self.backends

    @property
    def _builds_networks(self) -> bool:
        return self.needs_socket or "local" in self.backends

    def __str__(self) -> str:
        found = ["the engine's socket", "the pid namespace of its host"] * self.needs_socket
        if self._builds_networks:
            found.append(f"the capabilities {', '.join(network_privileges.CAPABILITIES)}")
            found.append("no seccomp, AppArmor or SELinux profile")
        if "external" in self.backends:
            found.append("the engine's default network")
        return "; ".join(found) or "no privileges and no network"

    def host_config(self, engine: Description, socket: str) -> dict[str, Any]:
        """`socket` is the path of the engine's socket on the engine's host."""
        found: dict[str, Any] = {} if "external" in self.backends else {"NetworkMode": "none"}
        if self._builds_networks:
            found |= network_privileges.host_config()
        if self.needs_socket:
            found["PidMode"] = "host"
            found["Mounts"] = [{"Type": "bind", "Source": socket, "Target": runner_context.SOCKET}]
            found["Mounts"] += engine.host_pid_mounts()
        else:
            found["Init"] = True
        return found
