"""Set-up of the replication between MariaDB or MySQL nodes, and promotion of a replica."""

import time
from collections.abc import Callable, Mapping
from contextlib import closing
from functools import partial
from typing import Any

import pymysql

from planc_libraries.mariadb_status import connect, first_row, is_linked, replica_status
from planc_runtime.clients.credentials import of_product
from planc_vocabulary.products import MYSQL, Credentials

DEADLINE = 30
_CANNOT_CONNECT = 2003
_FOLLOW_MARIADB = (
    "change master to master_host = %s, master_port = %s, master_user = 'root', "
    "master_password = %s, master_use_gtid = slave_pos, master_connect_retry = 1"
)
_FOLLOW_MYSQL = (
    "change replication source to source_host = %s, source_port = %s, source_user = 'root', "
    "source_password = %s, get_source_public_key = 1, "
    "source_auto_position = 1, source_connect_retry = 1, source_retry_count = 86400"
)


def form(first: Any) -> None:
    """Make every other running node a replica of the first one."""
    [node] = first
    if node.external:
        return  # Its chart or its operator sets up the replication.
    port, root = node.placement.ports["sql"], _root(node.launch.env)
    for peer in node.launch.info.peers:
        if peer.name == node.name or peer.ports.get("sql") != port:
            continue
        try:
            replica = connect(peer.ip, port, root)
        except pymysql.OperationalError as error:
            if error.args[0] == _CANNOT_CONNECT:
                continue  # A spare node does not run yet.
            raise
        with closing(replica):
            follow = _FOLLOW_MARIADB if "MariaDB" in replica.get_server_info() else _FOLLOW_MYSQL
            first_row(replica, follow, node.ip, port, root.password)
            first_row(replica, "start replica")
            _until(partial(is_linked, replica), f"{peer.name} did not connect to its primary")


def _root(env: Mapping[str, str]) -> Credentials:
    own = {name: value for name, value in env.items() if name.endswith("_ROOT_PASSWORD")}
    return of_product(MYSQL, own)


class Admin:
    def __init__(self, endpoint: Any) -> None:
        self._endpoint = endpoint

    def promote(self) -> None:
        endpoint = self._endpoint
        try:
            replica = connect(endpoint.ip, endpoint.port, _root(endpoint.env))
        except pymysql.OperationalError as error:
            raise ConnectionRefusedError(str(error)) from error
        with closing(replica):
            first_row(replica, "stop replica io_thread")
            _until(partial(_has_applied_all, replica), "the replica did not apply its relay log")
            for statement in (
                "stop replica",
                "reset replica all",
                "set sql_log_bin = 0",
                "create table if not exists mysql.planc_promoted (id int)",
                "insert into mysql.planc_promoted values (@@server_id)",
                "set global read_only = 0",
            ):
                first_row(replica, statement)


def _has_applied_all(replica: Any) -> bool:
    row = replica_status(replica)
    # The positions stay apart if the primary failed in the middle of a transaction.
    is_idle = "has read all relay log" in row.get("Replica_SQL_Running_State", "")
    applied = row.get("Relay_Source_Log_File"), row.get("Exec_Source_Log_Pos")
    return is_idle or applied == (row.get("Source_Log_File"), row.get("Read_Source_Log_Pos"))


def _until(holds: Callable[[], bool], failure: str) -> None:
    deadline = time.monotonic() + DEADLINE
    while not holds():
        if time.monotonic() > deadline:
            raise TimeoutError(f"{failure} within {DEADLINE} s")
        time.sleep(0.05)
