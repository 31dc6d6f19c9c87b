"""Output formats of `planc diff`. Each renderer is a module that is imported on demand."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from importlib import import_module
from pathlib import Path
from typing import cast

from planc.source import SourceFile
from planc.tools.diff.compare import Comparison

FORMATS = ("text", "markdown", "json", "github", "gitlab", "sarif")


@dataclass(frozen=True)
class RenderContext:
    """The information that a renderer needs in addition to the comparison."""

    against: str = "the previous plans"
    """A display name for the previous revision."""
    failing: frozenset[str] = frozenset()
    """Verdicts that make the command fail."""
    notes: tuple[str, ...] = ()
    sources: Mapping[str, SourceFile] = field(default_factory=dict)
    """The files of the current revision."""
    former: Mapping[str, SourceFile] = field(default_factory=dict)
    color: bool = False
    command: str = "planc diff --against main"
    """The command that makes this comparison."""
    root: Path | None = None
    """The project of the current revision."""


Renderer = Callable[[Comparison, RenderContext], str]


def render(comparison: Comparison, output_format: str, context: RenderContext) -> str:
    """Return the comparison in one of `FORMATS`."""
    if output_format not in FORMATS:
        raise ValueError(f"unknown output format {output_format!r}")
    own = output_format in ("text", "markdown", "json")
    module = import_module(f"{__name__}.{output_format if own else 'diagnostics'}")
    if own:
        return cast(Renderer, module.render)(comparison, context)
    return str(module.render(comparison, context, output_format))
