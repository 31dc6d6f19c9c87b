"""Extension of an active link fault to client hosts that appear after its injection.

A fault of a node's links also affects the clients of a load that starts later.
"""

import asyncio
from collections.abc import Awaitable, Callable, Collection
from dataclasses import dataclass, field, replace

from planc_runtime.interfaces.backend import FaultHandle
from planc_runtime.interfaces.fault_evidence import Evidence, InjectionStatus, combine_evidence
from planc_runtime.interfaces.fault_rules import LinkSet, Pairs
lazy from planc_runtime.interfaces.timed_fault_handle import TimedFaultHandle

LinksTo = Callable[[Collection[str]], Pairs]
"""A function that returns the links of a fault that end at some client hosts."""
ApplyRule = Callable[[Pairs], Awaitable[FaultHandle]]


@dataclass(frozen=True, slots=True)
class Cut:
    """The links on which a fault lets nothing through."""

    links: LinkSet = field(default_factory=LinkSet)
    hidden: frozenset[str] = frozenset()
    """The hosts that it also separates from the clients."""
    port: str | None = None

    def from_clients(self, port: str | None) -> frozenset[str]:
        """Return the hosts that the clients of a port cannot reach."""
        return self.hidden if self.port in (None, port) else frozenset()


class ExtendableHandle:
    """A single handle for a link fault and all of its later extensions."""

    def __init__(
        self,
        first: FaultHandle,
        known: Collection[str],
        links: LinksTo,
        apply: ApplyRule,
        *,
        linkless: bool = False,
        on_healed: Callable[[], None] = lambda: None,
        cut: Cut | None = None,
    ) -> None:
        """Wrap the first handle. `linkless` means that it covers no link, as on a single node."""
        self._handles = [first]
        self.cut = cut or Cut()
        self._linkless = linkless
        self._known = set(known)
        self._links = links
        self._apply = apply
        self._healed = False
        self._on_healed = on_healed

    @property
    def evidence(self) -> Evidence:
        """The evidence of the injection and of all extensions."""
        first, *later = [handle.evidence for handle in self._handles]
        if not later:
            return first
        missed = [
            evidence.hold for evidence in later if evidence.hold is not InjectionStatus.INSTALLED
        ]
        proof = "; later: ".join(evidence.proof for evidence in (first, *later))
        return replace(first, hold=missed[-1] if missed else first.hold, proof=proof)

    @property
    def since(self) -> float | None:
        first = self._handles[0]
        return first.since if isinstance(first, TimedFaultHandle) else None

    @property
    def until(self) -> float | None:
        ends = [each.until for each in self._handles if isinstance(each, TimedFaultHandle)]
        return max((end for end in ends if end is not None), default=None)

    async def proven(self) -> Evidence:
        for handle in self._handles:
            if isinstance(handle, TimedFaultHandle):
                await handle.proven()
        return self.evidence

    def misses(self, hosts: Collection[str]) -> bool:
        """Return whether the fault should affect links to some of these hosts and does not yet."""
        return bool(self._links_to_new(hosts))

    async def extend(self, hosts: Collection[str]) -> Evidence | None:
        """Extend the fault to the links of new hosts. Return None if there are none."""
        pairs = self._links_to_new(hosts)
        self._known.update(hosts)
        if not pairs:
            return None
        handle = await self._apply(pairs)
        if self._linkless:
            # The first links that exist verify the fault, so the empty handle is dropped.
            empty, self._handles, self._linkless = self._handles[0], [handle], False
            await empty.heal()
        else:
            self._handles.append(handle)
        if self._healed:
            # The fault was healed while this extension was being applied.
            await handle.heal()
        return handle.evidence

    def _links_to_new(self, hosts: Collection[str]) -> Pairs:
        new = [host for host in hosts if host not in self._known]
        return self._links(new) if new and not self._healed else frozenset()

    async def heal(self) -> Evidence:
        self._healed = True
        try:
            if len(self._handles) == 1:
                return await self._handles[0].heal()
            return combine_evidence(await asyncio.gather(*(e.heal() for e in self._handles)))
        finally:
            self._on_healed()
