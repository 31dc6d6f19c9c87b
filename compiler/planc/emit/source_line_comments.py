"""Formatter of the comments that map generated Python lines back to their lines in the plan.

The emitter numbers the lines. `quote_lines` replaces the numbers in a module that people keep.
"""

import posixpath
import re
from itertools import takewhile

from planc import model as m
from planc.emit.literals import comment
from planc.model.scenario_facts import facts_by_line
from planc_vocabulary.scenario_facts import Facts, comment_of
from planc_vocabulary.source_marks import PlanCursor

_NUMBERED = re.compile(r"^( *)# :(\d+)(?:-(\d+))?$", re.MULTILINE)
_MARK = re.compile(r"( *)# .*:(\d+)(?:-\d+)?")


class SourceMarks:
    """Formats source marks: `:3`, or `systems/raft.plan:3` for a line of another file.

    A statement or an operation of several lines has `:3-5`.
    """

    def __init__(self, path: str) -> None:
        self.path = path
        self.folder = posixpath.dirname(path)

    def comment(self, item: m.Item) -> str:
        span = item.span
        mark = self.at(span.path, span.line)
        is_long = span.end_line > span.line and isinstance(item, m.Statement | m.Operation)
        return f"{mark}-{span.end_line}" if is_long and span.path == self.path else mark

    def at(self, path: str, line: int) -> str:
        if path == self.path:
            return f":{line}"
        return f"{comment(posixpath.relpath(path, self.folder or '.'))}:{line}"


def with_facts(body: list[str], plan: m.Plan, scenario: m.Scenario) -> list[str]:
    """Add the facts of each statement of a scenario's body below its first mark."""
    marks = [_MARK.fullmatch(line) for line in body]
    numbers = {int(mark[2]) for mark in marks if mark}
    facts = facts_by_line(plan, scenario, numbers) if numbers else {}
    lines = []
    for line, mark in zip(body, marks, strict=True):
        lines.append(line)
        if mark and (stated := comment_of(facts.pop(int(mark[2]), Facts()))):
            lines.append(mark[1] + stated)
    return lines


def quote_lines(module: str, plan: str) -> str:
    """Replace the line numbers in a module's marks with the text of those lines of the plan."""
    cursor = PlanCursor(plan)
    marked = {int(mark[2]) for mark in _NUMBERED.finditer(module)}
    continued = set[int]()

    def quoted(mark: re.Match[str]) -> str:
        first, last = int(mark[2]), int(mark[3] or mark[2])
        # The statements in a block have their own marks, and end the lines of its header.
        own = takewhile(lambda line: line not in marked, range(first + 1, last + 1))
        rest = [line for line in own if line not in continued]
        continued.update(rest)
        comments = [cursor.mark_for(first), *cursor.continuations(rest)]
        return "\n".join(mark[1] + each for each in comments)

    return _NUMBERED.sub(quoted, module)
