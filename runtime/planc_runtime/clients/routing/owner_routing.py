"""Routing of a client with `route leader` that can ask for the owners of a key.

Each shard has a leader of its own, and the leader of another shard need not redirect a request.
"""

from collections.abc import Hashable, Sequence
from functools import cached_property
from typing import Any

from planc_runtime.clients.routing.places import at_place, places_in
from planc_runtime.clients.routing.router import RoutedConnection
from planc_runtime.clients.spec import Endpoint
from planc_runtime.interfaces.client import FastSender, OperationObserver, Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_vocabulary.additions import Added
from planc_vocabulary.operation_verbs import OWNERS


class OwnerRouting(RoutedConnection):
    @cached_property
    def _owners(self) -> dict[Hashable, list[Endpoint]]:
        """It keeps them until a request fails, as after a migration."""
        return {}

    async def invoke(self, operation: str, args: Sequence[Any]) -> Reply:
        meaning = self._spec.operations[operation].means
        key = None if meaning is None or meaning.key is None else args[meaning.key]
        if operation == OWNERS or not isinstance(key, str | int):
            return await super().invoke(operation, args)
        was_known = key in self._owners
        reply = await self._at_owner(key, operation, args)
        if not reply.succeeded:
            earlier = self._owners.pop(key)
            has_no_effect = was_known and reply.outcome is Outcome.FAIL
            if has_no_effect and await self._look_up(key) not in ([], earlier):
                self._spec.added[Added.RESENT] += 1
                return await self._at_owner(key, operation, args)
        return reply

    def sender(self, operation: str, observer: OperationObserver) -> FastSender | None:
        """The fast path chooses its node without the key."""
        return None

    async def _at_owner(self, key: Hashable, operation: str, args: Sequence[Any]) -> Reply:
        owners = self._owners.get(key) or await self._look_up(key)
        if chosen := [each for each in owners if each.leads and each.leads()] or owners:
            self.at = self._endpoints.index(chosen[0])
            self.keep_node()
        return await super().invoke(operation, args)

    async def _look_up(self, key: Hashable) -> list[Endpoint]:
        self._spec.added[Added.OWNER_LOOKUP] += 1
        places = places_in((await super().invoke(OWNERS, (key,))).value)
        found = (at_place(str(e), self._endpoints, _names, lambda e: [e.port]) for e in places)
        self._owners[key] = [each for each in found if each is not None]
        return self._owners[key]


def _names(endpoint: Endpoint) -> list[str]:
    names = [endpoint.node, endpoint.display_name, endpoint.machine, endpoint.address]
    return [*names, endpoint.address6] if isinstance(endpoint.address6, str) else names
