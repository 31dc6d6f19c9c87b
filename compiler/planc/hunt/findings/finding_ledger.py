"""The record of what a hunt has found. It keeps the files, `stats.findings` and the terminal in
step. Its user serializes the calls.
"""

import os
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Protocol

from planc.hunt.findings.failure_grouping import Failure
from planc.hunt.findings.failure_signature import Symptom
from planc.hunt.findings.finding_file import FindingFile, Scenario
from planc.hunt.findings.finding_history import EarlierScenario
from planc.hunt.findings.finding_report import render_report, stored_run
from planc.hunt.findings.finding_store import Finding, FindingStore
from planc.hunt.findings.finding_titles import occasion_of, promise_of
from planc.hunt.trials.trial import Episode, PlanFile
from planc_runtime.results.findings import id_of


class FindingObserver(Protocol):
    def found(self, finding: Finding, report: Path | None) -> None:
        """Show a new entry of `stats.findings`, or one that has changed its kind."""

    def notice(self, text: str) -> None: ...


class Ledger:
    def __init__(
        self, store: FindingStore, entries: list[Finding], observer: FindingObserver | None
    ) -> None:
        self._store = store
        self._entries = entries
        self._observer = observer
        self._files: list[FindingFile] = []
        self._published: dict[object, Finding] = {}
        self._met_again: dict[str, dict[tuple[EarlierScenario, Symptom], Finding]] = {}
        """For each earlier file, an entry for each scenario and symptom that has recurred."""
        self._further_causes: set[str] = set()
        self._numbers: dict[object, dict[object, int]] = {}
        """Several files can have one symptom, so each gets a number in its order."""

    # --- the findings of this hunt ----------------------------------------------------------------

    def scenarios(self) -> Iterator[tuple[FindingFile, Scenario]]:
        return ((file, each) for file in self._files for each in file.scenarios)

    def file_of(self, scenario: Scenario) -> FindingFile | None:
        return next((file for file, each in self.scenarios() if each is scenario), None)

    def file_for(self, failure: Failure) -> FindingFile | None:
        return next((each for each in self._files if each.accepts(failure)), None)

    def add(self, scenario: Scenario, remark: str = "") -> FindingFile:
        """Save a scenario in the file of its symptom, render its report, and announce it."""
        failure = scenario.failure
        file = self.file_for(failure)
        if is_new := file is None:
            self._files.append(file := FindingFile(self._store, failure, remark))
        assert file is not None
        file.add(scenario)
        self.save(file)
        report = self.report(scenario, failure)
        if is_new:
            self._show(self._published[file], report)
        else:
            line = f"{file.path} also fails {scenario.occasion}"
            self.notice(line + (f" (report: {os.path.relpath(report)})" if report else ""))
        return file

    def update(self, scenario: Scenario) -> None:
        """Save a scenario whose failure has changed. That may make an advisory a finding."""
        file, advisory = self.file_of(scenario), scenario.failure.advisory
        assert file is not None
        scenario.plan, scenario.needs_own_file = None, False
        if (file.advisory and file.advisory.name) == (advisory and advisory.name):
            self.save(file)
            return
        kind = f"an advisory ({advisory.name})" if advisory else "a finding"
        self.notice(f"{file.path}: the failure {scenario.occasion} has turned out to be {kind}")
        # Later runs have replaced the folder of the scenario's run, but its report has a copy.
        run = stored_run(self._store.report_folder(file.path, scenario.number))
        stored = replace(scenario.failure, result=replace(scenario.failure.result, folder=run))
        if file.scenarios == [scenario] and self.file_for(scenario.failure) is None:
            # The path has been printed, so the file changes its kind instead of being replaced.
            file.advisory = advisory
            self.save(file)
            self._show(self._published[file], self.report(scenario, stored))
        else:
            file.scenarios.remove(scenario)
            old_number, scenario.failure = scenario.number, stored
            self.add(scenario)
            self.save(file)
            self._store.remove_report(file.path, old_number)

    def remove(self, scenario: Scenario, reason: str) -> None:
        if (file := self.file_of(scenario)) is None:
            return
        file.scenarios.remove(scenario)
        self.save(file)
        self._store.remove_report(file.path, scenario.number)
        what = f"the scenario {scenario.occasion} in " if file.scenarios else ""
        self.notice(f"withdrawn: {what}{file.path}: {reason}")

    def save(self, file: FindingFile) -> None:
        file.save()
        self._publish(file, file.entry() if file.scenarios else None)

    def count_episodes(self, scenario: Scenario, episodes: list[Episode]) -> None:
        """Record that a scenario explains more episodes."""
        scenario.episodes += episodes
        if episodes and (file := self.file_of(scenario)) is not None:
            self._publish(file, file.entry())

    def report(self, scenario: Scenario, failure: Failure) -> Path | None:
        """Render the report of a scenario from a run whose folder is still valid."""
        if (file := self.file_of(scenario)) is None:
            return None
        folder = self._store.report_folder(file.path, scenario.number)
        title = f"{promise_of(failure.violation)} {occasion_of(failure.trial, failure.culprit)}"
        ids = {failure.violation.text: self._published[file].id}
        replay = file.replay_command(scenario)
        return render_report(failure.result.folder, folder, title, replay, ids)

    # --- failures that are not saved --------------------------------------------------------------

    def add_accepted(self, failure: Failure, episodes: list[Episode]) -> None:
        assert failure.advisory is not None
        key = failure.signature.services, failure.symptom, failure.advisory.name
        entry = _entry_of(failure, PlanFile("", ""), episodes)
        known = self._published.get(key)
        self._publish(key, _combined([known, entry]) if known else entry)
        if known is None:
            self._show(entry, None)

    def add_earlier(
        self, scenario: EarlierScenario, failure: Failure, episodes: list[Episode]
    ) -> None:
        entry = _entry_of(failure, scenario.file, episodes)
        extra_kind = failure.culprit.extra_kind
        # A schedule with an unclaimed fault may also contain all that a finding needs.
        is_incidental = extra_kind and extra_kind not in scenario.kinds
        # The regression test of a fixed bug shows nothing, so its replay must have failed.
        is_live = failure.symptom in scenario.confirmed or scenario.known_bug(failure)
        is_schedule = not failure.signature.cause.place
        if is_incidental and is_live and is_schedule and not scenario.is_advisory:
            entry = replace(entry, advisory=None)
        entry = replace(entry, is_earlier=True, known_bug=scenario.known_bug(failure))
        met = self._met_again.setdefault(scenario.file.path, {})
        key = scenario, failure.symptom
        met[key] = _combined([met.get(key, entry), entry])
        self._publish_earlier(scenario.file.path)

    def add_further_cause(self, scenario: EarlierScenario, failure: Failure) -> None:
        """Say once that a known bug has excused a cause that its file does not have."""
        what = f"{promise_of(failure.violation)} {occasion_of(failure.trial, failure.culprit)}"
        line = f"probably the known bug {scenario.file.path}: `{what}` does not hold"
        if line not in self._further_causes:
            self._further_causes.add(line)
            self.notice(f"{line}: {failure.violation.measured}")

    def remove_earlier(self, scenario: EarlierScenario, failure: Failure) -> None:
        self._met_again[scenario.file.path].pop((scenario, failure.symptom), None)
        self._publish_earlier(scenario.file.path)
        self.notice(
            f"{scenario.file.path} no longer fails in this way, so the failure is a new one"
        )

    def _publish_earlier(self, path: str) -> None:
        entries = [*self._met_again[path].values()]
        before = self._published.get(path)
        self._publish(path, entry := _combined(entries) if entries else None)
        if entry and (before is None or _gravity(entry) > _gravity(before)):
            self._show(entry, None)

    # --- output -----------------------------------------------------------------------------------

    def notice(self, text: str) -> None:
        if self._observer is not None:
            self._observer.notice(text)

    def _show(self, entry: Finding, report: Path | None) -> None:
        if self._observer is not None:
            self._observer.found(entry, report)

    def _publish(self, key: object, entry: Finding | None) -> None:
        if entry is None:
            self._published.pop(key, None)
        else:
            subject = entry.symptom, entry.advisory and entry.advisory.name
            numbers = self._numbers.setdefault(subject, {})
            number = numbers.setdefault(key, len(numbers))
            self._published[key] = replace(entry, id=id_of(subject, number))
        # Other threads read the list meanwhile, so it is replaced in one step.
        self._entries[:] = [*self._published.values()]


def episodes_of(failure: Failure) -> list[Episode]:
    culprit = failure.culprit
    return [culprit.episode] if culprit.episode is not None and culprit.schedule else []


def _entry_of(failure: Failure, plan: PlanFile, episodes: list[Episode]) -> Finding:
    return Finding(
        plan,
        failure.violation,
        failure.trial,
        result=failure.result,
        advisory=failure.advisory,
        episodes=tuple(episodes),
        occasions=(occasion_of(failure.trial, failure.culprit),),
    )


def _gravity(entry: Finding) -> tuple[bool, bool]:
    return not entry.known_bug, entry.advisory is None


def _combined(entries: list[Finding]) -> Finding:
    """One scenario without `xfail` that fails is enough to make its file a finding."""
    return replace(
        max(entries, key=_gravity),
        episodes=tuple(dict.fromkeys(e for each in entries for e in each.episodes)),
        occasions=tuple(dict.fromkeys(e for each in entries for e in each.occasions)),
    )
