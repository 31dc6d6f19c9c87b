"""Detection of a built program that is older than one of its source files.

Compilers do not record the version of the source, so only the times can be compared. A file counts
only with some evidence that the program was built from it, because projects also hold programs of
others, and several of their own. All paths are names in a `SourceTree`.
"""

import mmap
import zipfile
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from pathlib import PurePosixPath as Name

from planc_host.program_lookup import is_elf
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.engine.startup.stale_programs import c, go, jvm, rust, scripts
from planc_runtime.engine.startup.stale_programs.files import is_newer, name_in
from planc_vocabulary.source_languages import Language, language_of

_UNREADABLE = (OSError, ValueError, zipfile.BadZipFile, TypeError, AttributeError)
"""The last two come from a manifest whose values have the wrong types."""


def newer_source(program: str, tree: SourceTree) -> str | None:
    """Return a source file that was changed after a program or a folder of classes was built."""
    with suppress(*_UNREADABLE):
        for source, output in _sources(Name(program), tree):
            if is_newer(source, output, tree):
                return str(source)
    return None


def libraries_of(
    program: str, tree: SourceTree, folder: Path, env: Mapping[str, str]
) -> Iterator[str]:
    """Yield the separately built files of the project that a program loads, if run in a folder."""
    with suppress(*_UNREADABLE):
        if Name(program).suffix in jvm.ARCHIVES:
            files = jvm.class_path(tree.root / program)
        else:
            files = c.shared_libraries(tree.root / program, folder, env)
        yield from (str(name) for each in files if (name := name_in(each, tree)))


def _sources(program: Name, tree: SourceTree) -> Iterator[tuple[Name, Name]]:
    """Yield each source with the file that it is compiled into."""
    if (tree.root / program).is_dir():
        yield from jvm.sources_of_folder(program, tree)
    elif language_of(program.name) is Language.JAVASCRIPT:
        yield from scripts.sources(program, tree)
    elif program.suffix in jvm.ARCHIVES:
        yield from ((each, program) for each in jvm.newer_sources_of_archive(program, tree))
    elif is_elf(tree.root / program):
        with (
            (tree.root / program).open("rb") as file,
            mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as data,
        ):

            def mentions(text: str) -> bool:
                return data.find(text.encode(errors="surrogateescape"), 0) >= 0

            is_go, is_rust = mentions(" Go buildinf:"), mentions("/rustc")
            find = go.sources if is_go else rust.sources if is_rust else c.sources
            yield from ((each, program) for each in find(program, tree, mentions))
