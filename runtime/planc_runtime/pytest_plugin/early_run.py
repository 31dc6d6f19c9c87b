"""The declared run of a scenario, which goes ahead in its own fork while the stress run lasts.

It is a neighbour like any other run, with a tenancy and a guard. The scenario's fork adopts its
result through `engine.run_ahead`, so whatever disturbs it counts for the whole scenario.
"""

import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from dataclasses import dataclass, field, replace
from pathlib import Path

import pytest

from planc_host.private_folders import parent_of_private_folders, private_folder
from planc_runtime.engine.run_ahead import RunAhead
from planc_runtime.engine.scenario_folder import writing
from planc_runtime.pytest_plugin.forked_run import ForkedRun
from planc_runtime.pytest_plugin.run_records import GuardReport
from planc_runtime.results.progress_messages import Phase, ScenarioAdvanced, decode, encode


def open_run_ahead(folder: Path, resources: ExitStack) -> RunAhead:
    """Prepare the offer of the scenario that has an output folder. Raises CannotRun."""
    with writing(parent_of_private_folders()):
        ahead = RunAhead(resources.enter_context(private_folder(folder / "ahead")))
        ahead.open()
    return ahead


@dataclass(eq=False)
class EarlyRun:
    item: pytest.Function
    ahead: RunAhead
    fork: ForkedRun
    tenancy: Path
    leave: Callable[[], GuardReport]
    """Gives back its room on the host."""
    phase: str = Phase.BUILD
    began: float = field(default_factory=time.monotonic)
    guard_report: GuardReport = field(default_factory=GuardReport)
    waited: float = 0.0
    """The seconds in which it waited for a CPU."""
    _is_interrupted: bool = False

    @property
    def is_running(self) -> bool:
        return self.fork.ending is None

    @property
    def counted_wait(self) -> float:
        """The share of its time in which it waited for a CPU, if its result counts."""
        return self.fork.ending.cpu_wait if self.fork.ending and self.ahead.is_awaited else 0.0

    def progress(self) -> Iterator[str]:
        """Yield its new progress lines, and tell the scenario if it has ended."""
        for line in self.fork.progress():
            if isinstance(message := decode(line), ScenarioAdvanced):
                self.phase = message.phase or self.phase
                yield encode(replace(message, is_ahead=True))
            else:
                yield line
        if (ending := self.fork.ending) is None:
            return
        self.guard_report = self.leave()
        self.waited = ending.cpu_wait * (time.monotonic() - self.began)
        self.ahead.note_end(ending.error, ending.output)
        if self.phase != Phase.ENDED:
            yield encode(ScenarioAdvanced(self.item.nodeid, Phase.ENDED, is_ahead=True))

    def interrupt(self, *, is_urgent: bool = False) -> None:
        """A second interrupt cuts the clean-up short, which only the user may ask for."""
        if is_urgent or not self._is_interrupted:
            self._is_interrupted = True
            self.fork.interrupt()
