"""The contents of a file in memory, in which zeros take no space."""

from dataclasses import dataclass, field

from planc_runtime.backend_support.sparse_files import PAGE, is_zero


@dataclass(slots=True)
class Content:
    size: int = 0
    pages: dict[int, bytes] = field(default_factory=dict)
    """The pages that have data, by number and without trailing zeros."""

    def page(self, number: int) -> bytes:
        return self.pages.get(number, b"")

    def set_page(self, number: int, data: bytes) -> None:
        if is_zero(data):
            self.pages.pop(number, None)
        else:
            self.pages[number] = data.rstrip(b"\0")

    def read(self, low: int, high: int) -> bytes:
        """Read a range, with zeros for what lies beyond the end."""
        numbers = range(low // PAGE, -(-high // PAGE))
        data = b"".join(self.page(each).ljust(PAGE, b"\0") for each in numbers)
        return data[low % PAGE :][: high - low]

    def write(self, offset: int, data: bytes) -> None:
        done = 0
        while done < len(data):
            number, at = divmod(offset + done, PAGE)
            old, part = self.page(number), data[done : done + PAGE - at]
            self.set_page(number, old[:at].ljust(at, b"\0") + part + old[at + len(part) :])
            done += len(part)
        self.size = max(self.size, offset + done)

    def shrink(self, size: int) -> None:
        if size < self.size:
            last = size // PAGE
            for number in self.numbers_from(last + 1):
                del self.pages[number]
            self.set_page(last, self.page(last)[: size % PAGE])
            self.size = size

    def numbers_from(self, first: int) -> list[int]:
        """Return the pages with data from one on, quickly for both a long log and a large hole."""
        numbers = range(first, self.size // PAGE + 1)
        if len(numbers) < len(self.pages):
            return [each for each in numbers if each in self.pages]
        return [each for each in self.pages if each >= first]

    def common_prefix(self, other: Content) -> int:
        """Return the number of leading bytes in which two contents agree."""
        limit, numbers = min(self.size, other.size), self.pages.keys() | other.pages.keys()
        first = min((each for each in numbers if self.page(each) != other.page(each)), default=None)
        if first is None:
            return limit
        ours, theirs = (each.page(first).ljust(PAGE, b"\0") for each in (self, other))
        return min(limit, first * PAGE + next(at for at in range(PAGE) if ours[at] != theirs[at]))
