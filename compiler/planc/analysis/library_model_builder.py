"""Builder of the semantic model of a library, a file of declarations that plans import."""

from planc import model as m
from planc.analysis.analyzer import Analyzer


def model_of(analyzer: Analyzer, path: str) -> m.Plan | m.Library | None:
    """Return the model of the plan or the library at `path`."""
    return analyzer.plan(path) or library(analyzer, path)


def library(analyzer: Analyzer, path: str) -> m.Library | None:
    """Return the model of the analysed library at `path`, or None if it is not a library."""
    file = analyzer.project.load(path)
    header = file.tree.header
    if header is None or header.kind != "library":
        return None
    return m.Library(
        path=path,
        title=analyzer.resolver.plain(header.title, "the name of a library"),
        uses=tuple(sorted(each.path for each in file.reach() if each is not file)),
        declarations=analyzer.used_declarations(analyzer.versions(file), ()),
    )
