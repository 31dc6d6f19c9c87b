"""Recognition of the backtraces at the end of a log, which hide the message that explains an exit.

It knows those of Python, Go, Node.js, Java, Rust and C. Most of their lines are indented.
"""

import re
from collections.abc import Sequence
from itertools import groupby, takewhile

from planc_runtime.checkers.log_levels import states_error, states_fatal_error, states_warning

_KEPT_FRAMES = 3
_FRAME = re.compile(
    r"""
      \t | \ +at\ | \ +\d+:\ | \ +File\ " | \ *\#\d+\ +(0x|\S+\ \()     # frames
    | goroutine\ \d+\ .*\]:$ | created\ by\ \S+ | runtime\ stack:$ | \[signal\ SIG   # Go
    | \.\.\..*frames\ elided | PC=0x | [a-z]\w{1,6}\ +0x[0-9a-f]+$ | exit\ status\ \d+$
    | (Current\ thread|Thread)\ 0x.*first\):$ | Extension\ modules:    # Python's faulthandler
    | Current\ thread's\ C\ stack
    | Node\.js\ v\d | Emitted\ 'error'\ event\ .*at:$                   # Node.js
    | npm\ (ERR!|error|notice)(\ |$) | error\ Command\ failed | info\ Visit\ https://yarnpkg
    | note:\ (run\ with|Some\ details).*RUST_BACKTRACE | Caused\ by:$    # Rust
    | \S+\(.*\)\ ?\[0x[0-9a-f]+\]$ | \S+\[0x[0-9a-f]+\]$ | (Aborted|Segmentation\ fault)\b  # C
    | (?i:[-=\ ]*(stack\ )?(back|stack\ ?)trace:?[-=\ ]*)$ | Traceback\ \(most
    """,
    re.VERBOSE,
)
_GO_LOCATION = re.compile(r"\t\S.*\.(go|s):\d+")
_REPORT = re.compile(r"=== \w+ BUG REPORT START|(?=SUMMARY: \w+Sanitizer)")
"""Redis and sanitizers write long crash reports. The reason is at this mark, or just after it."""
_JAVA_EXCEPTION = re.compile(r"([a-z]\w*\.)+[\w$]*(Exception|Error)[\w$]*(:|$)")
_SHUTDOWN_LINES = 30
"""The most ordinary lines that a server is taken to log between the cause of its exit and that."""
_COLOR = re.compile(r"\x1b\[[0-9;]*m")


def last_message(lines: Sequence[str]) -> str:
    """Return the last line that is no part of a backtrace, or "" if there is none."""
    lines = [_COLOR.sub("", line) for line in lines]
    for number in reversed(range(len(lines))):
        if mark := _REPORT.match(lines[number]):
            rest = lines[number + 1 :] if mark[0] else lines[number:]
            return next((line.strip() for line in rest if line.strip()), lines[number])
    kept = [line for line, frame in zip(lines, _frames(lines), strict=True) if not frame]
    return next((line.strip() for line in reversed(kept) if line.strip()), "")


def first_fatal_line(lines: Sequence[str]) -> str:
    """Return the first exception or fatal line of the last burst of errors, or "" if there is none.

    A server logs the cause of its exit first, and then its shutdown. It has survived the errors
    before a long run of ordinary lines. A line at the level ERROR counts if there is nothing worse.
    An exception of Java comes with its root cause.
    """
    plain = [_COLOR.sub("", line) for line in lines]
    messages = [line for line, frame in zip(plain, _frames(plain), strict=True) if not frame]
    fatal, errors, earliest = list[int](), list[int](), len(messages)
    for number in reversed(range(len(messages))):
        if earliest - number > _SHUTDOWN_LINES:
            break
        line, previous = messages[number], messages[number - 1] if number else ""
        # The line before an exception has the level at which it was logged.
        is_exception = _JAVA_EXCEPTION.match(line) and not states_warning(previous)
        if is_exception or states_fatal_error(line.strip()):
            fatal.append(earliest := number)
        elif states_error(line.strip()):
            errors.append(earliest := number)
    if not (fatal or errors):
        return ""
    first = min(fatal or errors)
    causes = list(takewhile(lambda line: line.startswith("Caused by: "), messages[first + 1 :]))
    return "; ".join(each.strip() for each in (messages[first], *causes[-1:]))


def shorten_backtraces(lines: Sequence[str]) -> list[str]:
    """Replace all but the innermost lines of each backtrace by their number."""
    shortened: list[str] = []
    for is_trace, group in groupby(zip(lines, _frames(lines), strict=True), lambda pair: pair[1]):
        run = [line for line, _ in group if line.strip() or not is_trace]
        if is_trace and len(run) > _KEPT_FRAMES + 2:
            omitted = f"    ... {len(run) - _KEPT_FRAMES} lines of the backtrace"
            # Python prints the innermost frame last.
            is_python = run[0].startswith("Traceback")
            run = [omitted, *run[-_KEPT_FRAMES:]] if is_python else [*run[:_KEPT_FRAMES], omitted]
        shortened += run
    return shortened


def _frames(lines: Sequence[str]) -> list[bool]:
    """Return for each line whether it belongs to a backtrace."""
    found: list[bool] = []
    for line, following in zip(lines, [*lines[1:], ""], strict=False):
        plain = _COLOR.sub("", line)
        # Source lines, the properties of an error and blank lines continue a backtrace.
        continues = bool(found) and found[-1] and (plain[:1] in ("", " ") or plain == "}")
        found.append(continues or bool(_FRAME.match(plain) or _GO_LOCATION.match(following)))
    return found
