"""The measurement of one scenario's code coverage, from its settings to its stored record.

Real processes are measured by their backend. Simulated nodes run in this process, so one
measurement spans the whole scenario, and a simulated crash loses no data.
"""

import os
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager, nullcontext, suppress
from functools import lru_cache
from pathlib import Path
from types import ModuleType
from unittest import mock

from coverage import Coverage, CoverageData, inorout

from planc_host.platform_support import where
from planc_host.process_variables import RUNNER_NAME_VARIABLE
from planc_runtime.backend_support.launch.command_coverage import measuring_commands
from planc_runtime.backend_support.launch.jvm_hook_builder import build_hook
from planc_runtime.backends.catalog import traits_of
from planc_runtime.code_coverage import jacoco_installation
from planc_runtime.code_coverage.conversion import convert
from planc_runtime.code_coverage.measurement_settings import MeasurementSettings
from planc_runtime.code_coverage.node_folder import NODES
from planc_runtime.code_coverage.readers import python
from planc_runtime.code_coverage.readers.tools import Unreadable
from planc_runtime.code_coverage.source_tree import SourceTree, own_folders
from planc_runtime.engine.import_path import project_path
from planc_runtime.plan.declarations.entities import Service
from planc_runtime.plan.modules.library_loader import is_library
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.plan.sourcemap import project_root
from planc_runtime.results.progress_messages import Phase
from planc_runtime.results.scenario_coverage import FOLDER, Omission, OmissionKind, ScenarioCoverage
from planc_runtime.results.summary import ScenarioSummary
from planc_vocabulary.source_languages import Language

_MEASURING_BACKENDS = ("local", "docker")
"""On another real backend, the figure of the commands alone would pass for that of the system."""
_DISABLED_WARNINGS = [
    "no-data-collected",
    "module-not-imported",
    "module-not-measured",
    "already-imported",
]


class CoverageMeasurement:
    def __init__(self, declaration: ScenarioDeclaration, folder: Path) -> None:
        self._declaration = declaration
        self._folder = folder
        self._record: ScenarioCoverage | None = None

    def survey_project(self) -> None:
        """List the project's sources now, so that the forks of simulations share that work."""
        _settings_of(_tree_of(_root_and_module(self._declaration)[0]))

    @contextmanager
    def running(
        self, summary: ScenarioSummary, show_phase: Callable[[Phase], None], copy: Path | None
    ) -> Iterator[None]:
        """Measure the nodes that run in the block, and then convert their data.

        `copy` is the root of the project's copy, if simulated nodes run in one.
        """
        in_process = traits_of(summary.backend).simulated
        tree = _tree_of(_root_and_module(self._declaration)[0])
        folders, settings = service_folders(self._declaration), _settings_of(tree)
        if not in_process:
            settings.write(self._folder / FOLDER)
        # Without a folder, coverage would measure everything, including planc.
        is_traced = in_process and folders
        has_commands = summary.backend in _MEASURING_BACKENDS
        with (
            self._traced(tree, folders, settings, copy) if is_traced else nullcontext(),
            measuring_commands(self._folder / FOLDER) if has_commands else nullcontext(),
        ):
            yield
        show_phase(Phase.CONVERT)
        relative = [os.path.relpath(each, tree.root) for each in folders]
        self._record = convert(
            self._folder, tree, relative, may_defer=RUNNER_NAME_VARIABLE in os.environ
        )
        self._record.shares_process = in_process
        if summary.nodes and not in_process and not (self._folder / FOLDER / NODES).is_dir():
            others = f"`local` or `docker`{where('local')}"
            text = f"the backend `{summary.backend}` measures no coverage; use {others}"
            self._record.omissions.append(Omission(kind=OmissionKind.NOT_MEASURED, text=text))

    def store(self) -> None:
        """Write the record. Raises OSError."""
        if self._record is not None:
            self._record.write(self._folder)

    @contextmanager
    def _traced(
        self, tree: SourceTree, folders: list[str], settings: MeasurementSettings, copy: Path | None
    ) -> Iterator[None]:
        root, module = (path.resolve() for path in _root_and_module(self._declaration))
        (self._folder / FOLDER).mkdir(exist_ok=True)
        # `include` is used because `source` would search the whole project after each scenario.
        searched = (_moved(str(each.resolve()), copy, root) for each in project_path(copy or root))
        patterns = list(_patterns(tree, map(Path, (*folders, *searched))))
        patterns += (_moved(each, root, copy) for each in tuple(patterns) if copy)
        installed = (f"*/site-packages/{each}/*" for each in settings.python_packages)
        coverage = Coverage(
            data_file=str(self._folder / FOLDER / ".coverage.sim"),
            config_file=False,
            branch=True,
            include=[*patterns, *installed],
            omit=[f"{each}/*" for each in own_folders()],
            context=self._folder.name,
            check_preimported=False,
        )
        coverage.set_option("run:disable_warnings", _DISABLED_WARNINGS)
        # After each change of `sys.path`, the tracer of any thread imports the packages of `source`
        # and then unloads all new modules, also one that another thread is importing. Without a
        # `source`, there is nothing to unload.
        with mock.patch.object(inorout, "sys_modules_saved", nullcontext, create=True):
            coverage.start()
            try:
                yield
            finally:
                coverage.stop()
                coverage.save()
        recorded = coverage.get_data()
        if copy is not None:
            of_copy = CoverageData(no_disk=True)
            of_copy.update(recorded)
            recorded.erase()
            recorded.update(of_copy, map_path=lambda name: _moved(name, copy, root))
            of_copy.close(force=True)
        # Test modules and the Python files next to a plan are run by the scenario, not by nodes.
        tests = {module.parent, (root / self._declaration.plan.source).parent} - {root}
        recorded.purge_files([
            name for name in recorded.measured_files()
            if name == str(module) or (_is_in_any(name, tests) and not _is_in_any(name, folders))
        ])  # fmt: skip


