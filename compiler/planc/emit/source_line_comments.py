"""Formatter of the comments that map generated Python lines back to their lines in the plan.

The emitter numbers the lines. `quote_lines` replaces the numbers in a module that people keep.
"""

import posixpath
import re

from planc import model as m
from planc.emit.literals import comment
from planc.model.scenario_facts import facts_by_line
from planc_vocabulary.scenario_facts import Facts, comment_of
from planc_vocabulary.source_marks import PlanCursor

_NUMBERED = re.compile(r"^( *)# :(\d+)$", re.MULTILINE)
_MARK = re.compile(r"( *)# .*:(\d+)")


class SourceMarks:
    """Formats source marks: `:3`, or `systems/raft.plan:3` for a line of another file."""

    def __init__(self, path: str) -> None:
        self.path = path
        self.folder = posixpath.dirname(path)

    def comment(self, item: m.Item) -> str:
        return self.at(item.span.path, item.span.line)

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
    return _NUMBERED.sub(lambda mark: mark[1] + cursor.mark_for(int(mark[2])), module)
