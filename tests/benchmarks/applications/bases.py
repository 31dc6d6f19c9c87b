"""Base images of this host's programs. Each function imports one, and returns its name."""

import runpy
import sys
import sysconfig
from collections.abc import Callable
from pathlib import Path

PYTHON = str(Path(sys.executable).resolve())
_EXAMPLE = runpy.run_path(str(Path(__file__).parents[3] / "plans/compose/base_images.py"))
_import_image: Callable[..., str] = _EXAMPLE["import_image"]

postgres: Callable[[], str] = _EXAMPLE["postgres"]
redis: Callable[[], str] = _EXAMPLE["redis"]
node: Callable[[], str] = _EXAMPLE["node"]


def python() -> str:
    library = Path(sysconfig.get_path("stdlib"))
    bytecode = [each for each in library.rglob("__pycache__") if "site-packages" not in each.parts]
    # Wheels expect these of the system.
    folder = Path("/usr/lib", sysconfig.get_config_var("MULTIARCH"))
    names = ("libgcc_s.so.1", "libstdc++.so.6", "libpthread.so.0", "libdl.so.2", "librt.so.1")
    shared = [folder / name for name in (*names, "libresolv.so.2")]
    return _import_image(
        "planc.invalid/python:3",
        [PYTHON, "curl"],
        paths=[library, *bytecode, *shared, "/usr/share/zoneinfo"],
        files={"/usr/local/bin/python": f'#!/bin/sh\nexec {PYTHON} "$@"\n'},
        changes=["ENV PYTHONUNBUFFERED=1"],
    )


def php() -> str:
    paths = ["/etc/php", "/usr/lib/php", "/usr/share/zoneinfo"]
    return _import_image("planc.invalid/php", ["php", "curl"], paths=paths)


def mariadb() -> str:
    programs = ["mariadbd", "mariadb-admin", "mariadb-install-db", "my_print_defaults", "uname"]
    return _import_image(
        "planc.invalid/mariadb", programs, paths=["/usr/share/mysql"], users={"mysql": 999}
    )
