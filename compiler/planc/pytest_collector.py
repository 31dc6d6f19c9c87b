"""Pytest collector for .plan files and for generated modules, which always runs the current plan.

A module has no hash of its plan, because that would conflict in every merge. It is compared with
the compiler's output instead, and if it differs, that output runs in its place.

An unchanged plan is not compiled, and its module is imported only when one of its scenarios runs.
Collection reads names, tags and lines from the compiler's index. Parametrized scenarios are the
exception, because pytest names their cases. The runtime's pytest plug-in handles options, verdicts
and reports, and sees the same test functions as in `pytest generated/`.

The modules of a session with `--planc-request` were just compiled, and are not compared.
"""

import importlib.util
import os
import sys
import tempfile
import warnings
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from fnmatch import fnmatch
from hashlib import sha256
from pathlib import Path
from types import ModuleType
from typing import Any

import pytest

from planc_host.atomic_files import write_atomically
from planc_host.lazy_imports import loaded_names
from planc_vocabulary.failure_rates import rate_in
from planc_vocabulary.module_header import generated_from, read_module, without_skip
lazy from planc.config import ConfigError
lazy from planc.diagnostics.render import render
lazy from planc.pipeline import PlanResult, Result
lazy from planc.pipeline.generated_module_writer import remove_bytecode
lazy from planc.pipeline.project_diagnostics import code_of
lazy from planc.pytest_discovery import Projects, is_orphan, omitted_plan_folders, root_with_plan
lazy from planc.source import load

SUFFIX = ".plan"
MODULES = os.path.join(".planc", "modules")
"""Directory for modules whose copy in the project's output directory is missing or stale."""
DECLARATION = "planc_scenario"
"""The function attribute that marks a scenario for the runtime's plug-in."""
_STARTED_BY_PLANC = "planc_request"
"""The option that is set if a planc command has just compiled the modules of the session."""
_REPORTED = pytest.StashKey[dict[Path, Path]]()
"""The file whose collection reported the errors of a plan, by the plan's path."""
_PROJECTS: pytest.StashKey[Projects | None] = pytest.StashKey()
_MODULES: pytest.StashKey[dict[Path, ModuleOfPlan]] = pytest.StashKey()
"""The modules that have been collected, by the path of their plan."""


def __dir__() -> list[str]:
    """Keep pytest from loading the lazy imports while it searches this plug-in for fixtures."""
    return loaded_names(globals())


def pytest_configure(config: pytest.Config) -> None:
    """The controller of pytest-xdist sets up no fixture, but reports the coverage of all."""
    if config.getoption("planc_coverage", False):
        config.pluginmanager.import_plugin("planc.fixture.plugin")


@pytest.hookimpl(tryfirst=True)
def pytest_collection(session: pytest.Session) -> None:
    """Add the plans to a bare `pytest` whose `testpaths` would silently leave them out."""
    config = session.config
    if config.args_source is not config.ArgsSource.TESTPATHS or config.getoption("pyargs"):
        return
    testpaths = [Path(os.path.abspath(config.rootpath / each)) for each in config.args]
    for folder in omitted_plan_folders(config.rootpath, testpaths):
        path = [each for each in (folder, *folder.parents) if config.rootpath in each.parents]
        ignore = config.hook.pytest_ignore_collect
        if not any(ignore(collection_path=each, config=config) for each in path):
            config.args.append(str(folder))


def _projects(config: pytest.Config) -> Projects:
    if (projects := config.stash.get(_PROJECTS, None)) is None:
        projects = config.stash[_PROJECTS] = Projects()
    return projects


def pytest_collectstart(collector: pytest.Collector) -> None:
    """Read the projects again after a conftest.py or a test module, which may write their files."""
    if not isinstance(collector, _Compiled):
        collector.config.stash[_PROJECTS] = None
    if isinstance(collector, pytest.Session):
        collector.stash[_MODULES] = {}


def pytest_itemcollected(item: pytest.Item) -> None:
    if isinstance(item.parent, ModuleOfPlan):
        item.parent.left_out -= 1


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    is_ours = collection_path.suffix == SUFFIX or (
        fnmatch(collection_path.name, "test_*.py") and generated_from(collection_path) is not None
    )
    if is_ours and _projects(config).is_foreign(collection_path):
        return collection_path.is_file() or None
    return None


