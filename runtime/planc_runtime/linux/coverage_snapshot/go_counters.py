"""Copying of the counters of a `go build -cover` process into a file that Go's tools read.

Go writes its counters only when `main` returns or `os.Exit` is called, which few servers do on a
signal, and none does on a crash. The layouts below are those of Go's `internal/coverage`. They are
version 1 since Go 1.20, and any other version is left alone.
"""

import struct
import time
from collections.abc import Iterator
from pathlib import Path
from typing import BinaryIO

from planc_runtime.linux.coverage_snapshot.elf_file import ElfFile

_META_HEADER = struct.Struct("<4sIQQ16s16x")
_META_MAGIC, _COUNTER_MAGIC = b"\0cvm", b"\0cwm"
_VERSION = 1
_RAW_COUNTERS = 1
_PACKAGE_HASH = slice(16, 32)
_NO_ARGUMENTS = b"\x01\x00" + b"\x00\x00"
"""A string table with only the empty string, and a table of no arguments with its padding."""
_MODULE_DATA_SECTIONS = (".go.module", ".noptrdata", ".data")
_EARLY_HOOK = b"\0runtime/coverage.initHook\0"
"""Go 1.20 to 1.22 do not record `-cover`, but link this function only with it. Stripping keeps its
name, which stack traces need."""


def is_instrumented(program: ElfFile) -> bool:
    is_recorded = b"\nbuild\t-cover=true\n" in program.content(".go.buildinfo")
    return is_recorded or program.data.find(_EARLY_HOOK, 0) >= 0


def module_of(program: ElfFile) -> str:
    """Return the name of a program's main module. It is empty for a program of loose files."""
    line = program.content(".go.buildinfo").partition(b"\nmod\t")[2]
    return line.partition(b"\t")[0].decode(errors="replace")


def package_of(program: ElfFile) -> str:
    """Return the import path of a program's main package."""
    line = program.content(".go.buildinfo").partition(b"path\t")[2]
    return line.partition(b"\n")[0].decode(errors="replace")


def save(pid: int, inner_pid: int, program: ElfFile, shift: int, folder: Path) -> Path | None:
    """Write the counters next to the program's metadata in `folder`, and return the file.

    `shift` is the distance by which the program was relocated. Raises OSError.
    """
    with open(f"/proc/{pid}/mem", "rb", buffering=0) as memory:
        counters = _read_counters(memory, program, shift)
    metadata = _find_metadata(program, folder)
    if counters is None or metadata is None:
        return None
    digest, packages = metadata
    functions = list(_functions(counters, packages))
    content = [
        struct.pack("<4sI16sB?6x", _COUNTER_MAGIC, _VERSION, digest, _RAW_COUNTERS, False),
        struct.pack("<QII", len(functions), 2, 2) + _NO_ARGUMENTS,
        *(struct.pack(f"<{len(each)}I", *each) for each in functions),
        struct.pack("<4s4xI4x", _COUNTER_MAGIC, 1),
    ]
    target = folder / f"covcounters.{digest.hex()}.{inner_pid}.{time.time_ns()}"
    partial = folder / f"tmp.{target.name}"
    partial.write_bytes(b"".join(content))
    return partial.replace(target)


def _read_counters(memory: BinaryIO, program: ElfFile, shift: int) -> bytes | None:
    """Find the counters without symbols, because release builds strip those.

    The runtime's `moduledata` has the bounds of `.noptrbss`, directly followed by the bounds of the
    counters, which lie inside that section.
    """
    if (bss := program.sections.get(".noptrbss")) is None:
        return None
    start, end = bss.address + shift, bss.address + shift + bss.size
    for section in filter(None, map(program.sections.get, _MODULE_DATA_SECTIONS)):
        data, place = _read(memory, section.address + shift, section.size) + bytes(32), -1
        while (place := data.find(struct.pack("<Q", start), place + 1)) >= 0:
            _, bss_end, first, last = struct.unpack_from("<4Q", data, place)
            if start <= bss_end <= end and start <= first < last <= end:
                return _read(memory, first, last - first)
    return None


def _read(memory: BinaryIO, address: int, size: int) -> bytes:
    memory.seek(address)
    return memory.read(size)


def _find_metadata(program: ElfFile, folder: Path) -> tuple[bytes, int] | None:
    """Return the hash of the metadata that the program wrote at its start, and its package count.

    A node can run several programs. Each contains the hashes of its own packages.
    """
    # A search of the mapped file is slow, and a large program has hundreds of packages.
    matching, constants = [], program.content(".rodata")
    for file in folder.glob("covmeta.*"):
        data = file.read_bytes().ljust(_META_HEADER.size, b"\0")
        magic, version, length, count, digest = _META_HEADER.unpack_from(data)
        if (magic, version, length) == (_META_MAGIC, _VERSION, len(data)):
            offsets = struct.unpack_from(f"<{count}Q", data, _META_HEADER.size)
            hashes = (data[each : each + _PACKAGE_HASH.stop][_PACKAGE_HASH] for each in offsets)
            if all(each in constants or program.data.find(each, 0) >= 0 for each in hashes):
                matching.append((digest, count))
    return max(matching, key=lambda each: each[1], default=None)


def _functions(counters: bytes, packages: int) -> Iterator[list[int]]:
    """Yield each function that ran: its number of counters, package, index and counters."""
    words = memoryview(counters[: len(counters) // 4 * 4]).cast("I").tolist()
    place = 0
    while place + 3 <= len(words):
        if not words[place]:
            place += 1
            continue
        count, package, function = words[place : place + 3]
        values = words[place + 3 : place + 3 + count]
        # In memory, packages are numbered from 1. Other numbers belong to Go's runtime.
        if 0 < package <= packages and len(values) == count and any(values):
            yield [count, package - 1, function, *values]
        place += 3 + count
