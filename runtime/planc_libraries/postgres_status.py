"""Readiness and status probes for PostgreSQL."""

from functools import partial
from typing import Any

import psycopg

from planc_libraries.sql_probe import probe
from planc_runtime.clients.credentials import of_launch
from planc_runtime.clients.sql.driver_addresses import pinned
from planc_vocabulary.products import POSTGRES

# The column for ICU's locale is absent before PostgreSQL 15, and has another name from 17.
_STATUS = """
select pg_is_in_recovery(),
    exists (select from pg_stat_wal_receiver where status = 'streaming'),
    (select count(*) from pg_stat_replication where state = 'streaming'),
    coalesce('ICU ' || coalesce(own ->> 'datlocale', own ->> 'daticulocale'), datcollate)
from pg_database, to_jsonb(pg_database) own where datname = current_database()
"""


async def ready(node: Any) -> bool:
    """Return whether a server answers queries. Its port opens before its recovery has ended."""
    try:
        await status(node)
    except ConnectionError:
        return False
    return True


async def status(node: Any) -> dict[str, Any]:
    """Return the role of a server, the state of its replication, and its locale."""
    standby, linked, replicas, locale = await probe(
        node, partial(_connect, node), lambda connection: connection.execute(_STATUS).fetchone()
    )
    role = "replica" if standby else "primary"
    return {"role": role, "linked": linked, "replicas": replicas, "locale": locale}


def _connect(node: Any) -> Any:
    credentials = of_launch(POSTGRES, node.launch)
    return psycopg.connect(
        **pinned("psycopg", {"host": node.ip, "port": node.placement.ports["sql"]}),
        user=credentials.user,
        password=credentials.password,
        dbname=credentials.database,
        autocommit=True,
        connect_timeout=5,
    )
