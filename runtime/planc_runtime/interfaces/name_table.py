"""Table of the DNS names of a test network and their IPv4 addresses."""

from collections import Counter
from collections.abc import Sequence


class NameTable:
    def __init__(self) -> None:
        self.groups: dict[str, Sequence[str]] = {"localhost": ["127.0.0.1"]}
        self.moving: set[str] = set()
        self._unlisted: set[str] = set()
        self._lookups: Counter[str] = Counter()

    def set_listed(self, address: str, listed: bool) -> None:
        """See `ServesNames`."""
        (self._unlisted.discard if listed else self._unlisted.add)(address)

    def point(self, name: str, address: str) -> int:
        """See `MovesNames`."""
        self.moving.add(name)
        self.groups[name] = [address]
        return self._lookups[name]

    def lookup(self, name: str) -> list[str]:
        """Return the addresses of a name, which begin with the next one at each lookup."""
        known = self.groups.get(name, ())
        found = [address for address in known if address not in self._unlisted] or list(known)
        if not found:
            return []
        first = self._lookups[name] % len(found)
        self._lookups[name] += 1
        return found[first:] + found[:first]
