"""The result of one execution of a test command."""

from collections.abc import Collection
from dataclasses import dataclass

from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.results.story import EVIDENCE_LINES
from planc_runtime.suites.junit import Report
from planc_runtime.suites.traffic import Traffic
from planc_vocabulary.phrases import first_few, plural, shorten
from planc_vocabulary.result_kinds import ResultKind

COMMAND = ""
"""The command as one more test. It fails if no failed test explains a bad end."""
_NAMED, _WIDTH = 3, 200


@dataclass(frozen=True, slots=True)
class Execution:
    start: float
    end: float
    traffic: Traffic
    status: int | None
    """None if it did not end in time."""
    report: Report | None
    output: tuple[str, ...]
    """The last lines."""

    @property
    def failed(self) -> set[str]:
        tests = set(self.report.failed if self.report else ())
        return tests or (set() if self.status == 0 else {COMMAND})

    @property
    def skipped(self) -> set[str]:
        return self.report.skipped if self.report else set()

    @property
    def passed(self) -> set[str]:
        return set() if self.traffic.contact is None else self.claimed

    @property
    def claimed(self) -> set[str]:
        """The tests that passed according to the command, even if it never connected."""
        return {COMMAND, *(self.report.passed if self.report else ())} - self.failed

    @property
    def has_tests(self) -> bool:
        return self.report is None or bool(self.report.passed or self.report.failed)

    @property
    def doubt(self) -> str:
        """Why it shows nothing about the cluster, whatever its status is."""
        if self.report and self.report.doubt:
            return self.report.doubt
        if not self.has_tests:
            return "all its tests were skipped" if self.skipped else "it ran no test"
        if self.traffic.contact is not None:
            return ""
        if self.traffic.use_of().spans:
            return "its cluster accepted no connection"
        return "it never connected to its cluster"

    def misses(self, required: set[str], *, as_claimed: bool = False) -> set[str]:
        """Return the required tests that did not pass."""
        passed = self.claimed if as_claimed else self.passed
        missed = required - passed
        # A name may contain a random value, so a new test can stand for one that is absent.
        is_renamed = len(passed - required) >= len(missed)
        return missed & (self.failed | self.skipped) if is_renamed else missed

    def describe(self, tests: Collection[str]) -> str:
        """Say what has happened to some tests that did not pass."""
        if self.status is None:
            return f"the command did not end within {self.end - self.start:.0f} s"
        if COMMAND in self.failed:
            parts = [f"the command exited with status {self.status}"]
        else:
            absent = {*tests} - self.failed - self.skipped - {COMMAND}
            groups = {
                "failed": self.failed.intersection(tests),
                "skipped": self.skipped.intersection(tests),
                "not run": set() if self.doubt else absent,
            }
            parts = [
                f"{plural(len(e), 'test')} {how}: {listed(e)}" for how, e in groups.items() if e
            ]
        return ", and ".join(filter(None, (*parts, self.doubt)))

    def verdict(self, result: Result, measured: str, tests: Collection[str] = ()) -> Verdict:
        """Return a verdict with the messages of some tests and the end of the output."""
        messages = self.report.failed if self.report else {}
        named = [f"{name}: {text}" for name, text in messages.items() if name in tests]
        room = EVIDENCE_LINES - len(named[:_NAMED]) - 1
        output = ["its output ends with:", *(f"  {e}" for e in self.output[-room:])]
        lines = (*named[:_NAMED], *(output if self.output else ()), *named[_NAMED:])
        kind = ResultKind.SUITE_FAILED if result is Result.FAILED else ResultKind.SUITE_UNDECIDED
        return Verdict(result, measured, evidence=[*map(_printable, lines)], kind=kind)


def listed(tests: Collection[str]) -> str:
    return first_few((_printable(each or "the command") for each in sorted(tests)), _NAMED)


def _printable(line: str) -> str:
    return "".join(each if each.isprintable() else " " for each in shorten(line, _WIDTH))
