"""Check, in a Python process, whether a node's directory has all its state after a shutdown.

No observation from outside shows what an arbitrary program keeps in memory. The answer is
therefore no, except for the database servers that can be asked, or that never lose anything.
"""

import re
import socket
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

from planc_runtime.clients.redis.protocol import ReplyParser, encode_command
from planc_runtime.databases.servers import TIMEOUT, Host, Login, Server, candidates
from planc_runtime.databases.tables import quoted
from planc_vocabulary.products import MYSQL, POSTGRES, REDIS
lazy from planc_runtime.databases.mysql import connect

_CLEAN_STOPS = {POSTGRES.name: "SIGINT", MYSQL.name: "SIGTERM", REDIS.name: "SIGTERM"}
_VOLATILE_IN_REDIS = {
    r"^aof_enabled:0": "has no append-only file",
    r"^db\d+:keys=\d+,expires=[1-9]": "has keys that expire",
    r"^number_of_cached_scripts:[1-9]": "has scripts in its memory",
    r"^cmdstat_(config|acl)(\|set\w*)?:": "has settings that are only in its memory",
}
"""The lines of INFO that show state which a later scenario would lack."""
_MEMORY_TABLES = """select table_name from information_schema.tables where engine = 'MEMORY'
    and table_schema not in ('information_schema', 'performance_schema')"""
_SEQUENCES = """select table_schema, table_name from information_schema.tables
    where table_type = 'SEQUENCE'"""
_HAS_CACHED_IDS = "cache_size > 1 and (next_not_cached_value <> start_value or cycle_count > 0)"
_AUTO_INCREMENTS = """select table_schema, table_name, column_name, auto_increment
    from information_schema.tables join information_schema.columns using (table_schema, table_name)
    where engine = 'InnoDB' and extra like '%auto_increment%' and auto_increment > 1
    and table_schema <> 'mysql'"""
_SET_IN_MARIADB = "information_schema.system_variables where global_value_origin = 'SQL'"
_SET_IN_MYSQL = "performance_schema.variables_info where variable_source = 'DYNAMIC'"
_SET_AT_EACH_START = {"read_only", "rpl_semi_sync_master_enabled"}
"""The variables that the bundled library sets."""


def loss_in_restart(node: Any) -> str:
    """Return the end of the sentence "the node ...", or "" if a restart changes nothing."""
    host = Host(node.display_name, node)
    found = (servers[0] for servers in candidates([host], ()))
    # The stop signal goes to the first process.
    server = next((server for server in found if server.process in host.processes[:1]), None)
    if server is None or server.product.name not in _CLEAN_STOPS:
        return "may keep state in its memory"
    if node.launch.stop.signal != (signal := _CLEAN_STOPS[server.product.name]):
        return f"lacks the setting `stop {signal}`"
    if not Path(server.folder or "/").is_relative_to(node.placement.data.resolve()):
        return "has its data outside its directory"
    if server.product is REDIS:
        return _loss_in_redis(server)
    return _loss_in_mysql(server) if server.product is MYSQL else ""


def _loss_in_redis(server: Server) -> str:
    with socket.create_connection((server.address, server.port), TIMEOUT) as connection:
        if server.own.password:
            _ask_redis(connection, "AUTH", server.own.password)
        info = _ask_redis(connection, "INFO", "all")
    if "aof_enabled:" not in info:
        return "does not say what it keeps in its memory"
    found = (loss for line, loss in _VOLATILE_IN_REDIS.items() if re.search(line, info, re.M))
    return next(found, "")


def _ask_redis(connection: socket.socket, *words: str) -> str:
    connection.sendall(encode_command(words))
    parser = ReplyParser()
    while data := connection.recv(1 << 16):
        if (reply := parser.feed(data)) is not None:
            return str(reply.value)
    return ""


def _loss_in_mysql(server: Server) -> str:
    root = Login("root", server.own.password if server.own.user == "root" else "")
    with closing(connect(server, root, "")) as connection, connection.cursor() as cursor:
        if cursor.execute(_MEMORY_TABLES):
            return f"keeps the table {cursor.fetchone()[0]} in its memory"
        source = _SET_IN_MARIADB if "MariaDB" in connection.get_server_info() else _SET_IN_MYSQL
        cursor.execute(f"select lower(variable_name) from {source}")
        if names := {name for (name,) in cursor.fetchall()} - _SET_AT_EACH_START:
            return f"keeps the setting {min(names)} only in its memory"
        if name := next(_counters_in_memory(cursor), ""):
            return f"keeps the next id of {name} only in its memory"
    return ""


def _counters_in_memory(cursor: Any) -> Iterator[str]:
    """Yield the sequences and the tables that may give another id after a restart."""
    cursor.execute(_SEQUENCES)
    for schema, name in cursor.fetchall():
        if cursor.execute(f"select 1 from {_identifier(schema, name)} where {_HAS_CACHED_IDS}"):
            yield name
    # InnoDB forgets the ids that it has reserved for a bulk insert or for a failed one.
    cursor.execute(_AUTO_INCREMENTS)
    for schema, name, column, next_id in cursor.fetchall():
        cursor.execute(f"select max({_identifier(column)}) from {_identifier(schema, name)}")
        if next_id != (cursor.fetchone()[0] or 0) + 1:
            yield name


def _identifier(*parts: str) -> str:
    return ".".join(quoted(each, "`") for each in parts)
