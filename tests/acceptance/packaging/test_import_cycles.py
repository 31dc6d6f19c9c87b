"""No import cycle spans packages. Imports in functions and under TYPE_CHECKING count too."""

from collections import defaultdict
from graphlib import TopologicalSorter

import grimp
import pytest
from scipy.sparse import dok_array
from scipy.sparse.csgraph import connected_components

from planc_host import OWN_PACKAGES


def test_every_import_cycle_is_inside_one_package():
    graph = grimp.build_graph(*OWN_PACKAGES, cache_dir=None)
    index = {module: number for number, module in enumerate(graph.modules)}
    edges = dok_array((len(index), len(index)))
    for module in index:
        for imported in graph.find_modules_directly_imported_by(module):
            edges[index[module], index[imported]] = 1
    parents = {module.rpartition(".")[0] for module in index}

    _, components = connected_components(edges, connection="strong")

    packages = defaultdict(set)
    for module, component in zip(index, components, strict=True):
        packages[component].add(module if module in parents else module.rpartition(".")[0])
    assert [sorted(each) for each in packages.values() if len(each) > 1] == []


@pytest.mark.parametrize(
    "package", ["planc_runtime.backends.sim", "planc.pipeline", "planc.tools.diff"]
)
def test_only_type_annotations_form_cycles(package):
    root = package.partition(".")[0]
    graph = grimp.build_graph(root, exclude_type_checking_imports=True, cache_dir=None)
    modules = graph.find_descendants(package)

    layers = TopologicalSorter(
        {each: graph.find_modules_directly_imported_by(each) for each in modules}
    )

    layers.prepare()  # Its CycleError names the modules.
