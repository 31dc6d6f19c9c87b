"""Benchmark of planc on public bugs, with the package versions before and after each fix."""

import os

# Users have bytecode caches, and a fault can damage them.
os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
