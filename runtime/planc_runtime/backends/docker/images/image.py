"""An image in the engine, with the settings that its Dockerfile gave it."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

lazy from docker.errors import NotFound

from planc_runtime.interfaces.images import Healthcheck

_NANOSECONDS = 1e9
_DEFAULT_SECONDS = 30.0
"""The engine's default for the interval and the timeout of a health check."""
_DEFAULT_RETRIES = 3


@dataclass(frozen=True, slots=True)
class Image:
    name: str
    id: str
    config: Mapping[str, Any]

    def words(self, key: str) -> tuple[str, ...]:
        """Return a list such as `Entrypoint`, or the keys of a set such as `Volumes`."""
        return tuple(self.config.get(key) or ())

    def text(self, key: str) -> str:
        return str(self.config.get(key) or "")

    @property
    def tcp_ports(self) -> list[int]:
        exposed = (port.partition("/") for port in self.words("ExposedPorts"))
        return sorted(int(n) for n, _, kind in exposed if kind in ("", "tcp") and n.isdigit())

    @property
    def healthcheck(self) -> Healthcheck | None:
        check = self.config.get("Healthcheck") or {}
        form, *words = check.get("Test") or ["NONE"]
        if form == "NONE":
            return None
        shell = self.words("Shell") or ("/bin/sh", "-c")
        interval, timeout = (
            check.get(key, 0) / _NANOSECONDS or _DEFAULT_SECONDS for key in ("Interval", "Timeout")
        )
        attempts = check.get("Retries") or _DEFAULT_RETRIES
        within = check.get("StartPeriod", 0) / _NANOSECONDS + attempts * (interval + timeout)
        return Healthcheck(
            (*shell, *words) if form == "CMD-SHELL" else tuple(words), within, timeout
        )


def inspect(api: Any, name: str) -> Image | None:
    """Return the image with a name or id, or None if the engine has none."""
    try:
        found = api.inspect_image(name)
    except NotFound:
        return None
    return Image(name, found["Id"], found.get("Config") or {})


def canonical(name: str) -> str:
    """Return the one spelling of an image's name: `redis:latest` for `docker.io/library/redis`."""
    name = name.removeprefix("docker.io/").removeprefix("library/")
    return name if ":" in name.rpartition("/")[2] else f"{name}:latest"
