"""Selection of the error lines that nodes began to log at some time, grouped and counted.

Logs have no common format, so the selection is a heuristic. It never affects a verdict.
"""

import json
import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from itertools import chain, pairwise
from math import inf
from pathlib import Path

from planc_runtime.checkers.log_exception_parser import (
    LoggedException,
    count_exceptions,
    only_among_first,
)
from planc_runtime.checkers.log_levels import Level, level_of
from planc_runtime.checkers.log_patterns import Line, Log, lines_of
from planc_runtime.checkers.operation_formatting import list_some
from planc_runtime.plan.values.excerpts import WIDTH, excerpt, shape_of
from planc_vocabulary.phrases import plural

SHOWN = 3
_MAX_KINDS = 2000
_RESTARTS = 5
"""A line of the start is new only if it is repeated more often than restarts would explain."""
_MESSAGE_FIELDS = ("msg", "message", "event", "err", "error", "exception", "reason", "detail")
_LEADING_TIME = re.compile(
    r"^(\[)?(\d{4}[-/]\d\d[-/]\d\d|\d+:[A-Z] \d\d \w{3} \d{4})[T ]\d\d:\d\d:[\d.,]+"
    r"(Z|[+-][\d:]+| UTC)?(?(1)\]):? +"
)


@dataclass(slots=True)
class _Group:
    text: str
    level: Level = Level.ERROR
    first: float = inf
    last: float = -inf
    nodes: Counter[str] = field(default_factory=Counter)

    def __str__(self) -> str:
        count = self.nodes.total()
        when = f" {'from' if count > 1 else 'at'} {self.first:.1f} s" if self.first < inf else ""
        return f"{list_some(self.nodes)} logged {plural(count, 'time')}{when}: {excerpt(self.text)}"


def summarize_errors(
    logs: Sequence[Log],
    root: Path,
    *,
    ready: float,
    since: float,
    healed: float,
    any_line: bool = False,
    accepted: Mapping[str, int] | None = None,
    unaccepted: int = 0,
    period: tuple[float, float] | None = None,
) -> list[str]:
    """Describe the errors that began at `since`. Those that outlasted the faults lead.

    An exception is listed even if it began earlier, because it names a line of code. With
    `any_line`, a new line without a level counts too, if it is repeated after the faults.
    `accepted` counts each node's first error responses that the plan expected. Their exceptions are
    left out, as far as that leaves one for each of the `unaccepted` ones. With a `period`,
    only what was logged in it is described.
    """
    expected = {
        (log.node, shape)
        for log in logs
        if (count := (accepted or {}).get(log.node))
        for shape in only_among_first(log, count, unaccepted)
    }
    lines: Iterator[tuple[Line, Level]]
    lines = chain.from_iterable(log.scanned(_error_lines, any_line) for log in logs)
    texts = set[str]()
    if period is not None:
        lines = _within(lines, period, min(since, period[0]), texts)
        since = max(since, period[0]) if since <= period[1] else period[0]
    groups = [each for each in _new_errors(lines, ready, since) if _is_notable(each, healed)]
    for raised, nodes in reversed(count_exceptions(logs, root, SHOWN + len(expected))):
        if period is not None and not any(shape_of(raised.message) in each for each in texts):
            continue
        groups = _with_exception(groups, raised, nodes)
        if all((node, shape_of(raised.message)) in expected for node in nodes):
            del groups[0]
    if any(each.level is Level.ERROR and each.last >= healed for each in groups):
        groups = [each for each in groups if each.level is Level.ERROR]
    groups.sort(key=lambda e: (e.last < healed, e.level, e.first == inf, -e.nodes.total()))
    # One talkative service must not hide what the others said.
    turns, ranks = Counter[frozenset[str]](), []
    for place, each in enumerate(groups):
        turns[nodes_of := frozenset(each.nodes)] += 1
        ranks.append((turns[nodes_of] >= (SHOWN if each.level is Level.ERROR else 2), place))
    return [str(groups[place]) for *_, place in sorted(ranks)[:SHOWN]]


def _within(
    lines: Iterator[tuple[Line, Level]], period: tuple[float, float], calm: float, shapes: set[str]
) -> Iterator[tuple[Line, Level]]:
    """Keep the lines of a period and add their shapes. Those before `calm` show what is usual."""
    for line, level in lines:
        moment = inf if line.moment is None else line.moment
        if is_inside := period[0] <= moment <= period[1]:
            shapes.add(shape_of(line.text))
        if is_inside or moment < calm:
            yield line, level


def _is_notable(group: _Group, healed: float) -> bool:
    count = max(group.nodes.values())
    if group.level is Level.UNMARKED:
        return group.last >= healed and count > _RESTARTS
    # Many servers warn about their settings just after they have opened their port.
    return group.level is Level.ERROR or count > 1 or healed > -inf


def _with_exception(
    groups: list[_Group], raised: LoggedException, nodes: Counter[str]
) -> list[_Group]:
    """Replace the last line of a traceback with the exception, which has its location."""
    found, shape, others = _Group(str(raised), nodes=nodes), shape_of(raised.message), []
    for each in groups:
        if shape in shape_of(each.text):
            found.first, found.last = min(found.first, each.first), max(found.last, each.last)
        else:
            others.append(each)
    return [found, *others]


def _new_errors(lines: Iterator[tuple[Line, Level]], ready: float, since: float) -> list[_Group]:
    groups: dict[str, _Group] = {}
    at_start, usual = Counter[str](), set[str]()
    for line, level in lines:
        shape = shape_of(line.text)
        # A line has no time if it was written after the last poll.
        moment = inf if line.moment is None else line.moment
        if moment <= ready and len(at_start) < _MAX_KINDS:
            at_start[shape] += 1
        elif moment < since and len(usual) < _MAX_KINDS:
            usual.add(shape)
        elif moment >= since and (shape in groups or len(groups) < _MAX_KINDS / (1 + level)):
            group = groups.setdefault(shape, _Group(line.text, level))
            group.first, group.last = min(group.first, moment), max(group.last, moment)
            group.nodes[line.node] += 1
    return [
        group
        for shape, group in groups.items()
        if shape not in usual and group.nodes.total() > _RESTARTS * at_start[shape]
    ]


def _error_lines(log: Log, any_line: bool) -> Iterator[tuple[Line, Level]]:
    with suppress(OSError):
        for line, following in pairwise(chain(lines_of(log), [Line("", 0, None, "")])):
            if following.text.startswith("Traceback ("):
                continue  # It only announces the exception.
            text = _LEADING_TIME.sub("", line.text)
            level = level_of(text[: 4 * WIDTH])
            if level is not None and (any_line or level is not Level.UNMARKED):
                yield replace(line, text=_without_metadata(text)), level


def first_error(lines: Iterable[str]) -> str:
    """Return the first line that reports an error, or "" if there is none."""
    texts = (_LEADING_TIME.sub("", line) for line in lines)
    errors = (each for each in texts if level_of(each[: 4 * WIDTH]) is Level.ERROR)
    return excerpt(_without_metadata(next(errors, "")))


def _without_metadata(text: str) -> str:
    """Reduce a JSON line to its message and its error, which other fields would crowd out."""
    with suppress(ValueError, RecursionError):
        if text.startswith("{") and isinstance(fields := json.loads(text), dict):
            values = (fields[name] for name in _MESSAGE_FIELDS if fields.get(name))
            texts = (
                each.get("message", each) if isinstance(each, dict) else each for each in values
            )
            return ": ".join(dict.fromkeys(map(str, texts))) or text
    return text
