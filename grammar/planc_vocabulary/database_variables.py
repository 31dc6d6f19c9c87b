"""Variables that keep a command outside the sandbox away from the developer's databases."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path, PurePath

from planc_vocabulary.env_files import BadEnvFile, expanded, valid_assignments

NO_HOST = "no-real-database.invalid"
"""It never resolves (RFC 6761), and explains itself in the error of a driver."""

_PRODUCT = "postgres|pg|mysql|mariadb|mongo|redis|valkey|amqp|rabbit|mssql|sqlserver|cockroach"
_SERVER_URL = re.compile(rf"(?i)((?:jdbc:|r2dbc:)?(?:{_PRODUCT})[\w+]*://)")
_HOST_VARIABLE = re.compile(
    rf"(?i)(?:^|_)(?:db|database|sql|{_PRODUCT})(?:ql|db|mq)?(?:_\w*)?(?:host|server|addr)"
)
_HOST_IN_SETTINGS = re.compile(r"(?i)((?:^|[ ;])(?:host|hostaddr|server)=|@(?:tcp|unix)\()[^ ;)]*")
"""The host in libpq's or ADO.NET's `host=...`, and in Go's `user@tcp(...)/name`."""
_FILE_URL = re.compile(r"(?i)(?:jdbc:)?sqlite[\w+]*:")
_FILE = re.compile(r"(?i)(file:|data source=)?[^:;?]*\.(?:db|db3|sqlite3?)(?=$|[?;])")


def harmless_variables(
    root: Path,
    scratch: PurePath,
    env_files: Iterable[str] = (),
    more: Mapping[str, str] | None = None,
) -> dict[str, str]:
    """Replace each variable that leads to a database. `scratch` is a folder for the files."""
    found = {}
    for name, value in (*_found_by_program(root, env_files), *(more or {}).items()):
        if (harmless := _harmless(name, value, scratch)) is not None:
            found[name] = harmless
    return found


def _found_by_program(root: Path, env_files: Iterable[str]) -> Iterator[tuple[str, str]]:
    """Yield all candidates, because each loader has its own files and order."""
    own = (
        each
        for each in (*sorted(root.glob("*/.env")), *sorted(root.glob(".env*")))
        if os.path.isfile(each)
    )
    for file in (*own, *(root / each for each in env_files)):
        with suppress(BadEnvFile):
            yield from expanded(valid_assignments(file), {}, os.environ).items()
    yield from os.environ.items()


def _harmless(name: str, value: str, scratch: PurePath) -> str | None:
    """Return a replacement of the same form, or None if the value leads to no database."""
    file = scratch / "build.db"
    if url := _SERVER_URL.match(value):
        return f"{url[1]}{NO_HOST}/0"
    if url := _FILE_URL.match(value):
        return f"{url[0]}{'///' * value[url.end() :].startswith('//')}{file}"
    if path := _FILE.match(value):
        return f"{path[1] or ''}{file}"
    if _HOST_IN_SETTINGS.search(value) and re.search(r"(?i)dbname=|database=|@(tcp|unix)\(", value):
        return _HOST_IN_SETTINGS.sub(rf"\1{NO_HOST}", value)
    return NO_HOST if _HOST_VARIABLE.search(name) else None
