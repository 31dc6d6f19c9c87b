"""Choice of the container engine, by the rules of the `docker` command.

The SDK has its own rules, which ignore the current context and differ for TLS.
"""

import hashlib
import ipaddress
import json
import os
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from planc_host.platform_support import WINDOWS, host_system
from planc_runtime.errors import CannotRun

VARIABLE = "DOCKER_HOST"
DEFAULT_SOCKET = "/var/run/docker.sock"
_DEFAULT_PIPE = "npipe:////./pipe/docker_engine"
_SCHEMES = ("unix", "npipe", "tcp", "ssh")


@dataclass(frozen=True)
class Tls:
    folder: Path
    """It may have ca.pem, cert.pem and key.pem."""
    verify: bool


@dataclass(frozen=True)
class Address:
    url: str
    tls: Tls | None = None

    @property
    def scheme(self) -> str:
        return self.url.partition("://")[0]

    @property
    def socket(self) -> str | None:
        """The path of a Unix socket."""
        return self.url.removeprefix("unix://") if self.scheme == "unix" else None

    @property
    def is_remote(self) -> bool:
        """Whether the engine is on another machine, which other people may use."""
        if self.scheme in ("unix", "npipe"):
            return False
        host = urlsplit(self.url).hostname or "localhost"
        try:
            return not ipaddress.ip_address(host).is_loopback
        except ValueError:
            return host != "localhost"


def config_folder() -> Path:
    return Path(os.environ.get("DOCKER_CONFIG") or os.path.expanduser("~/.docker"))


def read_config() -> dict[str, Any]:
    """Return the user's config.json. Like `docker`, treat an unreadable one as empty."""
    return _read_object(config_folder() / "config.json")


def find_engine() -> Address:
    """Return the engine that `docker` would use. Raises CannotRun for an invalid setting."""
    if url := os.environ.get(VARIABLE, "").strip():
        return _checked(url, _tls_of_environment())
    name = os.environ.get("DOCKER_CONTEXT") or read_config().get("currentContext") or "default"
    if name != "default":
        return _of_context(str(name))
    return Address(_DEFAULT_PIPE if host_system() == WINDOWS else f"unix://{DEFAULT_SOCKET}")


def _tls_of_environment() -> Tls | None:
    verify = bool(os.environ.get("DOCKER_TLS_VERIFY"))
    folder = Path(os.environ.get("DOCKER_CERT_PATH") or config_folder())
    return Tls(folder, verify) if verify or os.environ.get("DOCKER_TLS") else None


def _of_context(name: str) -> Address:
    contexts, key = config_folder() / "contexts", hashlib.sha256(os.fsencode(name)).hexdigest()
    try:
        endpoint = _read_object(contexts / "meta" / key / "meta.json")["Endpoints"]["docker"]
        url, skips = str(endpoint["Host"]), bool(endpoint.get("SkipTLSVerify"))
    except KeyError, TypeError:
        raise CannotRun(
            f"there is no Docker context `{name}`",
            help="choose one from `docker context ls` with `docker context use NAME`",
        ) from None
    folder = contexts / "tls" / key / "docker"
    return _checked(url, Tls(folder, not skips) if skips or folder.is_dir() else None)


def _checked(url: str, tls: Tls | None) -> Address:
    address = Address(url if "://" in url else f"tcp://{url}")
    try:
        parts = urlsplit(address.url)
        is_valid = address.scheme in _SCHEMES and parts.password is None and parts.port != 0
    except ValueError:
        is_valid = False
    if not is_valid or (address.scheme == "ssh" and not parts.hostname):
        raise CannotRun(
            "the address of the container engine is not valid",
            help=f"set {VARIABLE} to unix:///PATH, tcp://HOST:PORT or ssh://USER@HOST",
        )
    if address.scheme != "tcp":
        return address
    host = parts.netloc if parts.port else f"{parts.netloc}:{2376 if tls else 2375}"
    return Address(f"tcp://{host}{parts.path.rstrip('/')}", tls)


def _read_object(path: Path) -> dict[str, Any]:
    try:
        content = json.loads(path.read_bytes())
    except OSError, ValueError:
        return {}
    return content if isinstance(content, dict) else {}
