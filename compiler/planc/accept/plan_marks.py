"""The `xfail` marks that accept findings, as insertions into the present text of a plan."""

from collections.abc import Iterator, Sequence
from difflib import SequenceMatcher
from typing import NamedTuple

from planc.source.file import SourceFile
from planc.syntax import nodes as n
from planc.syntax.printer import literal
from planc.syntax.traversal import walk
from planc_runtime.results.findings import Finding
from planc_runtime.results.manifest import line_number
from planc_runtime.results.summary import ExpectationSummary
from planc_vocabulary.result_kinds import ResultKind

_CHECKS = (n.Expect, n.Eventually, n.Stays, n.Always, n.Never, n.Explore, n.Play)
_PLACEHOLDER = '"REASON"'
_INDENT = "  "


class NoMark(Exception):
    """A finding cannot be accepted by an edit of its plan. The message says why, and what to do."""


class Insertion(NamedTuple):
    offset: int
    text: str


class PlanMarks:
    """Collects the marks for one plan. `lines_run` is the plan as it was in the run."""

    def __init__(self, source: SourceFile, tree: n.File, lines_run: Sequence[str]) -> None:
        self._text, self._tree = source.text, tree
        matcher = SequenceMatcher(None, lines_run, source.text.splitlines(), autojunk=False)
        self._present_line = {
            old + step + 1: new + step + 1
            for old, new, size in matcher.get_matching_blocks()
            for step in range(size)
        }
        self._insertions: list[Insertion] = []

    def add(self, finding: Finding, scenario_line: str, reason: str) -> None:
        """Mark all checks that have seen a finding, or raise NoMark and mark none."""
        scenario = self._node(self._tree, (n.Scenario,), scenario_line)
        if scenario is None:
            raise NoMark("its scenario is not written in this plan: mark it where it is")
        marks = [
            mark
            for check in finding.reported.checks
            for mark in self._marks(check, scenario, scenario_line, literal(reason))
        ]
        self._insertions += marks

    def marked_text(self) -> str:
        pieces: list[str] = []
        end = 0
        for offset, mark in sorted(self._insertions, key=lambda each: each.offset):
            pieces += (self._text[end:offset], mark)
            end = offset
        return "".join([*pieces, self._text[end:]])

    def _marks(
        self, check: ExpectationSummary, scenario: n.Node, scenario_line: str, reason: str
    ) -> Iterator[Insertion]:
        if check.line == scenario_line:
            raise NoMark(
                "it is one of planc's own checks: write a check that shows the bug, and mark that "
                "(see `planc explain xfail`)"
            )
        if check.line.rpartition(":")[0] != scenario_line.rpartition(":")[0]:
            raise NoMark("its line is in another file, which other plans may use: mark it there")
        if lines := check.data.get("xfails"):
            yield from self._harm_lines(scenario, check.line, lines, reason)
            return
        if check.kind in (ResultKind.STEP, ResultKind.USER_CODE):
            raise NoMark("a step has failed, and `xfail` follows only a check: write it as one")
        is_suite = check.kind is ResultKind.SUITE_FAILED
        node = self._node(scenario, (n.Run,) if is_suite else _CHECKS, check.line)
        if node is None or (isinstance(node, n.Run) and node.body):
            raise NoMark("planc cannot tell where its mark belongs: see `planc explain xfail`")
        yield Insertion(node.span.end, f" xfail {reason}")

    def _harm_lines(
        self, scenario: n.Node, call: str, lines: Sequence[str], reason: str
    ) -> Iterator[Insertion]:
        """Add lines at the end of the `explore together` that has a call."""
        number = self._number(call)
        blocks = (each for each in walk(scenario) if isinstance(each, n.ExploreTogether))
        block = next((e for e in blocks if e.span.line < number < e.span.end_line), None)
        if block is None:
            raise NoMark("its call is not on a line of its own: add the printed `xfail` line")
        last_line = self._text.rfind("\n", 0, block.span.end) + 1
        closing = self._text[last_line : block.span.end]
        indent = closing.removesuffix(closing.lstrip()) + _INDENT
        written = [each.text for each in self._insertions if each.offset == last_line]
        present = self._text[block.span.start : block.span.end] + "".join(written)
        for harm in (each.removesuffix(_PLACEHOLDER) for each in lines):
            if f'{harm}"' not in present:
                yield Insertion(last_line, f"{indent}{harm}{reason}\n")

    def _node(self, root: n.Node, kinds: tuple[type[n.Node], ...], location: str) -> n.Node | None:
        """Return the only node of some kinds that begins at a location of the run."""
        number = self._number(location)
        found = [e for e in walk(root) if isinstance(e, kinds) and e.span.line == number]
        return found[0] if len(found) == 1 else None

    def _number(self, location: str) -> int:
        if (number := self._present_line.get(line_number(location))) is None:
            raise NoMark(f"{location} has changed since the run: run the plan again")
        return number
