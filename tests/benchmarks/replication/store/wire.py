"""The part of HTTP/1.1 that the server and its client library share."""

import asyncio
import re


async def read_message(reader: asyncio.StreamReader) -> tuple[list[str], str]:
    """Return the words of the start line, and the body."""
    head = (await reader.readuntil(b"\r\n\r\n")).decode(errors="replace")
    length = re.search(r"(?im)^content-length: *(\d+)", head)
    body = await reader.readexactly(int(length[1]) if length else 0)
    words = head.splitlines()[0].split()
    if len(words) < 3:
        raise ConnectionError("the peer does not speak HTTP")
    return words, body.decode(errors="replace")


def format_message(start_line: str, body: str) -> bytes:
    return f"{start_line}\r\nContent-Length: {len(body.encode())}\r\n\r\n{body}".encode()
