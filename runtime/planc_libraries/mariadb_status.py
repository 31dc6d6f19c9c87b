"""Readiness and status probes for MariaDB and MySQL."""

from functools import partial
from typing import Any

import pymysql
from pymysql.cursors import DictCursor

from planc_libraries.sql_probe import probe
from planc_runtime.clients.credentials import of_launch
from planc_vocabulary.products import MYSQL, Credentials

_ACCESS_DENIED = 1227


async def ready(node: Any) -> bool:
    """Return whether a server answers queries."""
    try:
        await status(node)
    except ConnectionError:
        return False
    return True


async def status(node: Any) -> dict[str, Any]:
    """Return the role of a server and the state of its replication."""
    place, credentials = node.placement, of_launch(MYSQL, node.launch)
    return await probe(node, partial(connect, place.ip, place.ports["sql"], credentials), _status)


def connect(address: str, port: int, credentials: Credentials) -> Any:
    return pymysql.connect(
        host=address,
        port=port,
        user=credentials.user,
        password=credentials.password,
        autocommit=True,
        ssl_disabled=not credentials.password,
        cursorclass=DictCursor,
        read_timeout=30,
    )


def first_row(connection: Any, query: str, *values: object) -> dict[str, Any]:
    """Return the first row of a result, which is empty if there is none."""
    with connection.cursor() as cursor:
        cursor.execute(query, values or None)
        return dict(cursor.fetchone() or {})


def replica_status(connection: Any) -> dict[str, Any]:
    """Return the row of SHOW REPLICA STATUS, with the column names of MySQL."""
    row = first_row(connection, "show replica status")
    return {k.replace("Master", "Source").replace("Slave", "Replica"): v for k, v in row.items()}


def is_linked(connection: Any) -> bool:
    row = replica_status(connection)
    return row.get("Replica_IO_Running") == row.get("Replica_SQL_Running") == "Yes"


def _status(connection: Any) -> dict[str, Any]:
    read_only = first_row(connection, "select @@read_only as value")["value"] not in (0, "OFF")
    try:
        linked: bool | None = read_only and is_linked(connection)
    except pymysql.OperationalError as error:
        # The application user of an image may not inspect the replication.
        if error.args[0] != _ACCESS_DENIED:
            raise
        linked = None
    return {"role": "replica" if read_only else "primary", "linked": linked}
