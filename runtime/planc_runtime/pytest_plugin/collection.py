"""Pytest collection hooks that create one test for each scenario, table row and repetition."""

import os
import re
import traceback
from collections.abc import Generator, Iterable
from fnmatch import fnmatch
from pathlib import Path
from types import FunctionType, ModuleType
from typing import Any

import pytest

from planc_host.output_folders import is_in_scenario_folder, is_private_folder
from planc_runtime.pytest_plugin.generated_import import import_generated
from planc_runtime.pytest_plugin.project_outputs import is_started_by_planc
from planc_runtime.pytest_plugin.scenario_items import (
    DECLARATION,
    REPEAT,
    declaration_of,
    test_name,
    title_of,
)
from planc_runtime.pytest_plugin.session import DURATIONS, request_of
from planc_runtime.session.request import JUNIT_VARIABLE, SessionRequest
from planc_vocabulary.failure_rates import rate_in
from planc_vocabulary.format_versions import OutdatedModule, UnsupportedVersion
from planc_vocabulary.module_header import generated_from
lazy from planc_runtime.plan.expressions.expr import Expr
lazy from planc_runtime.plan.modules.module_version import require_current_text
lazy from planc_runtime.plan.scenario import ScenarioDeclaration
lazy from planc_runtime.plan.sourcemap import module_map, project_root
lazy from planc_runtime.plan.values.value_formatting import as_text
lazy from planc_runtime.pytest_plugin.durations import for_workers
lazy from planc_runtime.pytest_plugin.exclusive_lock import EXCLUSIVE

_LONGEST_ID = 40
_TAGS = pytest.StashKey[set[str]]()


def pytest_ignore_collect(collection_path: Path) -> bool | None:
    """Skip what planc and the nodes of earlier scenarios wrote, and plans inside a scenario."""
    if JUNIT_VARIABLE in os.environ and (
        collection_path.suffix == ".plan"
        or (fnmatch(collection_path.name, "test_*.py") and generated_from(collection_path))
    ):
        return True
    try:
        is_private = collection_path.is_dir() and is_private_folder(collection_path)
        return is_private or is_in_scenario_folder(collection_path) or None
    except OSError:
        return None


@pytest.hookimpl(wrapper=True)
def pytest_collect_file(
    file_path: Path, parent: pytest.Collector
) -> Generator[None, list[pytest.Collector], list[pytest.Collector]]:
    """Collect generated modules even if the project's `python_files` names other files."""
    found = yield
    if found or not fnmatch(file_path.name, "test_*.py") or generated_from(file_path) is None:
        return found
    hook = parent.session.gethookproxy(file_path)
    return [hook.pytest_pycollect_makemodule(module_path=file_path, parent=parent)]


@pytest.hookimpl(tryfirst=True)
def pytest_pycollect_makeitem(obj: object) -> None:
    """Make a scenario a test even if the project's `python_functions` names other functions."""
    if isinstance(obj, FunctionType) and hasattr(obj, DECLARATION):
        vars(obj)["__test__"] = True


def pytest_pycollect_makemodule(
    module_path: Path, parent: pytest.Collector
) -> pytest.Module | None:
    """Collect generated modules, and leave all other modules to pytest."""
    is_generated = generated_from(module_path) is not None
    return GeneratedModule.from_parent(parent, path=module_path) if is_generated else None


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report(
    collector: pytest.Collector,
) -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    """Give a module of another version one error, whatever has stopped its import."""
    report = yield
    if report.failed and isinstance(collector, pytest.Module) and collector.path.suffix == ".py":
        try:
            require_current_text(collector.path)
        except (OutdatedModule, UnsupportedVersion) as error:
            report.longrepr = str(error)
    return report


class GeneratedModule(pytest.Module):
    """A module that is imported by its path, so that two folders may use the same file name.

    By default, pytest rejects the second module of the same name.
    """

    def _getobj(self) -> ModuleType:
        if not is_started_by_planc(self.config):
            self._require_quotes_in_plan()
        try:
            return import_generated(self.path)
        except Exception:
            raise self.CollectError(traceback.format_exc()) from None

    def _require_quotes_in_plan(self) -> None:
        """Detect an edited plan as well as that is possible without the compiler."""
        found = module_map(str(self.path))
        if found.unresolved and (project_root(self.path, found.source) / found.source).is_file():
            raise self.CollectError(
                f"`{self.nodeid}` is stale: `{found.source}` no longer has the line "
                f"`{next(iter(found.unresolved.values()))}`\nhelp: `planc compile` regenerates it"
            )


