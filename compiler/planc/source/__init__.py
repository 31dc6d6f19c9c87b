"""Source files, line indexes and spans."""

from planc.source.file import Problem, SourceFile
from planc.source.load import MAX_BYTES, load
from planc.source.span import Span

__all__ = ["MAX_BYTES", "Problem", "SourceFile", "Span", "load"]
