"""Search for the files outside the plans' folder that only test doubles use.

A service that starts in the plans' folder is a double, unless it is evidently the tested system:
it gets a load, or the project has no other service. `sources` in planc.yaml overrides this.
"""

from collections.abc import Iterator

from planc import model as m
from planc.tools.diff.check_code.references import texts_of
from planc.tools.diff.files.command_files import CommandFiles
from planc.tools.diff.files.file_trees import joined
from planc.tools.diff.revisions.revision_snapshot import Revision
from planc_host.bundled_libraries import is_bundled
from planc_host.path_containment import is_below

OF_DOUBLES = "only a test double uses it. If it is tested code, list it under `sources`"


def files_of_doubles(side: Revision) -> set[str]:
    files = side.snapshot.files
    declared = (each for each in side.declarations.values() if isinstance(each, m.Service))
    services = [each for each in declared if each.has_program and not is_bundled(each.span.path)]
    if files is None or len({(each.span.path, each.span.start) for each in services}) < 2:
        return set()
    loaded = set(_loaded_services(side))
    of_doubles, of_system = set[str](), set[str]()
    for service in services:
        is_double = service.key not in loaded and _starts_among_plans(side, service, files)
        found = files.of("\n".join(texts_of_program(side, service)), service.folder)
        (of_doubles if is_double else of_system).update(found)
    settings = side.snapshot.settings.values.items()
    listed = (paths for name, paths in settings if name.startswith("sources."))
    sources = [joined("", path) for paths in listed if isinstance(paths, list) for path in paths]
    return {
        path
        for path in of_doubles - of_system
        if not any(is_below(path, each, or_same=True) for each in sources)
    }


def texts_of_program(side: Revision, service: m.Service) -> list[str]:
    """Return the texts that say what a node runs, and not how planc observes it."""
    program = service.changed(
        ready=None, status=None, metrics=None, roles=(), hooks=(), after_ready=None
    )
    sources = [each.name for need in service.needs for each in need.sources]
    return [*texts_of(program, side.declarations.get), *sources, service.python or ""]


def _starts_among_plans(side: Revision, service: m.Service, files: CommandFiles) -> bool:
    texts = [*texts_of((service.command, service.cwd), side.declarations.get)]
    programs = files.programs_named_by("\n".join([*texts, service.python or ""]), service.folder)
    return bool(programs) and all(map(files.is_among_plans, programs))


def _loaded_services(side: Revision) -> Iterator[str]:
    for run in m.walk(tuple(side.snapshot.plans.values())):
        for reference in run.workloads if isinstance(run, m.Run) else ():
            load = side.declarations.get(reference.key)
            if isinstance(load, m.Workload | m.Suite):
                cluster = side.declarations.get(load.cluster.key)
                yield from (e.service.key for e in m.walk(cluster) if isinstance(e, m.Nodes))
