"""Settings that control when nodes start and restart: dependencies, jobs and restart policies."""

from dataclasses import dataclass
from typing import Any


@dataclass(frozen=True, slots=True)
class Dependency:
    """A cluster that must reach a condition before another cluster starts."""

    cluster: str
    condition: str = "ready"
    """"started", "ready" or "completed". A job is ready when it has completed."""


@dataclass(frozen=True, slots=True)
class Job:
    """The mark of a service whose nodes run once and must exit with 0 before the scenario."""

    within: Any = 600.0


@dataclass(frozen=True, slots=True)
class RestartPolicy:
    """The rule for restarting a node that exits by itself."""

    when: str = "no"
    """"no", "on-failure", "always" or "unless-stopped"."""
    limit: int | None = None
    """For "on-failure", the most restarts since the plan last started the node."""


@dataclass(frozen=True, eq=False, slots=True)
class Args:
    """Arguments that follow a service's command."""

    text: Any
    when: Any = True
    once: bool = False


def args(text: Any, when: Any = True, once: bool = False) -> Args:
    """Declare arguments for the nodes that meet a condition. With `once`, a restart omits them."""
    return Args(text, when, once)


def job(within: Any = 600.0) -> Job:
    """Declare that a service runs to completion, and its deadline in seconds."""
    return Job(within)


def restart_policy(when: str, limit: int | None = None) -> RestartPolicy:
    """Declare when a node that exits by itself is restarted."""
    return RestartPolicy(when, limit)
