"""The record of one stack while it grows. Its judge gets each entry as soon as it is stored."""

from collections.abc import Iterable, Sequence
from itertools import count

from planc_runtime.plan.statements.overlaps import CallRule
from planc_runtime.races.judge.stack_judge import StackJudge
from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.record.encoding import Encoder
from planc_runtime.races.record.entries import StackEntry
from planc_runtime.races.record.trials import Subject, SubjectKind


class Journal:
    def __init__(self, rules: Sequence[CallRule] = ()) -> None:
        self.judge = StackJudge(rules)
        self._encoder = Encoder()
        self._subjects = count()

    def add(self, entry: StackEntry) -> None:
        self._encoder.add(entry)
        self.judge.add(entry)

    def new_subject(self, kind: SubjectKind, entries: Iterable[StudiedCall]) -> Subject:
        return Subject(next(self._subjects), kind, tuple(entries))

    def take_lines(self) -> list[str]:
        """Return the lines that have been added since the last call."""
        lines, self._encoder.lines = self._encoder.lines, []
        return lines
