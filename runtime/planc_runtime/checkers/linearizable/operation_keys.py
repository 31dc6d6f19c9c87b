"""Model-independent extraction of the key that an operation acts on."""

from collections.abc import Hashable

from planc_runtime.history import Operation
from planc_vocabulary.operation_verbs import VERBS, canonical_verb

_VALUE_ROLES = frozenset({"value", "old", "new"})
_VALUES = {
    verb.name: sum(role in _VALUE_ROLES for role in verb.roles)
    for verb in VERBS.values()
    if "key" in verb.roles and "target" not in verb.roles
}
"""The number of value arguments of each single-key operation. An optional key precedes them."""


def key_of(operation: Operation) -> Hashable:
    """Return the key as a string, or None if the operation has no key, several, or an unknown
    one.
    """
    means = operation.means
    if means is not None:
        several = means.key is None or "target" in means.roles
        return None if several else repr(operation.args[means.key or 0])
    values = _VALUES.get(canonical_verb(operation.f))
    if operation.f == "final_read":
        values = 0
    named = values is not None and len(operation.args) > values
    return repr(operation.args[0]) if named else None
