"""Transport that forwards the operations of a Python client to a Python process."""

import itertools
from collections.abc import Awaitable, Callable, Sequence
from typing import Any

from planc_runtime.clients.spec import ClientSpec, Endpoint, OperationSpec, Scope
from planc_runtime.engine.usercode.python_process_client import PythonProcessClient
from planc_runtime.interfaces.backend import HOST
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass

_numbers = itertools.count(1)
_OUTCOMES = {outcome.value: outcome for outcome in Outcome}


class RemoteTransport:
    """A `Transport` whose client objects live in a Python process, where `clients.python` applies
    its rules.
    """

    def __init__(
        self,
        spec: ClientSpec,
        reference: str,
        folders: Sequence[str],
        python: Callable[[], Awaitable[PythonProcessClient]],
    ) -> None:
        self._spec = spec
        self._reference = reference
        self._folders = folders
        self._get_python = python
        self._python: PythonProcessClient | None = None
        self._number = next(_numbers)
        self.sent = False

    async def ask(self, endpoint: Endpoint, operation: OperationSpec, scope: Scope) -> Reply:
        self.sent = False
        python = self._python or await self._register()
        self.sent = True
        arguments = [scope[name] for name in operation.parameters]
        outcome, value, error, error_class = await python.ask(
            "ask",
            self._number,
            _endpoint_fields(endpoint),
            operation.name,
            arguments,
            doing=f"{self._spec.name}.{operation.name}",
        )
        return Reply(
            _OUTCOMES[outcome], value, error, error_class=error_class and ReplyClass(error_class)
        )

    async def prepare(self, endpoint: Endpoint) -> None:
        """Create the client object for a node ahead of its first operation."""
        python = self._python or await self._register()
        await python.ask("prepare", self._number, _endpoint_fields(endpoint), doing=self._spec.name)

    async def drop(self, endpoint: Endpoint) -> None:
        if self._python is not None:
            await self._python.ask("drop", self._number, _endpoint_fields(endpoint))

    async def close(self) -> None:
        python, self._python = self._python, None
        if python is not None and python.lost is None:
            await python.ask("close", self._number, doing=f"the close of {self._spec.name}")

    async def _register(self) -> PythonProcessClient:
        """Register this client with the Python process, on the host of the current context."""
        python = await self._get_python()
        signatures = {
            name: operation_spec.parameters
            for name, operation_spec in self._spec.operations.items()
            if operation_spec.flow is None
        }
        where = (HOST.get(), self._reference, self._folders)
        await python.ask("client", self._number, self._spec.name, *where, signatures)
        self._python = python
        return python


def _endpoint_fields(endpoint: Endpoint) -> tuple[Any, ...]:
    address6 = endpoint.address6 if isinstance(endpoint.address6, str) else None
    place = endpoint.node, endpoint.address, endpoint.port, address6
    settings = endpoint.env, endpoint.params, endpoint.command, endpoint.logins
    return *place, None, endpoint.data, endpoint.tls, *settings
