"""Rendering of a service's container: its templates become texts and its paths become absolute."""

import dataclasses
import os
import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from planc_runtime.engine.nodes.template_rendering import render_argv, render_template
from planc_runtime.interfaces.container import Build, Container, Mount
from planc_runtime.plan.expressions.expr import Expr
from planc_runtime.plan.values.scope import Scope

_NOT_A_PATH = re.compile(r"[a-z-]+://|git@|service:|env:")
"""The start of a remote build context, an image, another service or a variable."""


def render_container(container: Container, scope: Scope, folder: Path) -> Container:
    """Return the container of one node. `folder` is the base of relative paths."""
    if container.entrypoint is not None and not isinstance(container.entrypoint, tuple):
        # A plan writes it as one command line.
        argv = render_argv(container.entrypoint, scope)
        container = dataclasses.replace(container, entrypoint=argv)
    rendered: Container = _render(container, scope)
    return dataclasses.replace(
        rendered,
        build=rendered.build and _with_absolute_paths(rendered.build, folder),
        mounts=tuple(_with_absolute_source(mount, folder) for mount in rendered.mounts),
    )


def _render(value: Any, scope: Scope) -> Any:
    if isinstance(value, Expr):
        return render_template(value, scope)
    if isinstance(value, Container | Build | Mount):
        names = (field.name for field in dataclasses.fields(value))
        return type(value)(**{name: _render(getattr(value, name), scope) for name in names})
    if isinstance(value, Mapping):
        return {name: _render(item, scope) for name, item in value.items()}
    if isinstance(value, list | tuple):
        return tuple(_render(item, scope) for item in value)
    return value


def _with_absolute_paths(build: Build, folder: Path) -> Build:
    def located(source: str) -> str:
        return source if _NOT_A_PATH.match(source) else _absolute(source, folder)

    return dataclasses.replace(
        build,
        context=located(build.context),
        additional_contexts={k: located(v) for k, v in build.additional_contexts.items()},
        secrets={k: located(v) for k, v in build.secrets.items()},
    )


def _with_absolute_source(mount: Mount, folder: Path) -> Mount:
    if mount.kind not in ("bind", "file") or mount.source is None:
        return mount
    return dataclasses.replace(mount, source=_absolute(mount.source, folder))


def _absolute(path: str, folder: Path) -> str:
    return os.path.abspath(folder / os.path.expanduser(path))
