"""Confirmation of a failure at a point. The points stage has reduced it, so it needs comparison
runs.
"""

from collections.abc import Iterator

from planc.hunt.findings.failure_confirmation import PASSING_SHARE, Confirmation
from planc.hunt.trials.trial import Trial
from planc.syntax.printer import SyntaxPrinter


class PointConfirmation(Confirmation):
    comparison_runs = 1

    def _confirm(self) -> Iterator[str]:
        yield from self._compare_with_other_triggers()
        yield from self._compare_without_faults()
        yield from self._describe_lost_files()
        self._replay()

    def _share_of_time(self, trial: Trial) -> float:
        return 1.0 if trial == self.failure.trial else PASSING_SHARE

    def _compare_with_other_triggers(self) -> list[str]:
        """Run without the planted bug. If that lacks the step, find a trigger that both reach."""
        notes = [*self._compare_without_bug()]
        first = self.failure
        if self.catches or first.trial.planted_bug is None:
            return notes
        for other in first.trial.alternatives:
            if self._adopt(other, self._run_as_finding(other, reserve=1)):
                other_notes = [*self._compare_without_bug()]
                if self.catches:
                    printer = SyntaxPrinter(first.trial.base.sources)
                    found = printer.one_line(first.trial.schedule[0].statements[0])
                    return [f"The hunt found it with `{found}`.", *other_notes]
        self.failure = first
        return notes
