"""Capture of the calling line in a generated test module, so that errors can cite the plan's line.

The plan line is looked up only when it is needed.
"""

import sys
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class SourceLocation:
    """A line of a generated module."""

    file: str
    line: int


@dataclass(frozen=True, slots=True)
class MarkedLocation(SourceLocation):
    """The line of a check with `xfail`.

    Every check hands its location to the recorder, however late it is decided, so the mark travels
    with it.
    """

    known_bug: str


def marked(location: SourceLocation, xfail: str) -> SourceLocation:
    """Return the location of a check with the reason of its mark, if it has one."""
    return MarkedLocation(location.file, location.line, xfail) if xfail else location


_FORWARDING_MODULES = ("planc_runtime.plan.", "planc_runtime.api")
"""Modules that only forward calls from a plan. Their frames are skipped."""


def caller_location() -> SourceLocation:
    """Return the location that called the calling function, skipping forwarding modules."""
    frame = sys._getframe(2)
    while frame.f_back and frame.f_globals.get("__name__", "").startswith(_FORWARDING_MODULES):
        frame = frame.f_back
    return SourceLocation(frame.f_code.co_filename, frame.f_lineno)
