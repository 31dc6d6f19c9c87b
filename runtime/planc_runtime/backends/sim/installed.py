"""Which installed packages each node has for itself, and which all nodes share.

A package that keeps something in its modules must be each node's own. Importing one again takes
time, however, and what is written in C exists once in an interpreter, so these are shared: the
standard library; what planc and pytest work with; packages with parts in C; and, for speed, the
packages of which it is known that a program cannot tell whether others use them too.
"""

from __future__ import annotations

import os
import sys
from functools import cache
from importlib.machinery import EXTENSION_SUFFIXES, ModuleSpec

PLANC = frozenset({"planc", "planc_grammar", "planc_runtime", "planc_vocabulary"})
_OF_TESTS = frozenset(
    {"__main__", "_pytest", "coverage", "hypothesis", "iniconfig", "pluggy", "pytest", "xdist"}
)
_UNNOTICED = frozenset({
    "aiohappyeyeballs", "aiohttp", "aiosignal", "annotated_types", "anyio", "attr", "attrs",
    "certifi", "charset_normalizer", "click", "dns", "exceptiongroup", "fastapi", "frozenlist",
    "google", "greenlet", "grpc", "h11", "h2", "hpack", "httpcore", "httptools", "httpx",
    "hyperframe", "idna", "markupsafe", "msgpack", "multidict", "orjson", "propcache",
    "pydantic", "pydantic_core", "rpds", "sniffio", "starlette", "typing_extensions",
    "typing_inspection", "ujson", "uvicorn", "uvloop", "websockets", "wsproto", "yaml", "yarl",
    "zstandard",
})  # fmt: skip
"""They keep caches and constants in their modules, and nothing that a program puts there."""
_NOT_BEFORE_A_FORK = frozenset({"google", "grpc", "uvloop"})
"""They start threads, or keep what a fork breaks."""


def outlives_forks(top: str) -> bool:
    """Say whether a package can be imported once for all runs of a process that forks for each."""
    return top in _UNNOTICED and top not in _NOT_BEFORE_A_FORK


def stays_shared(top: str) -> bool:
    """Say whether a top-level module is shared whatever it is made of."""
    return top in PLANC or top in _OF_TESTS or top in _UNNOTICED or top in sys.stdlib_module_names


def in_c(spec: ModuleSpec) -> bool:
    """Say whether a top-level module or package has parts that only exist once."""
    if spec.origin and spec.origin.endswith(tuple(EXTENSION_SUFFIXES)):
        return True
    return any(_has_extensions(folder) for folder in spec.submodule_search_locations or ())


@cache
def _has_extensions(folder: str) -> bool:
    return any(
        name.endswith(tuple(EXTENSION_SUFFIXES))
        for _, _, names in os.walk(folder)
        for name in names
    )


def is_installed(path: str) -> bool:
    """Say whether a file came with an installed package: nobody works on it."""
    return f"{os.sep}site-packages{os.sep}" in path or f"{os.sep}dist-packages{os.sep}" in path
