"""Search for a named state, which a node signals by logging `reached "name"`.

A log line works for a service in any language and has no effect outside tests. The quotes may be of
any kind, and may be escaped as in JSON logs.
"""

import re
from collections.abc import Sequence

from planc_runtime.checkers.log_patterns import Line, Lines, Log, Markers, lines_of
from planc_runtime.history.windows import Intervals

WORD = "reached"
_REACHED_LINE = re.compile(r"\b" + WORD + r""":? (\\?["'`])(.+?)\1""")


def find_markers(name: str, logs: Sequence[Log], *, window: Intervals | None = None) -> Markers:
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
    in_window, outside = Lines.by_time(found), Lines.of(elsewhere)
    return Markers(name, len(logs), in_window, outside, tuple(others), tuple(unread))
