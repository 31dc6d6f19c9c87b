"""Seccomp handler of the syncs of a command that runs on a node, such as `sync -f`.

The command is not part of the node, and its writes are not journaled. Its syncs still make the
node's writes durable. It waits until a sync is recorded, so that no later write counts as synced.
"""

from collections.abc import Callable
from functools import partial

from planc_runtime.linux.syscalls import syscall_sets
from planc_runtime.linux.syscalls.caller_state import Caller
from planc_runtime.linux.syscalls.container_paths import ContainerPaths
from planc_runtime.linux.syscalls.seccomp import Call
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker
from planc_runtime.linux.syscalls.syscall_sets import COMMAND_SYNCS

RecordSync = Callable[[str | None, Callable[[], object]], None]
"""Records the sync of a path, or of everything for None, and then calls its second argument."""


def report_syncs(
    broker: SyscallBroker, record: RecordSync, container: ContainerPaths | None = None
) -> None:
    """Pass every sync that arrives at a broker to `record`."""
    names = syscall_sets.numbers(COMMAND_SYNCS)

    def on_sync(call: Call) -> None:
        is_whole = names[call.number] in ("sync", "syncfs")
        path = None if is_whole else Caller(call.thread, container).target(call.arguments[0])
        record(path, partial(broker.respond, call))

    broker.handle(COMMAND_SYNCS, on_sync)
