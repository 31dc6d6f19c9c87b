"""Reader for the execution data of the JaCoCo agent, which uses JaCoCo's command line tool."""

import io
import posixpath
import re
import tempfile
import xml.etree.ElementTree as ET
import zipfile
from collections.abc import Collection, Iterator
from contextlib import suppress
from pathlib import Path
from typing import IO

from planc_runtime.code_coverage import jacoco_installation
from planc_runtime.code_coverage.node_folder import JACOCO, NodeFolder
from planc_runtime.code_coverage.readers.tools import Unreadable, require_tool, run_tool
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.results.scenario_coverage import FileCoverage

_ARCHIVE_PREFIX = re.compile(r"(BOOT|WEB)-INF/classes/")
_DUMP_SUFFIX = re.compile(r"\.[0-9a-f]{16}\.class$")
"""The end of the name of a class that the agent has stored."""


def needed_files(node: NodeFolder) -> list[str]:
    return _class_path(node) if node.data_files(f"{JACOCO}/*.exec") else []


def read(node: NodeFolder, tree: SourceTree) -> Iterator[tuple[str, FileCoverage]]:
    data = node.data_files(f"{JACOCO}/*.exec")
    sources = jacoco_installation.sources_of(tree)
    classes = _classes(node, {package for package, _ in sources}) if data else {}
    if not classes:
        return
    if (cli := jacoco_installation.find_cli()) is None:
        raise Unreadable(f"JaCoCo's command line tool is missing; {jacoco_installation.INSTALL}")
    java = require_tool("java", "install Java, which runs JaCoCo's command line tool")
    with tempfile.TemporaryDirectory(prefix="planc-") as scratch:
        with zipfile.ZipFile(Path(scratch, "classes.jar"), "w") as archive:
            for name, content in classes.items():
                archive.writestr(name, content)
        command = [java, "-XX:TieredStopAtLevel=1", "-jar", cli, "report", *data]
        command += ["--classfiles", "classes.jar", "--xml", "report.xml"]
        run_tool(command, Path(scratch), "use a JaCoCo that supports this version of Java")
        report = ET.parse(Path(scratch, "report.xml")).getroot()
    hints = [*filter(posixpath.isabs, _class_path(node)), *node.journal.source_hints]
    if node.journal.has_image:
        hints = node.journal.source_hints
    for package in report.iter("package"):
        for file in package.iter("sourcefile"):
            if paths := sources.get((package.get("name", ""), file.get("name", ""))):
                yield tree.nearest(paths, hints), _converted(file)


def _class_path(node: NodeFolder) -> list[str]:
    return list(dict.fromkeys(e for program in node.journal.programs for e in program.class_path))


def _classes(node: NodeFolder, packages: Collection[str]) -> dict[str, bytes]:
    """Return the classes of some packages. JaCoCo rejects two classes of the same name."""
    # The classes that were loaded come first, because the data is valid only for their bytes.
    found = {
        _DUMP_SUFFIX.sub(".class", file.relative_to(loaded).as_posix()): file.read_bytes()
        for loaded in (folder / JACOCO / "classes" for folder in node.folders)
        for file in sorted(loaded.rglob("*.class"), key=lambda each: each.stat().st_mtime)
    }
    for entry in map(node.on_host, _class_path(node)):
        for name, content in _classes_of_entry(entry, packages):
            found.setdefault(name, content)
    return found


def _classes_of_entry(entry: Path, packages: Collection[str]) -> Iterator[tuple[str, bytes]]:
    if not entry.is_dir():
        yield from _archived_classes(entry, packages)
        return
    for file in (each for package in packages for each in (entry / package).glob("*.class")):
        yield file.relative_to(entry).as_posix(), file.read_bytes()
    for file in sorted(entry.glob("*.jar")):
        yield from _archived_classes(file, packages)


def _archived_classes(
    file: Path | IO[bytes], packages: Collection[str]
) -> Iterator[tuple[str, bytes]]:
    with suppress(OSError, zipfile.BadZipFile), zipfile.ZipFile(file) as archive:
        for member in archive.namelist():
            name = _ARCHIVE_PREFIX.sub("", member)
            if name.endswith(".class") and posixpath.dirname(name) in packages:
                yield name, archive.read(member)
            elif name.endswith(".jar") and isinstance(file, Path):
                yield from _archived_classes(io.BytesIO(archive.read(member)), packages)


def _converted(file: ET.Element) -> FileCoverage:
    found = FileCoverage()
    for line in file.iter("line"):
        number, instructions, missed, taken = (
            int(line.get(name, 0)) for name in ("nr", "ci", "mb", "cb")
        )
        found.lines.add(number)
        if instructions:
            found.hit.add(number)
        if missed + taken:
            # JaCoCo does not say which branches were taken, so a merge keeps the highest count.
            found.branches[number] = {str(each): each < taken for each in range(missed + taken)}
    return found
