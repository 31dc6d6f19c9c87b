"""The container of a HAR file: its JSON, and the bodies that Playwright stores next to it."""

import gzip
import io
import json
import re
import zipfile
import zlib
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from planc.errors import UsageError
from planc.init.recording.bodies import MAX_BODY
from planc_host.text_files import SAVE_AS_UTF8, text_reader

MAX_BYTES = 200 * 10**6
EXPORT_AGAIN = (
    "export it from the network panel of a browser, with `recordHar` of Playwright, "
    "or with `mitmdump --set hardump=FILE`"
)
_ENTRIES = re.compile(r'"entries"\s*:\s*\[\s*(?=\{)')
_NEXT_ENTRY = re.compile(r"\s*,\s*")
_BAD_ZIP = (zipfile.BadZipFile, zlib.error, EOFError, NotImplementedError, RuntimeError, ValueError)


@dataclass(frozen=True)
class HarArchive:
    creator: str
    entries: Iterable[object]
    attachment: Callable[[str], bytes | None]
    """Returns None for a body that is missing or too large."""


@contextmanager
def open_har(path: Path) -> Iterator[HarArchive]:
    """Raises UsageError."""
    try:
        _require_size(path, path.stat().st_size)
        with path.open("rb") as file:
            if not file.peek(2).startswith(b"PK"):
                data = file.read(path.stat().st_size or MAX_BYTES + 1)
                if data.startswith(b"\x1f\x8b"):
                    with suppress(gzip.BadGzipFile, EOFError, zlib.error):
                        data = gzip.GzipFile(fileobj=io.BytesIO(data)).read(MAX_BYTES + 1)
                yield _parsed(path, data, partial(_beside, path))
                return
            try:
                archive = zipfile.ZipFile(file)
                member = _har_member(path, archive)
                data = archive.read(member)
            except _BAD_ZIP as error:
                raise UsageError(f"`{path}` is a damaged ZIP file", EXPORT_AGAIN) from error
            folder = member.filename[: member.filename.rfind("/") + 1]
            yield _parsed(path, data, partial(_inside, archive, folder))
    except OSError as error:
        raise UsageError(
            f"cannot read `{path}`: {error.strerror}", "give `--har` the path of a HAR file"
        ) from error


def _require_size(path: Path, size: int) -> None:
    if size > MAX_BYTES:
        raise UsageError(
            f"`{path}` holds more than the limit of {MAX_BYTES // 10**6} MB",
            "record a shorter session, or export only the application's pages and API requests",
        )


def _har_member(path: Path, archive: zipfile.ZipFile) -> zipfile.ZipInfo:
    members = [e for e in archive.infolist() if re.search(r"(^|/)[^./][^/]*\.har$", e.filename)]
    if len(members) != 1:
        help = "unpack it, and give each its own `--har`" if members else EXPORT_AGAIN
        raise UsageError(f"`{path}` contains {len(members) or 'no'} HAR files", help)
    _require_size(path, members[0].file_size)
    return members[0]


def _parsed(path: Path, data: bytes, attachment: Callable[[str], bytes | None]) -> HarArchive:
    _require_size(path, len(data))
    try:
        document = _outline(_in_utf8(data))
    except UnicodeDecodeError:
        message = f"`{path}` is not a HAR file: it is not UTF-8 text"
        raise UsageError(message, f"{SAVE_AS_UTF8}, or {EXPORT_AGAIN}") from None
    except json.JSONDecodeError as error:
        place = f"line {error.lineno}, column {error.colno}"
        problem = f"its JSON is invalid or incomplete at {place}" if data.strip() else "it is empty"
        raise UsageError(f"`{path}` is not a HAR file: {problem}", EXPORT_AGAIN) from None
    except RecursionError, ValueError:
        document = None
    match document:
        case {"log": {"entries": list(entries)} as log}:
            creator = log.get("creator")
            name = creator.get("name") if isinstance(creator, dict) else ""
            return HarArchive(str(name), map(_entry, entries), attachment)
    raise UsageError(f"`{path}` is not a HAR file: it has no list `log.entries`", EXPORT_AGAIN)


def _in_utf8(data: bytes) -> bytes:
    """Convert in pieces, because a string with one emoji takes four bytes for each character."""
    reader = text_reader(io.BufferedReader(io.BytesIO(data)))
    return b"".join(map(str.encode, iter(partial(reader.read, 2**16), "")))


def _outline(data: bytes) -> object:
    """Parse a file, but leave each entry as its bytes. Parsed, they take many times the memory."""
    # This string only locates the entries, so it has one character for each byte.
    text, decoder, entries = data.decode("latin-1"), json.JSONDecoder(strict=False), []
    first = found = _ENTRIES.search(text)
    if first:
        while found:
            _, end = decoder.raw_decode(text, found.end())
            entries.append(memoryview(data)[found.end() : end])
            found = _NEXT_ENTRY.match(text, end)
        with suppress(json.JSONDecodeError):
            match json.loads(data[: first.end()] + data[end:], strict=False):
                case {"log": {"entries": []} as log}:
                    return {"log": {**log, "entries": entries}}
    return json.loads(data, strict=False)


def _entry(entry: object) -> object:
    return json.loads(bytes(entry), strict=False) if isinstance(entry, memoryview) else entry


def _beside(har: Path, name: str) -> bytes | None:
    # A file from elsewhere must not put any other local file into a request.
    if re.fullmatch(r"([\w-][\w.-]*/)?[0-9a-f]{40}(\.\w+)?", name, re.ASCII):
        with suppress(OSError):
            path = har.parent / name
            if path.is_file() and not path.is_symlink() and path.stat().st_size <= MAX_BODY:
                return path.read_bytes()
    return None


def _inside(archive: zipfile.ZipFile, folder: str, name: str) -> bytes | None:
    with suppress(KeyError, *_BAD_ZIP):
        if archive.getinfo(folder + name).file_size <= MAX_BODY:
            return archive.read(folder + name)
    return None
