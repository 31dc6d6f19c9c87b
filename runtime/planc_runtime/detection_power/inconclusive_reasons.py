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
    succeeded = {operation.called for operation in history if operation.outcome is Outcome.OK}
    errors_by_name: dict[str, Counter[str]] = {}
    for operation in history:
        if operation.called not in succeeded:
            error = operation.error or operation.outcome.value
            errors_by_name.setdefault(operation.called, Counter())[error] += 1
    if not errors_by_name:
        return no_position
    name, errors = max(errors_by_name.items(), key=lambda each: each[1].total())
    common_error, _ = errors.most_common(1)[0]
    attempts = plural(errors.total(), "attempt")
    return (
        f"no `{name}` ever succeeded, in {attempts} ({common_error}). "
        "Make sure that the system accepts it"
    )
