"""Diagnostic renderers, with one module per output format, imported on demand."""

from collections.abc import Callable, Mapping
from importlib import import_module
from typing import cast

from planc.diagnostics.diagnostic import Diagnostics
from planc.source.file import SourceFile
lazy from planc.diagnostics.render import sarif

Renderer = Callable[[Diagnostics, Mapping[str, SourceFile], bool], str]
"""A function from diagnostics, sources by display path and a colour flag to text."""

FORMATS = ("full", "concise", "json", "github", "gitlab", "sarif")


def render(
    diagnostics: Diagnostics,
    sources: Mapping[str, SourceFile],
    output_format: str = "full",
    *,
    color: bool = False,
    verb: str = "check",
) -> str:
    """Render diagnostics in one of `FORMATS`. Empty input gives "", except in `DOCUMENTS`.

    `verb` is the command that found them. Code hosts use it to separate the results of commands.
    """
    if output_format not in FORMATS:
        raise ValueError(f"unknown output format {output_format!r}")
    if output_format == "sarif":
        return sarif.render(diagnostics, sources, verb)
    module = import_module(f"{__name__}.{output_format}")
    return cast(Renderer, module.render)(diagnostics, sources, color)
