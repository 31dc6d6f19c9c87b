"""On-disk cache of the validated settings of planc.yaml, which avoids parsing an unchanged file
again.

Validation takes longer than checking an unchanged plan. An entry is valid only for identical text
and identical validation code. An unreadable entry is treated as missing.
"""

from __future__ import annotations

import json
import os

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_CACHE_FILE = os.path.join(".planc", "config.json")
_VALIDATION_MODULES = ("__init__.py", "validation.py", "schema.py", "percentage_type.py")
"""The modules that define validation and its result."""


def load_cached(root: str | os.PathLike[str], text: str) -> dict[str, Any] | None:
    """Return the cached settings for this text, or None."""
    try:
        with open(os.path.join(root, _CACHE_FILE), encoding="utf-8") as file:
            cached = json.load(file)
        settings: dict[str, Any] = cached["settings"]
        same = cached["text"] == text and cached["rules"] == _validation_fingerprint()
        return settings if same and isinstance(settings, dict) else None
    except (OSError, ValueError, KeyError, TypeError):
        return None


def store_cached(root: str | os.PathLike[str], text: str, settings: dict[str, Any]) -> None:
    """Cache the settings for this text. Write errors are ignored."""
    from planc_host.atomic_files import write_atomically
    from planc_host.git_exclusion import make_state_folder

    make_state_folder(root)
    path = os.path.join(root, _CACHE_FILE)
    try:
        content = json.dumps(
            {"text": text, "rules": _validation_fingerprint(), "settings": settings}
        )
        write_atomically(path, content, errors="strict")
    except (OSError, TypeError):
        # Backend options can be YAML dates, which JSON cannot represent.
        return


def _validation_fingerprint() -> list[list[int]]:
    folder = os.path.dirname(__file__)
    found = (os.stat(os.path.join(folder, name)) for name in _VALIDATION_MODULES)
    return [[each.st_size, each.st_mtime_ns] for each in found]
