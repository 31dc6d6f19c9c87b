"""Summary of why a group of operations did not succeed, for the message of a verdict."""

from collections import Counter
from collections.abc import Sequence

from planc_runtime.history import Operation
from planc_runtime.interfaces.reply_class import ReplyClass


def most_common_error(operations: Sequence[Operation]) -> tuple[ReplyClass, str]:
    """Return the most common class of some operations, and its most common error.

    Operations are dropped because the clients wait for others, so the error also names how those
    others ended.
    """
    [(common, _)] = Counter(o.reply_class for o in operations).most_common(1)
    errors = Counter(o.error or "no response" for o in operations if o.reply_class is common)
    [(error, _)] = errors.most_common(1)
    sent = [o for o in operations if o.reply_class is not ReplyClass.DROPPED]
    if common is ReplyClass.DROPPED and sent:
        error += (
            f"; {len(sent):,} others were sent, and most ended with {most_common_error(sent)[1]}"
        )
    return common, error
