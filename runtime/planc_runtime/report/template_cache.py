"""Bytecode cache for the Jinja templates, stored next to them like that of Python modules."""

from __future__ import annotations

import os
import sys
from contextlib import suppress
from pathlib import Path

from jinja2.bccache import Bucket, BytecodeCache

FOLDER = Path(__file__).parent / "templates" / "__pycache__"


class TemplateCache(BytecodeCache):
    """A file cache. Jinja invalidates an entry when the template or the Jinja version changes."""

    def load_bytecode(self, bucket: Bucket) -> None:
        with suppress(OSError), _path(bucket).open("rb") as file:
            bucket.load_bytecode(file)

    def dump_bytecode(self, bucket: Bucket) -> None:
        if sys.dont_write_bytecode:
            return
        path = _path(bucket)
        temporary = path.with_suffix(f".{os.getpid()}")
        # In a read-only installation, the templates are compiled on every run.
        with suppress(OSError):
            path.parent.mkdir(exist_ok=True)
            with temporary.open("wb") as file:
                bucket.write_bytecode(file)
            temporary.replace(path)


def _path(bucket: Bucket) -> Path:
    return FOLDER / f"{bucket.key}.{sys.implementation.cache_tag}.jinja"
