"""Robustness of all checkers, which must return a verdict for any history."""

import json
import os
import subprocess
import sys

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.checkers.account.builder import with_account
from planc_runtime.history import History, Operation, Outcome, Result
from support import malformed_histories
from support.histories import failed, history, op, unknown

WORDS = (
    "read", "get", "final_read", "write", "cas", "delete", "add", "remove", "contains", "append",
    "increment", "decrement", "enqueue", "dequeue", "push", "pop", "acquire", "release", "renew",
    "txn", "watch", "generate", "transfer", "unheard_of",
)  # fmt: skip
PLAIN = st.one_of(
    st.none(), st.booleans(), st.integers(0, 3), st.floats(0, 3), st.sampled_from(["x", "y", "7"])
)
STEPS = st.lists(st.tuples(st.sampled_from(["r", "w", "append"]), PLAIN, PLAIN), max_size=3)
ANY = st.one_of(
    PLAIN,
    STEPS,
    st.lists(PLAIN, max_size=3),
    st.dictionaries(st.sampled_from(["key", "value", "revision", "token"]), PLAIN, max_size=3),
)


@st.composite
def operations(draw: st.DrawFn) -> History:
    made = []
    for _ in range(draw(st.integers(0, 6))):
        begin, lasts = draw(st.floats(0, 10)), draw(st.floats(0, 3))
        made.append(
            op(
                draw(st.integers(0, 3)),
                draw(st.sampled_from(WORDS)),
                *draw(st.lists(ANY, max_size=3)),
                at=(begin, draw(st.sampled_from([None, begin + lasts]))),
                value=draw(ANY),
                outcome=draw(st.sampled_from(Outcome)),
                node=draw(st.sampled_from([None, "n1", "n2"])),
            )
        )
    return history(*made)


@pytest.mark.parametrize("name", HISTORY_CHECKS)
@settings(max_examples=60, deadline=None, suppress_health_check=[HealthCheck.too_slow])
@given(made=operations())
def test_every_checker_returns_a_verdict_and_evidence_for_a_failure(
    name: str, made: History
) -> None:
    _check_answer(name, made)


@settings(max_examples=40, deadline=None)
@given(seed=st.integers(0, 2**32))
def test_every_checker_tolerates_malformed_operations(seed: int) -> None:
    made = malformed_histories.scribbled_history(seed)
    for name in HISTORY_CHECKS:
        _check_answer(name, made)


def _check_answer(name: str, made: History) -> None:
    verdict = HISTORY_CHECKS[name](made, options={}, budget=Budget(10_000))
    assert verdict.measured
    json.dumps(verdict.data)
    if verdict.result is Result.FAILED:
        assert verdict.evidence
        picture = verdict.data["evidence"]
        known = {o.index for o in made}
        assert {bar["id"] for bar in picture["operations"]} <= known
        assert picture["edges"] or picture["kind"] == "operations"
        assert picture["operations"]
        witness = with_account(name, verdict, made).witness
        assert witness is None or witness.right_at <= witness.wrong_at


@pytest.mark.process
def test_verdicts_are_the_same_in_every_process() -> None:
    """The iteration order of a set of strings differs between processes."""
    text = [
        subprocess.run(
            [sys.executable, malformed_histories.__file__, "0", "40"],
            env={
                **os.environ,
                "PYTHONHASHSEED": hash_seed,
                "PYTHONPATH": os.pathsep.join(sys.path),
            },
            check=True,
            capture_output=True,
        ).stdout
        for hash_seed in ("1", "2")
    ]
    assert text[0] == text[1]
    assert b"failed" in text[0]


@pytest.mark.parametrize("name", ["linearizable", "sequential"])
@pytest.mark.parametrize("f", ["enqueue", "push", "add", "append", "write", "cas"])
def test_a_verb_without_its_value_gets_a_verdict(name: str, f: str) -> None:
    made = history(unknown(0, f, at=0.0))
    assert HISTORY_CHECKS[name](made, options={}, budget=Budget(10_000)).measured


