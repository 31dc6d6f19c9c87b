"""Messages that explain why no anomaly could be injected into a history, and how to fix the
workload.
"""

from planc_runtime.history import History, Operation, Outcome
from planc_vocabulary.phrases import plural
lazy from planc_runtime.checkers.error_summary import most_common_error


def reason_of(history: History, no_position: str) -> str:
    """Return why no anomaly fits into a history.

    An operation that never succeeded takes precedence over the property's default reason.
    """
    succeeded = {operation.called for operation in history if operation.outcome is Outcome.OK}
    failed: dict[str, list[Operation]] = {}
    for operation in history:
        if operation.called not in succeeded:
            failed.setdefault(operation.called, []).append(operation)
    if not failed:
        return no_position
    name, operations = max(failed.items(), key=lambda each: len(each[1]))
    has_errors = any(each.error for each in operations)
    common_error = most_common_error(operations)[1] if has_errors else operations[0].outcome.value
    attempts = plural(len(operations), "attempt")
    return (
        f"no `{name}` ever succeeded, in {attempts} ({common_error}). "
        "Make sure that the system accepts it"
    )
