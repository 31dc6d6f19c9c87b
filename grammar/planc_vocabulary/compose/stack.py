"""Data types for a stack that has been read from Compose files."""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from typing import Any

from planc_vocabulary.compose.problems import Location, Problem
from planc_vocabulary.compose.yaml_tree import Node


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


@dataclass(slots=True)
class Stack:
    name: str = ""
    """The Compose project name."""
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

    @property
    def errors(self) -> list[Problem]:
        return [problem for problem in self.problems if problem.is_error]

    def is_job(self, name: str) -> bool:
        """Return whether another service waits for this one to complete."""
        return any(
            each.dependencies.get(name, {}).get("condition") == "service_completed_successfully"
            for each in self.services.values()
        )
