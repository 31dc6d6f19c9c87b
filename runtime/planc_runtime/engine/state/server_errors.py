"""Record of the server errors that a plan has asked for, whose exceptions explain no failure."""

from collections import Counter
from collections.abc import Collection
from dataclasses import dataclass, field
from itertools import takewhile

from planc_runtime.interfaces.exchange import Exchange, Quote


@dataclass(slots=True)
class ServerErrors:
    _accepted: list[Quote] = field(default_factory=list)
    _latest: Quote | None = None
    _total: int = 0

    def record(self, status: object, quote: Quote) -> None:
        """Record the response to a step. Frameworks answer an uncaught exception with 500."""
        self._latest = quote if status == 500 else None
        self._total += self._latest is not None

    def accept_latest(self) -> None:
        """Note that an expectation has passed. After an error that none accepted, none counts."""
        if self._latest is not None and self._total == len(self._accepted) + 1:
            self._accepted.append(self._latest)
        self._latest = None

    def accepted(self, quoted: Collection[Exchange]) -> Counter[str]:
        """Count each node's first errors that were accepted, and that no failure has `quoted`."""
        exchanges = (quote() for quote in self._accepted)
        return Counter(each.node for each in takewhile(lambda e: e not in quoted, exchanges))

    @property
    def unaccepted(self) -> int:
        return self._total - len(self._accepted)
