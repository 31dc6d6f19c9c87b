"""Adapter that lets plug-in backends written for release 0.2 work with the current backend
interface.

Those worlds have a synchronous `place` and `node` instead of `create_node`, expose logs and files
as local paths, do not declare `real_time`, and use the old member names in `_OLD_NAMES`. The old
names take precedence, because a plug-in may override them in a subclass of a built-in world.
"""

from __future__ import annotations

import inspect
from collections.abc import Awaitable, Callable
from typing import Any, Protocol, TypeVar, cast, runtime_checkable

from planc_runtime.backend_support.local_storage import LocalFiles, LocalLog
from planc_runtime.interfaces import backend as interface
from planc_runtime.interfaces.backend import (
    Backend,
    CanExec,
    HostCommand,
    MeasuresCpuWait,
    RunningCommand,
    Settings,
    World,
)
from planc_runtime.interfaces.node import Node

T = TypeVar("T")

_OLD_NAMES = {
    "capabilities": "abilities",
    "exec_command": "run_errand",
    "open_socket_channel": "seats",
    "prepare_user_code": "expect_authors",
    "uses_image": "brings_programs",
}


@runtime_checkable
class RunsErrands(Protocol):
    """The old form of `CanExec`."""

    async def run_errand(self, host: str, errand: HostCommand) -> RunningCommand: ...

    def seats(self) -> int | None: ...


@runtime_checkable
class HostsAuthors(Protocol):
    """The old form of `RunsUserCodeInProcess`."""

    def expect_authors(self) -> None: ...


@runtime_checkable
class BringsPrograms(Protocol):
    """The old form of `HasImages`."""

    def brings_programs(self, service: str) -> bool: ...


def adapt(backend: Backend) -> Backend:
    """Return a backend whose worlds implement the current interface."""
    return _AdaptedBackend(backend)


def adapt_world(world: Any) -> World:
    """Wrap a world that uses the old interface. Return any other world unchanged."""
    has_old_names = any(hasattr(world, name) for name in _OLD_NAMES.values())
    if isinstance(world, _AdaptedWorld) or (_creates_nodes(world) and not has_old_names):
        return cast(World, world)
    # Since Python 3.12, isinstance() ignores __getattr__ when it checks a protocol, so the adapter
    # needs a real attribute for each member that the world has.
    members = {}
    for name in _interface_members() - {"create_node"}:
        sources = (each for each in (_OLD_NAMES.get(name, name), name) if hasattr(world, each))
        if source := next(sources, None):
            members[name] = _forward(source)
    return cast(World, type("AdaptedWorld", (_AdaptedWorld,), members)(world))


def place_node(world: Any, name: str, ports: dict[str, int]) -> Node:
    """Create a node through the synchronous `place` and `node` methods of a world."""
    return _adapt_node(world.node(world.place(name, ports)))


class _AdaptedBackend:
    def __init__(self, backend: Backend) -> None:
        self._backend = backend
        self.name = getattr(backend, "name", "")

    def execute(self, settings: Settings, main: Callable[[World], Awaitable[T]]) -> T:
        return self._backend.execute(settings, lambda world: main(adapt_world(world)))


class _AdaptedWorld:
    def __init__(self, world: Any) -> None:
        self._world = world

    def __getattr__(self, name: str) -> Any:
        return getattr(self._world, name)

    @property
    def real_time(self) -> bool:
        """Infer the value for a world that does not declare it: only real processes need these."""
        return isinstance(self, CanExec | MeasuresCpuWait)

    async def create_node(self, name: str, ports: dict[str, int]) -> Node:
        if _creates_nodes(self._world):
            return _adapt_node(await self._world.create_node(name, ports))
        return place_node(self._world, name, ports)


class _AdaptedNode:
    def __init__(self, node: Any) -> None:
        self._node = node
        self.log = LocalLog(node.placement)
        self.files = LocalFiles(node.placement)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._node, name)


def _adapt_node(node: Any) -> Node:
    return cast(Node, node if node.placement.log is None else _AdaptedNode(node))


def _creates_nodes(world: Any) -> bool:
    """Return whether the world itself defines `create_node`.

    An old wrapper that only forwards the method with `__getattr__` may override `place`, and the
    forwarded method would bypass that.
    """
    return inspect.getattr_static(world, "create_node", None) is not None


def _interface_members() -> set[str]:
    protocols = (each for each in vars(interface).values() if getattr(each, "_is_protocol", False))
    names = (name for each in protocols for name in (*vars(each), *inspect.get_annotations(each)))
    return {name for name in names if not name.startswith("_")}


def _forward(name: str) -> property:
    return property(
        lambda self: getattr(self._world, name),
        lambda self, value: setattr(self._world, name, value),
    )
