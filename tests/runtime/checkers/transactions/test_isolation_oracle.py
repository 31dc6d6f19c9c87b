"""The isolation checkers, compared with a brute-force oracle at every level."""

import random

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from planc_runtime.checkers.transactions.levels import LEVELS
from support.isolation import IsolationOracle, judged, scribbled_transactions


@pytest.mark.parametrize("lists", [True, False], ids=["lists", "registers"])
@settings(max_examples=150, deadline=None)
@given(seed=st.integers(0, 2**48))
def test_every_level_is_decided_exactly(seed: int, lists: bool) -> None:
    made = scribbled_transactions(random.Random(seed), lists=lists)
    run_check = IsolationOracle(made, lists=lists)
    for level in LEVELS:
        assert judged(run_check, made, level)[1] == ""
