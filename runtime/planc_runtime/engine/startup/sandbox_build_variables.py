"""The variables that keep the build of a sandboxed service away from the developer's databases.

A build runs outside the sandbox, and some builds migrate. It gets no other variable of the service,
because one such as NODE_ENV=production changes what a package manager installs.
"""

from __future__ import annotations

import os
import re
from collections.abc import Collection, Iterator
from contextlib import suppress
from pathlib import Path, PurePath

from planc_runtime.engine.nodes.template_rendering import render_template
from planc_runtime.errors import PlancError
from planc_runtime.plan.entities import Service
from planc_runtime.plan.scope import Scope
from planc_vocabulary.env_files import BadEnvFile, expanded, valid_assignments

NO_HOST = "no-database-during-build.invalid"
"""It never resolves (RFC 6761), and explains itself in the error of a driver."""

_PRODUCT = "postgres|pg|mysql|mariadb|mongo|redis|valkey|amqp|rabbit|mssql|sqlserver|cockroach"
_SERVER_URL = re.compile(rf"(?i)((?:jdbc:|r2dbc:)?(?:{_PRODUCT})[\w+]*://)")
_HOST_VARIABLE = re.compile(
    rf"(?i)(?:^|_)(?:db|database|sql|{_PRODUCT})(?:ql|db|mq)?(?:_\w*)?(?:host|server|addr)"
)
_HOST_IN_SETTINGS = re.compile(r"(?i)((?:^|[ ;])(?:host|hostaddr|server)=|@(?:tcp|unix)\()[^ ;)]*")
"""The host in libpq's or ADO.NET's `host=...`, and in Go's `user@tcp(...)/name`."""
_LOCALHOST = re.compile(r"localhost|127\.0\.0\.1|::1")
_FILE_URL = re.compile(r"(?i)(?:jdbc:)?sqlite[\w+]*:")
_FILE = re.compile(r"(?i)(file:|data source=)?[^:;?]*\.(?:db|db3|sqlite3?)(?=$|[?;])")


def build_variables(
    service: Service, root: Path, aliases: Collection[str], scratch: PurePath
) -> dict[str, str]:
    """Return the variables to add. `scratch` is a folder that replaces the real data."""
    declared = dict(_declared(service, scratch))
    found = {}
    for name, value in (*_found_by_program(service, root), *declared.items()):
        if (harmless := _harmless(name, value, scratch)) is not None:
            found[name] = harmless
    # An alias such as `postgres` may also be the scheme or the user of a URL.
    own = "|".join(map(re.escape, (*aliases, NO_HOST)))
    host = re.compile(rf"(?:^|//|[@=(,])(?:{own})(?=$|[/?,; )]|:\d+(?!\w*@))")
    for name, value in declared.items():
        if str(scratch) in value or (host.search(value) and not _LOCALHOST.search(value)):
            found[name] = value
    if "DATABASE_URL" in found:
        # Rust's sqlx connects while it compiles, unless it must use its recorded queries.
        found["SQLX_OFFLINE"] = "true"
    return found


def _declared(service: Service, scratch: PurePath) -> Iterator[tuple[str, str]]:
    scope = Scope().with_names(node={"data": str(scratch)})
    for name, template in service.env.items():
        # Addresses, ports and parameters do not exist yet.
        with suppress(PlancError, LookupError):
            yield name, render_template(template, scope)


def _found_by_program(service: Service, root: Path) -> Iterator[tuple[str, str]]:
    """Yield all candidates, because each loader has its own files and order."""
    own = (each for each in sorted(root.glob(".env*")) if each.is_file())
    for file in (*own, *(root / each for each in service.env_files)):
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
