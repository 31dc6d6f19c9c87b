"""The name of a header ignores case in every comparison."""

import pytest

from planc_runtime.interfaces.http_headers import Headers
from planc_runtime.plan.values.comparisons import LENIENT, STRICT

SENT = Headers({"x-api-key": "alice"})


@pytest.mark.parametrize("operators", [STRICT, LENIENT], ids=["claim", "classification"])
@pytest.mark.parametrize(
    ("left", "symbol", "right", "holds"),
    [
        ("X-API-Key", "in", SENT, True),
        ("X-Other", "in", SENT, False),
        (SENT, "==", {"X-API-Key": "alice"}, True),
        ({"X-API-Key": "alice"}, "==", SENT, True),
        (SENT, "!=", {"X-API-Key": "alice"}, False),
        (SENT, "==", {"X-API-Key": "ALICE"}, False),
        (SENT, "==", {"X-API-Key": "bob", "x-api-key": "alice"}, False),
        ({"headers": SENT}, "==", {"headers": {"X-API-Key": "alice"}}, True),
        (SENT, "in", [{"X-API-Key": "alice"}], True),
        ([{"headers": SENT}], "contains", {"headers": {"X-API-Key": "alice"}}, True),
        ({"X-API-Key": "alice", "Host": "a"}, "contains", SENT, True),
    ],
)
def test_a_comparison_ignores_the_case_of_names(operators, left, symbol, right, holds):
    assert operators[symbol](left, right) is holds


def test_python_code_can_get_a_header_in_any_case():
    assert SENT.get("X-API-Key") == SENT["X-API-Key"] == "alice"
