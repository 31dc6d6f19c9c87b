"""Portable file names for the folders of scenarios."""

from __future__ import annotations

import hashlib
import re

_MAX_NAME_LENGTH = 100
_PORTABLE_NAME = re.compile(
    r"([A-Za-z_][A-Za-z0-9_]*)(?:\[([A-Za-z0-9_.-]+)\])?((?:\+[A-Za-z0-9_-]+)*)"
)
"""A test name that is safe on all file systems, with an optional case and variant suffixes."""


def file_name(name: str, *, ignores_case: bool = False) -> str:
    """Return a portable file name. A long or unusual name gets a digest as its suffix.

    So does one with capitals if the file system ignores case, since rows may differ only in those.
    """
    is_distinct = not ignores_case or name == name.lower()
    if is_distinct and len(name) <= _MAX_NAME_LENGTH and (simple := _PORTABLE_NAME.fullmatch(name)):
        function, case, variant = simple.groups()
        return f"{function}-{case}{variant}" if case else f"{function}{variant}"
    sanitized = re.sub(r"[^A-Za-z0-9_.-]+", "-", name).strip("-.") or "scenario"
    digest = hashlib.sha256(name.encode("utf-8", "surrogatepass")).hexdigest()[:8]
    return f"{sanitized[:_MAX_NAME_LENGTH]}-{digest}"
