"""Protection from the inherited settings with which a driver ignores the host that it was given.

With `PGHOSTADDR=127.0.0.1` in the shell, libpq takes `host=10.0.0.2` only as a name for TLS, and
connects to the developer's own server. The drivers of the other products have no such setting.
"""

import os
from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager
from typing import Any

_REDIRECTIONS = frozenset({"PGHOSTADDR", "PGSERVICE"})
_ON_LIBPQ = ("psycopg", "psycopg2")


def pinned(driver: str, settings: Mapping[str, Any]) -> dict[str, Any]:
    """Return the arguments with which a driver's `connect` reaches the host that they name."""
    if driver in _ON_LIBPQ and "host" in settings:
        # libpq takes no default for a setting that is given, even if it is empty.
        return {"hostaddr": "", **settings}
    return dict(settings)


@contextmanager
def without_redirections(kept: Collection[str]) -> Iterator[None]:
    """Hide those settings from a scenario's programs, such as `pg_basebackup` or a migration."""
    names = _REDIRECTIONS.difference(kept).intersection(os.environ)
    hidden = {name: os.environ.pop(name) for name in names}
    try:
        yield
    finally:
        os.environ.update(hidden)
