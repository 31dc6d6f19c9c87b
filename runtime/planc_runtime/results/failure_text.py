"""The account of a failure that the terminal, pytest, JUnit and the reports have in common."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from planc_runtime.history.verdict import Result
from planc_runtime.interfaces.exchange import EXAMPLES, Exchange
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary, ScenarioVerdict
from planc_vocabulary.result_kinds import ResultKind

EVIDENCE_LINES = 12
"""The maximum number of lines of a counterexample. The report has all of them."""
_IN_FULL, _LISTED = 2, 6
"""The number of failed statements that are shown with their evidence, and at all."""
_MIN_REPEAT = 6
"""A shorter text may occur in another one by coincidence."""
_WITHOUT_SERVICE = frozenset(
    {
        ResultKind.FLOWS_STOPPED,
        ResultKind.KEY_NEVER_FOUND,
        ResultKind.NOT_SERVING,
        ResultKind.WORKLOAD_REJECTED,
        ResultKind.WORKLOAD_UNANSWERED,
    }
)
"""The results that a routine error, such as 404 or a timeout, can explain."""


class Row(NamedTuple):
    """A line of the account. The continuation of a long text is indented to its start."""

    label: str
    text: str

    def __str__(self) -> str:
        return self.label + self.text.replace("\n", "\n" + " " * len(self.label))


class CommandRow(Row):
    """A row that is never wrapped, so that it can be copied."""


def failures_of(summary: ScenarioSummary) -> list[ExpectationSummary]:
    """Return the failed expectations, and then the inconclusive ones.

    A known bug is among them only if the verdict rests on it.
    """
    known = [Result.XFAILED] if summary.verdict is ScenarioVerdict.XFAILED else []
    results = (Result.FAILED, *known, Result.INCONCLUSIVE)
    return [each for result in results for each in summary.expectations if each.result is result]


def examples_for(summary: ScenarioSummary) -> list[Exchange]:
    """Return the exchanges that explain the first failure: its own, or errors of the load."""
    failures = failures_of(summary)
    if failures and failures[0].examples:
        return failures[0].examples
    kinds = {each.kind for each in failures[:1]} | {each.kind for each in summary.reasons}
    later = {example.response for each in failures[:_LISTED] for example in each.examples}
    telling = (each for each in summary.errors if kinds & _WITHOUT_SERVICE or not each.is_routine)
    return [each for each in telling if each.response not in later][:EXAMPLES]


def failure_rows(summary: ScenarioSummary, separator: str = "  ") -> list[Row]:
    """Return the cause, the examples and the context. `separator` follows each location."""
    failures, account = failures_of(summary), _Account(separator)
    reason, _, context = summary.because.partition("\n")
    if stated := next((e for e in failures if _is_only_repeated(summary.because, e)), None):
        context = summary.because.partition(stated.measured)[2].partition("\n")[2]
    elif reason:
        account.add("", f"{summary.verdict}: {summary.because}".replace("\n", "\n  "))
        context = ""
    rounds: dict[tuple[str, str, Result], list[ExpectationSummary]] = {}
    for each in failures:
        # One call can be the cause of several races.
        text = each.measured if each.kind is ResultKind.RACE else each.text
        rounds.setdefault((each.line, text, each.result), []).append(each)
    if not failures:
        account.causes(summary.logged, examples_for(summary))
    for place, (first, *others) in enumerate(list(rounds.values())[:_LISTED]):
        account.statement(first, others)
        if first.kind is ResultKind.RACE:
            account.rows += [Row("    ", line) for line in first.evidence]
            if (replay := first.data["replay"]) != summary.replay:
                account.rows.append(CommandRow("    replay: ", replay))
            continue
        if place == 0:
            account.causes(summary.logged, examples_for(summary))
        else:
            account.causes((), first.examples)
        if place < _IN_FULL:
            account.evidence(first, with_logs=place == 0)
    if len(rounds) > _LISTED:
        account.add("", f"... and {len(rounds) - _LISTED} more, which are in the report")
    account.rows += [Row("    ", line) for line in summary.stacks]
    for note in _notes(summary, context):
        account.add_new("note: ", note)
    if summary.not_reached:
        omitted, *rest = summary.not_reached
        more = f", nor the {len(rest)} after it" if rest else ""
        account.add("", f"{omitted.line}{separator}{omitted.text}  (not reached{more})")
    return account.rows


def _is_only_repeated(because: str, failure: ExpectationSummary) -> bool:
    line, measured = failure.line, failure.measured
    starts = (f"{line}: {failure.text}: {measured}", f"{line}: {measured}")
    return bool(measured) and because.startswith(starts)


def _compact(text: str) -> str:
    """Remove what differs between the plan's spelling of a condition and the runtime's."""
    return re.sub(r'[ "]|\.0+\b', "", text)


def _notes(summary: ScenarioSummary, context: str) -> Iterator[str]:
    yield context
    for fault in summary.faults:
        if fault.hold is not InjectionStatus.INSTALLED:
            yield f"fault {fault.hold.value}: {fault.line}: {fault.name}: {fault.proof}"
    yield from summary.describe_rollbacks()
    yield from summary.describe_cut_replies()


def exchange_rows(exchange: Exchange) -> tuple[Row, Row]:
    node = f"  (to {exchange.node})" if exchange.node else ""
    times = "" if exchange.first is None else f"  (at {exchange.first:.1f} s)"
    if exchange.count > 1:
        period = f"from {exchange.first:.1f} to {exchange.last:.1f} s"
        times = f"  ({exchange.count:,} times in the run, {period})"
    return Row("request", exchange.request + node), Row("response", exchange.response + times)


class _Account:
    """Collects rows, and leaves out what an earlier row has said."""

    def __init__(self, separator: str) -> None:
        self.rows: list[Row] = []
        self._separator = separator
        self._exchanges: set[tuple[str, ...]] = set()

    def add(self, label: str, text: str) -> None:
        self.rows.append(Row(label, text))

    def add_new(self, label: str, text: str) -> None:
        if text and not self._has(text):
            self.add(label, text)

    def _has(self, text: str) -> bool:
        return any(row.text.endswith(text) for row in self.rows)

    def _field(self, name: str, text: str) -> None:
        self.add(f"    {name + ':':<10}", text)

    def statement(self, failure: ExpectationSummary, others: Sequence[ExpectationSummary]) -> None:
        result = "" if failure.result is Result.FAILED else f" [{failure.result.value}]"
        run = f"  (in the {failure.run} run)" if failure.run else ""
        count = f"  ({len(others) + 1:,} times)" if others else ""
        self.add("", f"{failure.line}{self._separator}{failure.text}{result}{run}{count}")
        for measured in list(dict.fromkeys(e.measured for e in (failure, *others)))[:EXAMPLES]:
            self._field("measured", measured)
        is_stated = _compact(failure.wanted) in _compact(failure.text)
        if not is_stated and failure.kind is not ResultKind.MISSED_DEADLINE:
            self._field("wanted", failure.wanted)

    def causes(self, logged: Sequence[str], examples: Sequence[Exchange]) -> None:
        measured = [row.text for row in self.rows[-2:] if row.label]
        for line in logged:
            if not self._has(line.partition(": ")[2]):
                self._field("log", line)
        for each in examples:
            of_load = each.first is not None
            key = (each.response,) if of_load else (each.response, each.request, each.node)
            if key not in self._exchanges:
                self._exchanges |= {key, (each.response, each.request, each.node)}
                request, response = exchange_rows(each)
                # The error of a Redis or SQL call, or a timeout, is already its whole response.
                words = each.response.split(" ", 2)[-1]
                is_said = (
                    not of_load
                    and len(words) > _MIN_REPEAT
                    and any(words in text for text in measured)
                )
                if each.request:
                    self._field(*request)
                if not is_said:
                    self._field(*response)

    def evidence(self, failure: ExpectationSummary, *, with_logs: bool) -> None:
        further = set(failure.further)
        lines = [line for at, line in enumerate(failure.evidence) if at not in further]
        lines = lines if len(lines) <= EVIDENCE_LINES + 1 else lines[:EVIDENCE_LINES]
        new = [line for line in lines if not failure.measured.endswith(line.strip())]
        # A counterexample stays whole, unless all of it has been shown.
        if new and all(self._has(line) or line.endswith(":") for line in new):
            return
        self.rows += [Row("    ", line) for line in new]
        if omitted := len(failure.evidence) - len(lines):
            more = "1 more line is" if omitted == 1 else f"{omitted:,} more lines are"
            self.add("    ", f"... {more} in the report")
        if with_logs:
            self.rows += [Row("    ", line) for line in failure.log_lines]
