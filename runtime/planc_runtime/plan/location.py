"""Capture of the calling line in a generated test module, so that errors can cite the plan's line.

The plan line is looked up only when it is needed.
"""

from __future__ import annotations

import sys
from dataclasses import dataclass
from functools import lru_cache
from types import CodeType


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


def result_is_assigned(depth: int = 2) -> bool:
    """Return whether the caller (`depth` frames up) assigns the result that it awaits.

    `reply = await s.call(...)` inspects the outcome itself, whereas `await s.call(...)` requires
    success. The bytecode distinguishes them even if the source has since changed or been deleted.
    """
    frame = sys._getframe(depth)
    return _is_assigned(frame.f_code, frame.f_lasti)


@lru_cache(maxsize=1024)
def _is_assigned(code: CodeType, after: int) -> bool:
    from dis import get_instructions

    for instruction in get_instructions(code):
        if instruction.offset > after:
            if instruction.opname == "POP_TOP":
                return False
            if instruction.opname.startswith("STORE_"):
                return True
    return False
