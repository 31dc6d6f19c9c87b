"""The rule that gives a scenario its verdict."""

import ast
from pathlib import Path

import pytest

import planc_runtime
from planc_runtime.history.verdict import Result
from planc_runtime.results.summary import Reason
from planc_runtime.results.verdict_rule import Ending, verdict_of
from planc_vocabulary.result_kinds import ResultKind

IDLE = Reason(kind=ResultKind.FAULT_WITHOUT_EFFECT, text="")
BUSY = Reason(kind=ResultKind.OVERLOAD, text="")
RUNS = (
    ([], []),
    ([Result.PASSED], []),
    ([Result.PASSED], [IDLE]),
    ([Result.PASSED, Result.INCONCLUSIVE], []),
    ([Result.INCONCLUSIVE, Result.FAILED, Result.PASSED], [IDLE]),
)
"""The results and the reasons of each column of `VERDICTS`."""
VERDICTS = {
    Ending.COMPLETED: ["passed", "passed", "inconclusive", "inconclusive", "failed"],
    Ending.INCOMPLETE: ["inconclusive"] * 4 + ["failed"],
    Ending.SKIPPED: ["skipped"] * 5,
    Ending.UNSUPPORTED: ["inconclusive"] * 4 + ["failed"],
    Ending.FAILED_STEP: ["failed"] * 5,
    Ending.REFUSED: ["inconclusive"] * 5,
    Ending.ERROR: ["error"] * 5,
    Ending.UNDECIDED: ["interrupted"] * 5,
    Ending.INTERRUPTED: ["interrupted"] * 5,
    Ending.EXPECTED_FAILURE: ["xfailed"] * 5,
    Ending.UNEXPECTED_PASS: ["failed"] * 5,
}


@pytest.mark.parametrize("ending", Ending)
def test_each_ending_has_its_verdicts(ending: Ending) -> None:
    assert [verdict_of(results, reasons, ending) for results, reasons in RUNS] == VERDICTS[ending]


@pytest.mark.parametrize(
    ("results", "reasons", "ending", "verdict"),
    [
        ([Result.PASSED], [IDLE], Ending.COMPLETED, "passed"),
        ([Result.PASSED], [IDLE, BUSY], Ending.COMPLETED, "inconclusive"),
        ([Result.PASSED], [IDLE], Ending.INCOMPLETE, "inconclusive"),
        ([Result.INCONCLUSIVE], [IDLE], Ending.COMPLETED, "inconclusive"),
        ([Result.FAILED], [IDLE], Ending.COMPLETED, "failed"),
    ],
)
def test_a_tolerated_kind_excuses_only_its_own_reasons(
    results: list[Result], reasons: list[Reason], ending: Ending, verdict: str
) -> None:
    assert verdict_of(results, reasons, ending, tolerated={IDLE.kind}) == verdict


def test_only_the_rule_assigns_a_verdict() -> None:
    root = Path(planc_runtime.__file__).parent
    # A report sets the verdicts of the gates.
    paths = [e for e in root.rglob("*.py") if not e.is_relative_to(root / "report")]
    sources = {path: path.read_text("utf-8") for path in paths}
    assigning = [
        path.name
        for path, source in sources.items()
        if "summary" in source and ".verdict" in source
        for node in ast.walk(ast.parse(source))
        if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store)
        if node.attr == "verdict"
    ]
    assert assigning == ["verdict_rule.py"]
