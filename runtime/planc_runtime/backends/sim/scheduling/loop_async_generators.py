"""Mixin of the simulated event loop that tracks async generators and finalizes abandoned ones."""

import asyncio
import weakref
from typing import TYPE_CHECKING, Any

from planc_runtime.backends.sim.processes.current_process import PROCESS
from planc_runtime.backends.sim.processes.process import Process

if TYPE_CHECKING:

    class _Base(asyncio.BaseEventLoop):
        controller: Process
else:
    _Base = object

_PURGE_THRESHOLD = 256


class AsyncGeneratorMixin(_Base):
    """The async generator hooks of SimLoop."""

    def __init__(self) -> None:
        super().__init__()
        self._generators: dict[int, tuple[weakref.ref[Any], Process]] = {}
        self._purge_at = _PURGE_THRESHOLD

    def _asyncgen_firstiter_hook(self, agen: Any) -> None:
        self._generators[id(agen)] = (weakref.ref(agen), PROCESS.get() or self.controller)
        if len(self._generators) > self._purge_at:
            self._generators = {
                key: entry for key, entry in self._generators.items() if entry[0]() is not None
            }
            self._purge_at = 2 * len(self._generators) + _PURGE_THRESHOLD

    def _asyncgen_finalizer_hook(self, agen: Any) -> None:
        """Close an abandoned generator in its own process, unless that process is dead."""
        _, process = self._generators.pop(id(agen), (None, self.controller))
        if not process.dead and not self.is_closed():
            process.run(self.call_soon, lambda: self.create_task(agen.aclose()))

    def generators_of(self, process: Process) -> list[Any]:
        """Return the unfinished async generators of a process."""
        alive = [(reference(), owner) for reference, owner in self._generators.values()]
        return [agen for agen, owner in alive if agen is not None and owner is process]
