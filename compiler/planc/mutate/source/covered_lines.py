"""Reader for the lines of a service's Python code that the scenarios executed, which are the
candidates for mutation.
"""

from collections.abc import Mapping
from pathlib import Path

from planc import model as m
from planc.cache import Inputs
from planc.execution.runner.request import RunRequest
from planc.pipeline.diff_snapshots import snapshot
from planc.project.project import Compiled
from planc.tools.diff.files.referenced_code_discovery import SUFFIX, code_references, files_of
from planc_runtime.results.scenario_coverage import read_executed_lines
from planc_vocabulary.module_header import generated_from

CoveredLines = Mapping[str, Mapping[str, set[int]]]
"""The executed lines by plan key and file path."""


def read_covered_lines(compiled: Compiled, request: RunRequest) -> CoveredLines:
    """Return the lines of project code that a run with coverage executed."""
    covered: dict[str, dict[str, set[int]]] = {}
    root = request.root.resolve()
    for plan in compiled.plans:
        covered[plan.key] = {}
        for name, hit in read_executed_lines(request.reports / plan.key).items():
            path = (root / name).resolve()
            if path.is_relative_to(root) and not _is_test_code(path):
                covered[plan.key][path.relative_to(root).as_posix()] = hit
    return covered


def _is_test_code(path: Path) -> bool:
    return (
        path.suffix != SUFFIX or path.name == "conftest.py" or generated_from(str(path)) is not None
    )


def files_in(ran: CoveredLines) -> set[str]:
    return {*files for files in ran.values()}


def helper_files(compiled: Compiled, root: Path) -> set[str]:
    """Return the files of the plans' clients, checks and models.

    The simulator measures them together with the nodes. They must not be mutated, because a
    scenario that fails through a broken check says nothing about the service.
    """
    inputs, services, others = Inputs(str(root)), set[str](), set[str]()
    for plan in snapshot(str(root), [each.source for each in compiled.plans]).plans.values():
        for reference, item in code_references(plan):
            files = files_of(reference, inputs)
            if isinstance(item, m.Service):
                services.update(files)
            else:
                module_suffix = f"/{reference.name.replace('.', '/')}{SUFFIX}"
                others.update(path for path in files if f"/{path}".endswith(module_suffix))
    return others - services
