"""The `Project` class, through which the commands load the configuration, compile plans and write
the generated test modules.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from planc.errors import UsageError, suggestion
from planc_host.platform_support import runs_in_container
from planc_host.system_calls.paths import leaves_folder, relative_path
from planc_vocabulary.backend_choice import candidates, offered_backends
from planc_vocabulary.failure_rates import rate_in
lazy from planc import pipeline
lazy from planc.config import Config, ConfigError, find_root
lazy from planc.config.loader import load_config
lazy from planc.pipeline import Drift, PlanResult, Result
lazy from planc.pipeline.diff_snapshots import snapshot
lazy from planc.project.host_capabilities import HostCapabilities
lazy from planc.project.plan_paths import plan_files
lazy from planc.tools.diff import Snapshot
lazy from planc_host.output_folders import plan_folder


@dataclass(frozen=True)
class CompiledScenario:
    title: str
    test: str
    """The name of its test function."""
    line: int
    severity: str = ""
    tags: tuple[str, ...] = ()
    covers: tuple[str, ...] = ()
    catches: tuple[str, ...] = ()
    needs: tuple[str, ...] = ()
    """The backend capabilities that it requires."""
    cases: int = 0
    """The number of rows in its table, or 0 without a table."""
    system: str = ""
    """The services under test, with their programs: "api, store (redis-server)"."""
    only_on: tuple[str, ...] = ()
    skip_on: tuple[str, ...] = ()
    unable_backends: tuple[str, ...] = ()
    """The backends that are certain to refuse it."""
    known_bug: str = ""
    """The reason of its `xfail`."""
    has_fixed_names: bool = False
    """Whether it is one test, whose name and title depend on no value."""
    seconds: float = 0.0
    """The length of its blocks and waits, as far as the plan states it."""
    explored: tuple[frozenset[str], ...] = ()
    """The calls of each `explore together`, as CLIENT.OPERATION."""
    row_tags: tuple[tuple[str, ...], ...] = ()
    """The distinct tag lists of its rows."""
    parts: tuple[str, ...] = ()
    """The titles of its parts."""

    @property
    def all_tags(self) -> tuple[str, ...]:
        """The tags that at least one of its tests has."""
        return tuple(dict.fromkeys(tag for tags in (self.tags, *self.row_tags) for tag in tags))

    def explores(self, calls: Sequence[str]) -> bool:
        return any(each.issuperset(calls) for each in self.explored)


@dataclass(frozen=True)
class CompiledPlan:
    key: str
    """Its folder in the report directory: "consensus/first"."""
    title: str
    source: str
    module: Path
    tags: tuple[str, ...]
    scenarios: tuple[CompiledScenario, ...]

    @property
    def bugs(self) -> tuple[str, ...]:
        """The planted bugs that its scenarios claim to catch, in order of appearance."""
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

    def first_backends(self, default: str) -> list[str]:
        """Return the backends on which its scenarios are tried first if the user chooses none."""
        offered = offered_backends(default, is_chosen=False)
        first = {
            *candidates(offered, each.only_on, each.skip_on, each.unable_backends)[:1]
            for plan in self.plans
            for each in plan.scenarios
        }
        return [each for each in offered if each in first] or [default]

    def require_modules(self) -> None:
        """Raise UsageError if there is nothing to run, or if two plans would share a report.

        Without a module, pytest would collect the project's other tests.
        """
        if not self.plans:
            raise UsageError(
                "these files contain no scenario",
                "a library runs with the plans that `use` it: name one of those, or their folder",
            )
        first: dict[str, str] = {}
        for plan in self.plans:
            if (other := first.setdefault(plan.key, plan.source)) != plan.source:
                raise UsageError(
                    f"the reports of `{other}` and `{plan.source}` would both be `{plan.key}`",
                    f"run `{plan.source}` by itself, with `--reports` and a folder of its own",
                )

    def unknown_calls(self, calls: Sequence[str]) -> UsageError:
        """Return the error for a `--calls` that selects no scenario."""
        scenarios = (each for plan in self.plans for each in plan.scenarios)
        known = sorted({*block for each in scenarios for block in each.explored})
        advice = f"name calls of one block; the blocks have: {', '.join(known) or 'none'}"
        unknown = next((each for each in calls if each not in known), "")
        return UsageError(
            f"no selected `explore together` calls {' and '.join(calls)}",
            suggestion(unknown, known, advice),
        )

    def require_plant(self, bug: str) -> None:
        """Raise UsageError if no scenario claims to catch this bug."""
        if bug not in self.bugs:
            advice = f"add `catches {bug}` to a scenario that must fail when this bug is planted"
            if self.bugs:
                advice += f", or plant a bug that they catch: {', '.join(self.bugs)}"
            raise UsageError(
                f"no scenario of these plans catches `{bug}`", suggestion(bug, self.bugs, advice)
            )


class Project:
    """A folder with plans, and its configuration."""

    def __init__(self, root: Path, config: Config) -> None:
        self.root = root
        self.config = config

    @classmethod
    def find(cls, start: Path | None = None) -> Project:
        """Find the project at or above a folder. Raises UsageError if planc.yaml is invalid."""
        root = find_root(start or ".")
        try:
            return cls(Path(root), load_config(root))
        except ConfigError as error:
            raise UsageError(str(error)) from error

    @classmethod
    def of(cls, paths: Sequence[str]) -> Project:
        """Find the project that contains the first path, or else that of the working directory."""
        first = Path(paths[0]) if paths else Path(".")
        return cls.find(first if first.exists() else None)

    def files(self, paths: Sequence[str]) -> list[Path]:
        """Return the named plan files, or all plan files of the project."""
        if paths:
            return plan_files(paths)
        return plan_files([relative_path(self.root / self.config.plans)])

    def sources(self, compiled: Compiled) -> list[Path]:
        """Return the files of some compiled plans."""
        return [self.root / plan.source for plan in compiled.plans]

    def reports(self, wanted: Path | None) -> Path:
        """Return the absolute path of the report directory. `wanted` must be absolute."""
        return wanted or self.root / self.config.reports

    def check(self, paths: Sequence[str], on: Sequence[str] = ()) -> Result:
        """Check the plans, and also whether the backends in `on` can run them on this host."""
        machine = None
        # The programs and the kernel of this host say nothing about a container on an engine.
        if on and not any(map(runs_in_container, on)):
            machine = HostCapabilities(self.root)
        return pipeline.check(self.files(paths), root=self.root, on=on, machine=machine)

    def generate(self, paths: Sequence[str]) -> Result:
        """Compile the plans without writing any module."""
        return pipeline.compile(self.files(paths), root=self.root)

    def snapshot(self, paths: Sequence[str]) -> Snapshot:
        """Return the models of the plans, with the errors of those that have no model."""
        root = self.root.absolute()
        files = [relative_path(path.absolute(), root)
                 for path in self.files(paths)]  # fmt: skip
        outside = [path for path in files if leaves_folder(path)]
        if outside:
            raise UsageError(f"`{outside[0]}` is outside the project", "name plans of this project")
        return snapshot(str(root), files)


def write_modules(result: Result, *, upgrades: bool = False) -> list[Drift]:
    """Write the modules that have changed. A write error becomes a diagnostic of the result."""
    try:
        return pipeline.write(result, upgrades=upgrades)
    except pipeline.OutputError as error:
        result.add(error.diagnostics)
        return []


def compiled_plans(result: Result) -> Compiled:
    """Return the compiled plans of a result. Libraries have no tests and are omitted."""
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
            only_on=tuple(row["only_on"]),
            skip_on=tuple(row["skip_on"]),
            unable_backends=tuple(row["unable_backends"]),
            known_bug=row.get("known_bug", ""),
            has_fixed_names=not (row["parameters"] or rate_in(row["tags"]) or "{" in row["title"]),
            parts=tuple(row.get("parts", ())),
            seconds=row.get("seconds", 0.0),
            row_tags=tuple(map(tuple, row.get("row_tags", ()))),
            explored=tuple(map(frozenset, row.get("explored", ()))),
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
    labels = []
    for name, programs in sorted(services.items()):
        others = ", ".join(program for program in programs if program != name)
        labels.append(f"{name} ({others})" if others else name)
    return ", ".join(labels)


def key_of(path: str) -> str:
    """Return a plan's key, which is its path without the first folder and the suffix."""
    return plan_folder(path)
