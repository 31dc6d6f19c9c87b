"""The results of a stored block, which the judge derives again from its record alone."""

from dataclasses import replace
from pathlib import Path

from planc_runtime.engine.record.claims import Explored, Heading, Seen
from planc_runtime.races.explain.results import results_of
from planc_runtime.races.judge.conclusion import Conclusion, JudgedStack
from planc_runtime.races.judge.stack_judge import LackingEvidence, StackJudge
from planc_runtime.races.record.encoding import Decoder
from planc_runtime.races.record.stored_trials import BlockRecord, read_blocks
from planc_runtime.results.redaction import TRIALS
from planc_vocabulary.format_versions import UnsupportedVersion


def conclusion_of(record: BlockRecord) -> Conclusion:
    """Raises LackingEvidence."""
    stacks = []
    for heading, lines in record.stacks:
        judge = StackJudge(record.block.rules)
        for entry in Decoder().entries(lines):
            judge.add(entry)
        stacks.append(JudgedStack(heading, judge))
    return Conclusion(record.block, stacks)


def stored_results(folder: Path) -> list[list[tuple[Heading, Seen | Explored]]]:
    """Return the results of each block of a scenario. Raises OSError or ValueError."""
    with (folder / TRIALS).open(encoding="utf-8", newline="\n") as file:
        try:
            return [_claims_of(conclusion_of(each)) for each in read_blocks(file)]
        except LackingEvidence, UnsupportedVersion:
            raise
        # The file may have any value in any place.
        except ArithmeticError, AssertionError, AttributeError, LookupError, TypeError, ValueError:
            raise ValueError(f"{TRIALS} is no record of trials") from None


def _claims_of(conclusion: Conclusion) -> list[tuple[Heading, Seen | Explored]]:
    headings = conclusion.block.headings
    results = results_of(conclusion)
    return [
        (replace(headings[location], concern=concern), claim)
        for location, claim, concern in results
    ]
