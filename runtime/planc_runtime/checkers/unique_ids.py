"""Checker for `unique-ids`: no ID is issued twice."""

from collections.abc import Hashable, Mapping
from typing import Any

from planc_runtime.checkers.budget import Budget
from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.operation_formatting import value_text
from planc_runtime.checkers.verdicts import inconclusive, passed, violated
from planc_runtime.history import History, Operation, Outcome, Verdict
from planc_vocabulary.operation_verbs import names_of
from planc_vocabulary.phrases import plural
from planc_vocabulary.result_kinds import DUPLICATED

_READS = names_of("read") | {"final_read"}
_NO_IDS = names_of("write", "delete", "remove", "contains", "release") | {"cas", "renew"}
"""Operations that return a status and not an ID."""


def unique_ids(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that no two operations return the same value.

    The option `of` names the operation that generates IDs. By default, every ok operation counts
    that returns a value other than a Boolean and is neither a read nor a write.
    """
    wanted = "unique-ids"
    issued: dict[Hashable, Operation] = {}
    for operation in history:
        if operation.outcome is not Outcome.OK or not _is_id(operation, options.get("of")):
            continue
        first_use = issued.setdefault(canonical(operation.value), operation)
        if first_use is not operation:
            measured = f"{value_text(operation.value)} was issued twice"
            return violated(
                wanted, measured, [first_use, operation], mark="again", symptom=DUPLICATED
            )
    if len(issued) < 2:
        few = "only one id was" if issued else "no id was"
        return inconclusive(wanted, f"{few} issued, so there is nothing to compare")
    return passed(wanted, f"all {plural(len(issued), 'id')} are unique", ids=len(issued))


def _is_id(operation: Operation, of: Any) -> bool:
    if operation.value is None or operation.f in _READS:
        return False
    if of is not None:
        return bool(operation.called == of)
    return operation.f not in _NO_IDS and not isinstance(operation.value, bool)
