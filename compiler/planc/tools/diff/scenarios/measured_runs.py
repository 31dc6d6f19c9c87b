"""Detection of the measures that cover other runs, because an earlier measure or a part has moved.

It estimates from the plan what the runtime's module of the same name decides during a run.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from itertools import islice

from planc import model as m
from planc.model.titled_parts import sections
from planc.tools.diff.change import DIFFERENT, WEAKER
from planc.tools.diff.change_collector import Differ
from planc.tools.diff.normalization.canonical_form import Canonicalizer, Form
from planc.tools.diff.revisions.revision_snapshot import Revision

_MOST_STATEMENTS = 2000
"""Nested loops and `steps` multiply."""


@dataclass(frozen=True)
class _Covered:
    """A measure, with the numbers of the first and the last run that it covers."""

    line: m.Statement
    form: Form
    name: str
    first: int
    last: int


def compare_measured_runs(differ: Differ, old: m.Scenario, new: m.Scenario) -> None:
    if any(each.change.verdict is WEAKER for each in differ.found):
        return
    after = list(_coverage(differ.new_canon, new))
    previous = list(_coverage(differ.old_canon, old))
    if [(e.first, e.last) for e in previous] == [(e.first, e.last) for e in after]:
        return
    for before in previous:
        alike = [each for each in after if each.name == before.name and each.last >= before.last]
        alike = [each for each in alike if each.form == before.form] or alike
        if alike and all(each.first != before.first for each in alike):
            line = alike[0].line
            subject = f"the runs that `{differ.new.text(line.span)}` covers"
            texts = (f"from run {before.first} on", f"from run {alike[0].first} on")
            differ.add(DIFFERENT, "window", subject, before.line, line, texts=texts)
            return


def _coverage(canon: Canonicalizer, scenario: m.Scenario) -> Iterator[_Covered]:
    earlier: list[m.Run | m.Over | m.Measure] = []
    for part, body in sections(scenario):
        part_start = None if part is None else len(earlier)
        for line in islice(_in_order(canon.side, body), _MOST_STATEMENTS):
            if isinstance(line, m.Run | m.Over):
                earlier.append(line)
            else:
                for measure in _own_measures(line):
                    runs = _runs(measure, earlier, part_start)
                    yield _Covered(line, canon.of(line, {}), measure.name, *runs)
                    earlier.append(measure)


def _own_measures(line: m.Statement) -> Iterator[m.Measure]:
    """Yield the measures of a line, without those of its blocks and those that it watches."""
    blocks = ("body", "otherwise", "choices")
    own = tuple(value for name, value in vars(line).items() if name not in blocks)
    return (each for each in m.walk(own) if isinstance(each, m.Measure) and not each.is_watched)


def _runs(
    measure: m.Measure, earlier: Iterable[m.Run | m.Over | m.Measure], part_start: int | None
) -> tuple[int, int]:
    """`part_start` is the position in `earlier` at which the measure's titled part begins."""
    first, last, judged = 1, 0, 0
    for position, each in enumerate(earlier):
        if position == part_start and not _is_between_marks(measure):
            judged = last
        if isinstance(each, m.Measure):
            judged = last if _judges_for(each, measure) else judged
        elif _is_measured(each, measure):
            first, last = judged + 1, last + 1
    return first, last


def _is_between_marks(measure: m.Measure) -> bool:
    return measure.window is not None and measure.window.form == "between"


def _judges_for(one: m.Measure, later: m.Measure) -> bool:
    if _is_between_marks(later):
        return False
    workloads = {each.workload.key for each in (one, later) if each.workload}
    return (one.target is None) == (later.target is None) and len(workloads) < 2


def _is_measured(block: m.Run | m.Over, measure: m.Measure) -> bool:
    if isinstance(block, m.Over):
        return measure.target is not None
    return not measure.workload or any(e.key == measure.workload.key for e in block.workloads)


def _in_order(side: Revision, body: Iterable[m.Statement]) -> Iterator[m.Statement]:
    """Yield the statements outside timelines, with every branch and two rounds of each loop."""
    for statement in body:
        yield statement
        match statement:
            case m.FaultUse():
                declared = side.declarations.get(statement.key)
                if isinstance(declared, m.FaultDeclaration):
                    yield from _in_order(side, declared.body)
            case m.For() | m.RepeatTimes() | m.RepeatUntil():
                yield from _in_order(side, statement.body * 2)
            case m.When():
                yield from _in_order(side, (*statement.body, *statement.otherwise))
            case m.Together() | m.Within():
                yield from _in_order(side, statement.body)
            case m.Pick():
                for choice in statement.choices:
                    yield from _in_order(side, choice.body)
