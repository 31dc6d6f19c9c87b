"""The settings of planc.yaml, for a session that no planc command has prepared.

Modules also run without the compiler, which validates the file and reports its errors.
"""

from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

lazy import yaml

from planc_host.text_files import decode_text

FILES = ("planc.yaml", "planc.yml")


def read_settings(root: Path) -> Mapping[str, Any]:
    """Return the settings of a project. A missing or invalid file has none."""
    for name in FILES:
        if (root / name).is_file():
            with suppress(OSError, ValueError, TypeError, yaml.YAMLError):
                return dict(yaml.safe_load(decode_text((root / name).read_bytes())))
    return {}
