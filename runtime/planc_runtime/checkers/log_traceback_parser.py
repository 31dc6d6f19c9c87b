"""Parser of the Python tracebacks and the panics in a log, with their chains and groups."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field

_HEADER = "Traceback (most recent call last):"
_MARGIN = re.compile(r"( +)(?:\| ?|\+ (?=Exception Group))")
"""The margin of an exception group. Each level of nesting indents it by two columns."""
_SEPARATOR = re.compile(r" +(\+-)?\+-{8,}( \d+ -+| \.\.\. -+)?$")
_FRAME = re.compile(r'\s*File "(?P<file>[^"]+)", line (?P<line>\d+)(, in (?P<function>.*))?')
_EXCEPTION = re.compile(r"[A-Za-z_][\w.<>]*(: .*|:)?$")
_LINKS = {
    "The above exception was the direct cause of the following exception:": "cause",
    "During handling of the above exception, another exception occurred:": "context",
}
_EXCEPTION_NAME = re.compile(r"\b[A-Z]\w*(?:Error|Exception)\b")
_PANIC = re.compile(
    r"(panic: |fatal error: |thread '.*' (\(\d+\) )?panicked at "
    r"|Exception in thread \"[^\"]*\" ).*"
)
"""Panics and uncaught exceptions in Go, Rust and Java."""
_RUST_LOCATION = re.compile(r"thread .* panicked at \S+:\d+:\d+:")
"""Rust prints the message of a panic on the next line."""
_JAVA_CAUSE = "Caused by: "


@dataclass(slots=True)
class Raised:
    """One exception of a traceback."""

    message: str
    frames: list[tuple[str, int, str]] = field(default_factory=list)
    """The file, line and function of each frame, outermost first."""
    members: list[Raised] = field(default_factory=list)
    """The exceptions of an exception group."""
    earlier: Raised | None = None
    """The exception that caused it, or that was being handled."""
    link: str = ""
    """"cause" or "context", if there is an earlier exception."""
    is_panic: bool = False

    @property
    def type(self) -> str:
        return self.message.partition(":")[0].rpartition(".")[2]

    def all(self) -> Iterator[Raised]:
        """Yield the exceptions of the chain and of all groups, without the groups themselves."""
        chain: list[Raised] = [self]
        while (earlier := chain[-1].earlier) is not None:
            chain.append(earlier)
        for each in reversed(chain):
            if not each.members:
                yield each
            for member in each.members:
                yield from member.all()


def parse_tracebacks(lines: Iterable[str]) -> list[Raised]:
    """Return the outermost exception of each traceback, in the order of the log."""
    found: list[Raised] = []
    frames: list[tuple[str, int, str]] | None = None
    link = ""
    for whole in lines:
        margin = _MARGIN.match(whole)
        line = whole[margin.end() :] if margin else whole
        if found and found[-1].is_panic and _RUST_LOCATION.fullmatch(found[-1].message):
            found[-1].message += f" {line}"
        elif _HEADER in line:
            frames = []
        elif separator := _SEPARATOR.match(whole):
            # A member that was never raised has no traceback.
            frames = [] if separator[2] else None
        elif frames is not None:
            if frame := _FRAME.match(line):
                frames.append((frame["file"], int(frame["line"]), frame["function"] or ""))
            elif _EXCEPTION.match(line):
                depth = len(margin[1]) // 2 - 1 if margin else 0
                _add(found, depth, Raised(line, frames, link=link))
                frames, link = None, ""
        elif line in _LINKS:
            link = _LINKS[line]
        elif _PANIC.match(line):
            found.append(Raised(line, is_panic=True))
        elif line.startswith(_JAVA_CAUSE) and found and found[-1].is_panic:
            found[-1].earlier, found[-1].link = Raised(line.removeprefix(_JAVA_CAUSE)), "cause"
    return found


def _add(siblings: list[Raised], depth: int, raised: Raised) -> None:
    for _ in range(depth):
        siblings = siblings[-1].members if siblings else siblings
    if raised.link and siblings:
        raised.earlier = siblings.pop()
    siblings.append(raised)


def exception_name(lines: Iterable[str]) -> str:
    """Return the last name of an exception in a program's output, or "" if it has none."""
    return next(reversed(_EXCEPTION_NAME.findall("\n".join(lines))), "")
