"""The part of the user's Docker configuration that a runner needs for pulls and builds."""

import base64
from collections.abc import Iterable
from contextlib import suppress
from typing import Any

lazy from docker.auth import convert_to_hostname, load_config
lazy from docker.errors import DockerException

from planc_runtime.container_engine.address import read_config
from planc_runtime.remote.protocol import WORK
lazy from planc_runtime.container_engine.logins import Logins, environment_logins

DOCKER_CONFIG = WORK / "docker"
_HUB = "https://index.docker.io/v1/"


class RegistryLogins:
    """The runner has neither the user's keychain nor the programs that read it."""

    def __init__(self) -> None:
        self._config = read_config()
        self._logins: dict[str, dict[str, str] | None] = {}

    def config_for(self, texts: Iterable[str]) -> dict[str, Any]:
        """Return a config.json for Docker Hub, and for the registries that texts have named."""
        config, text = self._config, "\n".join(texts)
        stored = (*(config.get("auths") or ()), *(config.get("credHelpers") or ()))
        for registry in {*stored, *environment_logins()}:
            is_named = registry == _HUB or convert_to_hostname(registry) in text
            if is_named and registry not in self._logins:
                self._logins[registry] = self._read(registry)
        logins = {registry: login for registry, login in self._logins.items() if login}
        return {"auths": logins, "proxies": config.get("proxies") or {}}

    def _read(self, registry: str) -> dict[str, str] | None:
        # A pull that needs the login then says how to log in.
        with suppress(DockerException, OSError, RuntimeError, ValueError):
            logins = Logins(load_config(config_dict=dict(self._config)))
            if found := logins.resolve_authconfig(registry):
                return _login({key.lower(): value for key, value in found.items()})
        return None


def _login(found: dict[str, Any]) -> dict[str, str]:
    if token := found.get("identitytoken"):
        return {"identitytoken": token}
    pair = f"{found.get('username', '')}:{found.get('password', '')}"
    return {"auth": base64.b64encode(pair.encode()).decode()}
