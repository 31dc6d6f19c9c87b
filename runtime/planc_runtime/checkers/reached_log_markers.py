"""Checker that a named state was reached during the run, which a node signals by logging `reached
"name"`.

A log line works for a service in any language and has no effect outside tests. The quotes may be of
any kind, and may be escaped as in JSON logs.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from difflib import get_close_matches

from planc_runtime.checkers.log_patterns import Line, Log, lines_of
from planc_runtime.checkers.operation_formatting import seconds
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import Intervals
from planc_vocabulary.phrases import plural

WORD = "reached"
_REACHED_LINE = re.compile(r"\b" + WORD + r""":? (\\?["'`])(.+?)\1""")
_SHOWN = 20
"""The maximum number of lines in the evidence."""


def was_reached(
    name: str,
    logs: Sequence[Log],
    *,
    window: Intervals | None = None,
    faults: int = 0,
    wanted: str = "",
) -> Verdict:
    """Check that a node logged a state, inside `window` if one is given.

    A state that was never reached makes the verdict inconclusive. Nothing is wrong, but the
    situation that the plan was written for has not been tested.
    """
    found: list[Line] = []
    elsewhere: list[Line] = []
    others: dict[str, None] = {}
    unread: list[str] = []
    for log in logs:
        try:
            for line in lines_of(log):
                if WORD in line.text:
                    for match in _REACHED_LINE.finditer(line.text):
                        if match[2] != name:
                            others[match[2]] = None
                        elif window is None or (
                            line.moment is not None and window.contains(line.moment)
                        ):
                            found.append(line.around(match.start()))
                        else:
                            elsewhere.append(line.around(match.start()))
        except OSError as error:
            unread.append(f"the log of {log.node} could not be read: {error.strerror or error}")
    if found:
        return _visited(found, wanted)
    if unread:
        return Verdict(Result.INCONCLUSIVE, unread[0], wanted, unread)
    if elsewhere:
        outside = [line.shown for line in elsewhere[:_SHOWN]]
        text = f"it was reached only outside the window: {outside[0]}"
        return Verdict(Result.INCONCLUSIVE, text, wanted, outside)
    text = f'no line `{WORD} "{name}"` in {plural(len(logs), "log")}: {_remedy(faults)}'
    if close := get_close_matches(name, others, 1):
        text = f'no node reached "{name}"; did you mean "{close[0]}", which was reached?'
    seen = [f'another state was reached: "{other}"' for other in list(others)[:_SHOWN]]
    return Verdict(Result.INCONCLUSIVE, text, wanted, seen)


def _visited(found: Sequence[Line], wanted: str) -> Verdict:
    found = sorted(found, key=lambda line: (line.moment is None, line.moment or 0.0))
    first = found[0]
    when = "" if first.moment is None else f" at {seconds(first.moment)} s"
    text = f"reached {plural(len(found), 'time')}, first by {first.node}{when}"
    data = {"count": len(found), "lines": [line.data() for line in found[:_SHOWN]]}
    return Verdict(Result.PASSED, text, wanted, [line.shown for line in found[:_SHOWN]], data)


def _remedy(faults: int) -> str:
    """Suggest how to reach the state, with the most likely remedy first."""
    if not faults:
        return "the run had no fault; try injecting one, or use more load or other seeds"
    return "try other or longer faults, more load, or other seeds (`--repeat 10`)"
