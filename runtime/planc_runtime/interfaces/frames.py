"""Framing of the messages that planc's event loops exchange: each follows its length."""

import struct
from asyncio import StreamReader

_LENGTH = struct.Struct("!Q")


def frame(message: bytes) -> bytes:
    return _LENGTH.pack(len(message)) + message


async def read_frame(reader: StreamReader) -> bytes:
    """Return the next message. Raises EOFError or OSError if the connection has ended."""
    (size,) = _LENGTH.unpack(await reader.readexactly(_LENGTH.size))
    return await reader.readexactly(size)


class Frames:
    """Splitter of a byte stream into messages, for a protocol that has no StreamReader."""

    def __init__(self) -> None:
        self._buffer = bytearray()

    def feed(self, chunk: bytes) -> list[bytes]:
        self._buffer += chunk
        frames, offset = [], 0
        while len(self._buffer) - offset >= _LENGTH.size:
            (size,) = _LENGTH.unpack_from(self._buffer, offset)
            if len(self._buffer) - offset - _LENGTH.size < size:
                break
            offset += _LENGTH.size
            frames.append(bytes(self._buffer[offset : offset + size]))
            offset += size
        del self._buffer[:offset]
        return frames
