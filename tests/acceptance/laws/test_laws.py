"""Each law on a fixed sample of its pairs. `python -m tests.acceptance.laws` tries many more.

If the variable LAWS_PLANC names the planc of another installation, the tests run that one.
"""

import os
from pathlib import Path

import pytest

from support import launch

from .known_violations import KNOWN
from .law import Pair, Verdict
from .runner import Outcome, Runner, installation
from .trial import pair_named

pytestmark = pytest.mark.process

SEED = 1
SAMPLE = {
    "further-check": ("limit-on-stuck-flows/0", "call/0"),
    "worse-system": ("more-dead-nodes/3", "more-operations/0"),
    "moved-defect": (
        "protocol-of-missing-keys/0",
        "time/2",
        "time-of-a-loss/0",
        "status-after-a-restart/0",
    ),
    "blind-check": (
        "window-around-a-loss/0",
        "mock-that-is-not-called/0",
        "reply-with-fewer-steps/0",
    ),
    "spelling": ("needless-fails-when/3", "steps/0", "loop/0"),
    "way-of-running": ("pytest-after-a-fault/0", "recheck/1"),
}
"""Pairs that are of no known kind of violation, and whose verdicts put their law to the test."""


@pytest.fixture(scope="module")
def runner() -> Runner:
    other = os.environ.get("LAWS_PLANC")
    return Runner(installation(Path(other)) if other else launch.module)


def _violations(outcomes: list[Outcome]) -> list[str]:
    return [
        f"{each}; see python -m tests.acceptance.laws --seed {SEED} --replay {each.pair.name}"
        for each in outcomes
        if each.is_violation
    ]


@pytest.mark.parametrize("law", SAMPLE)
def test_the_law_holds(law: str, runner: Runner) -> None:
    outcomes = runner.outcomes([pair_named(f"{law}/{name}", SEED) for name in SAMPLE[law]])
    assert _violations(outcomes) == []
    assert [str(each) for each in outcomes if not each.is_decisive] == []


@pytest.mark.nightly
@pytest.mark.realtime
@pytest.mark.parametrize(
    "name", ["way-of-running/local", "moved-defect/protocol-of-real-processes"]
)
def test_the_laws_hold_on_real_processes(name: str, runner: Runner) -> None:
    (outcome,) = runner.outcomes([pair_named(f"{name}/0", SEED)])
    assert _violations([outcome]) == []
    assert not {outcome.first, outcome.second} & {Verdict.REFUSED, Verdict.ERROR}


@pytest.fixture(scope="module")
def known_outcomes(runner: Runner) -> dict[str, Outcome]:
    """Run all known violations with one start of planc."""
    return {outcome.pair.name: outcome for outcome in runner.outcomes(KNOWN)}


class BrokenLawError(AssertionError):
    """Only this is the expected failure of a known violation."""


def _expected_to_fail(pair: Pair) -> object:
    mark = pytest.mark.xfail(reason=pair.law.statement, raises=BrokenLawError, strict=True)
    return pytest.param(pair, id=pair.name, marks=mark)


@pytest.mark.parametrize("pair", [_expected_to_fail(pair) for pair in KNOWN])
def test_a_known_violation(pair: Pair, known_outcomes: dict[str, Outcome]) -> None:
    outcome = known_outcomes[pair.name]
    if outcome.is_violation:
        raise BrokenLawError(str(outcome))
