"""Types that describe the container of a service: its image, its mounts and its settings.

On a `Service`, a text may be a template and a path is relative to the service's folder. On a
`Launch`, every template is rendered and every path is absolute. The fields have the meaning of the
Compose keys with the same names.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Literal

PullPolicy = Literal["missing", "always", "never", "build"]


@dataclass(frozen=True, slots=True)
class Build:
    """The instructions for building an image."""

    context: str = "."
    dockerfile: str | None = None
    """The path of the Dockerfile, relative to the context. The default is `Dockerfile`."""
    dockerfile_inline: str | None = None
    args: Mapping[str, str] = field(default_factory=dict)
    target: str | None = None
    network: str | None = None
    """The network mode of RUN steps. None selects one that the engine has."""
    additional_contexts: Mapping[str, str] = field(default_factory=dict)
    """Directories, or references such as `docker-image://NAME` and `service:NAME`, by name."""
    secrets: Mapping[str, str] = field(default_factory=dict)
    """The source of each build secret by its id: `env:VARIABLE`, or the path of a file."""
    labels: Mapping[str, str] = field(default_factory=dict)
    extra_hosts: tuple[tuple[str, str], ...] = ()
    no_cache: bool = False
    pull: bool = False
    """Whether to pull the base images even if the engine has them."""


@dataclass(frozen=True, slots=True)
class Mount:
    """A volume, a path of the host, a tmpfs, or a secret or config file.

    | kind | `source` |
    | --- | --- |
    | volume | The name, which services share within one scenario. None is an anonymous volume. |
    | bind | A path of the host. If any node may write to it, all nodes get one private copy. |
    | tmpfs | None. |
    | file | The path of a secret or config, or None if `content` is set. It is read-only. |
    """

    kind: Literal["volume", "bind", "tmpfs", "file"]
    target: str
    source: str | None = None
    read_only: bool = False
    content: str | None = field(default=None, repr=False)
    mode: int | None = None
    """The permissions of a file or a tmpfs."""
    uid: int | None = None
    gid: int | None = None
    size: int | None = None
    """The size of a tmpfs in bytes."""
    options: str = ""
    """Further mount options of a tmpfs, such as `exec,uid=999`."""
    nocopy: bool = False
    """True if a fresh volume stays empty instead of receiving the image's files."""
    subpath: str | None = None
    """The directory inside a volume that is mounted."""
    create_source: bool = True
    """Whether a missing source of a bind mount is an empty directory. Otherwise it is an error."""
    external: bool = False
    """True for the user's own volume, which is used as it is. planc.yaml must allow that."""


@dataclass(frozen=True, slots=True)
class Ulimit:
    soft: int
    hard: int


@dataclass(frozen=True, slots=True)
class Container:
    """The container of a service. A field that is None keeps the setting of the image.

    The service's own `command`, `env`, `user` and `stop` apply too. Its `command` replaces that
    of the container.
    """

    image: str | None = None
    build: Build | None = None
    pull_policy: PullPolicy = "missing"
    platform: str | None = None
    entrypoint: tuple[str, ...] | None = None
    """It replaces the image's ENTRYPOINT and discards its CMD. An empty tuple removes both."""
    command: tuple[str, ...] | None = None
    """It replaces the image's CMD, so it is passed to the entry point."""
    working_dir: str | None = None
    user: str | None = None
    group_add: tuple[str, ...] = ()
    hostname: str | None = None
    domainname: str | None = None
    extra_hosts: tuple[tuple[str, str], ...] = ()
    """Pairs of a name and its address."""
    mounts: tuple[Mount, ...] = ()
    read_only: bool = False
    shm_size: int | None = None
    """The size of /dev/shm in bytes."""
    ulimits: Mapping[str, Ulimit] = field(default_factory=dict)
    cap_add: tuple[str, ...] = ()
    cap_drop: tuple[str, ...] = ()
    security_opt: tuple[str, ...] = ()
    privileged: bool = False
    sysctls: Mapping[str, str] = field(default_factory=dict)
    init: bool | None = None
    """Whether an init process is pid 1. The default is True, because a program that is pid 1 does
    not receive the signals of faults unless it handles them."""
    tty: bool = False
    stdin_open: bool = False
    mem_limit: int | None = None
    """The memory limit in bytes."""
    cpus: float | None = None
    pids_limit: int | None = None
    stop_signal: str | None = None
    healthcheck: bool = True
    """Whether the image's HEALTHCHECK is the readiness probe of a service that has no `ready`."""
