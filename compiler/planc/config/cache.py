"""Cache of the validated settings of planc.yaml.

Importing the libraries that validate takes several times as long as checking an unchanged plan.
"""

import json
import os
lazy from contextlib import suppress
lazy from typing import Any

from planc_host.cache_files import ProjectCache
lazy from planc.config.validation import read

_ENTRY = "config"
_VALIDATION_MODULES = ("__init__.py", "validation.py", "schema.py", "percentage_type.py")
"""The modules that define validation and its result."""


def validated_settings(root: str | os.PathLike[str], text: str) -> dict[str, Any]:
    """Return the settings of a file with this text. Raises ConfigError."""
    cache, key = ProjectCache(root), (text, _validation_fingerprint())
    if (cached := cache.read(_ENTRY, key)) is not None:
        return dict(json.loads(cached))
    settings = read(text)
    # Backend options can be YAML dates, which JSON cannot represent.
    with suppress(TypeError):
        cache.write(_ENTRY, key, json.dumps(settings))
    return settings


def _validation_fingerprint() -> list[tuple[int, int]]:
    folder = os.path.dirname(__file__)
    found = (os.stat(os.path.join(folder, name)) for name in _VALIDATION_MODULES)
    return [(each.st_size, each.st_mtime_ns) for each in found]
