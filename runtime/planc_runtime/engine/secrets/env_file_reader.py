"""Reader of the files that a service names with `env from`, whose secrets it has redacted."""

import os
from collections.abc import Mapping

from planc_formats.env_files import BadEnvFile, assignments, expanded, read_text
from planc_host.secret_variables import candidates_in_file, credentials_of_variables, secrets_among
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.errors import CannotRun
from planc_runtime.plan.declarations.entities import Service
from planc_runtime.results.known_secrets import SECRETS


def variables_from_files(
    service: Service, declared: Mapping[str, str], config: ScenarioConfig
) -> dict[str, str]:
    """Return what the files assign. References see the `declared` values. Raises CannotRun."""
    found: dict[str, str] = {}
    for path in service.env_files:
        try:
            lines = assignments(read_text(config.root / path))
            own = expanded(lines, declared, {**os.environ, **service.compose_env, **found})
        except BadEnvFile as error:
            message = f"{config.line(service.location)}: {error.about(path)}"
            raise CannotRun(message, help=error.help) from None
        SECRETS.add(secrets_among(candidates_in_file(own)) | credentials_of_variables(own))
        found |= own
    return found
