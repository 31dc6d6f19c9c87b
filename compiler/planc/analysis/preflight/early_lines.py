"""The error for a line of a `run` or an `over` that starts before the line above it.

A line without `at` starts with its block. Below `at 1s crash n1`, it reads as if it followed the
crash, but it tests the system before the crash.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from itertools import takewhile

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.diagnostics import Edit
from planc.model.timeline import Constants, Timed, flattened, timed_statements
from planc.source.file import SourceFile
lazy from planc.analysis.preflight import line_moves

_Line = Timed[Constants]
_SEQUENCES = (m.For, m.RepeatTimes, m.RepeatUntil, m.When, m.Pick, m.Together, m.FaultUse, m.Within)


def check_early_lines(
    problems: DiagnosticSink, plan: m.Plan, source: SourceFile, find: Callable[[str], object]
) -> None:
    """Report such lines in the scenarios of a plan."""
    for scenario in plan.scenarios:
        for block in flattened(timed_statements(scenario.body, find, Constants())):
            if isinstance(block.statement, m.Run | m.Over):
                checker = _BlockChecker(problems, source, plan.path, block)
                checker.check_order(block.children, None)
                checker.check_waits()


@dataclass
class _BlockChecker:
    problems: DiagnosticSink
    source: SourceFile
    path: str
    block: _Line

    def check_order(self, body: Sequence[_Line], timed: _Line | None) -> None:
        """Report the lines that start first, below `timed` or below a timed line of `body`."""
        for position, line in enumerate(body):
            if _is_timed(line):
                # The lines of `steps` are written elsewhere, and so follow no line here.
                above = None if isinstance(line.statement, m.FaultUse) else timed
                for inner in line.bodies if isinstance(line.statement, _SEQUENCES) else ():
                    if inner and not inner[0].is_later_round:
                        self.check_order(inner, above)
                timed = line
            elif timed is not None and (_acts_at_start(line) or _reads_early(body, position)):
                self._report(
                    line,
                    "this line has no `at`, so it starts with its block, before line "
                    f"{timed.statement.span.line} above it",
                    "give it a time with `at`, or move it into the `at` above it or after the "
                    "block; write `at 0s` if it is meant to start first",
                    self._move(body, position),
                )

    def check_waits(self) -> None:
        """Report an `eventually` that seems to follow another one."""
        untimed = list(takewhile(lambda each: not _is_timed(each), self.block.children))
        waits = [each for each in untimed if isinstance(each.statement, m.Eventually)]
        if len(waits) < 2:
            return
        first, last = waits[0].statement.span, waits[-1].statement.span
        is_editable = first.path == self.path
        fix = line_moves.run_in_order(self.source, first.to(last)) if is_editable else ()
        for line in waits[1:]:
            self._report(
                line,
                "this `eventually` starts with its block, and does not wait for the one at "
                f"line {first.line}",
                "put both into `at 0s { ... }`, whose lines run in order; "
                "write `at 0s` before this one if they are meant to start together",
                fix,
            )

    def _move(self, body: Sequence[_Line], position: int) -> tuple[Edit, ...]:
        """Return the edits that let a line, and the early ones next to it, follow an `at`."""
        at = body[position - 1].statement if position else None
        lines = [body[position], *takewhile(_acts_at_start, body[position + 1 :])]
        span = lines[0].statement.span.to(lines[-1].statement.span)
        # A `let` would be hidden from the lines that use it, and an `at` cannot contain another.
        must_stay = any(isinstance(each.statement, m.Bind) or _is_timed(each) for each in lines)
        if not isinstance(at, m.At) or must_stay or span.path != self.path:
            return ()
        has_duration = any(
            isinstance(each.statement, m.FaultInjection) and each.duration is not None
            for each in flattened([body[position - 1]])
        )
        if not has_duration or not isinstance(lines[0].statement, m.Invoke):
            return line_moves.move_into_at(self.source, span, at)
        # The call must succeed, but in the `at` it would not wait for the end of the fault.
        is_last = lines[0].parent is self.block and not any(map(_is_timed, body[position:]))
        block = self.block.statement.span
        return line_moves.move_after(self.source, span, block) if is_last else ()

    def _report(self, line: _Line, message: str, help: str, fix: tuple[Edit, ...]) -> None:
        """Report a line, or the line of this plan that uses it if it is a library's."""
        span = line.statement.span
        own = [each.statement.span for each in line.path if each.statement.span.path == self.path]
        if span.path != self.path:
            message = f"{message} (at {span.path}:{span.line})"
        self.problems.report("line-starts-first", own[-1], message, help=help, fix=fix)


def _is_timed(line: _Line) -> bool:
    """Return whether a line is or contains an `at` that can come after the start of its block."""
    return any(isinstance(e.statement, m.At) and e.offset.latest > 0 for e in flattened([line]))


def _acts_at_start(line: _Line) -> bool:
    """Return whether a line does something when its block starts, without saying so."""
    if line.offset.latest > 0:
        return False
    match statement := line.statement:
        case m.At() | m.RepeatEvery() | m.Always() | m.Never() | m.Abort():
            return False
        case m.Wait() | m.WaitUntil():
            return line.parent is line.block  # In a sequence, it times the lines after it.
        case m.FaultInjection():
            return statement.trigger is None
        case m.Stays():
            return line.block is None or line.length.latest < line.block.length.latest
        case m.Bind(is_update=False, call=None):
            return False
    return not isinstance(statement, _SEQUENCES) or any(map(_acts_at_start, line.children))


def _reads_early(body: Sequence[_Line], position: int) -> bool:
    """Return whether a line is a `let` that reads the system for a timed line below it."""
    line = body[position]
    is_early_name = isinstance(line.statement, m.Bind) and line.offset.latest == 0
    reads = is_early_name and any(map(_reads_status, m.walk(line.statement)))
    return reads and any(map(_is_timed, body[position:]))


def _reads_status(part: m.Part) -> bool:
    match part:
        case m.Member(field="status") | m.Apply(function="status" | "leader" | "leaders"):
            return True
    return False
