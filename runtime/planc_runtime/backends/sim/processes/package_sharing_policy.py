"""Policy that decides which Python packages all simulated nodes share and which each imports
separately.

A package with module-level state must be imported once per node. However, importing is slow, and a
C extension can be loaded only once per interpreter. These packages are therefore shared: the
standard library, planc and pytest with their dependencies, packages with C extensions, and packages
that are known to hold no application state.
"""

import os
import sys
from functools import cache
from importlib.machinery import EXTENSION_SUFFIXES, ModuleSpec

from planc_host import OWN_PACKAGES

PLANC = frozenset(OWN_PACKAGES)
_TEST_TOOLS = frozenset(
    {"__main__", "_pytest", "coverage", "hypothesis", "iniconfig", "pluggy", "pytest", "xdist"}
)
_STATELESS = frozenset({
    "aiohappyeyeballs", "aiohttp", "aiosignal", "annotated_types", "anyio", "attr", "attrs",
    "certifi", "charset_normalizer", "click", "dns", "exceptiongroup", "fastapi", "frozenlist",
    "google", "greenlet", "grpc", "h11", "h2", "hiredis", "hpack", "httpcore", "httptools",
    "httpx", "hyperframe", "idna", "lupa", "markupsafe", "msgpack", "multidict", "orjson",
    "propcache", "pydantic", "pydantic_core", "rpds", "sniffio", "starlette", "typing_extensions",
    "typing_inspection", "ujson", "uvicorn", "uvloop", "websockets", "wsproto", "yaml", "yarl",
    "zstandard",
})  # fmt: skip
"""These packages keep only caches and constants in their modules."""
_FORK_UNSAFE = frozenset({"google", "grpc", "uvloop"})
"""These packages start threads or hold state that a fork breaks."""
ALWAYS_SHARED = PLANC | _TEST_TOOLS | _STATELESS | sys.stdlib_module_names


def is_fork_safe(top: str) -> bool:
    """Return whether a fork server can import a package once for all of its runs."""
    return top in _STATELESS and top not in _FORK_UNSAFE


def is_always_shared(top: str) -> bool:
    """Return whether a top-level module is shared even if it is pure Python."""
    return top in ALWAYS_SHARED


def has_c_extension(spec: ModuleSpec) -> bool:
    """Return whether a top-level module or package contains C extensions."""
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
    """Return whether a file belongs to an installed package, as opposed to the user's project."""
    return f"{os.sep}site-packages{os.sep}" in path or f"{os.sep}dist-packages{os.sep}" in path
