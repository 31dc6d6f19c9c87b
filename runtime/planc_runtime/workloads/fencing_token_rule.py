"""Workload rule that fills the `token` of guarded writes with fencing tokens from `acquire`.

A client keeps its tokens after it has lost the lock, as a paused process does. The workload
therefore sends stale tokens, which is the only way to test whether the guarded resource rejects
them.
"""

from collections import deque
from collections.abc import Hashable
from itertools import count
from typing import Any

from planc_runtime.checkers.fencing import GUARDED, token_in
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.workloads.operation_rules import (
    GeneratedOperation,
    Rule,
    Substitute,
    key_of,
    with_key,
)
from planc_runtime.workloads.spec import Grants, LoadSpec

_OLD = 4
"""Every fourth write carries the token before the client's latest one."""
_NO_TOKEN = 0
"""Older than any grant. A fabricated token that is too high would fence off the real holders."""


class FencingTokens(Rule):
    """A workload that does not acquire locks borrows the tokens of those that do."""

    def __init__(self, spec: LoadSpec, grants: Grants, substitute: Substitute) -> None:
        self._grants, self._substitute = grants, substitute
        verbs = {spec.operations[name].meaning.verb for name in spec.mix if spec.mix[name]}
        self._acquires = "acquire" in verbs
        self._own: dict[int, Grants] = {}
        self._writes = count(1)
        self._has_tokens = True

    def adjust(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        meaning, key = op[0].meaning, key_of(op)
        if meaning.verb not in GUARDED or "token" not in meaning.roles or not self._has_tokens:
            return op
        known = self._own.get(process, {}) if self._acquires else self._grants
        if not known and self._acquires:
            acquire = self._substitute("acquire", key, process)
            if acquire is not op:
                return acquire
        lock = key if key in known else next(reversed(known), None)
        if lock is not None and key is not None:
            op = with_key(op, lock)
        tokens = known.get(lock) or (_NO_TOKEN,)
        token = tokens[-1 if next(self._writes) % _OLD else 0]
        pairs = zip(meaning.roles, op[1], strict=True)
        return op[0], tuple(token if role == "token" else arg for role, arg in pairs)

    def ended(self, op: GeneratedOperation, process: int, reply: Reply) -> None:
        if op[0].meaning.verb != "acquire" or reply.outcome is not Outcome.OK:
            return
        if (token := token_in(reply.value)) is not None:
            self._has_tokens = True
            for known in (self._grants, self._own.setdefault(process, {})):
                _remember(known, key_of(op), token)
        elif reply.value is not False and not self._grants:
            # The lock has no tokens, so a parameter of that name is something else.
            self._has_tokens = False

    def replaced(self, process: int, successor: int) -> None:
        if process in self._own:
            self._own[successor] = self._own.pop(process)


def _remember(known: Grants, lock: Hashable, token: Any) -> None:
    """Keep the two latest tokens of a lock, and make it the last entry."""
    tokens = known.pop(lock, None) or deque(maxlen=2)
    tokens.append(token)
    known[lock] = tokens