def _moved(path: str, old: Path | None, new: Path | None) -> str:
    """Return the path that is below `new` as this one is below `old`, or else this one."""
    if old is None or new is None or not Path(path).is_relative_to(old):
        return path
    return str(new / Path(path).relative_to(old))


def _patterns(tree: SourceTree, places: Iterable[Path]) -> Iterator[str]:
    """Yield patterns for some folders that leave out the environments inside of them."""
    for place in places:
        with suppress(OSError):
            for entry in place.iterdir():
                # The patterns of coverage.py have no escapes.
                pattern = "".join("?" if each in "*[]" else each for each in str(entry))
                if entry.suffix == ".py":
                    yield pattern
                elif entry.is_dir() and tree.may_contain_source(entry):
                    yield f"{pattern}/*"


@lru_cache(maxsize=1)
def _tree_of(root: Path) -> SourceTree:
    """Return the tree of a project, which all scenarios of a session share."""
    return SourceTree(root)


@lru_cache(maxsize=1)
def _settings_of(tree: SourceTree) -> MeasurementSettings:
    settings = MeasurementSettings()
    files = tree.files_in(Language.PYTHON)
    packages = {os.path.dirname(each) for each in files if each.endswith("/__init__.py")}
    top_level = {os.path.basename(e) for e in packages if os.path.dirname(e) not in packages}
    settings.python_packages = sorted(filter(str.isidentifier, top_level - {"test", "tests"}))
    modules = {Path(each).stem for each in files if os.path.dirname(each) not in packages}
    settings.python_patterns = [
        *(f"*/{each}/*" for each in settings.python_packages),
        *(f"*/{each}.py" for each in sorted(modules) if each.replace("-", "_").isidentifier()),
    ]
    with suppress(Unreadable):
        settings.python_concurrency = python.settings_of(tree).of_folder("").concurrency
    if Language.JAVA in tree.languages and (agent := jacoco_installation.find_agent()):
        hook = build_hook(tree.root / ".planc" / FOLDER)
        settings.jvm_agents = [str(each) for each in (agent, hook) if each]
        settings.jvm_classes = jacoco_installation.class_patterns(tree)
    return settings


def _is_in_any(name: str, folders: Iterable[str | Path]) -> bool:
    return any(Path(name).is_relative_to(each) for each in folders)


def _root_and_module(declaration: ScenarioDeclaration) -> tuple[Path, Path]:
    """Return the project's root, and the scenario's module."""
    plan = declaration.plan
    module = Path(plan.location.file) if plan.location else Path.cwd() / "module.py"
    return project_root(module, plan.source), module


def service_folders(declaration: ScenarioDeclaration) -> list[str]:
    """Return the folders of all services declared in the scenario's module or its libraries."""
    root, _ = _root_and_module(declaration)
    folders = (root / each.folder for each in _services(declaration.body.__globals__, set()))
    return list(dict.fromkeys(str(path.resolve()) for path in folders))


def _services(names: Mapping[str, object], seen: set[str]) -> Iterator[Service]:
    """Yield the services in a module's namespace and in the libraries that it imports."""
    for value in list(names.values()):
        if isinstance(value, Service):
            yield value
        elif isinstance(value, ModuleType) and is_library(value) and value.__name__ not in seen:
            seen.add(value.__name__)
            yield from _services(vars(value), seen)
