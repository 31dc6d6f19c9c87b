"""The rule by which a call that a wait repeats moves on to another node.

A follower may refuse every write, which says nothing about its cluster. An answer about the data
is different: if the wait asked until some replica agreed, it would hide the one that is wrong.
"""

from dataclasses import dataclass

from planc_runtime.clients.routing.router import MISDIRECTED
from planc_runtime.engine.clients.sent_operations import is_read
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.reply_class import BUSY_STATUSES, UNANSWERED, ReplyClass
from planc_runtime.plan.declarations.entities import Client
from planc_runtime.plan.expressions.call_conditions import CallCondition
from planc_vocabulary.operation_verbs import PUBLISHING_VERBS, VERBS

_NOT_SERVING = MISDIRECTED | {*BUSY_STATUSES}
_ERRORS = frozenset({ReplyClass.ERROR, ReplyClass.DENIED, ReplyClass.SHED, ReplyClass.REDIRECTED})
_UNCONDITIONAL_VERBS = PUBLISHING_VERBS - {"cas"}


@dataclass(slots=True)
class WaitFailover:
    """The state of one wait."""

    condition: CallCondition
    _was_answered: bool = False

    def should_move(self, client: Client, operation: str, reply: Reply) -> bool:
        """Note a reply, and return whether the next attempt belongs on another node."""
        # The other routes move with every request, and all routes leave a silent node.
        if client.route not in ("sticky", "leader") or reply.reply_class in UNANSWERED:
            return False
        if not self._is_refusal(client, operation, reply):
            self._was_answered = True
        return not self._was_answered

    def _is_refusal(self, client: Client, operation: str, reply: Reply) -> bool:
        if reply.succeeded or self.condition.wanted not in ("ok", "has"):
            return False
        if reply.fields.get("status") in _NOT_SERVING:
            return True
        # Any other error may be how a replica reports lost or damaged data.
        if self.condition.wanted == "has" or _may_read(client, operation):
            return False
        if reply.reply_class is ReplyClass.REJECTED:
            return client.operations[operation].meaning.verb in _UNCONDITIONAL_VERBS
        return reply.reply_class in _ERRORS


def _may_read(client: Client, name: str) -> bool:
    operation = client.operations[name]
    is_query = operation.meaning.verb not in VERBS and operation.returns is not None
    return is_query or is_read(client, name)
