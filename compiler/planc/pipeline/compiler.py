"""Entry points of the compiler: `check`, `compile` and `models`."""

import os
lazy from collections.abc import Iterable, Sequence

from planc.cache import Cache, Inputs
from planc.config import find_root
from planc.config.loader import load_config
from planc.pipeline.plan_discovery import find_plans
from planc.pipeline.result import PlanResult, Result
lazy from planc.config import Config
lazy from planc.diagnostics import Diagnostic, Diagnostics
lazy from planc.model import Plan
lazy from planc.pipeline.backend_checks import check_backends
lazy from planc.pipeline.build import Build
lazy from planc.pipeline.project_diagnostics import HostProbe, clashes

type Paths = Iterable[str | os.PathLike[str]]


def check(
    paths: Paths = (),
    *,
    root: str | os.PathLike[str] | None = None,
    on: Sequence[str] = (),
    machine: HostProbe | None = None,
    cache: bool = True,
) -> Result:
    """Check plans for errors. `on` lists backends that must be able to run them.

    With `machine`, the backends must also be able to run them on that host. `paths` are plans or
    directories relative to the current directory, and default to all plans of the project. Raise
    ConfigError if planc.yaml is invalid.
    """
    return _results(paths, root, on, cache, modules=False, machine=machine)


def compile(
    paths: Paths = (),
    *,
    root: str | os.PathLike[str] | None = None,
    on: Sequence[str] = (),
    cache: bool = True,
) -> Result:
    """Check plans and generate their modules in memory. `write` saves them."""
    return _results(paths, root, on, cache, modules=True)


def _results(
    paths: Paths,
    root: str | os.PathLike[str] | None,
    on: Sequence[str],
    cache: bool,
    *,
    modules: bool,
    machine: HostProbe | None = None,
) -> Result:
    paths = list(paths)
    root = os.path.abspath(root) if root is not None else find_root(paths[0] if paths else ".")
    return Compilation(root, cache=cache, modules=modules).results(paths, on, machine)


class Compilation:
    """A project's results at one moment. It reads each file once, and so sees no later edit."""

    def __init__(self, root: str, *, cache: bool = True, modules: bool = True) -> None:
        self.root = root
        self.config = load_config(root)
        self._modules = modules
        self._inputs = Inputs(root)
        self._cache = Cache(self._inputs) if cache else None
        self._cached: dict[str, PlanResult] = {}

    def results(
        self, paths: Paths, on: Sequence[str] = (), machine: HostProbe | None = None
    ) -> Result:
        root, config = self.root, self.config
        plans, path_errors = find_plans(root, config, list(paths))
        build: Build | None = None

        def one(plan: str) -> PlanResult:
            nonlocal build
            if found := self._from_cache(plan):
                return found
            build = build or _new_build(self._inputs, self._cache, config)
            return PlanResult(plan, config, build.plan(plan, modules=self._modules))

        results = [one(plan) for plan in plans]
        project_errors = [*path_errors, *_clashes(results)]
        if on:
            project_errors += check_backends(root, config, results, on, machine)
        return Result(root, config, results, project_errors, one if self._modules else None)

    def _from_cache(self, plan: str) -> PlanResult | None:
        if plan not in self._cached:
            entry = self._cache.get(plan) if self._cache else None
            if entry is None or (self._modules and not entry.complete):
                return None
            self._cached[plan] = PlanResult(plan, self.config, entry)
        return self._cached[plan]


def _new_build(inputs: Inputs, plan_cache: Cache | None, config: Config) -> Build:
    return Build(inputs, plan_cache, config)


def _clashes(results: list[PlanResult]) -> Iterable[Diagnostic]:
    """Report plans that compile to the same module."""
    outputs = [result.output for result in results]
    if len(set(outputs)) == len(outputs):
        return []
    return clashes(results)


def models(
    paths: Paths = (), *, root: str | os.PathLike[str] | None = None
) -> tuple[dict[str, Plan], Diagnostics]:
    """Return the models of the valid plans, and the diagnostics of all plans."""
    paths = list(paths)
    root = os.path.abspath(root) if root is not None else find_root(paths[0] if paths else ".")
    config = load_config(root)
    plans, path_errors = find_plans(root, config, paths)
    build = _new_build(Inputs(root), None, config)
    models_by_path = {plan: model for plan in plans if (model := build.model(plan)) is not None}
    return models_by_path, Diagnostics([*path_errors, *build.project.problems.all()])