@pytest.mark.parametrize("args", [(), ([],), ({"key": 1},), ("x", "y", "z")])
@pytest.mark.parametrize(
    ("f", "wrong"),
    [
        ("read", (op(1, "read", "x", at=(1, 2), value=7),)),
        ("contains", (op(1, "contains", "x", 1, at=(1, 2), value=True),)),
        ("dequeue", (op(1, "dequeue", "x", at=(1, 2), value=7),)),
        ("pop", (op(1, "pop", "x", at=(1, 2), value=7),)),
    ],
)
def test_an_indeterminate_lookup_may_have_any_arguments(
    f: str, wrong: tuple[Operation, ...], args: tuple[object, ...]
) -> None:
    made = history(*wrong, unknown(0, f, *args, at=0.0))
    verdict = HISTORY_CHECKS["linearizable"](made, options={}, budget=Budget(10_000))
    assert verdict.measured


def test_a_failed_operation_of_another_kind_disables_the_fast_path() -> None:
    made = history(
        op(1, "cas", "x", 1, 2, at=(0, 1), value=True),
        failed(1, "acquire", "lock", at=(2, 3), error="refused"),
    )
    verdict = HISTORY_CHECKS["linearizable"](made, options={}, budget=Budget(10_000))
    assert verdict.result is Result.FAILED


def test_an_add_without_a_value_cannot_be_lost() -> None:
    made = history(
        op(0, "append", at=(0, 1)),
        op(0, "append", "x", 1, at=(2, 3)),
        op(0, "final_read", "x", at=(4, 5), value=[1]),
        op(0, "final_read", at=(6, 7), value=["a"]),
    )
    lost = HISTORY_CHECKS["no-acknowledged-write-lost"]
    verdict = lost(made, options={}, budget=Budget(10_000))
    assert verdict.result is Result.PASSED


def test_a_list_that_is_read_as_a_set_was_read_without_its_order() -> None:
    made = history(
        op(0, "append", "x", 1, at=(0, 9)),
        op(0, "read", "x", at=(2, 3), value=[1]),
        op(0, "final_read", "x", at=(4, 5), value={1, 2}),
    )
    verdict = HISTORY_CHECKS["linearizable"](made, options={}, budget=Budget(10_000))
    assert verdict.result is Result.FAILED
    assert verdict.measured == "1 was read from x, but not by a later read"


def test_the_fast_path_validates_operations_that_it_skips() -> None:
    """An indeterminate read constrains nothing, but one with three arguments is not a keyed
    read.
    """
    check = HISTORY_CHECKS["linearizable"]
    seen = op(0, "write", "x", 1, at=(0, 1)), op(0, "read", "x", at=(2, 3), value=1)
    for strange in (unknown(1, "read", "x", 1, 2, at=4), unknown(1, "read", "x", 1, at=4)):
        verdict = check(history(*seen, strange), options={}, budget=Budget(10_000))
        assert verdict.result is Result.INCONCLUSIVE, verdict.measured
    looked = op(0, "add", "s", 1, at=(0, 1)), op(0, "contains", "s", 1, at=(2, 3), value=True)
    strange = unknown(1, "contains", "s", 1, 2, at=4)
    verdict = check(history(*looked, strange), options={}, budget=Budget(10_000))
    assert verdict.result is Result.INCONCLUSIVE, verdict.measured


def test_a_scalar_read_of_a_list_is_a_list_of_one_element() -> None:
    made = history(
        op(0, "txn", [("append", "x", 1)], at=(0, 1), value=[("append", "x", 1)]),
        op(0, "txn", [("r", "x", None)], at=(2, 3), value=[("r", "x", 1)]),
        op(1, "txn", [("r", "x", None)], at=(2, 3), value=[("r", "x", "2")]),
    )
    verdict = HISTORY_CHECKS["read-committed"](made, options={}, budget=Budget(10_000))
    assert verdict.result is Result.FAILED
    assert "element 1 is 2 in one and 1 in the other" in verdict.measured