def pytest_collect_file(file_path: Path, parent: pytest.Collector) -> pytest.Collector | None:
    if file_path.suffix == SUFFIX:
        return PlanFile.from_parent(parent, path=file_path)
    return None


@pytest.hookimpl(tryfirst=True)
def pytest_pycollect_makemodule(
    module_path: Path, parent: pytest.Collector
) -> pytest.Module | None:
    """Collect a module whose plan is or was here. The runtime's plug-in imports all others."""
    if parent.config.getoption(_STARTED_BY_PLANC, None):
        return None
    source = generated_from(module_path)
    if source is None:
        return None
    root = root_with_plan(module_path, source)
    if root is None and not is_orphan(module_path, source):
        return None
    module: ModuleOfPlan = ModuleOfPlan.from_parent(parent, path=module_path)
    module.root, module.source = root, source
    return module


class _Compiled(pytest.Module):
    """A file whose tests are the scenarios of a plan as it is now."""

    def _compile(self) -> Result:
        raise NotImplementedError

    def _compile_plan(self, plan: Path, root: Path) -> Result:
        try:
            return _projects(self.config).compilation(root).results([plan])
        except ConfigError as error:
            raise self.CollectError(str(error)) from None

    def _getobj(self) -> ModuleType:
        # A fixture or an earlier test may have changed the plan since its collection.
        self.config.stash[_PROJECTS] = None
        result = self._compile()
        return self._load(result, _stale_modules(result))

    def _load(self, result: Result, stale: list[PlanResult]) -> ModuleType:
        """Import the module of a compiled plan, using the project's copy if it is up to date."""
        folder = _current_modules(result, self.config) if stale else result.root
        return _import(
            Path(folder, result.plans[0].output), Path(result.root, result.plans[0].output)
        )

    def _is_valid(self, result: Result, advice: str = "") -> bool:
        """Raise the errors of a plan, once for the plan and its module together."""
        if not result.has_errors:
            return True
        reported = self.config.stash.setdefault(_REPORTED, {})
        if reported.setdefault(Path(result.root, result.plans[0].path), self.path) == self.path:
            raise self.CollectError(diagnostics_text(result) + advice)
        return False


class ModuleOfPlan(_Compiled):
    """A generated module. Its `root` is None if the plan was deleted or renamed."""

    root: Path | None
    source: str
    left_out = 0
    """The number of its tests that the session has not taken."""

    def collect(self) -> Iterator[pytest.Item | pytest.Collector]:
        if self.root is None:
            yield self._orphan("no longer exists")
            return
        result = self._compile()
        if not self._is_valid(result, "help: fix the plan, then run `planc compile`"):
            return
        if result.plans[0].is_library:
            yield self._orphan("no longer compiles to it")
            return
        if stale := _stale_modules(result):
            self._warn(
                f"`{stale[0].output}` is out of date, so the current `{self.source}` runs "
                "instead; `planc compile` updates the module"
            )
        self.obj = self._load(result, stale)
        tests = list(super().collect())
        self.left_out = len(tests)
        self.session.stash.setdefault(_MODULES, {})[self.root / self.source] = self
        yield from tests

    def _compile(self) -> Result:
        assert self.root is not None
        return self._compile_plan(self.root / self.source, self.root)

    def _orphan(self, why: str) -> pytest.Item:
        """Return a test that fails. An error of the collection would stop all other tests."""
        message = (
            f"error[{code_of('orphaned-module')}]: `{self.nodeid}` is orphaned: "
            f"`{self.source}` {why}\nhelp: `planc compile` removes it"
        )
        if any(f"{self.path.name}::" in argument for argument in self.config.args):
            raise self.CollectError(message)
        item: Orphan = Orphan.from_parent(self, name="orphaned_module")
        item.message = message
        return item

    def _warn(self, text: str) -> None:
        """Record a warning that `-W error` does not raise, because the results are right."""
        message = warnings.WarningMessage(
            pytest.PytestWarning(text), pytest.PytestWarning, str(self.path), 1
        )
        self.ihook.pytest_warning_recorded.call_historic(
            kwargs={"warning_message": message, "when": "collect", "nodeid": "", "location": None}
        )


class Orphan(pytest.Item):
    message: str

    def runtest(self) -> None:
        pytest.fail(self.message, pytrace=False)

    def reportinfo(self) -> tuple[Path, int, str]:
        return self.path, 0, self.name


