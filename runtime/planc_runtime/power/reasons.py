"""The explanation, with a remedy, for a history into which no anomaly could be injected."""

from __future__ import annotations

from collections import Counter

from planc_runtime.checkers.words import plural
from planc_runtime.history import History, Outcome


def reason_of(history: History, nowhere: str) -> str:
    """Return why no anomaly fits into a history.

    An operation that never succeeded takes precedence over the property's default reason.
    """
    done = {operation.called for operation in history if operation.outcome is Outcome.OK}
    ended: dict[str, Counter[str]] = {}
    for operation in history:
        if operation.called not in done:
            said = operation.error or operation.outcome.value
            ended.setdefault(operation.called, Counter())[said] += 1
    if not ended:
        return nowhere
    name, errors = max(ended.items(), key=lambda each: each[1].total())
    most, _ = errors.most_common(1)[0]
    attempts = plural(errors.total(), "attempt")
    return (
        f"no `{name}` ever succeeded, in {attempts} ({most}). Make sure that the system accepts it"
    )
