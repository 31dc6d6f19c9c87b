"""Builder functions with which generated test modules declare the container of a service."""

from typing import Any

from planc_runtime.interfaces.container import Build, Container, Mount, Ulimit


def container(image: Any = None, **settings: Any) -> Container:
    """Declare a service's container. The settings are the fields of `Container`."""
    return Container(image, **_with_tuples(settings))


def image_build(context: Any = ".", **settings: Any) -> Build:
    """Declare how an image is built. The settings are the fields of `Build`."""
    return Build(context, **_with_tuples(settings))


def mount(kind: Any, target: Any, source: Any = None, **settings: Any) -> Mount:
    """Declare a mount of a container. The settings are the fields of `Mount`."""
    return Mount(kind, target, source, **settings)


def ulimit(soft: int, hard: int | None = None) -> Ulimit:
    return Ulimit(soft, soft if hard is None else hard)


def _with_tuples(value: Any) -> Any:
    if isinstance(value, dict):
        return {name: _with_tuples(item) for name, item in value.items()}
    return tuple(map(_with_tuples, value)) if isinstance(value, list | tuple) else value
