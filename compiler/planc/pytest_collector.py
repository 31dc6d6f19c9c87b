"""Pytest collector for .plan files, which makes `pytest plans/` work.

An unchanged plan is not compiled, and its module is imported only when one of its scenarios runs.
Collection reads names, tags and lines from the compiler's index. Parametrized scenarios are the
exception, because pytest names their cases. The runtime's pytest plug-in handles options, verdicts
and reports, and sees the same test functions as in `pytest generated/`.
"""

from __future__ import annotations

import importlib.util
import os
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Any

import pytest

from planc.atomic_write import write_atomically

if TYPE_CHECKING:
    from planc.pipeline import PlanResult, Result

SUFFIX = ".plan"
MODULES = os.path.join(".planc", "modules")
"""Directory for modules whose copy in the project's output directory is missing or stale."""
DECLARATION = "planc_scenario"
"""The function attribute that marks a scenario for the runtime's plug-in."""


def pytest_collect_file(file_path: Path, parent: pytest.Collector) -> pytest.Collector | None:
    if file_path.suffix == SUFFIX:
        return PlanFile.from_parent(parent, path=file_path)
    return None


class PlanFile(pytest.Module):
    """A plan as a lazily imported test module."""

    _fixtures: Any = None

    def collect(self) -> Iterator[pytest.Item | pytest.Collector]:
        result = self._compile()
        if result.has_errors:
            raise self.CollectError(diagnostics_text(result))
        index = result.plans[0].index
        for row in index["scenarios"] if index else ():
            if row["parameters"] or self._repeats():
                yield from self._genfunctions(row["test"], getattr(self.obj, row["test"]))
            else:
                yield Scenario.of(self, index or {}, row)

    def _getobj(self) -> ModuleType:
        return load_module(self._compile())

    def _compile(self) -> Result:
        from planc import pipeline
        from planc.config import ConfigError

        try:
            return pipeline.compile([self.path])
        except ConfigError as error:
            raise self.CollectError(str(error)) from None

    def fixtures_for(self, function: Callable[[], None]) -> Any:
        """Return pytest's fixture information, which all parameterless functions share."""
        if self._fixtures is None:
            manager: Any = self.session._fixturemanager
            self._fixtures = manager.getfixtureinfo(self, function, None)
        return self._fixtures

    def _repeats(self) -> bool:
        return int(self.config.getoption("--planc-repeat", default=1)) > 1


class Scenario(pytest.Function):
    """A scenario without parameters. Its function is a placeholder until setup."""

    indexed_line: int
    title: str

    @classmethod
    def of(cls, parent: PlanFile, index: dict[str, Any], row: dict[str, Any]) -> Scenario:
        function = placeholder_function(index, row)
        item: Scenario = cls.from_parent(
            parent, name=row["test"], callobj=function, fixtureinfo=parent.fixtures_for(function)
        )
        item.indexed_line, item.title = row["line"], row["title"]
        return item

    def setup(self) -> None:
        self.obj = getattr(self.getparent(PlanFile).obj, self.originalname)  # type: ignore[union-attr]
        super().setup()

    def reportinfo(self) -> tuple[Path, int, str]:
        return self.path, self.indexed_line - 1, self.name


@dataclass(frozen=True, slots=True)
class IndexedPlan:
    """The plan attributes that the runtime's plug-in reads during collection."""

    key: str
    source: str
    tags: tuple[str, ...]
    title: str = ""
    severity: str = ""


@dataclass(frozen=True, slots=True)
class IndexedScenario:
    """The scenario attributes that the runtime's plug-in reads during collection."""

    plan: IndexedPlan
    title: str
    tags: tuple[str, ...]
    catches: tuple[str, ...]
    parameters: tuple[()] = ()
    location: None = None
    severity: str = ""


def placeholder_function(index: dict[str, Any], row: dict[str, Any]) -> Callable[[], None]:
    """Return a placeholder test function that carries a scenario's index data."""

    def scenario() -> None:
        raise AssertionError("the placeholder must be replaced before its scenario runs")

    source = index["path"]
    key = (source.partition("/")[2] or source).removesuffix(SUFFIX)
    plan = IndexedPlan(key, source, tuple(index["tags"]), index["title"], index["severity"])
    indexed = IndexedScenario(
        plan, row["title"], tuple(row["tags"]), tuple(row["catches"]), severity=row["severity"]
    )
    setattr(scenario, DECLARATION, indexed)
    scenario.__name__ = row["test"]
    return scenario


# --- modules ------------------------------------------------------------------------------------


def load_module(result: Result) -> ModuleType:
    """Import the module of a compiled plan, using the project's copy if it is up to date."""
    [plan] = result.plans
    path = module_path(result, plan)
    name = f"planc_plans.{path.stem}_{abs(hash(str(path))):x}"
    spec = importlib.util.spec_from_file_location(name, path)
    if spec is None or spec.loader is None:
        raise pytest.Collector.CollectError(f"{path} cannot be imported")
    module = importlib.util.module_from_spec(spec)
    sys.modules[name] = module
    spec.loader.exec_module(module)
    return module


def module_path(result: Result, plan: PlanResult) -> Path:
    """Return the path of an up-to-date copy of the module.

    Its library modules are also up to date and have the same relative paths as in the project.
    """
    if all(_read(Path(result.root, each.output)) == each.text for each in result.modules):
        return Path(result.root, plan.output)
    for each in result.modules:
        cached = Path(result.root, MODULES, each.output)
        if _read(cached) != each.text:
            cached.parent.mkdir(parents=True, exist_ok=True)
            write_atomically(cached, each.text or "")
    return Path(result.root, MODULES, plan.output)


def _read(path: Path) -> str | None:
    try:
        return path.read_bytes().decode("utf-8")
    except (OSError, UnicodeDecodeError):
        return None


def diagnostics_text(result: Result) -> str:
    """Render the diagnostics as `planc check` does."""
    from planc.diagnostics.render import render
    from planc.source import load

    root = Path(result.root)
    found = result.diagnostics
    paths = {each.span.path for each in found}
    paths |= {related.span.path for each in found for related in each.related}
    return render(found, {path: load(root / path, root) for path in paths})
