"""The files of the source import each other in no circle, apart from those listed here.

Every import counts, also a lazy one, one inside a function and one that only annotations use.
"""

import ast
from collections import defaultdict
from graphlib import CycleError, TopologicalSorter
from importlib.util import find_spec
from pathlib import Path

import grimp
import pytest

from planc_host import OWN_PACKAGES

BACKWARD_IMPORTS = [
    # A call is an expression, and its arguments and settings are expressions.
    ("planc.analysis.expressions.expression_resolver", "planc.analysis.calls.call_resolver"),
    # A comprehension is an expression, and its loops contain expressions of every kind.
    (
        "planc_runtime.plan.expressions.comprehensions",
        "planc_runtime.plan.expressions.loop_analysis",
    ),
]
"""The imports that close a circle, because the grammar is recursive there."""
SIMULATED_OBJECTS = {
    "planc_runtime.backends.sim.scheduling.event_loop",
    "planc_runtime.backends.sim.processes.process",
    "planc_runtime.backends.sim.networking.tcp_transport",
}
"""These refer to each other as the objects of a kernel do: a process to its loop, the loop to its
connections, and each connection to its process. Only annotations may name them in a circle."""


def names_beyond_annotations(tree: ast.Module) -> set[str]:
    """Return the names that a module evaluates when it runs."""
    annotations = (
        getattr(node, field, None) for node in ast.walk(tree) for field in ("annotation", "returns")
    )
    skipped = {part for each in annotations if each is not None for part in ast.walk(each)}
    return {e.id for e in ast.walk(tree) if isinstance(e, ast.Name) and e not in skipped}


def imports_for_annotations(module: str) -> set[str]:
    """Return the modules whose names only the annotations of a module use."""
    tree = ast.parse(Path(find_spec(module).origin).read_text(encoding="utf-8"))
    names = defaultdict(set)
    for node in ast.walk(tree):
        if isinstance(node, ast.ImportFrom):
            names[node.module].update(each.asname or each.name for each in node.names)
    evaluated = names_beyond_annotations(tree)
    return {source for source, imported in names.items() if imported.isdisjoint(evaluated)}


def imports_of(*packages: str) -> dict[str, set[str]]:
    graph = grimp.build_graph(*packages, cache_dir=None)
    # A module that runs as `__main__` may import itself under its real name.
    return {each: graph.find_modules_directly_imported_by(each) - {each} for each in graph.modules}


def circle_in(imports: dict[str, set[str]], *, without: list[tuple[str, str]]) -> list[str]:
    """Return the modules of one circle, each of which the next one imports, or an empty list."""
    rest = {a: {b for b in imported if (a, b) not in without} for a, imported in imports.items()}
    try:
        TopologicalSorter(rest).prepare()
    except CycleError as error:
        return error.args[1]
    return []


@pytest.fixture(scope="module")
def imports() -> dict[str, set[str]]:
    found = imports_of(*OWN_PACKAGES)
    for module, imported in found.items():
        if imported & SIMULATED_OBJECTS:
            imported -= imports_for_annotations(module) & SIMULATED_OBJECTS
    return found


def test_only_the_listed_imports_close_a_circle(imports):
    assert circle_in(imports, without=BACKWARD_IMPORTS) == []


@pytest.mark.parametrize("listed", BACKWARD_IMPORTS, ids=lambda each: each[0])
def test_each_listed_import_still_closes_a_circle(imports, listed):
    others = [each for each in BACKWARD_IMPORTS if each != listed]

    assert set(listed) <= set(circle_in(imports, without=others))


@pytest.mark.parametrize(
    "statement",
    [
        "lazy from ring.first import name",
        "lazy import ring.first",
        "def late():\n    from ring.first import name",
        "if TYPE_CHECKING:\n    from ring.first import name",
    ],
)
def test_a_deferred_import_closes_a_circle_too(tmp_path, monkeypatch, statement):
    (package := tmp_path / "ring").mkdir()
    for name, text in {"__init__": "", "first": "import ring.second", "second": statement}.items():
        (package / f"{name}.py").write_text(f"{text}\n")
    monkeypatch.syspath_prepend(tmp_path)

    assert set(circle_in(imports_of("ring"), without=[])) == {"ring.first", "ring.second"}
