"""The tests of a suite on which a hunt can rely, according to its executions before any fault."""

from dataclasses import dataclass, field

from planc_runtime.suites.execution import COMMAND, Execution, listed


@dataclass(slots=True)
class Baseline:
    executions: int = 0
    required: set[str] = field(default_factory=set)
    """The tests that have passed every time."""
    worn_out: set[str] = field(default_factory=set)
    """The tests that have passed before, but failed the last time."""
    _passed: set[str] = field(default_factory=set)
    _failed: set[str] = field(default_factory=set)

    def add(self, execution: Execution) -> None:
        self.required = self.required & execution.passed if self.executions else execution.passed
        self.worn_out = self._passed & execution.failed
        self._passed |= execution.passed
        self._failed |= execution.failed
        self.executions += 1

    @property
    def left_out(self) -> dict[str, str]:
        """The reason for each test that a hunt ignores."""
        return {
            listed([name]): f"it {'is flaky' if name in self._passed else 'fails'} without a fault"
            for name in sorted(self._failed)
        }

    @property
    def left_out_names(self) -> str:
        return listed(self._failed)

    def has_new_failures(self, execution: Execution) -> bool:
        """Return whether more tests fail than before, of those whose names keep changing."""
        return len(execution.failed - self._passed) > len(self._failed - self._passed)

    def is_usable(self, last: Execution) -> bool:
        """If most tests fail, as with a wrong token, then a pass of the rest means little."""
        is_mostly_failing = len(self._failed - self._passed) > len(self._passed - {COMMAND})
        has_tests = COMMAND in self.required and (len(self.required) > 1 or not self._failed)
        return has_tests and not (is_mostly_failing or self.worn_out or last.doubt)
