"""Rendering of code coverage for other tools, with paths relative to the project."""

from __future__ import annotations

import posixpath
import xml.etree.ElementTree as ET
from collections.abc import Collection, Iterator

from planc_runtime.results.coverage_totals import Coverage, Share, branch_share, line_share
from planc_runtime.results.scenario_coverage import FileCoverage


def cobertura(coverage: Coverage) -> str:
    lines, branches = coverage.lines, coverage.branches
    totals = {
        "lines-covered": lines.hit,
        "lines-valid": lines.total,
        "branches-covered": branches.hit,
        "branches-valid": branches.total,
        "version": "planc",
        # The format requires a time, which would make equal results differ.
        "timestamp": 0,
    }
    root = ET.Element("coverage", _rates(coverage.files.values()))
    root.attrib |= {name: str(value) for name, value in totals.items()}
    ET.SubElement(ET.SubElement(root, "sources"), "source").text = str(coverage.root)
    folders: dict[str, dict[str, FileCoverage]] = {}
    for path, file in coverage.files.items():
        folders.setdefault(posixpath.dirname(path), {})[path] = file
    packages = ET.SubElement(root, "packages")
    for folder, files in folders.items():
        package = ET.SubElement(packages, "package", _rates(files.values()), name=folder or ".")
        classes = ET.SubElement(package, "classes")
        classes.extend([_class(path, file) for path, file in files.items()])
    return _document(root)


def _document(root: ET.Element) -> str:
    ET.indent(root, "")
    return f'<?xml version="1.0" encoding="utf-8"?>\n{ET.tostring(root, "unicode")}\n'


def _class(path: str, file: FileCoverage) -> ET.Element:
    element = ET.Element("class", _rates([file]), name=posixpath.basename(path), filename=path)
    ET.SubElement(element, "methods")
    lines = ET.SubElement(element, "lines")
    for number in sorted(file.lines):
        line = ET.SubElement(lines, "line", number=str(number), hits=str(int(number in file.hit)))
        if branches := file.branches.get(number):
            taken, total = sum(branches.values()), len(branches)
            line.set("branch", "true")
            line.set("condition-coverage", f"{100 * taken // total}% ({taken}/{total})")
    return element


def _rates(files: Collection[FileCoverage]) -> dict[str, str]:
    def rate(share: Share) -> str:
        return f"{share.hit / share.total if share.total else 0:.6g}"

    lines, branches = rate(line_share(files)), rate(branch_share(files))
    return {"line-rate": lines, "branch-rate": branches, "complexity": "0"}


def sonar(coverage: Coverage) -> str:
    """Return SonarQube's generic format, the only one that it reads for every language."""
    root = ET.Element("coverage", version="1")
    for path, file in coverage.files.items():
        element = ET.SubElement(root, "file", path=path)
        for number in sorted(file.lines):
            covered = "true" if number in file.hit else "false"
            line = ET.SubElement(element, "lineToCover", lineNumber=str(number), covered=covered)
            if branches := file.branches.get(number):
                line.set("branchesToCover", str(len(branches)))
                line.set("coveredBranches", str(sum(branches.values())))
    return _document(root)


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
