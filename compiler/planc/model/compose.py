"""Semantic model classes for a service that a Compose file defines."""

from planc.model.base import Item, Part


class ComposeSetting(Item):
    """One key of a Compose service. Its span is in the Compose file."""

    key: str
    spelling: str
    """The values of the key as the files spell them, before any variable is substituted."""


class ComposeInput(Item):
    """A file or directory of the project that a Compose service reads."""

    role: str
    """"build context", "Dockerfile", "env file", "mount", "secret" or "config"."""
    path: str
    """Relative to the project root."""
    dockerfile: str | None = None
    """The Dockerfile of a build context, relative to it."""


class Compose(Part):
    """The reference to a Compose service. The runtime reads its values from the files."""

    files: tuple[str, ...]
    """The files that the plan names, relative to the project root."""
    service: str
    ports: tuple[tuple[str, int], ...] = ()
    """The ports that come from the files."""
    published: tuple[tuple[int, int], ...] = ()
    """Pairs of a host port and its container port."""
    fixed_replicas: bool = False
    """Whether the plan overrides the number of replicas."""
    settings: tuple[ComposeSetting, ...] = ()
    inputs: tuple[ComposeInput, ...] = ()
