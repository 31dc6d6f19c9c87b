"""What the verbs want of the compiler: a project, its plans, and what compiling them gives.

The verbs talk to the pipeline through this module alone, so that none of them repeats how
diagnostics are shown or how a path that does not exist is explained.
"""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from planc.errors import UsageError, suggestion

if TYPE_CHECKING:
    from planc.config import Config
    from planc.diff import Snapshot
    from planc.pipeline import Drift, PlanResult, Result


@dataclass(frozen=True)
class CompiledScenario:
    title: str
    test: str
    """The name of its function in the module."""
    line: int
    severity: str = ""
    tags: tuple[str, ...] = ()
    covers: tuple[str, ...] = ()
    catches: tuple[str, ...] = ()
    needs: tuple[str, ...] = ()
    """Abilities of a backend."""
    cases: int = 0
    """Tests that it becomes; 0 without a table."""
    system: str = ""
    """What it tests: its services, with the programs behind them: "api, store (redis-server)"."""


@dataclass(frozen=True)
class CompiledPlan:
    key: str
    """Its folder below the reports': "consensus/first"."""
    title: str
    source: str
    module: Path
    tags: tuple[str, ...]
    scenarios: tuple[CompiledScenario, ...]

    @property
    def bugs(self) -> tuple[str, ...]:
        """Return every planted bug that a scenario claims to catch, in order of appearance."""
        return tuple(dict.fromkeys(bug for each in self.scenarios for bug in each.catches))


@dataclass(frozen=True)
class Compiled:
    plans: tuple[CompiledPlan, ...]

    @property
    def modules(self) -> list[Path]:
        return [plan.module for plan in self.plans]

    @property
    def bugs(self) -> list[str]:
        return list(dict.fromkeys(bug for plan in self.plans for bug in plan.bugs))

    def require_modules(self) -> None:
        """Raise UsageError when there is nothing to run, or two plans would write one report.

        Without a module, pytest would look for tests of its own.
        """
        if not self.plans:
            raise UsageError(
                "no scenario stands in what was named",
                "a library runs with the plans that `use` it: name one of those, or their folder",
            )
        first: dict[str, str] = {}
        for plan in self.plans:
            if (other := first.setdefault(plan.key, plan.source)) != plan.source:
                raise UsageError(
                    f"the reports of `{other}` and `{plan.source}` would both be `{plan.key}`",
                    f"run `{plan.source}` by itself, with `--reports` and a folder of its own",
                )

    def require_plant(self, bug: str) -> None:
        """Raise UsageError when no scenario claims to catch this bug."""
        if bug not in self.bugs:
            raise UsageError(
                f"no scenario of these plans catches `{bug}`",
                suggestion(bug, self.bugs, f"they catch: {', '.join(self.bugs) or 'nothing'}"),
            )


class Project:
    """A folder with plans, found from where the user stands."""

    def __init__(self, root: Path, config: Config) -> None:
        self.root = root
        self.config = config

    @classmethod
    def find(cls, start: Path | None = None) -> Project:
        """Find the project at or above a folder; raises UsageError for a bad planc.yaml."""
        from planc.config import ConfigError, find_root, load_config

        root = find_root(start or ".")
        try:
            return cls(Path(root), load_config(root))
        except ConfigError as error:
            raise UsageError(str(error)) from error

    @classmethod
    def of(cls, paths: Sequence[str]) -> Project:
        """Find the project of what was named, which may lie elsewhere."""
        first = Path(paths[0]) if paths else Path(".")
        return cls.find(first if first.exists() else None)

    def files(self, paths: Sequence[str]) -> list[Path]:
        """Return the plan files that were named, or all of the project."""
        from planc.project.plan_paths import plan_files

        if paths:
            return plan_files(paths)
        return plan_files([os.path.relpath(self.root / self.config.plans)])

    def reports(self, wanted: Path | None) -> Path:
        """Return the absolute path of the reports' folder."""
        return wanted.absolute() if wanted is not None else self.root / self.config.reports

    def check(self, paths: Sequence[str], on: Sequence[str] = ()) -> Result:
        """Say what is wrong; with backends named, also what they can't do on this machine."""
        from planc import pipeline

        machine = None
        if on:
            from planc.project.host_capabilities import HostCapabilities

            machine = HostCapabilities(self.root)
        return pipeline.check(self.files(paths), root=self.root, on=on, machine=machine)

    def generate(self, paths: Sequence[str]) -> Result:
        """Compile in memory."""
        from planc import pipeline

        return pipeline.compile(self.files(paths), root=self.root)

    def snapshot(self, paths: Sequence[str]) -> Snapshot:
        """Return the models of the plans, with the errors of those that have no model."""
        from planc.pipeline.diff_snapshots import snapshot

        root = self.root.absolute()
        files = [os.path.relpath(path.absolute(), root).replace(os.sep, "/")
                 for path in self.files(paths)]  # fmt: skip
        outside = [path for path in files if path.startswith("../")]
        if outside:
            raise UsageError(f"`{outside[0]}` is outside the project", "name plans of this project")
        return snapshot(str(root), files)


def write_modules(result: Result) -> list[Drift]:
    """Write what has changed; what could not be written becomes a finding of the result."""
    from planc import pipeline

    try:
        return pipeline.write(result)
    except pipeline.OutputError as error:
        result.add(error.diagnostics)
        return []


def compiled_plans(result: Result) -> Compiled:
    """Return what the verbs want to know of the plans; libraries have no tests and drop out."""
    return Compiled(tuple(_plan(result, plan) for plan in result.plans if plan.index is not None))


def _plan(result: Result, plan: PlanResult) -> CompiledPlan:
    index, output = plan.index or {}, plan.output or ""
    scenarios = tuple(
        CompiledScenario(
            title=row["title"],
            test=row["test"],
            line=row["line"],
            severity=row["severity"],
            tags=tuple(row["tags"]),
            covers=tuple(row["covers"]),
            catches=tuple(row["catches"]),
            needs=tuple(row["abilities"]),
            cases=len(row["cases"]),
            system=_system(row["services"]),
        )
        for row in index["scenarios"]
    )
    return CompiledPlan(
        key=key_of(plan.path),
        title=index["title"],
        source=plan.path,
        module=Path(result.root, output),
        tags=tuple(index["tags"]),
        scenarios=scenarios,
    )


def _system(services: Mapping[str, Sequence[str]]) -> str:
    named = []
    for name, programs in sorted(services.items()):
        others = ", ".join(program for program in programs if program != name)
        named.append(f"{name} ({others})" if others else name)
    return ", ".join(named)


def key_of(path: str) -> str:
    """Return a plan's folder below the reports: its path without its root folder and suffix."""
    inside = path.partition("/")[2] or path
    return inside.removesuffix(".plan")
