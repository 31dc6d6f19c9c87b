"""The option `--lf` of `planc run`, which continues the last run with what it has left undone."""

import argparse
import shlex
from collections import defaultdict
from dataclasses import dataclass
from typing import Any

from planc.cli.job_options import JOB_CONDITIONS
from planc.cli.run_options import run_parser
from planc.errors import UsageError, flag_of
from planc.execution.gates.evaluation import has_measurements
from planc.execution.runner.selection import Selection
from planc_runtime.report import Rerun, is_stale
from planc_runtime.results.manifest import Job
from planc_runtime.results.progress_messages import OK_VERDICTS, ScenarioResult
from planc_runtime.results.quality_gate_results import GateResults, GateVerdict, read_gates
from planc_runtime.results.summary import ScenarioSummary
lazy from planc.config.schema import Gates

_CONDITIONS = ("on", "seed", "plant", "control", "stretch")
"""The options without which a failure may not recur. Hosts are never allowed implicitly."""
_DEFAULTS = {"repeat": 1, "stretch": 1.0}
"""The values that a job records for options that were not given."""
_Function = tuple[str, str]
"""The key of a plan, and the name of a scenario's test without its case."""


@dataclass(frozen=True)
class LastFailed:
    rerun: Rerun

    def restore_conditions(self, options: argparse.Namespace) -> None:
        """Set the options that are not given to those of the run that did not succeed."""
        last_run = self.rerun.last_run
        job = last_run.job or last_run.unfinished_job
        plans = {runs[0].plan for runs in self._failures()}
        gates = read_gates(self.rerun.reports) or GateResults()
        has_open_gate = any(each.verdict is not GateVerdict.PASSED for each in gates.gates)
        is_open = has_open_gate or last_run.not_reached() or not plans.isdisjoint(last_run.plans)
        conditions = _conditions_of(job) if job and is_open else self._shared_conditions(options)
        restored = []
        for name, value in conditions.items():
            if getattr(options, name) is None or getattr(options, name) is False:
                setattr(options, name, value)
                restored.append(flag_of(name) if value is True else f"{flag_of(name)} {value}")
        if restored:
            print(f"as in the failed run: {' '.join(restored)}")

    def _shared_conditions(self, options: argparse.Namespace) -> dict[str, Any]:
        """Return the options that all failures had, for runs that did not record their own."""
        parser, failures = run_parser(), self._failures()
        firsts = [min(runs, key=lambda run: run.seed) for runs in failures]
        try:
            replays = [parser.read(shlex.split(e.replay)[2:]) for e in firsts if e.replay]
        except UsageError:
            return {}  # The backend or the control of that run is no longer installed.
        shared = {}
        for name in _CONDITIONS:
            values = {getattr(each, name) for each in replays}
            if len(values) > 1 and name != "seed" and getattr(options, name) is None:
                print(f"the failures differ in `--{name}`, so they are rerun without it")
            elif len(values) == 1 and None not in values:
                shared[name] = values.pop()
        repeat = max(map(len, failures), default=1)
        return shared | ({"repeat": repeat} if repeat > 1 else {})

    def narrow(self, selection: Selection, gates: Gates) -> Selection:
        """Keep the scenarios that failed or have no result that counts.

        If none failed and all were reached, all of them stay, so that no run passes untested.
        """
        last_run = self.rerun.last_run
        if last_run.job is not None and last_run.job.test_errors:
            print("a test that is not a scenario has failed, so everything runs again")
            return selection
        undone = {_function(runs[0].plan, runs[0].test) for runs in self._failures()}
        undone |= {_function(row.plan, row.test) for row in last_run.not_reached()}
        undone &= {(plan.key, each.test) for plan, each in selection.scenarios()}
        # The reports also hold failures from before the last run.
        undone = {each for each in undone if each[0] in last_run.plans} or undone
        if not undone:
            print("no selected scenario has a recorded failure, so all of them run")
            return selection
        settled = self._settled(gates)
        return selection.narrowed(
            lambda plan, each: (
                (plan.key, each.test) in undone
                or (plan.key in last_run.plans and (plan.key, each.test) not in settled)
            )
        )

    def _failures(self) -> list[list[ScenarioSummary]]:
        """Return all repetitions of each test that did not pass."""
        tests = defaultdict(list)
        for result in self.rerun.earlier.values():
            tests[result.plan, ScenarioResult(result.summary.test).case].append(result.summary)
        return [runs for runs in tests.values() if any(e.verdict not in OK_VERDICTS for e in runs)]

    def _settled(self, gates: Gates) -> set[_Function]:
        """Return the scenarios that the last run did not select, or whose results can stay."""
        settled = {_function(row.plan, row.test) for row in self.rerun.last_run.did_not_run}
        again = set()
        for result in self.rerun.earlier.values():
            function = _function(result.plan, result.summary.test)
            settled.add(function)
            # A gate on measurements needs those of every scenario, and of the present sources.
            is_needed = result.changed is None or has_measurements(gates)
            if result.summary.is_unavailable or (is_stale(result) and is_needed):
                again.add(function)
        return settled - again


def _conditions_of(job: Job) -> dict[str, Any]:
    """Return the options of a job that decide its results and its gates."""
    given = {
        name: value
        for name, value in job.conditions.items()
        if name in JOB_CONDITIONS
        if value is not None and value is not False and value != _DEFAULTS.get(name)
    }
    if not job.backend_chosen:
        # With `--on`, no scenario would get another backend.
        given.pop("on", None)
    return given


def _function(plan: str, test: str) -> _Function:
    return plan, ScenarioResult(test).function
