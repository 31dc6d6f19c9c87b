"""The entry points: `python -m store.server` for a process, and `main` for the simulator."""

import argparse
import asyncio
import json
from contextlib import closing, suppress
from http import HTTPStatus
from pathlib import Path

from .api import respond
from .journal import DamageError
from .log import Log
from .peer import LINE_LIMIT, frame
from .replica import Replica
from .settings import Settings
from .wire import format_message, read_message


async def messages(read):
    """Yield until the connection ends. Errors of the disk must not be taken for that."""
    with suppress(OSError, EOFError, asyncio.LimitOverrunError):
        while True:
            yield await read()


async def serve_client(replica: Replica, reader, writer) -> None:
    with closing(writer):
        async for (method, target, *_), body in messages(lambda: read_message(reader)):
            status, text = await respond(replica, method, target, body)
            writer.write(format_message(f"HTTP/1.1 {status} {HTTPStatus(status).phrase}", text))


async def serve_peer(replica: Replica, reader, writer) -> None:
    with closing(writer):
        async for line in messages(reader.readuntil):
            writer.write(frame(replica.receive(json.loads(line))))


async def serve(settings: Settings) -> None:
    try:
        log = Log(settings)
    except DamageError as error:
        raise SystemExit(f"refusing to start: {error}") from None
    ip = settings.addresses[settings.name]
    # All work is in one group, so that any error, such as a failed sync, ends the node.
    async with asyncio.TaskGroup() as tasks:
        replica = Replica(settings, tasks, log)

        async def listen(handler, port: int) -> None:
            def accept(reader, writer) -> None:
                tasks.create_task(handler(replica, reader, writer))

            with closing(await asyncio.start_server(accept, ip, port, limit=LINE_LIMIT)):
                await asyncio.Future()

        tasks.create_task(listen(serve_peer, settings.raft_port))
        tasks.create_task(listen(serve_client, settings.http_port))
        tasks.create_task(replica.run())


async def main(node) -> None:
    addresses = {peer.name: peer.ip for peer in node.peers}
    await serve(Settings(node.name, node.data, addresses, node.ports["http"], node.ports["raft"]))


def parse_arguments() -> Settings:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--name", required=True)
    parser.add_argument("--data", required=True, type=Path)
    parser.add_argument("--http", required=True, type=int, metavar="PORT")
    parser.add_argument("--raft", required=True, type=int, metavar="PORT")
    parser.add_argument("--peers", required=True, metavar="NAME=IP,...")
    args = parser.parse_args()
    addresses = dict(peer.split("=") for peer in args.peers.split(","))
    return Settings(args.name, args.data, addresses, args.http, args.raft)


if __name__ == "__main__":
    asyncio.run(serve(parse_arguments()))
