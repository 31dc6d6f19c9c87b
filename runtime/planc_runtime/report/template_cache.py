"""Bytecode cache for the Jinja templates, stored next to them like that of Python modules.

Compiling the templates of a report takes about as long as a short simulation.
"""

from __future__ import annotations

import sys
from contextlib import suppress
from pathlib import Path

from jinja2.bccache import Bucket, FileSystemBytecodeCache

FOLDER = Path(__file__).parent / "templates" / "__pycache__"


class TemplateCache(FileSystemBytecodeCache):
    def __init__(self) -> None:
        super().__init__(str(FOLDER), f"%s.{sys.implementation.cache_tag}.jinja")

    def dump_bytecode(self, bucket: Bucket) -> None:
        if sys.dont_write_bytecode:
            return
        # In a read-only installation, the templates are compiled on every run.
        with suppress(OSError):
            FOLDER.mkdir(exist_ok=True)
            super().dump_bytecode(bucket)
