"""The user's registry logins, including those of DOCKER_AUTH_CONFIG, which the SDK ignores."""

import json
import os
from typing import Any

from docker.auth import AuthConfig
from docker.errors import DockerException


class Logins(AuthConfig):  # type: ignore[misc]
    """As in the `docker` command, the variable precedes config.json and its credential helpers."""

    def __init__(self, stored: dict[str, Any]) -> None:
        self._preferred = AuthConfig({"auths": environment_logins()})
        super().__init__({**stored, "auths": {**stored.get("auths", {}), **self._preferred.auths}})

    def resolve_authconfig(self, registry: str | None = None) -> Any:
        return self._preferred.resolve_authconfig(registry) or super().resolve_authconfig(registry)

    def get_all_credentials(self) -> dict[str, Any]:
        return {**super().get_all_credentials(), **self._preferred.auths}


def environment_logins() -> dict[str, Any]:
    """Return the logins of the variable by registry. Like `docker`, skip an invalid value."""
    try:
        return dict(AuthConfig.parse_auth(json.loads(os.environ["DOCKER_AUTH_CONFIG"])["auths"]))
    except AttributeError, DockerException, KeyError, TypeError, ValueError:
        return {}
