"""Connection to the container engine, with the reason and the fix if there is none."""

from typing import Any

from planc_host.platform_support import LINUX, MACOS, host_system
from planc_runtime.container_engine.address import VARIABLE, Address
from planc_runtime.errors import CannotRun
lazy from planc_host.program_lookup import install_extra
lazy from planc_runtime.container_engine.sdk_client import new_client

_TIMEOUT = 60
"""Timeout of one request in seconds. An engine that starts many containers at once is slow."""
CONNECTIONS = 16


def connect(address: Address) -> Any:
    """Return the SDK's `DockerClient`, which the caller closes. Raises CannotRun."""
    try:
        # Without the SDK, `import docker` would find a project's folder of that name.
        from docker.errors import DockerException  # noqa: PLC0415
    except ImportError:
        fix = f"install it with: {install_extra('docker')}"
        raise CannotRun("the docker SDK is not installed", help=fix) from None
    try:
        return new_client(address, _TIMEOUT, CONNECTIONS)
    except DockerException as error:
        raise CannotRun(
            f"no container engine responds at {address.url}: {_reason(error)}",
            help=_remedy(address),
        ) from None


def explain(error: Exception) -> str:
    """Return the engine's explanation of an error, without the request URL."""
    return str(getattr(error, "explanation", None) or error).strip()


def stream_error(message: dict[str, Any]) -> str | None:
    """Return the error in a message of a pull or a build. API 1.48 has deprecated `error`."""
    detail = message.get("errorDetail") or {}
    found = detail.get("message") or message.get("error") or detail
    return str(found) if found else None


def _remedy(address: Address) -> str:
    if address.scheme == "ssh":
        return "check that `docker info` works, and that `ssh` needs no password"
    if address.scheme == "tcp":
        return "check that `docker info` works, with DOCKER_TLS_VERIFY and DOCKER_CERT_PATH for TLS"
    start = {
        LINUX: "install docker and start it (systemctl start docker)",
        MACOS: "install Docker Desktop or Colima and start it",
    }.get(host_system(), "install Docker Desktop and start it")
    return f"{start}, or set {VARIABLE} to its socket"


def _reason(error: Exception) -> str:
    """Return the innermost cause of an error, which the SDK wraps several times."""
    inner: BaseException = error
    while (below := inner.__cause__ or inner.__context__) is not None:
        inner = below
    return (inner.strerror if isinstance(inner, OSError) else None) or str(inner)
