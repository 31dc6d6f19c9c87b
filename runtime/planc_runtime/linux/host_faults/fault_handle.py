"""Handle that heals an injected clock, disk or resource fault and reports its evidence."""

from collections.abc import Awaitable, Callable
from typing import Any

from planc_runtime.interfaces.fault_evidence import Evidence

Undo = Callable[[], Awaitable[Evidence]]


class HostFaultHandle:
    """A handle whose `heal` is idempotent and always returns the same evidence."""

    def __init__(self, evidence: Evidence, undo: Undo) -> None:
        self.evidence = evidence
        self._undo = undo
        self._healed: Evidence | None = None

    async def heal(self) -> Evidence:
        if self._healed is None:
            self._healed = await self._undo()
        return self._healed


def inactive_handle(evidence: Evidence) -> HostFaultHandle:
    """Return a handle for a fault that was not injected. Healing it repeats the reason."""

    async def undo() -> Evidence:
        return evidence

    return HostFaultHandle(evidence, undo)


async def inject(
    rules: list[Any],
    rule: object,
    begin: Callable[[], Awaitable[Evidence]],
    end: Undo | None = None,
) -> HostFaultHandle:
    """Add a rule to the active ones, apply them, and return a handle that removes the rule.

    `begin` and `end` each send the rules that are active at that time to the injector. `end`
    defaults to `begin`.
    """
    rules.append(rule)

    async def undo() -> Evidence:
        del rules[[each is rule for each in rules].index(True)]
        return await (end or begin)()

    try:
        return HostFaultHandle(await begin(), undo)
    except BaseException:
        await undo()
        raise
