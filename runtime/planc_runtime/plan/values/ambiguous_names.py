"""The names that nodes of several clusters have, which a description prefixes with the cluster."""

from collections.abc import Callable, Set
from contextvars import ContextVar

AMBIGUOUS_NAMES: ContextVar[Set[str]] = ContextVar("planc_ambiguous_names", default=frozenset())
"""Those of the running scenario."""
IS_KEY = ContextVar("planc_is_key", default=False)
"""True inside `stable_text`, whose descriptions have no parentheses around operands either."""


def stable_text(describe: Callable[[], str]) -> str:
    """Return a description without those prefixes, as the key of a random stream or a baseline.

    A cluster that is added to a plan then changes neither.
    """
    token, key_token = AMBIGUOUS_NAMES.set(frozenset()), IS_KEY.set(True)
    try:
        return describe()
    finally:
        AMBIGUOUS_NAMES.reset(token)
        IS_KEY.reset(key_token)
