"""The option `--lf` of `planc run`, which reruns the scenarios that did not pass."""

from __future__ import annotations

import argparse
import shlex
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path

from planc.cli.run_options import run_parser
from planc.errors import UsageError
from planc.execution.runner.selection import MARK, Selection
from planc_runtime.results.json_record import find_record
from planc_runtime.results.progress_messages import OK_VERDICTS, ScenarioResult
from planc_runtime.results.run_summary import RunSummary, ScenarioEntry
from planc_runtime.results.summary import FILE_NAME
from planc_vocabulary.format_versions import RUN

_CONDITIONS = ("on", "seed", "plant", "control", "stretch")
"""The options without which a failure may not recur. Hosts are never allowed implicitly."""


@dataclass(frozen=True)
class LastFailed:
    runs: dict[str, list[ScenarioEntry]]
    """All repetitions of each test that did not pass, by `PLAN::TEST[CASE]`."""

    @classmethod
    def read(cls, reports: Path) -> LastFailed:
        summary = find_record(reports / FILE_NAME, RunSummary, RUN)
        runs = defaultdict(list)
        if summary:
            for plan in (*summary.plans, *summary.earlier):
                for row in plan.scenarios:
                    runs[f"{plan.source}{MARK}{ScenarioResult(row.test).case}"].append(row)
        return cls(
            {
                test: rows
                for test, rows in runs.items()
                if any(row.verdict.value not in OK_VERDICTS for row in rows)
            }
        )

    def restore_conditions(self, options: argparse.Namespace) -> None:
        """Set the options that are not given to the values that all failures had."""
        parser = run_parser()
        firsts = [min(rows, key=lambda row: row.seed) for rows in self.runs.values()]
        try:
            replays = [parser.read(shlex.split(row.replay)[2:]) for row in firsts]
        except UsageError:
            return  # The backend or the control of that run is no longer installed.
        restored = []
        for name in _CONDITIONS:
            values = {getattr(each, name) for each in replays}
            if len(values) > 1 and name != "seed" and getattr(options, name) is None:
                print(f"the failures differ in `--{name}`, so they are rerun without it")
            elif len(values) == 1 and None not in values and getattr(options, name) is None:
                setattr(options, name, values.pop())
                restored.append(f"--{name} {getattr(options, name)}")
        repeat = max(map(len, self.runs.values()), default=1)
        if repeat > 1 and options.repeat is None:
            options.repeat = repeat
            restored.append(f"--repeat {repeat}")
        if restored:
            print(f"as in the failed run: {' '.join(restored)}")

    def narrow(self, selection: Selection) -> Selection:
        """Keep the scenarios that failed, or all of them if none did: no run passes untested."""
        functions = {test.partition("[")[0] for test in self.runs}
        failed = selection.narrowed(
            lambda plan, each: f"{plan.source}{MARK}{each.test}" in functions
        )
        if not failed.compiled.plans:
            print("no selected scenario has a recorded failure, so all of them run")
            return selection
        return failed
