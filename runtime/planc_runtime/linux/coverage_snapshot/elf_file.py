"""A reader for the sections and the static symbols of a 64-bit ELF file, without loading it."""

import mmap
import struct
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from typing import NamedTuple

_SECTION = struct.Struct("<IIQQQQIIQQ")
_SEGMENT = struct.Struct("<IIQQ")
_SYMBOL = struct.Struct("<IBBHQQ")
_LOADED = 1
_PAGE = mmap.PAGESIZE


class Section(NamedTuple):
    address: int
    offset: int
    size: int


class ElfFile:
    def __init__(self, data: mmap.mmap) -> None:
        self.data = data
        segments, table = struct.unpack_from("<QQ", data, 32)
        segment_size, segment_count, _, count, names = struct.unpack_from("<HHHHH", data, 54)
        headers = [_SECTION.unpack_from(data, table + n * _SECTION.size) for n in range(count)]
        self.sections = {
            self._string(headers[names][4] + each[0]): Section(*each[3:6]) for each in headers
        }
        listed = (
            _SEGMENT.unpack_from(data, segments + n * segment_size) for n in range(segment_count)
        )
        self.first_address: int = min(each[3] for each in listed if each[0] == _LOADED) & -_PAGE
        """The address of its first mapping, if the file is not relocated."""

    def content(self, section: str) -> bytes:
        """Return the bytes of a section, which are empty if it does not exist."""
        _, offset, size = self.sections.get(section, (0, 0, 0))
        return self.data[offset : offset + size]

    def address_of(self, name: str) -> int | None:
        """Return the address of a symbol that the file defines. A stripped file has none."""
        strings, wanted = self.content(".strtab"), f"{name}\0".encode()
        # The linker may store a name as the end of a longer one.
        places, start = set(), 0
        while (start := strings.find(wanted, start + 1)) > 0:
            places.add(start)
        symbols = _SYMBOL.iter_unpack(self.content(".symtab")) if places else ()
        return next((each[4] for each in symbols if each[0] in places and each[3]), None)

    def _string(self, offset: int) -> str:
        return self.data[offset : self.data.find(b"\0", offset)].decode(errors="replace")


@contextmanager
def open_elf(path: str) -> Iterator[ElfFile | None]:
    """Open a file, and yield None if it is unreadable or in another format."""
    with ExitStack() as stack:
        found = None
        with suppress(OSError, ValueError, IndexError, struct.error), open(path, "rb") as file:
            data = stack.enter_context(mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ))
            found = ElfFile(data) if data[:6] == b"\x7fELF\x02\x01" else None
        yield found
