"""Rendering of code coverage for other tools, with paths relative to the project."""

import posixpath
from collections.abc import Collection, Iterator, Sequence
from xml.sax.saxutils import escape, quoteattr

from planc_runtime.results.coverage_totals import Coverage, Share, branch_share, line_share
from planc_runtime.results.scenario_coverage import FileCoverage


def cobertura(coverage: Coverage) -> str:
    lines, branches = coverage.lines, coverage.branches
    totals = (
        f'lines-covered="{lines.hit}" lines-valid="{lines.total}"'
        f' branches-covered="{branches.hit}" branches-valid="{branches.total}"'
    )
    folders: dict[str, dict[str, FileCoverage]] = {}
    for path, file in coverage.files.items():
        folders.setdefault(posixpath.dirname(path), {})[path] = file
    # The format requires a time, which would make equal results differ.
    parts = [f'<coverage {_rates(coverage.files.values())} {totals} version="planc" timestamp="0">']
    parts += "<sources>", f"<source>{escape(str(coverage.root))}</source>", "</sources>"
    parts.append("<packages>")
    for folder, files in folders.items():
        parts += f"<package {_rates(files.values())} name={quoteattr(folder or '.')}>", "<classes>"
        for path, file in files.items():
            parts += _class(path, file)
        parts += "</classes>", "</package>"
    return _document([*parts, "</packages>", "</coverage>"])


def _document(lines: Sequence[str]) -> str:
    """Join the elements, which are text because a tree of them takes ten times as long."""
    return "\n".join(['<?xml version="1.0" encoding="utf-8"?>', *lines, ""])


def _class(path: str, file: FileCoverage) -> Iterator[str]:
    names = f"name={quoteattr(posixpath.basename(path))} filename={quoteattr(path)}"
    yield from (f"<class {_rates([file])} {names}>", "<methods />", "<lines>")
    for number in sorted(file.lines):
        of_branches = ""
        if branches := file.branches.get(number):
            taken, total = sum(branches.values()), len(branches)
            share = f"{100 * taken // total}% ({taken}/{total})"
            of_branches = f' branch="true" condition-coverage="{share}"'
        yield f'<line number="{number}" hits="{int(number in file.hit)}"{of_branches} />'
    yield from ("</lines>", "</class>")


def _rates(files: Collection[FileCoverage]) -> str:
    def rate(share: Share) -> str:
        return f"{share.hit / share.total if share.total else 0:.6g}"

    lines, branches = rate(line_share(files)), rate(branch_share(files))
    return f'line-rate="{lines}" branch-rate="{branches}" complexity="0"'


def sonar(coverage: Coverage) -> str:
    """Return SonarQube's generic format, the only one that it reads for every language."""
    files = (line for path, file in coverage.files.items() for line in _sonar_file(path, file))
    return _document(['<coverage version="1">', *files, "</coverage>"])


def _sonar_file(path: str, file: FileCoverage) -> Iterator[str]:
    yield f"<file path={quoteattr(path)}>"
    for number in sorted(file.lines):
        covered, of_branches = "true" if number in file.hit else "false", ""
        if branches := file.branches.get(number):
            taken, total = sum(branches.values()), len(branches)
            of_branches = f' branchesToCover="{total}" coveredBranches="{taken}"'
        yield f'<lineToCover lineNumber="{number}" covered="{covered}"{of_branches} />'
    yield "</file>"


def lcov(coverage: Coverage) -> str:
    records = (_lcov_record(path, file) for path, file in coverage.files.items())
    return "".join(f"{line}\n" for record in records for line in record)


def _lcov_record(path: str, file: FileCoverage) -> Iterator[str]:
    yield f"SF:{path}"
    for line, branches in sorted(file.branches.items()):
        for number, (_, is_taken) in enumerate(sorted(branches.items())):
            count = int(is_taken) if is_taken or line in file.hit else "-"
            yield f"BRDA:{line},0,{number},{count}"
    if (share := branch_share([file])).total:
        yield from (f"BRF:{share.total}", f"BRH:{share.hit}")
    yield from (f"DA:{line},{int(line in file.hit)}" for line in sorted(file.lines))
    yield from (f"LF:{len(file.lines)}", f"LH:{len(file.hit)}", "end_of_record")
