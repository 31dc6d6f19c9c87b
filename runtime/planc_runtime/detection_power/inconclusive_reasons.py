"""Messages that explain why no anomaly could be injected into a history, and how to fix the
workload.
"""

from __future__ import annotations

from collections import Counter

from planc_runtime.checkers.operation_formatting import plural
from planc_runtime.history import History, Outcome


def reason_of(history: History, no_position: str) -> str:
    """Return why no anomaly fits into a history.

    An operation that never succeeded takes precedence over the property's default reason.
    """
    done = {operation.called for operation in history if operation.outcome is Outcome.OK}
    ended: dict[str, Counter[str]] = {}
    for operation in history:
        if operation.called not in done:
            error = operation.error or operation.outcome.value
            ended.setdefault(operation.called, Counter())[error] += 1
    if not ended:
        return no_position
    name, errors = max(ended.items(), key=lambda each: each[1].total())
    most, _ = errors.most_common(1)[0]
    attempts = plural(errors.total(), "attempt")
    return (
        f"no `{name}` ever succeeded, in {attempts} ({most}). Make sure that the system accepts it"
    )
