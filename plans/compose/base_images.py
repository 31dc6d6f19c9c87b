#!/usr/bin/env python3
"""Builder of the base images of compose.yaml from this host's programs, without a registry.

It needs PostgreSQL, Redis, Node.js and curl, and a Python that has `psycopg` and `redis`.
"""

from __future__ import annotations

import sys
import sysconfig
from concurrent.futures import ThreadPoolExecutor
from importlib.util import find_spec
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[2] / "tests"))
from support.base_image import PATH, import_image

POSTGRES_ENTRYPOINT = """#!/bin/sh
set -e
if [ "$1" = postgres ] && [ "$(id -u)" = 0 ]; then
    mkdir -p "$PGDATA" && chown postgres "$PGDATA" && chmod 700 "$PGDATA"
    exec setpriv --reuid postgres --regid postgres --clear-groups "$0" "$@"
fi
if [ "$1" = postgres ] && [ ! -f "$PGDATA/PG_VERSION" ]; then
    initdb --no-sync --no-locale --encoding UTF8 --auth trust
    echo "host all all all trust" >>"$PGDATA/pg_hba.conf"
fi
exec "$@"
"""


def postgres() -> str:
    servers = sorted(Path("/usr/lib/postgresql").glob("*/bin/postgres"))
    if not servers:
        raise FileNotFoundError("PostgreSQL is not installed: apt install postgresql")
    home = servers[-1].parents[1]
    return import_image(
        "planc.invalid/postgres",
        [str(home / "bin" / name) for name in ("postgres", "initdb", "psql", "pg_isready")],
        paths=[
            *(home / "lib" / name for name in ("plpgsql.so", "dict_snowball.so")),
            *Path("/usr/share/postgresql", home.name).glob("[!m]*"),  # Omits the manual.
        ],
        users={"postgres": 999},
        files={"/entrypoint": POSTGRES_ENTRYPOINT},
        changes=[
            f"ENV PATH={home}/bin:{PATH}",
            "ENV PGDATA=/var/lib/postgresql/data",
            "ENV PGUSER=postgres",
            'ENTRYPOINT ["/entrypoint"]',
            'CMD ["postgres", "-h", "*", "-k", "/tmp"]',
        ],
    )


def redis() -> str:
    command = 'CMD ["redis-server", "--protected-mode", "no", "--save", ""]'
    return import_image("planc.invalid/redis", ["redis-server", "redis-cli"], changes=[command])


def node() -> str:
    # Debian's build loads some of its built-in modules from files.
    names = ("acorn", "acorn-walk", "cjs-module-lexer", "minimatch", "undici")
    builtins = [Path("/usr/share/nodejs", name) for name in names]
    return import_image("planc.invalid/node", ["node", "curl"], paths=builtins)


def python() -> str:
    if missing := [name for name in ("psycopg", "redis") if find_spec(name) is None]:
        raise FileNotFoundError(f"{sys.executable} lacks {' and '.join(missing)}")
    site, library = (Path(sysconfig.get_path(name)) for name in ("platlib", "stdlib"))
    patterns = ("psycopg*", "redis", "redis-*", "async_timeout", "typing_extensions.py")
    folders = [library, *(path for pattern in patterns for path in site.glob(pattern))]
    # Without bytecode, each container would spend seconds on compiling its imports.
    bytecode = [
        path
        for folder in folders
        for depth in ("", "*/")
        for path in folder.glob(f"{depth}__pycache__")
        if path.parent.name not in ("test", "site-packages")
    ]
    program = Path(sys.executable).resolve()
    return import_image(
        "planc.invalid/python",
        [str(program), "curl"],
        paths=[*folders, *bytecode],
        files={"/usr/local/bin/python": f'#!/bin/sh\nexec {program} "$@"\n'},
        changes=[f"ENV PYTHONPATH={site}", "ENV PYTHONUNBUFFERED=1"],
    )


if __name__ == "__main__":
    try:
        with ThreadPoolExecutor() as pool:
            print(*pool.map(lambda build: build(), (postgres, redis, node, python)), sep="\n")
    except (OSError, RuntimeError) as error:
        sys.exit(str(error))
