"""Redaction of secret values from texts and from the user's data.

Each byte becomes `*`, which keeps offsets into a file valid. `own_records` applies this to planc's
records, and `masked_files` to the files of a scenario.
"""

from collections.abc import Callable, Iterable
from typing import Any

from planc_runtime.results.secret_search import SecretSearch

RECORD, TRIALS = "record.jsonl", "trials.jsonl"

type Mask = Callable[[bytes], bytes]


def stars(secret: bytes) -> bytes:
    return b"*" * len(secret)


class Redactor:
    def __init__(self, values: Iterable[str] = ()) -> None:
        self.search = SecretSearch()
        self.add(values)

    def add(self, values: Iterable[str]) -> None:
        self.search.add(values)

    def __bool__(self) -> bool:
        return bool(self.search)

    def masked(self, text: bytes, mask: Mask = stars) -> bytes:
        parts: list[bytes] = []
        done = 0
        for start, end in self.search.ranges(text):
            parts += text[done:start], mask(text[start:end])
            done = end
        return b"".join((*parts, text[done:]))

    def text(self, value: str, mask: Mask = stars) -> str:
        masked = self.masked(text := value.encode("utf-8", "surrogatepass"), mask)
        return value if masked == text else masked.decode("utf-8", "replace")

    def data(self, value: Any, mask: Mask = stars) -> Any:
        """Redact the user's JSON-like data, whose keys and whole numbers can be secrets too."""
        if not self:
            return value
        if isinstance(value, str):
            return self.text(value, mask)
        if isinstance(value, list | tuple):
            return [self.data(item, mask) for item in value]
        if isinstance(value, dict):
            return {self.data(key, mask): self.data(item, mask) for key, item in value.items()}
        if type(value) is int and value.bit_length() < 4096 and str(value) in self.search:
            masked = mask(digits := b"%d" % value)
            return value if masked == digits else masked.decode()
        return value
