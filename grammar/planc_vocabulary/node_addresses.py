"""The names `ip` and `ip6` for the addresses of a node in Python, as in a plan."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any


class HasAddresses:
    """Adds `ip` and `ip6` to a class with the fields `address` and `address6`.

    The fields keep their names, because backends construct these classes by keyword.
    """

    __slots__ = ()
    if TYPE_CHECKING:

        @property
        def address(self) -> str: ...
        @property
        def address6(self) -> Any: ...

    @property
    def ip(self) -> str:
        return self.address

    @property
    def ip6(self) -> Any:
        return self.address6
