"""Capture of the calling line in a generated test module, so that errors can cite the plan's line.

The plan line is looked up only when it is needed.
"""

from __future__ import annotations

import sys
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class SourceLocation:
    """A line of a generated module."""

    file: str
    line: int


_FORWARDING_MODULES = ("planc_runtime.plan.", "planc_runtime.api", "planc_vocabulary.aliasing")
"""Modules that only forward calls from a plan. Their frames are skipped."""


def caller_location() -> SourceLocation:
    """Return the location that called the calling function, skipping forwarding modules."""
    frame = sys._getframe(2)
    while frame.f_back and frame.f_globals.get("__name__", "").startswith(_FORWARDING_MODULES):
        frame = frame.f_back
    return SourceLocation(frame.f_code.co_filename, frame.f_lineno)
