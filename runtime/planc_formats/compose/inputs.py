"""List of the files and directories that a Compose service reads."""

import json
from typing import NamedTuple

from planc_formats.compose.long_form import REMOTE
from planc_formats.compose.ports import dockerfile_of
from planc_formats.compose.stack import Stack, StackService
from planc_formats.compose.validation import references
from planc_host.system_calls.paths import relative_path


class Input(NamedTuple):
    role: str
    path: str
    """An absolute path."""
    key: str
    """The key of the service that names it, if any."""
    dockerfile: str | None = None
    """The Dockerfile of a build context, relative to it."""


def service_inputs(stack: Stack, service: StackService) -> list[Input]:
    settings = service.settings
    found = [Input("env file", each["path"], "env_file") for each in settings.get("env_file", ())]
    if _uses_variables(stack, service):
        found += [Input("env file", path, "") for path in stack.project_env_files]
    for mount in settings.get("volumes", ()):
        if mount["type"] == "bind" and "source" in mount:
            found.append(Input("mount", mount["source"], "volumes"))
    for section, name, _ in references(service):
        if path := stack.resources.get(section, {}).get(name, {}).get("file"):
            found.append(Input(section[:-1], path, section))
    build = settings.get("build", {})
    if dockerfile := dockerfile_of(service):
        inner = relative_path(dockerfile, build["context"])
        found.append(Input("build context", build["context"], "build", inner))
        found.append(Input("Dockerfile", dockerfile, "build"))
    others = (
        None if dockerfile else build.get("context"),
        *build.get("additional_contexts", {}).values(),
    )
    found += [Input("build context", p, "build") for p in others if p and not REMOTE.match(p)]
    return list({(each.role, each.path): each for each in reversed(found)}.values())[::-1]


def _uses_variables(stack: Stack, service: StackService) -> bool:
    """Return whether a value of `.env` can reach a service."""
    lists = (service.node.get("environment"), service.at("build").get("args"))
    written = stack.spellings["services", service.name]
    return (
        any(item.value is None for each in lists if each for item in each.value.values())
        or "env_file" in service.settings
        or any(section != "networks" for section, _, _ in references(service))
        or any("$" in json.dumps(each.spelling()) for each in written)
    )
