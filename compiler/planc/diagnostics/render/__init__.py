"""Diagnostic renderers, with one module per output format, imported on demand."""

from collections.abc import Callable, Mapping
from importlib import import_module
from pathlib import Path
from typing import cast

from planc.diagnostics.diagnostic import Diagnostics
from planc.source.file import SourceFile
lazy from planc.diagnostics.render import sarif
lazy from planc.diagnostics.render.repository_paths import in_repository

Renderer = Callable[[Diagnostics, Mapping[str, SourceFile], bool], str]
"""A function from diagnostics, sources by display path and a colour flag to text."""

FORMATS = ("full", "concise", "json", "github", "gitlab", "sarif")
_FOR_CODE_HOSTS = ("github", "gitlab", "sarif")


def render(
    diagnostics: Diagnostics,
    sources: Mapping[str, SourceFile],
    output_format: str = "full",
    *,
    color: bool = False,
    verb: str = "check",
    root: Path | None = None,
) -> str:
    """Render diagnostics in one of `FORMATS`. Empty input gives "", except in `DOCUMENTS`.

    `verb` is the command that found them. Code hosts use it to separate the results of commands.
    With the project's `root`, their formats name files as the repository does.
    """
    if output_format not in FORMATS:
        raise ValueError(f"unknown output format {output_format!r}")
    if root is not None and output_format in _FOR_CODE_HOSTS:
        diagnostics, sources = in_repository(diagnostics, sources, root)
    if output_format == "sarif":
        return sarif.render(diagnostics, sources, verb)
    module = import_module(f"{__name__}.{output_format}")
    return cast(Renderer, module.render)(diagnostics, sources, color)
