"""A TCP transport whose writes are I/O steps of its node."""

from functools import cached_property, partial

from planc_runtime.backend_support.io_steps.attempt import MAX_CONTENT
from planc_runtime.backend_support.io_steps.conversation import Conversation
from planc_runtime.backends.sim.networking.tcp_transport import StreamTransport
from planc_runtime.backends.sim.processes.current_process import PROCESS


class OpenedTransport(StreamTransport):
    _is_accepted = False

    @cached_property
    def _conversation(self) -> Conversation:
        return Conversation(self.get_extra_info("peername")[0], accepted=self._is_accepted)

    def write(self, data: bytes | bytearray | memoryview) -> None:
        steps, write = self.process.steps, partial(super().write, data)
        is_data = isinstance(data, bytes | bytearray | memoryview) and len(data) > 0
        # A finalizer can write while another process runs, and must not wait in its place.
        is_running = PROCESS.get() is self.process and not self.process.dead
        if steps is None or self._closing or not (is_data and is_running):
            write()
        else:
            steps.make(self._conversation.send(bytes(data)[:MAX_CONTENT]), write)

    def segment_arrived(self, data: bytes) -> None:
        if data and self._conversation.needs_input:
            self._conversation.receive(data)
        super().segment_arrived(data)


class AcceptedTransport(OpenedTransport):
    _is_accepted = True
