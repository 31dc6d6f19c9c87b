"""Translation of a container's settings into the fields of the engine's API."""

from typing import Any

from planc_runtime.interfaces.container import Container

CPU_PERIOD = 100_000
"""The period of the CPU quota in microseconds, which is the kernel's default."""
MIN_CPU_QUOTA = 1000
_NETWORK_SYSCTL = "net."


def config_of(container: Container) -> dict[str, Any]:
    return _given({"Tty": container.tty, "OpenStdin": container.stdin_open})


def host_config_of(container: Container) -> dict[str, Any]:
    quota = container.cpus and max(MIN_CPU_QUOTA, round(container.cpus * CPU_PERIOD))
    return _given(
        {
            "CapAdd": list(container.cap_add),
            "CapDrop": list(container.cap_drop),
            "CpuPeriod": quota and CPU_PERIOD,
            "CpuQuota": quota,
            "GroupAdd": list(container.group_add),
            "Memory": container.mem_limit,
            "PidsLimit": container.pids_limit,
            "Privileged": container.privileged,
            "ReadonlyRootfs": container.read_only,
            "SecurityOpt": list(container.security_opt),
            "ShmSize": container.shm_size,
            "Sysctls": sysctls_of(container, network=False),
            "Ulimits": [
                {"Name": name, "Soft": limit.soft, "Hard": limit.hard}
                for name, limit in container.ulimits.items()
            ],
        }
    )


def sysctls_of(container: Container, *, network: bool) -> dict[str, str]:
    """Return the sysctls of the network namespace, which its holder sets, or all the others."""
    return {
        name: str(value)
        for name, value in container.sysctls.items()
        if name.startswith(_NETWORK_SYSCTL) is network
    }


def _given(fields: dict[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in fields.items() if value}
