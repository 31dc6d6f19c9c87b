"""Main loop of the language server over standard input and output.

pygls normally reads input in a thread, with three handoffs per message. If the event loop can poll
the input, this module reads it directly, so a keystroke and its follow-up requests are read
together.
"""

import asyncio
import logging
import os
import sys
from asyncio import IncompleteReadError, StreamReader, StreamReaderProtocol
from threading import Event
from typing import Any, BinaryIO

from pygls.io_ import StdinAsyncReader, StdoutWriter, run_async

from planc.tools.lsp.server import Server, make

EXIT_WITHOUT_SHUTDOWN = 1
"""The exit status if the editor disconnects or sends `exit` without `shutdown`."""
_LONGEST_HEADER = 64 * 1024
log = logging.getLogger("planc.tools.lsp")


def serve(version: str) -> int:
    """Serve on standard input and output. Return the exit status that LSP specifies."""
    logging.basicConfig(stream=sys.stderr, level=logging.WARNING, format="planc: %(message)s")
    # pygls warns whenever a request is cancelled after its response was sent.
    logging.getLogger("pygls").setLevel(logging.ERROR)
    # Redirect stdout so that stray output cannot corrupt the responses.
    output = os.fdopen(os.dup(1), "wb")
    os.dup2(2, 1)
    try:
        asyncio.run(_serve(make(version), sys.stdin.buffer, output))
    except SystemExit as end:
        return int(end.code or 0)
    except BrokenPipeError, IncompleteReadError, KeyboardInterrupt:
        log.warning("the editor disconnected")
    return EXIT_WITHOUT_SHUTDOWN


async def _serve(server: Server, source: BinaryIO, output: BinaryIO) -> None:
    server.protocol.set_writer(StdoutWriter(output))
    try:
        await run_async(
            stop_event=Event(),
            reader=await _reader(source, output, server),
            protocol=server.protocol,
            error_handler=server.report_server_error,
        )
    finally:
        server.session.end()


async def _reader(source: BinaryIO, output: BinaryIO, server: Server) -> Any:
    """Return an input reader. Fall back to a thread if the input cannot be polled."""
    loop = asyncio.get_running_loop()
    if not _is_same_file(source, output):
        reader = StreamReader(_LONGEST_HEADER)
        try:
            await loop.connect_read_pipe(lambda: StreamReaderProtocol(reader), source)
            return reader
        except NotImplementedError, OSError, ValueError:
            log.debug("the input cannot be polled, so a thread reads it")
    return StdinAsyncReader(source, server.thread_pool)


def _is_same_file(source: BinaryIO, output: BinaryIO) -> bool:
    """Return whether both are one socket or terminal, whose writes would become non-blocking
    too.
    """
    return os.path.sameopenfile(source.fileno(), output.fileno())
