"""The secrets of the dotenv files that a service may load itself, without a line of the plan.

A file is private unless the repository's last commit has it as it is. No content stops a scenario:
each line that may assign a value counts, in each way in which a loader may read it.
"""

import os
import re
from codecs import BOM_UTF16_BE, BOM_UTF16_LE
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator
from contextlib import suppress
from functools import lru_cache
from pathlib import Path

from planc_host.secret_variables import (
    credentials_in,
    has_secret_name,
    secret_parts,
    secrets_in_private_file,
)
from planc_runtime.errors import CannotRun
lazy from planc_formats import env_files
lazy from planc_formats.git_blob_hashes import blob_hash
lazy from planc_host.git_process import run_git
lazy from planc_host.text_files import NotText, decode_text

_ASSIGNMENT = re.compile(r"(?m)^[ \t]*(?:export[ \t]+)?([A-Za-z_][\w.-]*)[ \t]*[=:][ \t]*(.*)")
_QUOTE = re.compile(r"""\$?(["'`])""")
_SNIFFED = 8000


def private_values(files: Iterable[Path], root: Path, *, has_containers: bool = False) -> set[str]:
    """Return the secrets of those files that are private.

    Raises CannotRun for a file that a service can read, and planc cannot.
    """
    contents = {path: data for path in files if (data := _content(path, root, has_containers))}
    inherited = tuple(os.environ.items())
    found: set[str] = set()
    for path in contents.keys() - _committed(tuple(sorted(contents.items()))):
        found |= _secrets_in(contents[path], inherited) - _folder_settings(path, contents[path])
    return found


def _folder_settings(path: Path, data: bytes) -> set[str]:
    """Return the values such as that of `APP=shop`, which stack traces and coverage data need."""
    folders, credentials = set[str](), set[str]()
    for name, value in _ASSIGNMENT.findall(_texts(data)[0]):
        value = value.strip("\"' ")
        if has_secret_name(name, value):
            credentials.add(value)
        elif value.isidentifier() and (value in path.parts or (path.parent / value).is_dir()):
            folders.add(value)
    return folders - credentials


def _content(path: Path, root: Path, has_containers: bool) -> bytes:
    """Return nothing for a folder, such as a virtual environment, a broken link, or an asset."""
    try:
        if path.is_fifo():
            # Reading a password manager's pipe could block, or take the values from the service.
            raise _unreadable(path, root, "is a pipe", "make it a regular file")
        if not path.is_file():
            return b""
        with path.open("rb") as file:
            start = file.read(_SNIFFED)
            is_asset = b"\0" in start and not any(map(_ASSIGNMENT.search, _texts(start)))
            return b"" if is_asset else start + file.read()
    except OSError as error:
        # Any other node has no more rights than planc.
        if not has_containers:
            return b""
        cause = f"cannot be read: {error.strerror}"
        raise _unreadable(path, root, cause, "make the file readable") from None


def _unreadable(path: Path, root: Path, cause: str, help: str) -> CannotRun:
    return CannotRun(
        f"`{os.path.relpath(path, root)}` {cause}, "
        "so the file's secrets could not be masked in reports",
        help=f"{help}; or move the file out of the repository",
    )


@lru_cache(maxsize=1)
def _committed(files: Collection[tuple[Path, bytes]]) -> set[Path]:
    """Compare contents, because a file may have been edited, or decrypted by git-crypt."""
    by_repository: dict[Path, dict[Path, bytes]] = defaultdict(dict)
    for path, data in files:
        if top := next((each for each in path.parents if os.path.lexists(each / ".git")), None):
            by_repository[top][path] = data
    committed: set[Path] = set()
    for top, contents in by_repository.items():
        names = [each.relative_to(top).as_posix() for each in contents]
        with suppress(OSError):
            listing = run_git(top, ("--literal-pathspecs", "ls-tree", "-z", "HEAD", "--", *names))
            for row in filter(None, os.fsdecode(listing.stdout).split("\0")):
                details, _, name = row.partition("\t")
                data = contents.get(top / name, b"")
                if details.split()[2] in map(blob_hash, (data, data.replace(b"\r\n", b"\n"))):
                    committed.add(top / name)
    return committed


@lru_cache(maxsize=64)
def _secrets_in(data: bytes, inherited: tuple[tuple[str, str], ...]) -> frozenset[str]:
    found: set[str] = set()
    for text in _texts(data):
        found.update(_as_python_dotenv(text, dict(inherited)))
        if env_files.has_hidden_value(text):
            found.update(_line_by_line(text), credentials_in(text))
    return frozenset(found)


def _texts(data: bytes) -> list[str]:
    """Return the text of a file, and what services make of one in a code page."""
    with suppress(NotText):
        if b"\0" not in data or data.startswith((BOM_UTF16_LE, BOM_UTF16_BE)):
            return [decode_text(data)]
    # A shell of Windows appends UTF-16 to any text.
    plain = data.replace(b"\0", b"")
    pages = (plain.decode(each, "replace") for each in ("utf-8", "latin-1", "cp1252"))
    return list(dict.fromkeys([decode_text(data, "replace"), *pages]))


def _as_python_dotenv(text: str, inherited: dict[str, str]) -> Iterator[str]:
    """A value counts as written and as expanded, because not every loader expands references."""
    written = env_files.assignments(text, skips_errors=True)
    for each in written:
        yield from secrets_in_private_file(each.name, each.value)
        yield from () if each.is_literal else secret_parts(each.name, each.value)
    # python-dotenv also expands in single quotes.
    unquoted = (each._replace(is_literal=False) for each in written)
    with suppress(env_files.BadEnvFile):
        for name, value in env_files.expanded(unquoted, {}, inherited).items():
            yield from secrets_in_private_file(name, value)


def _line_by_line(text: str) -> Iterator[str]:
    """Yield what other loaders find where python-dotenv skips or cuts a line."""
    for found in _ASSIGNMENT.finditer(text):
        name, line = found[1], found[2].strip()
        values = {line, line.partition(" #")[0].strip()}
        if quote := _QUOTE.match(line):
            inside = text[found.start(2) + quote.end() :]
            values = {line[quote.end() :].removesuffix(quote[1])}
            values.update(inside.split(quote[1], 1)[:-1])
        for value in values:
            yield from secrets_in_private_file(name, value) | secret_parts(name, value)
