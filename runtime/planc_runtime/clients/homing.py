"""The return of a sticky client to its first node, which it has left because of a fault.

Without it, a node that is broken after its restart would never be asked again.
"""

from __future__ import annotations

from collections.abc import Mapping

from planc_runtime.clients.routing import RoutedConnection


class Homing:
    """Implements `ReturnsHome`."""

    def __init__(self, recoveries: Mapping[str, int]) -> None:
        """`recoveries` counts how often each node has become ready again. The engine updates it."""
        self._recoveries = recoveries
        self._seen = 0
        self._router: RoutedConnection

    def attach(self, router: RoutedConnection) -> None:
        self._router = router

    def go_home(self) -> bool:
        recoveries = self._recoveries.get(self._router.home, 0)
        if recoveries == self._seen:
            return False
        self._seen = recoveries
        return self._router.move_home()
