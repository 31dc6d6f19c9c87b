"""Reader of everything that somebody could extract from planc's files."""

import base64
import re
import zlib
from contextlib import suppress
from pathlib import Path

_ANY_HEADER = 32 + zlib.MAX_WBITS


def texts_below(folder: Path) -> dict[Path, str]:
    """Return the text of each file, with its compressed data and the packed parts of a page."""
    return {each: _unpacked(each.read_bytes()) for each in folder.rglob("*") if each.is_file()}


def _unpacked(data: bytes) -> str:
    parts = [data]
    for encoded in re.findall(rb">([A-Za-z0-9+/=]{40,})<", data):
        with suppress(ValueError):
            parts.append(base64.b64decode(encoded))
    for each in list(parts):
        with suppress(zlib.error):
            parts.append(zlib.decompress(each, _ANY_HEADER))
    return b"\n".join(parts).decode("latin-1")
