"""Integer opcodes of register operations and a filter for failed operations, shared by the fast
paths of the linearizability checker.
"""

from collections.abc import Container, Sequence

from planc_runtime.checkers.linearizable.models import Register
from planc_runtime.history import Operation, Outcome

READ, WRITE, CAS, DELETE, REFUSED = range(5)
"""REFUSED is a cas that reported a mismatch."""
CODES = {
    f: {"read": READ, "write": WRITE, "cas": CAS, "delete": DELETE}[verb.f]
    for f, verb in Register.verbs.items()
}
"""The opcode of each register operation name."""
ARGUMENTS = (1, 2, 3, 1)
"""The number of arguments of each opcode, including the key."""


class NotApplicable(Exception):
    """The fast path does not support this history's operations or event times."""


def attempted(operations: Sequence[Operation], known: Container[str]) -> list[Operation]:
    """Return the operations that did not fail.

    Raises NotApplicable if a failed operation has an unknown name, because failed operations also
    determine the kind of object.
    """
    failed = Outcome.FAIL
    if any(o.f not in known for o in operations if o.outcome is failed):
        raise NotApplicable
    return [o for o in operations if o.outcome is not failed]
