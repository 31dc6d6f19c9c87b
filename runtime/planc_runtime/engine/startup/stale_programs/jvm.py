"""The sources of the classes in a jar or in a folder."""

import io
import re
import zipfile
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from pathlib import PurePosixPath as Name
from urllib.parse import unquote

from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.engine.startup.stale_programs.files import is_newer, source_files, text_of
from planc_vocabulary.source_languages import Language

ARCHIVES = (".jar", ".war")
_PACKAGE = re.compile(r"^package\s+([\w.]+)", re.MULTILINE)


def class_path(archive: Path) -> list[Path]:
    """Return the jars and folders that the manifest of a jar adds."""
    with zipfile.ZipFile(archive) as jar, suppress(KeyError):
        manifest = re.sub(r"\r?\n ", "", jar.read("META-INF/MANIFEST.MF").decode(errors="replace"))
        if entries := re.search(r"^Class-Path:(.*)", manifest, re.MULTILINE):
            return [archive.parent / unquote(each) for each in entries[1].split()]
    return []


def newer_sources_of_archive(program: Name, tree: SourceTree) -> Iterator[Name]:
    # Opening the hundreds of libraries in a jar is slow, and is needed only after an edit.
    if newer := [e for e in source_files(tree, Language.JAVA) if is_newer(e, program, tree)]:
        with zipfile.ZipFile(tree.root / program) as jar:
            classes = set(_classes(jar))
        yield from (each for each in newer if not classes.isdisjoint(_class_files(each, tree)))


def sources_of_folder(folder: Name, tree: SourceTree) -> Iterator[tuple[Name, Name]]:
    """Compare each file with its own class, because an incremental build leaves the others."""
    modules = [each.parent.name for each in (tree.root / folder).glob("*/module-info.class")]
    for source in source_files(tree, Language.JAVA):
        for file in _class_files(source, tree):
            yield from ((source, folder / module / file) for module in ("", *modules))


def _classes(jar: zipfile.ZipFile) -> Iterator[str]:
    for entry in jar.namelist():
        if entry.endswith(".class"):
            yield entry.rpartition("-INF/classes/")[2]
        elif entry.endswith(".jar"):
            with (
                suppress(zipfile.BadZipFile),
                zipfile.ZipFile(io.BytesIO(jar.read(entry))) as inner,
            ):
                yield from _classes(inner)


def _class_files(source: Name, tree: SourceTree) -> list[str]:
    if source.stem == "module-info":  # Its name does not tell to which module it belongs.
        return []
    package = _PACKAGE.search(text_of(source, tree))
    folder = Name(*package[1].split(".")) if package else Name()
    return [f"{folder / source.stem}{ending}.class" for ending in ("", "Kt")]