@pytest.fixture
def planc_repeat(request: pytest.FixtureRequest) -> int:
    """Return the number of this repetition of a scenario, from 0."""
    return int(getattr(request, "param", 0))


def repetitions(config: pytest.Config, declaration: ScenarioDeclaration) -> int:
    """Return the number of times that each row of a scenario runs."""
    repeat: int = config.getoption("planc_repeat")
    rate = rate_in((*declaration.plan.tags, *declaration.tags))
    if rate is None or request_of(config).is_trial:
        return repeat
    return max(repeat, rate.passes_needed)


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """Create one test for each table row and each repetition."""
    declaration = declaration_of(metafunc)
    if declaration is None:
        return
    for names, rows in declaration.parameters:
        cases = [_case(metafunc.config, declaration, row) for row in rows]
        metafunc.parametrize(names, cases, ids=[_case_id(row) for row in rows])
    repeat = repetitions(metafunc.config, declaration)
    if repeat > 1:
        metafunc.fixturenames.append(REPEAT)
        ids = [f"{REPEAT}{number}" for number in range(repeat)]
        metafunc.parametrize(REPEAT, range(repeat), indirect=True, ids=ids)


def _case(config: pytest.Config, declaration: ScenarioDeclaration, row: tuple[Any, ...]) -> object:
    """Give the tests of a marked row their own declaration, which `declaration_of` finds."""
    if (own := declaration.for_row(row)) is declaration:
        return row
    register_tag(config, DECLARATION)
    return pytest.param(*row, marks=getattr(pytest.mark, DECLARATION)(own))


def _case_id(row: Iterable[Any]) -> str:
    texts = (v.describe() if isinstance(v, Expr) else as_text(v) for v in row)
    return "-".join(text[:_LONGEST_ID] for text in texts)


def pytest_itemcollected(item: pytest.Item) -> None:
    """Add a scenario's tags as markers, and register them for `--strict-markers`.

    `-k` also matches the titles of parts, and the whole title, which the test name may truncate.
    """
    declaration = declaration_of(item)
    if declaration is None:
        return
    item.extra_keyword_matches.update(
        title_keywords(title_of(item, declaration), *declaration.parts)
    )
    if item.config.pluginmanager.hasplugin("timeout"):
        # A scenario has its own timeout. pytest-timeout would raise inside a simulated node.
        item.add_marker(pytest.mark.timeout(0))
    for tag in dict.fromkeys((*declaration.plan.tags, *declaration.tags)):
        register_tag(item.config, tag)
        item.add_marker(tag)


def title_keywords(*titles: str) -> set[str]:
    return {*titles, *(re.sub(r"\W+", "_", title) for title in titles)}


def register_tag(config: pytest.Config, tag: str) -> None:
    known = config.stash.setdefault(_TAGS, set())
    if tag not in known:
        known.add(tag)
        config.addinivalue_line("markers", f"{tag}: a tag of a plan")


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Deselect the tests that were not named, and those that do not claim the planted bug."""
    request = request_of(config)
    matching = [item for item in items if _is_wanted(item, request)]
    if len(matching) < len(items):
        kept = set(matching)
        config.hook.pytest_deselected(items=[item for item in items if item not in kept])
        items[:] = matching
    if hasattr(config, "workerinput") and request_of(config, config.rootpath).backend != "sim":
        # Exclusive scenarios run last, so that xdist workers seldom wait for each other.
        exclusive = [item for item in items if item.get_closest_marker(EXCLUSIVE)]
        others = [item for item in items if not item.get_closest_marker(EXCLUSIVE)]
        given = config.workerinput
        items[:] = [
            *for_workers(others, given.get(DURATIONS, {}), given["workercount"]),
            *exclusive,
        ]


def _is_wanted(item: pytest.Item, request: SessionRequest) -> bool:
    declaration = declaration_of(item)
    if declaration is None:
        return True
    plan = f"{declaration.plan.source}::"
    if named := [each for each in request.only if each.startswith(plan)]:
        name = plan + test_name(item)
        if name not in named and name.partition("[")[0] not in named:
            return False
    plant = request.plant
    return plant is None or any(bug in declaration.catches for bug in plant.split(","))
