"""Mixin of the simulated event loop that implements executors and signal handlers for each process.

Methods that have no simulated equivalent, such as subprocesses, raise an error that suggests an
alternative.
"""

import asyncio
from collections.abc import Callable
from contextvars import copy_context
from typing import TYPE_CHECKING, Any

from planc_host.platform_support import ON_LOCAL
from planc_runtime.backends.sim.halt_errors import ProcessGone
from planc_runtime.backends.sim.processes.current_process import PROCESS
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.unsupported import unsupported_method

if TYPE_CHECKING:

    class _Base(asyncio.BaseEventLoop):
        controller: Process
else:
    _Base = object


class ExecutorMixin(_Base):
    """The executor and signal methods of SimLoop."""

    def run_in_executor(  # type: ignore[override]
        self, executor: Any, func: Callable[..., Any], *args: Any
    ) -> asyncio.Future[Any]:
        """Run a function in a node's simulated thread, or immediately for the scenario and clients.

        An immediate call takes only the virtual time that it spends in `time.sleep`, so planc's own
        work takes none.
        """
        process = PROCESS.get() or self.controller
        if process.is_node:
            return self._in_a_thread(process, executor or process.executor, func, args)
        blocked, busy, start = process.blocked, process.busy_until, process.now()
        future = self.create_future()
        deliver: Callable[[Any], None]
        try:
            result, deliver = func(*args), future.set_result
        except KeyboardInterrupt, SystemExit:
            raise
        except Exception as error:
            result, deliver = error, future.set_exception
        spent = process.now() - start
        process.blocked, process.busy_until = blocked, busy

        def finish() -> None:
            if not future.done():
                deliver(result)

        self.call_later(spent, finish)
        return future

    def _in_a_thread(
        self, process: Process, executor: Any, func: Callable[..., Any], args: tuple[Any, ...]
    ) -> asyncio.Future[Any]:
        if executor is not None:
            return asyncio.wrap_future(executor.submit(func, *args), loop=self)
        future = self.create_future()

        def job() -> None:
            deliver: Callable[[Any], None]
            try:
                result, deliver = func(*args), future.set_result
            except ProcessGone:
                raise
            except BaseException as error:
                result, deliver = error, future.set_exception
            process.check_native_error()

            def finish() -> None:
                if not future.done():
                    deliver(result)

            self.call_later(process.threads.soon() - process.now(), finish)

        process.threads.submit(job)
        return future

    def set_default_executor(self, executor: Any) -> None:
        """Set the default executor of the calling process."""
        (PROCESS.get() or self.controller).executor = executor

    def add_signal_handler(  # type: ignore[override]
        self, sig: int, callback: Callable[..., object], *args: Any
    ) -> None:
        context = copy_context()
        process = PROCESS.get() or self.controller
        process.signals[int(sig)] = lambda: context.run(callback, *args)

    def remove_signal_handler(self, sig: int) -> bool:
        process = PROCESS.get() or self.controller
        return process.signals.pop(int(sig), None) is not None


_STREAMS = "open it with asyncio.open_connection, start_server or create_datagram_endpoint"
_LOCAL = f"run the plan with {ON_LOCAL}, or give the service a `python` entry that does it inline"
_ABSENT = {
    "start a subprocess": (_LOCAL, ("subprocess_exec", "subprocess_shell")),
    "send a file through asyncio's own sockets": (_STREAMS, ("sock_sendfile",)),
    "connect pipes": (_STREAMS, ("connect_read_pipe", "connect_write_pipe")),
    "use Unix sockets": (_STREAMS, ("create_unix_connection", "create_unix_server")),
}  # fmt: skip
for _what, (_help, _methods) in _ABSENT.items():
    for _method in _methods:
        setattr(ExecutorMixin, _method, unsupported_method(_what, _help))
