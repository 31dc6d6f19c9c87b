"""Lookup of the libraries that are installed with planc, such as `use "planc/redis"`.

In diagnostics, caches and generated modules, their files have the path `@planc/FILE`, which is the
same on every host. Every command imports this module, so it imports almost nothing itself.
"""

import os

lazy import planc_libraries

PREFIX = "planc/"
"""The start of a bundled library's name after `use`."""
BUNDLED_FOLDER = "@planc"
"""The `folder` of the services and clients that the libraries declare."""
FOLDER = f"{BUNDLED_FOLDER}/"
_SUFFIX = ".plan"
_ALIASES = {"mysql": "mariadb"}
"""Further names of a library that serves several products."""
STAND_INS = frozenset({"planc_libraries.fake_redis:main"})
"""The `python` forms that only replace a service's program on `sim`, and do not identify it."""
STALE_REPLICAS = frozenset(
    {
        "planc_libraries.mariadb_status:status",
        "planc_libraries.postgres_status:status",
        "planc_libraries.redis_status:sentinel",
        "planc_libraries.redis_status:server",
        "planc_libraries.redis_status:shard",
    }
)
"""The `status` probes of the services whose replicas serve stale reads instead of redirecting."""


def directory() -> str:
    """Return the directory in which the libraries are installed."""
    return planc_libraries.__path__[0]


def names() -> list[str]:
    """Return the sorted names of the libraries, such as `redis`."""
    files = os.listdir(directory())
    found = (each.removesuffix(_SUFFIX) for each in files if each.endswith(_SUFFIX))
    return sorted((*found, *_ALIASES))


def path_of(written: str) -> str | None:
    """Return the path of the library that `use` names, or None if there is no such library."""
    name = written.removeprefix(PREFIX).removesuffix(_SUFFIX)
    if not written.startswith(PREFIX) or name not in names():
        return None
    return f"{FOLDER}{_ALIASES.get(name, name)}{_SUFFIX}"


def written(path: str) -> str:
    """Return the text with which `use` names the library at a path."""
    return PREFIX + path.removeprefix(FOLDER).removesuffix(_SUFFIX) if is_bundled(path) else path


def is_bundled(path: str) -> bool:
    """Return whether a path names a file of a bundled library and not one of the project."""
    return path.startswith(FOLDER) and path.removeprefix(FOLDER) in os.listdir(directory())


def locate(root: str | os.PathLike[str], path: str) -> str:
    """Return the location of a file of the project at `root`, or of a bundled file."""
    if is_bundled(path):
        return os.path.join(directory(), path.removeprefix(FOLDER))
    return os.path.join(root, path)


def module_of(path: str) -> str:
    """Return the installed module of a library. A project's copy would change with each release."""
    name = path.removeprefix(FOLDER).removesuffix(_SUFFIX)
    return os.path.join(directory(), "generated", f"{name}.py")
