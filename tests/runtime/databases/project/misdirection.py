"""A check that leads planc's connection to another server than that of the inspected node."""

from contextlib import closing
from importlib import import_module
from unittest.mock import patch

from planc_runtime.databases.ownership import Ownership
from planc_runtime.databases.servers import Host, Server, candidates
from planc_runtime.databases.tables import RowPool


def is_refused(nodes, others):
    (own,), (other,) = nodes, others
    [(server, *_)] = candidates([Host("db", own)], [])
    module = import_module(f"planc_runtime.databases.{server.product.name}")
    ownership = Ownership(str(own.placement.data))

    def obstacle():
        login, name = server.logins()[0], server.own.database or "planc"
        with closing(module.DATABASE(server, login, name, RowPool(), ownership)) as database:
            database.read()
            return database.restore_obstacle

    assert obstacle() is None, obstacle()
    with patch.object(Server, "address", other.host):
        return "not a process of that node" in str(obstacle())
