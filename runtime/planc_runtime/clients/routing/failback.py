"""The return of a sticky client to its first node, which it has left because of a fault.

Without it, a node that is broken after its restart would never be asked again, and the clients
would gather on the node that the faults have disturbed least.
"""

from collections.abc import Mapping

from planc_runtime.clients.routing.router import RoutedConnection


class Failback:
    """Implements `FailsBack`."""

    def __init__(self, recoveries: Mapping[str, int], retries: Mapping[str, int]) -> None:
        """The engine updates both counters. See `Recoveries`."""
        self._recoveries, self._retries = recoveries, retries
        self._seen_recoveries = self._seen_retries = 0
        self._router: RoutedConnection

    def attach(self, router: RoutedConnection) -> None:
        self._router = router

    def fail_back(self) -> bool:
        router = self._router
        home = router.home
        recoveries, retries = self._recoveries.get(home, 0), self._retries.get(home, 0)
        is_due = recoveries != self._seen_recoveries or (
            retries != self._seen_retries and router.was_driven_away
        )
        self._seen_recoveries, self._seen_retries = recoveries, retries
        return is_due and router.move_home()
