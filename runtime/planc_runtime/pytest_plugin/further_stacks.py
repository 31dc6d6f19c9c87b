"""The further runs of a scenario, whose stacks take a part of the trials of its `explore together`.

Each is a neighbour like any other run, with a tenancy and a guard, but no verdict of its own.
Only the logs of its nodes remain, in the scenario's folder.
"""

from collections.abc import Callable
from contextlib import ExitStack, suppress
from dataclasses import dataclass, replace
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from planc_host.written_files.changes import discard_listed, move_listed
from planc_runtime.engine.options import Options
from planc_runtime.engine.stack_pool import StackEnd, StackPool, required_stacks
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.pytest_plugin.execution import folder_of
from planc_runtime.pytest_plugin.forked_run import ForkedRun
from planc_runtime.pytest_plugin.run_records import GuardReport
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_vocabulary.scenario_facts import Feature

_MOST_STACKS = 8
"""Each stack repeats the run in order, so more of them would save little."""


@dataclass(eq=False)
class _Stack:
    options: Options
    fork: ForkedRun
    leave: Callable[[], GuardReport]
    """Gives back its room on the host."""
    is_interrupted: bool = False

    def interrupt(self) -> None:
        """A second interrupt would cut the clean-up short."""
        if not self.is_interrupted:
            self.is_interrupted = True
            self.fork.interrupt()


def may_divide(declaration: ScenarioDeclaration, options: Options) -> bool:
    """A further stack would repeat a load, and its coverage and its defects would be lost."""
    facts = declaration.facts
    if Feature.OVERLAPS not in facts.features or facts.workloads or not _numbers():
        return False
    is_special = options.coverage or options.strategy.only_run
    return not is_special and options.overlap_seconds is None


def _numbers() -> range:
    required = required_stacks()
    return range(2, _MOST_STACKS + 1) if required is None else required


class FurtherStacks:
    def __init__(self, item: pytest.Function, options: Options, resources: ExitStack) -> None:
        folder = resources.enter_context(TemporaryDirectory(prefix="planc-stacks-"))
        self._item, self._options = item, options
        self.pool = StackPool(Path(folder))
        self._numbers = list(_numbers())
        self._running: list[_Stack] = []
        self._ended: list[Options] = []

    @property
    def running(self) -> int:
        return len(self._running)

    @property
    def wants_another(self) -> bool:
        if not (self._numbers and self.pool.keeps(self._numbers[0])):
            return False
        return self.pool.wanted >= (2 if required_stacks() else self._numbers[0])

    def next_options(self) -> Options:
        number = self._numbers.pop(0)
        return replace(self._options, stack_pool=self.pool, stack=number, progress=None)

    def add(self, options: Options, fork: ForkedRun, leave: Callable[[], GuardReport]) -> None:
        self._running.append(_Stack(options, fork, leave))

    def give_up(self) -> None:
        while self._numbers:
            self.pool.note_end(self._numbers.pop(), StackEnd())

    def collect(self) -> None:
        """Tell the first stack about those that have ended, and stop those that it cannot use."""
        for stack in list(self._running):
            stack.fork.progress()
            if (ending := stack.fork.ending) is None:
                if not self.pool.keeps(stack.options.stack):
                    stack.interrupt()
                continue
            self._running.remove(stack)
            self._ended.append(stack.options)
            summary = ScenarioSummary.find(folder_of(self._item, stack.options))
            end = StackEnd()
            if stack.leave().cause is None and summary and not ending.error:
                has_failed = summary.verdict is ScenarioVerdict.FAILED
                failure = summary.because.partition("\n")[0] if has_failed else ""
                end = StackEnd(summary.verdict is ScenarioVerdict.PASSED, failure)
            self.pool.note_end(stack.options.stack, end)

    def interrupt(self) -> None:
        self._numbers.clear()
        for stack in self._running:
            stack.interrupt()

    def keep_logs(self) -> None:
        """Call this when the scenario has ended on all stacks."""
        for options in self._ended:
            folder = folder_of(self._item, options)
            with suppress(OSError):
                move_listed(folder / "logs", folder_of(self._item) / f"stack-{options.stack}")
            discard_listed(folder)
            with suppress(OSError):
                folder.parent.rmdir()
