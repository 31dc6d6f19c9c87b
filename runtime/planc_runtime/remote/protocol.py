"""The messages between the `planc` command and its runner, and the runner's paths.

A message is a line of JSON with a `kind`, followed by `size` bytes of compressed payload. Those
that belong to one pytest session have its number in `session`.

    to the runner:    heartbeat, remove, folder, link, file, start, signal, channel, close
    from the runner:  ready, heartbeat, file, progress, channel, exit, failure, closed
"""

import asyncio
import json
import zlib
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path, PurePosixPath
from typing import Any

VERSION = 2
WORK = PurePosixPath("/planc-run")
"""The folder to which the `path` of a message to the runner is relative."""
PROJECT, REPORTS, EXCHANGED = "project", "reports", "exchanged"
"""The `path` of a file from the runner starts with one of these parts of its session."""
BASELINES = ".planc/baselines"
"""The only folder of the project that the runner sends back."""
SOCKET = WORK / "control.sock"
HEARTBEAT_SECONDS = 2.0
SILENCE_SECONDS = 15.0
"""The runner ends the run if no message arrives for this long."""
_CHUNK = 256 * 1024

RELAY = f"""
import os, socket, sys, threading, time
peer = socket.socket(socket.AF_UNIX)
while peer.connect_ex("{SOCKET}"):
    time.sleep(0.05)
def forward():
    while data := os.read(0, 65536):
        peer.sendall(data)
    os._exit(0)
threading.Thread(target=forward, daemon=True).start()
while data := peer.recv(65536):
    sys.stdout.buffer.write(data)
    sys.stdout.buffer.flush()
"""
"""The program of the exec, which connects its input and output to the supervisor."""


@dataclass(frozen=True)
class Message:
    kind: str
    fields: dict[str, Any]
    payload: bytes


def encode(kind: str, payload: bytes = b"", **fields: object) -> bytes:
    packed = zlib.compress(payload, 1) if payload else b""
    return json.dumps({"kind": kind, "size": len(packed), **fields}).encode() + b"\n" + packed


async def receive(reader: asyncio.StreamReader) -> Message | None:
    """Return the next message, or None if the connection has ended."""
    try:
        fields = json.loads(await reader.readuntil())
        packed = await reader.readexactly(fields.pop("size"))
    except asyncio.IncompleteReadError, ConnectionError:
        return None
    payload = zlib.decompressobj().decompress(packed, _CHUNK)
    return Message(fields.pop("kind"), fields, payload)


def file_messages(name: str, source: Path, **fields: object) -> Iterator[bytes]:
    """Yield a file in chunks, so that a large one does not delay the heartbeats."""
    with source.open("rb") as file:
        first = True
        while True:
            chunk = file.read(_CHUNK)
            last = len(chunk) < _CHUNK
            yield encode("file", chunk, path=name, first=first, last=last, **fields)
            first = False
            if last:
                return


def store_chunk(message: Message, target: Path) -> None:
    """Append a chunk to a partial file, which replaces `target` after the last chunk."""
    partial = target.with_name(f".planc-{target.name[:200]}.partial")
    if message.fields["first"]:
        target.parent.mkdir(parents=True, exist_ok=True)
        partial.unlink(missing_ok=True)
    with partial.open("ab") as file:
        file.write(message.payload)
    if message.fields["last"]:
        partial.replace(target)
