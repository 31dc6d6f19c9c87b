"""What a reply says about a service: it was served, as the measures define that, or why not."""

from enum import Enum, auto

from planc_runtime.engine.clients.sent_operations import is_read, only_reads
from planc_runtime.history.http_not_found import CREATING_VERBS
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import REFUSED_BY_ALL
from planc_runtime.interfaces.reply_class import SERVED, UNANSWERED, ReplyClass
from planc_runtime.plan.declarations.entities import Client
from planc_vocabulary.operation_verbs import VERBS

_SILENT = (UNANSWERED - {ReplyClass.CONNECTION_LOST}) | {ReplyClass.VOID}
"""A void read got an answer, but not one that says anything about the service."""
_UNCONDITIONAL = frozenset({"write", "add", "append", "increment", "txn"})
"""The changes that a healthy store makes in any state, unlike those of a lock or a full queue."""
_MAY_BLOCK = frozenset({"acquire", "dequeue", "pop", "watch"})
_DENY_ON_ERROR = frozenset({"sql", "redis"})
"""The protocols whose replies do not tell a broken server from an invalid request."""


class Answer(Enum):
    SERVED = auto()
    """The request succeeded, or the application declined it, as with a conflict."""
    ERROR = auto()
    SILENCE = auto()
    """Nothing answered in time. Slowness alone can cause this."""


def answer_of(client: Client, operation: str, found: ReplyClass) -> Answer:
    """Return what a reply says about the health of a service."""
    if found in SERVED or (found is ReplyClass.NOT_FOUND and _may_find_nothing(client, operation)):
        return Answer.SERVED
    return Answer.SILENCE if found in _SILENT else Answer.ERROR


def answer_to(client: Client, request: Operation) -> Answer:
    """Return what a recorded request says. planc's own retry does not undo a refusal by all."""
    answer = answer_of(client, request.f, request.reply_class)
    return Answer.SILENCE if answer is Answer.SERVED and REFUSED_BY_ALL in request.extra else answer


def _may_find_nothing(client: Client, operation: str) -> bool:
    """Return whether "not found" can mean that the key of an operation is absent."""
    if (declared := client.operations.get(operation)) is None:
        return True
    is_creating = declared.meaning.verb in CREATING_VERBS
    return not (is_creating or is_groundless_refusal(client, operation, ReplyClass.NOT_FOUND))


def is_groundless_refusal(client: Client, operation: str, found: ReplyClass) -> bool:
    """Return whether no state of a healthy application explains a refusal.

    A refusal that has a ground, such as 400 for an order, is not served either. It shows only that
    the plan's request has reached the application.
    """
    if operation not in client.operations:
        return False
    if found is ReplyClass.DENIED:
        is_valid_always = is_read_only(client, operation) or _always_applies(client, operation)
        return client.over in _DENY_ON_ERROR or is_valid_always
    if found is not ReplyClass.NOT_FOUND:
        return False
    declared = client.operations[operation]
    is_page = not (declared.parameters or declared.meaning.verb in VERBS)
    return _always_applies(client, operation) or (is_page and is_read_only(client, operation))


def is_read_only(client: Client, operation: str) -> bool:
    """Return whether an operation is a read, or a flow of reads."""
    is_flow = len(client.operations_within(operation)) > 1
    return only_reads(client, operation) if is_flow else is_read(client, operation)


def _always_applies(client: Client, operation: str) -> bool:
    meaning = client.operations[operation].meaning
    return meaning.verb in _UNCONDITIONAL and "token" not in meaning.roles


def depends_on_state(client: Client, operation: str) -> bool:
    """Return whether an operation's verb says that a healthy service may not carry it out."""
    is_known = client.operations[operation].meaning.verb in VERBS
    return is_known and not (is_read(client, operation) or _always_applies(client, operation))


def may_block(client: Client, operation: str) -> bool:
    """Return whether an operation times out on a healthy service, as on an empty queue."""
    return client.operations[operation].meaning.verb in _MAY_BLOCK
