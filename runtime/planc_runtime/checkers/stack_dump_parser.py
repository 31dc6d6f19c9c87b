"""Parser of the stack traces that Go, the JVM and Python's faulthandler print for all threads."""

import re
from collections.abc import Iterator
from typing import NamedTuple

from planc_runtime.interfaces.stack_dumps import StackDump
from planc_vocabulary.source_languages import Language


class Frame(NamedTuple):
    function: str
    file: str
    line: int
    """0 if it is unknown, as at the entry of a method that JaCoCo measures."""


class StackTrace(NamedTuple):
    state: str
    """The runtime's word for what the thread waits for, if it has one."""
    frames: tuple[Frame, ...]
    """The innermost frame comes first."""


_FORMATS = {
    Language.GO: (
        r"^goroutine [1-9]\d* [^\[\n]*\[([^,\]]*).*:$",
        r"^(?:\S*/)?(?P<function>\S+)\(.*\)\n\t(?P<file>.+):(?P<line>\d+)\b",
    ),
    # The JVM's report of a deadlock repeats some stack traces, but without a state.
    Language.JAVA: (
        r"^ +java\.lang\.Thread\.State: (\w+).*$",
        r"^\tat (?P<function>\S+)\((?:\S*/)?(?P<file>[^:\s]+)(?::(?P<line>\d+))?\)",
    ),
    Language.PYTHON: (
        r"^(?:Current thread|Thread) 0x().*:$",
        r'^  File "(?P<file>.*)", line (?P<line>\d+) in (?P<function>.*)',
    ),
}
"""The heading of a thread, whose group is its state, and a frame."""
_COVERAGE_HOOK = 'startup/sitecustomize.py"'
"""The frames above this file are those of planc's own request to save the coverage."""
_ESCAPE = re.compile(r"\\(x[0-9a-f]{2}|u(?!d[89a-f])[0-9a-f]{4}|U000[0-9a-f]{5})")
"""How faulthandler prints a character beyond ASCII. A surrogate stays so, as it is unprintable."""
_VIRTUAL_THREAD_HELPER = re.compile(r'^"VirtualThread-(unparker|unblocker)', re.MULTILINE)
"""The platform threads that a JVM starts for its virtual threads."""


def omits_virtual_threads(dump: StackDump) -> bool:
    return dump.language is Language.JAVA and bool(_VIRTUAL_THREAD_HELPER.search(dump.text))


def parse_stack_traces(dump: StackDump) -> Iterator[StackTrace]:
    heading, frame = (re.compile(each, re.MULTILINE) for each in _FORMATS[dump.language])
    _, *parts = heading.split(dump.text.replace("\r\n", "\n"))
    for state, text in zip(parts[::2], parts[1::2], strict=True):
        matches = frame.finditer(text.partition("\n\n")[0].rpartition(_COVERAGE_HOOK)[2])
        if frames := tuple(_frame(each, dump.language) for each in matches):
            yield StackTrace(state, frames)


def _frame(match: re.Match[str], language: Language) -> Frame:
    function, file = match["function"], match["file"]
    if language is Language.JAVA:
        names = function.split(".")
        function, file = ".".join(names[-2:]), "/".join([*names[:-2], file])
    elif language is Language.PYTHON:
        function, file = _unescaped(function), _unescaped(file)
    return Frame(function, file, int(match["line"] or 0))


def _unescaped(text: str) -> str:
    return _ESCAPE.sub(lambda match: chr(int(match[1][1:], 16)), text)
