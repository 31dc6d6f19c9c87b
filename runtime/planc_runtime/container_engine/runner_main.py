"""The main process of a runner container: `python -m ...runner_main NAME SOCKET`.

Its standard input and output are the connection to the `planc` command. When that ends or falls
silent, it stops the sessions, removes their containers and exits. The engine then removes the
runner itself, with its volume. SOCKET is the path that was mounted as the engine's socket, if any.
"""

import asyncio
import os
import signal
import sys
from pathlib import Path
from typing import Any

lazy from docker.errors import DockerException

from planc_host.process_variables import RUNNER_NAME_VARIABLE
from planc_runtime.container_engine import runner_context
from planc_runtime.container_engine.address import VARIABLE, Address
from planc_runtime.container_engine.connection import connect
from planc_runtime.container_engine.leftovers import remove_leftovers
from planc_runtime.errors import CannotRun, PlancError
from planc_runtime.remote import protocol
from planc_runtime.remote.session import NoRedaction
from planc_runtime.remote.session_server import SessionServer

_GRACE_SECONDS = 1.0


def _join_engine(name: str, socket: str) -> Any:
    """Return the API of the engine that runs this container, or None if the socket is not its."""
    address = Address(f"unix://{runner_context.SOCKET}")
    try:
        api = connect(address).api
        own = api.inspect_container(name)
    except CannotRun, DockerException, OSError:
        return None
    work = str(protocol.WORK)
    volume = next(each["Source"] for each in own["Mounts"] if each["Destination"] == work)
    context = runner_context.RunnerContext(name, own["Image"], work, volume, socket)
    os.environ |= {runner_context.VARIABLE: context.encode(), VARIABLE: address.url}
    return api


async def _standard_streams() -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    loop, reader = asyncio.get_running_loop(), asyncio.StreamReader(limit=2**26)
    await loop.connect_read_pipe(lambda: asyncio.StreamReaderProtocol(reader), sys.stdin)
    transport, flow = await loop.connect_write_pipe(
        lambda: asyncio.StreamReaderProtocol(asyncio.StreamReader()), os.fdopen(os.dup(1), "wb")
    )
    os.dup2(2, 1)
    return reader, asyncio.StreamWriter(transport, flow, None, loop)


async def main(name: str, socket: str) -> None:
    reader, writer = await _standard_streams()
    os.environ[RUNNER_NAME_VARIABLE] = name
    api = _join_engine(name, socket) if socket else None
    if socket and api is None:
        writer.write(protocol.encode("ready", wrong_socket=True))
        return
    server = SessionServer(Path(protocol.WORK), NoRedaction())
    serving = asyncio.create_task(server.serve(reader, writer))
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, serving.cancel)
    await asyncio.wait([serving])
    stopped = PlancError("the runner container was stopped during the run", help="run again")
    watch = _GRACE_SECONDS if server.is_busy else 0.0
    try:
        await server.stop(filter(None, [stopped if serving.cancelled() else serving.exception()]))
    finally:
        problems = remove_leftovers(api, name, watch) if api is not None else []
    writer.transport.set_write_buffer_limits(0)
    await server.send(protocol.encode("closed", problems=problems))


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
