"""Data types for a stack that has been read from Compose files."""

import re
from dataclasses import dataclass, field
from typing import Any

from planc_formats.compose.problems import Location, Problem
from planc_formats.compose.yaml_tree import Node


def plan_name(service: str) -> str:
    """Return the name by which a plan refers to a service."""
    return re.sub(r"[^A-Za-z0-9_]|^(?=\d)", "_", service)


@dataclass(frozen=True, slots=True)
class StackService:
    name: str
    settings: dict[str, Any] = field(repr=False)
    """The keys of `settings.SERVICE`. `environment` includes the variables of `env_file`."""
    node: Node = field(repr=False)

    @property
    def replicas(self) -> int:
        return int(self.settings.get("scale", self.settings.get("deploy", {}).get("replicas", 1)))

    @property
    def dependencies(self) -> dict[str, dict[str, Any]]:
        """`depends_on`, including the dependencies that other keys imply."""
        return {name: each for name, each in self.settings.get("depends_on", {}).items() if each}

    def at(self, *keys: str) -> Node:
        """Return the innermost existing node on a path of keys, as the location of a message."""
        node = self.node
        for key in keys:
            node = node.value.get(key, node) if isinstance(node.value, dict) else node
        return node


@dataclass(frozen=True, slots=True)
class Route:
    """An entry point that a proxy would forward to, as the labels of a service describe it."""

    service: str
    port: int | None
    """The container's port. None if only the image knows it."""
    host: str | None
    """The Host header that the rule requires."""
    public_path: str
    """The path that a client of the proxy requests."""
    path: str
    """The path that the service receives for it."""
    is_prefix: bool = True
    """Whether the paths below it are forwarded too."""
    tls: bool = False
    """Whether the service's own port uses TLS."""


@dataclass(slots=True)
class Stack:
    name: str = ""
    """The Compose project name."""
    files: list[str] = field(default_factory=list)
    """The absolute paths of the files that were merged, without those that they include."""
    services: dict[str, StackService] = field(default_factory=dict)
    """The services that start."""
    inactive: dict[str, list[str]] = field(default_factory=dict)
    """The other services, each with its profiles."""
    resources: dict[str, dict[str, dict[str, Any]]] = field(default_factory=dict, repr=False)
    """The volumes, networks, secrets and configs by section. A variable has become `content`."""
    problems: list[Problem] = field(default_factory=list)
    texts: dict[str, str] = field(default_factory=dict, repr=False)
    """The Compose files by absolute path."""
    env_files: dict[str, dict[str, str]] = field(default_factory=dict, repr=False)
    """The env files that were looked for, with their variables."""
    project_env_files: list[str] = field(default_factory=list)
    """Those of them that supply the variables of a project, such as `.env`."""
    variables: dict[str, str] = field(default_factory=dict, repr=False)
    """The variables that the files use."""
    unset: dict[str, Location] = field(default_factory=dict)
    """The variables that are used without a value or a default."""
    spellings: dict[tuple[str, str], list[Node]] = field(default_factory=dict, repr=False)
    """The definitions of each entry of each section, as the files spell them."""
    port_names: dict[str, dict[str, int]] = field(default_factory=dict)
    """The named TCP ports of each service. The first one is its default port."""
    routes: list[Route] = field(default_factory=list)
    """The entry points that Traefik's labels describe."""
    proxies: list[str] = field(default_factory=list)
    """The services that need the engine's socket to serve these routes. Unless planc.yaml allows
    the socket, they are in `inactive`."""

    @property
    def errors(self) -> list[Problem]:
        return [problem for problem in self.problems if problem.is_error]

    def network_owner(self, name: str) -> str:
        """Return the service whose network a service is in: itself, or that of `network_mode`."""
        for _ in self.services:  # A cycle is reported elsewhere.
            kind, _, other = self.services[name].settings.get("network_mode", "").partition(":")
            if kind != "service" or other not in self.services or not self.services[other].replicas:
                break
            name = other
        return name

    def is_job(self, name: str) -> bool:
        """Return whether another service waits for this one to complete."""
        return any(
            each.dependencies.get(name, {}).get("condition") == "service_completed_successfully"
            for each in self.services.values()
        )
