"""The tokens in the operations of a run, which only their names or their later use may reveal."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from planc_host.secret_variables import is_token
from planc_runtime.clients.issued_tokens import is_secret_name, tokens_in
from planc_runtime.engine.clients.factory import ClientFactory
from planc_runtime.history.operation import Operation
from planc_runtime.plan.entities import Client


def recorded_tokens(
    operations: Iterable[tuple[Client, Operation]], clients: ClientFactory
) -> Iterator[str]:
    """Yield the tokens in results, and the arguments that are sent under a secret's name."""
    is_credential: dict[tuple[Client, str, int], bool] = {}
    for client, operation in operations:
        name, value = operation.f, operation.value
        if isinstance(value, str | list | tuple | dict):
            is_named = isinstance(value, str) and is_secret_name(name)
            yield from tokens_in(value, is_named=is_named, is_stored=True)
        for position, argument in enumerate(operation.args):
            if isinstance(argument, str) and is_token(argument):
                # Building each request again would be slow, and each puts it in the same place.
                if (place := (client, name, position)) not in is_credential:
                    is_credential[place] = _is_credential(client, operation, position, clients)
                if is_credential[place]:
                    yield argument
            elif isinstance(argument, dict):
                yield from tokens_in(argument, is_stored=True)


def _is_credential(
    client: Client, operation: Operation, position: int, clients: ClientFactory
) -> bool:
    declared = client.operations.get(operation.f)
    if declared and any(map(is_secret_name, declared.parameters[position : position + 1])):
        return True
    # A value that is known as a secret already would be masked in any place.
    arguments = [*operation.args]
    arguments[position] = placeholder = f"argument-{position}-of-{client.name}-{operation.f}"
    return placeholder in clients.credentials(client, operation.f, [arguments])