class PlanFile(_Compiled):
    """A plan as a lazily imported test module."""

    _fixtures: Any = None

    def collect(self) -> Iterator[pytest.Item | pytest.Collector]:
        module = self.session.stash.get(_MODULES, {}).get(self.path)
        if module is not None and not module.left_out:
            # The runtime's plug-in would remove all of these tests as copies.
            return
        result = self._compile()
        if not self._is_valid(result):
            return
        index = result.plans[0].index
        rows = index["scenarios"] if index else ()
        if any(row["parameters"] or self._repeats(row["tags"]) for row in rows):
            self.obj = self._load(result, _stale_modules(result))
        for row in rows:
            if row["parameters"] or self._repeats(row["tags"]):
                yield from self._genfunctions(row["test"], getattr(self.obj, row["test"]))
            else:
                yield Scenario.of(self, index or {}, row)

    def _compile(self) -> Result:
        root = _projects(self.config).root_of_folder(self.path.parent)
        return self._compile_plan(self.path, root)

    def fixtures_for(self, function: Callable[[], None]) -> Any:
        """Return pytest's fixture information, which all parameterless functions share."""
        if self._fixtures is None:
            manager: Any = self.session._fixturemanager
            self._fixtures = manager.getfixtureinfo(self, function, None)
        return self._fixtures

    def _repeats(self, tags: Iterable[str]) -> bool:
        is_asked = int(self.config.getoption("--planc-repeat", default=1)) > 1
        return is_asked or rate_in(tags) is not None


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
    parts: tuple[str, ...] = ()


def placeholder_function(index: dict[str, Any], row: dict[str, Any]) -> Callable[[], None]:
    """Return a placeholder test function that carries a scenario's index data."""

    def scenario() -> None:
        raise AssertionError("the placeholder must be replaced before its scenario runs")

    source = index["path"]
    key = (source.partition("/")[2] or source).removesuffix(SUFFIX)
    plan = IndexedPlan(key, source, tuple(index["tags"]), index["title"], index["severity"])
    indexed = IndexedScenario(
        plan,
        row["title"],
        tuple(row["tags"]),
        tuple(row["catches"]),
        severity=row["severity"],
        parts=tuple(row.get("parts", ())),
    )
    setattr(scenario, DECLARATION, indexed)
    scenario.__name__ = row["test"]
    return scenario


# --- modules ------------------------------------------------------------------------------------


def _import(path: Path, usual_path: Path) -> ModuleType:
    # Plug-ins order tests by this name, so it must be the same in each worker of xdist.
    # That rules out `hash` and `path`, which may be an xdist worker's own temporary folder.
    name = f"planc_plans.{path.stem}_{sha256(bytes(usual_path)).hexdigest()[:12]}"
    spec = importlib.util.spec_from_file_location(name, path)
    if spec is None or spec.loader is None:
        raise pytest.Collector.CollectError(f"{path} cannot be imported")
    module = importlib.util.module_from_spec(spec)
    sys.modules[name] = module
    spec.loader.exec_module(module)
    return module


def _current_modules(result: Result, config: pytest.Config) -> Path:
    """Return a folder with the module and its libraries, up to date and at their usual paths."""
    try:
        return _write_modules(result, Path(result.root, MODULES))
    except OSError:
        # The project is read-only.
        scratch = tempfile.TemporaryDirectory(prefix="planc-")
        config.add_cleanup(scratch.cleanup)
        return _write_modules(result, Path(scratch.name))


def _stale_modules(result: Result) -> list[PlanResult]:
    texts = ((each, read_module(f"{result.root}/{each.output}") or "") for each in result.modules)
    return [each for each, text in texts if without_skip(text) != each.text]


def _write_modules(result: Result, folder: Path) -> Path:
    for each in result.modules:
        path = folder / each.output
        if read_module(path) != each.text:
            path.parent.mkdir(parents=True, exist_ok=True)
            remove_bytecode(str(path))
            write_atomically(path, each.text or "")
    return folder


def diagnostics_text(result: Result) -> str:
    """Render the diagnostics as `planc check` does."""
    root = Path(result.root)
    found = result.diagnostics
    paths = {each.span.path for each in found}
    paths |= {related.span.path for each in found for related in each.related}
    return render(found, {path: load(root / path, root) for path in paths})
