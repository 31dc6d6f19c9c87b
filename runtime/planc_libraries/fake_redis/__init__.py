"""Stand-in for a single Redis server on `sim`, where `redis-server` cannot run.

fakeredis executes the commands. `server` adds the network and the order of blocked clients, and
`append_only_file` adds the persistence, so that a power cut loses what it loses in Redis.
"""

from __future__ import annotations

from importlib.metadata import version
from importlib.util import find_spec

from planc_host.program_lookup import install_module
from planc_runtime.backends.sim.fake_servers import announce, refuse
from planc_runtime.interfaces.node import NodeInfo


async def main(node: NodeInfo) -> None:
    """Serve the port `redis`, or refuse the scenario if it needs more than the stand-in models."""
    if node.index > 1 or node.params["min_replicas"]:
        refuse("simulate the replication of Redis")
    if node.params["config"].strip():
        refuse("apply `config` to the stand-in for Redis")
    if not all(map(find_spec, ("fakeredis", "lupa"))):
        refuse("replace Redis without fakeredis and its Lua support", install_module("fakeredis"))
    # It needs fakeredis, which is optional.
    from planc_libraries.fake_redis.server import serve  # noqa: PLC0415

    announce(f"fakeredis {version('fakeredis')}", "the real server")
    await serve(node)
