"""Recorder that merges pytest's reports about a test into the one summary of its scenario.

The engine knows only what happened inside a scenario. Marks, fixtures, reruns and dead workers are
visible only in pytest's reports, which all reach the controlling process. A report never turns a
verdict into a pass.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from planc_runtime.pytest_plugin.scenario_items import WHOLE_SCENARIO, CollectedTest, note_of
from planc_runtime.results.progress_messages import ScenarioResult
from planc_runtime.results.summary import Reason, ScenarioSummary, ScenarioVerdict, known_bugs_of
from planc_runtime.results.verdict_rule import Ending, set_verdict
from planc_vocabulary.result_kinds import ResultKind
lazy from planc_runtime.results.known_bugs import narrowing_advice
lazy from planc_runtime.results.run_remarks import notable_remarks, once_each

_PHASES = ("setup", "call", "teardown")
"""A report of any other phase says that the process of the test has died."""
_FINAL_OUTCOMES = ("passed", "failed", "skipped")
"""Plug-ins give any other outcome to an attempt that they will repeat."""


@dataclass
class _Entry:
    test: CollectedTest
    folder: Path
    reports: dict[str, pytest.TestReport] = field(default_factory=dict)
    """The reports of the current attempt, by phase."""
    earlier_attempts: list[str] = field(default_factory=list)
    shown_bugs: dict[str, bool] | None = None
    is_unexpected_pass: bool = False
    result: ScenarioResult | None = None


class ResultRecorder:
    """Records the tests of one session, which are given by their folders."""

    def __init__(
        self,
        tests: Mapping[Path, CollectedTest],
        backend_of: Callable[[CollectedTest], str],
        announce: Callable[[ScenarioResult], None],
    ) -> None:
        self._entries = {str(folder): _Entry(test, folder) for folder, test in tests.items()}
        self._by_id = {each.test.node_id: each for each in self._entries.values()}
        self._repetitions: dict[object, list[_Entry]] = defaultdict(list)
        for each in self._entries.values():
            self._repetitions[each.test.case].append(each)
        self._backend_of = backend_of
        self._announce = announce
        self.has_run_a_test = False
        """Whether any test of the session, scenario or not, has got another result than a skip."""
        self.backend_skips = Counter[str]()
        """The reasons for which the engine has skipped scenarios."""

    @property
    def notices(self) -> list[str]:
        """The remarks that pytest shows even if all pass."""
        results = [each.result for each in self._entries.values() if each.result]
        if not any(each.remarks for each in results):
            return []
        return once_each(results, notable_remarks)

    @property
    def unfinished(self) -> list[str]:
        """The node ids of the selected scenarios that have no result."""
        return [each.test.node_id for each in self._entries.values() if not each.result]

    @property
    def is_complete(self) -> bool:
        return not self.unfinished

    @property
    def is_ok(self) -> bool:
        return all(each.result.ok for each in self._entries.values() if each.result)

    def real_durations(self) -> dict[Path, dict[str, float]]:
        """Return the seconds of each `PLAN::TEST` that has run in real time, by its project."""
        found: dict[Path, dict[str, float]] = defaultdict(dict)
        for each in self._entries.values():
            result, plan = each.result, each.test.plan
            if result and result.wall and result.backend != "sim":
                found[plan.root][f"{plan.source}::{each.test.name}"] = result.wall
        return found

    def add(self, report: pytest.TestReport) -> bool:
        """Take a report before pytest counts it, and return whether it is about a scenario."""
        if report.when == "call" and (not report.skipped or hasattr(report, "wasxfail")):
            self.has_run_a_test = True
        note = note_of(report)
        entry = self._entries.get(note.folder) or self._by_id.get(report.nodeid)
        if entry is None:
            return False
        if report.when == "setup":
            entry.reports.clear()
        if report.outcome not in _FINAL_OUTCOMES and not _will_be_repeated(entry):
            entry.earlier_attempts.append(_text_of(report).partition("\n")[0])
        if report.when == "call" and report.outcome in _FINAL_OUTCOMES:
            entry.shown_bugs = note.shown_bugs
            self._fail_if_always_passed(entry, report)
        entry.reports[report.when] = report
        if report.when not in ("setup", "call") and _has_outcome(entry):
            self._conclude(entry)
        return True

    def add_uncollected(self) -> None:
        """Record the scenarios that got no test, because their module was skipped or failed."""
        for entry in self._entries.values():
            if entry.test.uncollected is not None:
                summary, (is_skipped, text) = self._summary(entry), entry.test.uncollected
                if is_skipped:
                    _skip(summary, f"pytest skipped its module: {text}")
                else:
                    _add_error(summary, f"pytest could not collect its module: {text}")
                self._store(entry, summary)

    def close(self, cause: str) -> None:
        """Record the tests that began and did not end. `cause` is why, if the session knows it."""
        for entry in self._entries.values():
            if entry.result is not None or not entry.folder.is_dir():
                continue
            if _has_outcome(entry):
                self._conclude(entry)
                continue
            summary = self._summary(entry)
            if summary.verdict in (ScenarioVerdict.PASSED, ScenarioVerdict.INTERRUPTED):
                # A pass may be that of the first of two runs.
                set_verdict(summary, Ending.INTERRUPTED, cause or summary.because)
                with suppress(OSError):
                    summary.write(entry.folder)

    def _fail_if_always_passed(self, entry: _Entry, report: pytest.TestReport) -> None:
        """Fail the last repetition if none has shown the bug of a mark. Few seeds may do so."""
        runs = [each.shown_bugs for each in self._repetitions[entry.test.case]]
        if None in runs or not any(runs):
            return
        shown: dict[str, bool] = {}
        for mark, has_failed in (pair for each in runs if each for pair in each.items()):
            shown[mark] = shown.get(mark, False) or has_failed
        seeds = f" with all {len(runs)} seeds" if len(runs) > 1 else ""
        reason = self._summary(entry).known_bug or note_of(report).known_bug
        passed = [
            f"it passed{seeds}, but is marked as a known bug: {reason}"
            if mark == WHOLE_SCENARIO
            else f"a check passed{seeds}, but is marked as a known bug: {mark}"
            for mark, has_failed in shown.items()
            if not has_failed
        ]
        if passed:
            entry.is_unexpected_pass = True
            report.outcome = "failed"
            report.longrepr = "\n".join([*passed, "if the bug is fixed, remove `xfail`"])
            vars(report).pop("wasxfail", None)

    def _conclude(self, entry: _Entry) -> None:
        summary = self._summary(entry)
        summary.earlier_attempts = entry.earlier_attempts
        if summary.verdict is ScenarioVerdict.SKIPPED:
            self.backend_skips[summary.because] += 1
        for report in entry.reports.values():
            _apply(summary, report, is_unexpected_pass=entry.is_unexpected_pass)
        summary.known_bug = summary.known_bug or known_bugs_of(summary.expectations)
        self._store(entry, summary)

    def _summary(self, entry: _Entry) -> ScenarioSummary:
        test = entry.test
        return ScenarioSummary.find(entry.folder) or ScenarioSummary.model_validate(
            {
                **test.fields,
                "test": test.name,
                "repeat": test.repeat,
                "backend": self._backend_of(test),
            }
        )

    def _store(self, entry: _Entry, summary: ScenarioSummary) -> None:
        try:
            summary.write(entry.folder)
        except OSError as error:
            _add_error(summary, f"cannot write {entry.folder}: {error.strerror}")
        name = "/".join((entry.test.plan.key, *entry.folder.parts[-2:]))
        entry.result = ScenarioResult.of(entry.test.node_id, summary, name)
        entry.reports.clear()
        self._announce(entry.result)


def _will_be_repeated(entry: _Entry) -> bool:
    return any(each.outcome not in _FINAL_OUTCOMES for each in entry.reports.values())


def _has_outcome(entry: _Entry) -> bool:
    decided = any(each.when == "call" or not each.passed for each in entry.reports.values())
    return decided and not _will_be_repeated(entry)


def _apply(
    summary: ScenarioSummary, report: pytest.TestReport, *, is_unexpected_pass: bool
) -> None:
    note, is_call = note_of(report), report.when == "call"
    is_undecided = summary.verdict is ScenarioVerdict.INTERRUPTED
    can_move_mark = bool(summary.known_bug) and not note.is_row_marked
    summary.known_bug = note.known_bug or summary.known_bug
    if report.when not in _PHASES:
        _record_death(summary, report)
    elif is_call and is_unexpected_pass:
        set_verdict(summary, Ending.UNEXPECTED_PASS, _text_of(report))
        summary.reasons.append(Reason(kind=ResultKind.UNEXPECTED_PASS, text=summary.because))
    elif report.failed and not note.is_verdict:
        phase = "" if is_call else f"pytest's {report.when} failed: "
        _add_error(summary, phase + _text_of(report))
    elif report.skipped and is_undecided:
        known = note.known_bug and f"it was not run because of a known bug: {note.known_bug}"
        tagged = "it has the tag `skip`" if "skip" in summary.tags else ""
        _skip(summary, tagged or known or f"pytest skipped it: {_text_of(report)}")
    elif is_call and is_undecided:
        _add_error(summary, "a pytest plug-in or a conftest.py kept the scenario from running")
    elif note.unexcused:
        summary.because += f"\n{note.unexcused}"
    elif is_call and note.known_bug and summary.verdict is ScenarioVerdict.FAILED:
        summary.remarks += filter(None, [narrowing_advice(summary)] if can_move_mark else [])
        because = f"known bug: {note.known_bug}\n{summary.because}"
        set_verdict(summary, Ending.EXPECTED_FAILURE, because)


def _record_death(summary: ScenarioSummary, report: pytest.TestReport) -> None:
    output = getattr(getattr(report, "node", None), "workeroutput", {})
    if output.get("exitstatus") != pytest.ExitCode.INTERRUPTED:
        _add_error(summary, f"its pytest process died: {_text_of(report)}")
    elif summary.verdict in (ScenarioVerdict.PASSED, ScenarioVerdict.INTERRUPTED):
        because = "an interrupt or `pytest.exit` stopped its pytest process"
        set_verdict(summary, Ending.INTERRUPTED, because)


def _skip(summary: ScenarioSummary, because: str) -> None:
    summary.skip = "declared"
    set_verdict(summary, Ending.SKIPPED, because)


def _add_error(summary: ScenarioSummary, text: str) -> None:
    """Record an error around the scenario. An earlier failure or error remains the cause."""
    summary.reasons.append(Reason(kind=ResultKind.PYTEST_ERROR, text=text))
    if summary.verdict in (ScenarioVerdict.FAILED, ScenarioVerdict.ERROR):
        summary.because += f"\n{text}"
    else:
        summary.skip = None
        set_verdict(summary, Ending.ERROR, text)


def _text_of(report: pytest.TestReport) -> str:
    if text := note_of(report).exception:
        return text
    if isinstance(report.longrepr, str):
        return report.longrepr.strip()  # Under xdist, `longreprtext` begins with the worker's name.
    crash = getattr(report.longrepr, "reprcrash", None)
    return str(crash.message if crash else report.longreprtext).strip()
