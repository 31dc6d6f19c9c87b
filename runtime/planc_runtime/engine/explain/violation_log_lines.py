"""Selection of the log lines nearest to a violation that mention its keys, values or messages."""

import contextlib
import heapq
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from planc_runtime.checkers.log_patterns import WINDOW_MARGIN, Line, Log, lines_of
from planc_runtime.engine.monitor.merged_log import fault_markers
from planc_runtime.history import Operation
from planc_runtime.plan.values.excerpts import excerpt
from planc_runtime.results.fault_summary import FaultSummary
from planc_runtime.results.summary import ExpectationSummary
from planc_vocabulary.phrases import some_names

SHOWN = 6
"""The maximum number of log lines, and of fault markers between them."""
_MAX_OPERATIONS = 3
_MAX_TERMS = 8
_DISTINCT_DIGITS = 4
_MAX_TERM_LENGTH = 60
_QUOTED = re.compile(r'"([^"{}\s]{2,})"')


@dataclass(frozen=True, slots=True)
class _Subject:
    """What a violation is about, and when it happened."""

    names: list[str]
    """The keys or messages. A line must mention one of them."""
    values: list[str]
    """A line that also mentions one of these is preferred."""
    periods: list[tuple[float, float]]

    def distance(self, moment: float) -> float:
        return min(max(start - moment, moment - end, 0.0) for start, end in self.periods)


def lines_near(
    failure: ExpectationSummary,
    operations: Sequence[Operation],
    logs: Sequence[Log],
    faults: Sequence[FaultSummary],
    now: float,
) -> list[str]:
    """Return a heading and the relevant log lines in time order, or nothing if there are none."""
    subject = _subject(failure, operations, now)
    if not subject.names:
        return []
    named, valued = _pattern(subject.names), _pattern(subject.values)
    nearest: list[tuple[float, int, float, Line]] = []
    specific: list[tuple[float, int, float, Line]] = []
    for order, line in enumerate(_lines(logs)):
        if match := named.search(line.text):
            moment = now if line.moment is None else line.moment
            entry = (-subject.distance(moment), order, moment, line.around(match.start()))
            _keep(nearest, entry, SHOWN)
            if valued.search(line.text):
                _keep(specific, entry, SHOWN // 2)
    chosen = list({each[1]: each for each in (*specific, *sorted(nearest)[::-1])}.values())[:SHOWN]
    if not chosen:
        return []
    rows = [
        (moment, order, f"{line.node}:{line.number}  {line.text}")
        for _, order, moment, line in chosen
    ]
    first, last = min(rows)[0], max(rows)[0]
    markers = [(at, -1, text) for at, text in fault_markers(faults) if first <= at <= last]
    return [
        f"the log lines nearest to the violation that mention {some_names(subject.names, 3)}:",
        *(f"{at:9.3f} s  {text}" for at, _, text in sorted(rows + markers[-SHOWN:])),
    ]


def line_about(operation: Operation, logs: Sequence[Log]) -> str:
    """Return the first line from the time of an operation that has all its arguments, or ""."""
    terms = _terms(operation.args)
    # A small number occurs in many lines by coincidence.
    if all(term.isdecimal() and len(term) < _DISTINCT_DIGITS for term in terms):
        return ""
    patterns = [_pattern([term]) for term in terms]
    end = (operation.completed or operation.invoked) + WINDOW_MARGIN
    for line in _lines(logs):
        is_near = line.moment is not None and operation.invoked <= line.moment <= end
        if is_near and all(each.search(line.text) for each in patterns):
            return f"{line.node} at {line.moment:.1f} s: {excerpt(line.text)}"
    return ""


def _keep(best: list[Any], entry: Any, count: int) -> None:
    (heapq.heappush if len(best) < count else heapq.heappushpop)(best, entry)


def _lines(logs: Sequence[Log]) -> Iterator[Line]:
    for log in logs:
        with contextlib.suppress(OSError):
            yield from lines_of(log)


def _subject(failure: ExpectationSummary, operations: Sequence[Operation], now: float) -> _Subject:
    proof = failure.data.get("evidence")
    listed = proof.get("operations", []) if isinstance(proof, dict) else []
    indices = [each["id"] for each in listed if each["culprit"]] or [each["id"] for each in listed]
    wanted = set(indices[:_MAX_OPERATIONS])
    culprits = [each for each in operations if each.index in wanted]
    if not culprits:
        # An expectation on the logs already shows its lines.
        quoted = [] if "lines" in failure.data else _QUOTED.findall(failure.text)
        return _Subject(_terms(quoted), [], [(now, now)])
    names = _terms(_names(each) for each in culprits)
    values = _terms((each.args, each.value) for each in culprits)
    periods = [(each.invoked, each.completed or each.invoked) for each in culprits]
    return _Subject(names, [each for each in values if each not in names], periods)


def _names(operation: Operation) -> Any:
    """Return an operation's key or message, or the keys of a transaction's steps."""
    key = operation.key
    if isinstance(key, (list, tuple)) and all(isinstance(step, (list, tuple)) for step in key):
        return [step[1:2] for step in key]
    return operation.value if key is None else key


def _terms(values: Iterable[Any]) -> list[str]:
    terms = dict.fromkeys(str(each)[:_MAX_TERM_LENGTH] for each in _scalars(list(values)))
    return [term for term in terms if term.strip()][:_MAX_TERMS]


def _scalars(value: Any) -> Iterator[Any]:
    if isinstance(value, (list, tuple, dict)):
        for each in list(value.values() if isinstance(value, dict) else value)[: _MAX_TERMS * 4]:
            yield from _scalars(each)
    elif isinstance(value, (str, int)) and not isinstance(value, bool):
        yield value


def _pattern(terms: Sequence[str]) -> re.Pattern[str]:
    """Match whole words, but not the parts of a date, a time, an address or a decimal number."""
    words = (
        re.escape(term) + ("" if len(term) == _MAX_TERM_LENGTH else r"(?!\w|[.:]\d)")
        for term in terms
    )
    return re.compile(rf"(?<!\w)(?<!\d[.:-])(?:{'|'.join(words) or '(?!)'})")
