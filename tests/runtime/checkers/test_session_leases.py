"""How long a lock that belongs to a session is certainly held."""

from dataclasses import replace
from math import inf

import pytest

from planc_runtime.checkers.session_leases import session_lifetimes
from planc_runtime.history import Operation
from support.histories import failed, history, op


def grant(at: float, node: str = "n1") -> Operation:
    return replace(op(0, "acquire", f"lock at {at}", "c0", at=(at, at + 0.5)), node=node)


def refusal(at: float) -> Operation:
    refused = failed(0, "acquire", "other", "c0", at=(at, at + 0.5), error="409")
    return replace(refused, node="n1")


@pytest.mark.parametrize(
    ("later", "first_fault", "ends_with_client", "expected"),
    [
        pytest.param([refusal(60)], inf, False, 65, id="heartbeats arrive without a fault"),
        pytest.param([refusal(60)], 20, False, 25, id="a fault may stop them"),
        pytest.param([refusal(24), refusal(60)], 20, False, 25, id="a refusal is no sign of life"),
        pytest.param([grant(24), grant(28)], 20, False, 33, id="each grant extends the session"),
        pytest.param([grant(24), grant(30)], 20, False, 29, id="a late grant may be in a new one"),
        pytest.param([grant(24, "n2")], 20, False, 25, id="each node has its own session"),
        pytest.param([refusal(22)], 20, True, 22, id="a client may end its session"),
    ],
)
def test_the_lifetime_of_the_first_lock(
    later: list[Operation], first_fault: float, ends_with_client: bool, expected: float
) -> None:
    operations = history(grant(0), *later).operations
    lifetimes = session_lifetimes(operations, 10, first_fault, ends_with_client=ends_with_client)
    assert lifetimes[0] == expected
