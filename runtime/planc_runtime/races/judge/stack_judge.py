"""The judge of one stack: a function of its entries, which gives rulings or the next need.

A live run and `planc recheck` both add the same entries in the same order.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.plan.statements.overlaps import CallRule
from planc_runtime.races.judge.alarms import Alarm
from planc_runtime.races.judge.case import Case
from planc_runtime.races.judge.knowledge import Knowledge
from planc_runtime.races.judge.rulings import Ruling, rule_on
from planc_runtime.races.judge.stack_results import ListedTrial, StackResults
from planc_runtime.races.record.entries import (
    Abandoned,
    Answered,
    BatchBegun,
    InvariantTally,
    Quoted,
    Skipped,
    StackEnded,
    StackEntry,
    TrialBegun,
)
from planc_runtime.races.record.facts import Fact
from planc_runtime.races.record.needs import Judging, Need
from planc_runtime.races.record.trials import NoFreshRecords
from planc_vocabulary.overlaps import Harm


class LackingEvidence(ValueError):
    """The rules need something else than a record has, because they have changed since."""

    def __init__(self, need: Need[Any]) -> None:
        super().__init__(f"its trials lack the evidence `{type(need).__name__}`")


class StackJudge:
    def __init__(self, rules: Sequence[CallRule] = ()) -> None:
        self.known = Knowledge()
        self.results = StackResults(rules)
        self.step: Need[Any] | Ruling | None = None
        """What the latest trial needs next, or else how it has ended."""
        self.end = StackEnded(InvariantTally())
        self._steps: Judging[Ruling] | None = None
        self._quoted: dict[tuple[str, float], str] = {}
        self._logged: dict[float, Sequence[str]] = {}

    def add(self, entry: StackEntry) -> None:
        """Raises LackingEvidence."""
        if isinstance(entry, Fact):
            self.known.add(entry)
        elif isinstance(entry, Answered):
            self._answer(entry)
        elif isinstance(entry, Quoted):
            self._quoted |= entry.texts
            self._logged |= entry.logged
        elif isinstance(entry, Abandoned):
            self.step = None
        elif isinstance(self.step, Need):
            raise LackingEvidence(self.step)
        else:
            self._between_trials(entry)

    def quoted(self, alarm: Alarm) -> Alarm:
        """Return an alarm with the literals of its statements, and with its log lines."""

        def whole(statement: SqlStatement) -> SqlStatement:
            key = statement.connection, statement.time
            return replace(statement, sql=self._quoted.get(key, statement.sql))

        order = [(index, whole(each)) for index, each in alarm.order]
        logged = self._logged.get(alarm.run.began, ()) if alarm.kind is Harm.SERVER_ERROR else ()
        return replace(alarm, order=order, held=alarm.held and whole(alarm.held), logged=logged)

    def _between_trials(self, entry: BatchBegun | TrialBegun | Skipped | StackEnded) -> None:
        match entry:
            case BatchBegun():
                self.results.begin_batch(entry)
            case TrialBegun(subject, trial, at):
                self.known.now = at
                self._steps = rule_on(Case(self.known, self.results, subject), trial)
                self.step = next(self._steps)
            case Skipped(subject, trials, ending):
                for trial in trials:
                    self.results.list_trial(ListedTrial(subject, trial, ending))
            case StackEnded():
                self.end = entry

    def _answer(self, entry: Answered) -> None:
        need, steps = self.step, self._steps
        if steps is None or not isinstance(need, Need):
            return  # The rules have come to need less than when the trial was recorded.
        if (type(need), need.question) != (entry.need, entry.question):
            raise LackingEvidence(need)
        self.known.now, self.step = entry.at, None
        try:
            lacks_records = entry.lacks_fresh_records
            self.step = steps.throw(NoFreshRecords()) if lacks_records else steps.send(entry.answer)
        except StopIteration as end:
            self.step = end.value
