"""The tokens in the operations of a run, which only their names or their later use may reveal."""

import re
from collections.abc import Iterable, Iterator

from planc_runtime.clients.issued_tokens import Place, place_of, place_of_result, tokens_in
from planc_runtime.engine.clients.factory import ClientFactory
from planc_runtime.history.operation import Operation
from planc_runtime.history.padding_compression import without_padding
from planc_runtime.plan.declarations.entities import Client

_MADE_UP = re.compile(r"(\w+-)*\d{1,7}x*")
"""The keys and the values with which a load fills the parameters of its operations."""
_LONGEST = 1 << 16


def recorded_tokens(
    operations: Iterable[tuple[Client, Operation]], clients: ClientFactory
) -> Iterator[str]:
    """Yield the tokens in results, and the arguments that are sent under a secret's name."""
    places: dict[tuple[Client, str, int], Place] = {}
    for client, operation in operations:
        name, value = operation.f, operation.value
        if isinstance(value, str | int | list | tuple | dict):
            yield from tokens_in(value, place_of_result(name, value), is_stored=True)
        for position, argument in enumerate(operation.args):
            if isinstance(argument, dict):
                yield from tokens_in(argument, is_stored=True)
            elif isinstance(argument, str | int):
                # Building each request again would be slow, and each puts it in the same place.
                if (parameter := (client, name, position)) not in places:
                    places[parameter] = _place(client, operation, position, clients)
                if places[parameter] > Place.ORDINARY and not _is_made_up(argument, operation):
                    yield from tokens_in(argument, places[parameter])


def _is_made_up(argument: object, operation: Operation) -> bool:
    return bool(operation.workload and _MADE_UP.fullmatch(str(argument)))


def _place(client: Client, operation: Operation, position: int, clients: ClientFactory) -> Place:
    declared = client.operations.get(operation.f)
    names = declared.parameters[position : position + 1] if declared else ()
    if (place := max(map(place_of, names), default=Place.ORDINARY)) is Place.CREDENTIAL:
        return place
    # A value that is known as a secret already would be masked in any place.
    arguments = [_shortened(each) for each in operation.args]
    arguments[position] = placeholder = f"argument-{position}-of-{client.name}-{operation.f}"
    is_sent = placeholder in clients.credentials(client, operation.f, [arguments])
    return Place.CREDENTIAL if is_sent else place


def _shortened(argument: object) -> object:
    """Padding names no secret, and a search for names in 64 MiB of it would take a minute."""
    if isinstance(argument, str) and len(argument) > _LONGEST and without_padding(argument):
        return argument[:_LONGEST]
    return argument
