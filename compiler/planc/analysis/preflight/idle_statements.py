"""Diagnostics for statements that cannot do what they say in the place where they stand."""

from collections.abc import Callable, Sequence
from functools import cache

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.diagnostics import Severity
from planc.source.span import Span

_Watcher = m.Always | m.Never | m.Abort
_Block = m.For | m.When | m.RepeatTimes | m.RepeatUntil | m.Together | m.Pick | m.Within
_TAKES_TIME = (
    m.ClientCall, m.HttpCall, m.ExecCall, m.PythonCall, m.FaultInjection, m.Heal, m.Run, m.Over,
    m.Wait, m.WaitUntil, m.Eventually, m.Stays, m.Explore, m.Play,
)  # fmt: skip


def check_blocks(problems: DiagnosticSink, root: m.Scenario | m.Declaration) -> None:
    """Report the blocks that have too few statements for their purpose."""
    for part in m.walk(root):
        match part:
            case m.Together(body=(m.RepeatTimes() | m.For(),)):
                pass  # Its rounds start at once, or else `check_serial_rounds` has a fix for it.
            case m.Together(body=(_,)):
                message = "nothing runs concurrently, because `together` has only one statement"
                help = (
                    "write each concurrent step on its own line; the lines of `steps` run in order"
                )
                _warn(problems, part.span, message, help)
            case (
                m.For()
                | m.RepeatTimes()
                | m.RepeatEvery()
                | m.Together()
                | m.At()
                | m.When()
                | m.Within()
            ):
                if not any(_bodies(part)):
                    _warn(problems, part.span, "the block is empty", "add its steps, or remove it")


class FinalWatchers:
    """Finder of each `always`, `never` and `abort when` that the scenario ends at once."""

    def __init__(
        self, problems: DiagnosticSink, declared: Callable[[str], m.Declaration | None]
    ) -> None:
        self._problems = problems
        self._declared = declared
        # Without these caches, `steps` that invoke each other repeatedly take exponential time.
        self._steps_take_time: Callable[[str], bool] = cache(
            lambda key: any(map(self._takes_time, self._steps(key)))
        )
        self._final_in_steps: Callable[[str], list[tuple[_Watcher, Span]]] = cache(
            lambda key: self._final(self._steps(key))[:1]
        )

    def check(self, scenario: m.Scenario) -> None:
        watched = [each for each in scenario.body if not isinstance(each, m.AfterScenario)]
        for watcher, span in self._final(watched):
            keyword = "abort when" if isinstance(watcher, m.Abort) else watcher.kind
            place = "" if span == watcher.span else f" at {watcher.span.path}:{watcher.span.line}"
            message = f"`{keyword}`{place} watches from its line on, but nothing happens after it"
            help = "move it before the steps that it should watch, or use `expect` or `stays for`"
            # An invariant that watches nothing would pass a broken system.
            severity = Severity.WARNING if isinstance(watcher, m.Abort) else Severity.ERROR
            self._problems.report("idle-statement", span, message, help=help, severity=severity)

    def _final(self, body: Sequence[m.Statement]) -> list[tuple[_Watcher, Span]]:
        """Return the watchers after the last step of a block, each with its line in that block."""
        found: list[tuple[_Watcher, Span]] = []
        is_last = True
        for statement in reversed(body):
            # An `abort when` also keeps a later expectation from being judged.
            inner = self._final_in(statement)
            found += [each for each in inner if is_last or not isinstance(each[0], m.Abort)]
            if self._takes_time(statement):
                break
            is_last = is_last and isinstance(statement, _Watcher | m.Mark | m.Bind)
        return found

    def _final_in(self, statement: m.Statement) -> list[tuple[_Watcher, Span]]:
        if isinstance(statement, _Watcher):
            return [(statement, statement.span)]
        if isinstance(statement, m.FaultUse):
            return [(each, statement.span) for each, _ in self._final_in_steps(statement.key)]
        # The other lines of `together`, or the next round of a `repeat`, are watched.
        has_more = isinstance(statement, m.Together | m.RepeatTimes | m.RepeatUntil)
        if has_more and self._takes_time(statement):
            return []
        bodies = _bodies(statement) if isinstance(statement, _Block) else ()
        return [*self._final(body) for body in bodies]

    def _takes_time(self, statement: m.Statement) -> bool:
        if isinstance(statement, _Watcher):
            return False
        if isinstance(statement, m.RepeatUntil):
            return True
        if isinstance(statement, m.FaultUse):
            return self._steps_take_time(statement.key)
        if isinstance(statement, _Block):
            return any(self._takes_time(each) for body in _bodies(statement) for each in body)
        return any(isinstance(part, _TAKES_TIME) for part in m.walk(statement))

    def _steps(self, key: str) -> Sequence[m.Statement]:
        steps = self._declared(key)
        return steps.body if isinstance(steps, m.FaultDeclaration) else ()


def _bodies(block: _Block | m.RepeatEvery | m.At) -> Sequence[Sequence[m.Statement]]:
    if isinstance(block, m.Pick):
        return [choice.body for choice in block.choices]
    return (block.body, block.otherwise) if isinstance(block, m.When) else (block.body,)


def _warn(problems: DiagnosticSink, span: Span, message: str, help: str) -> None:
    problems.report("idle-statement", span, message, help=help, severity=Severity.WARNING)
