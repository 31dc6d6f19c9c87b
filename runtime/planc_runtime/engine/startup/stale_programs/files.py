"""Look-ups of a project's files that all languages share."""

import os
import re
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from pathlib import PurePosixPath as Name

from planc_runtime.code_coverage.source_tree import SourceTree
from planc_vocabulary.source_languages import Language

Mentions = Callable[[str], bool]
"""Returns whether an executable contains a text."""

_CHECKOUT_SECONDS = 0.1
"""A checkout or a copy writes a program and its source in any order."""
_TEST_FILE = re.compile(r"(^|/)(tests?|__tests__|testdata|benches)/|[._](test|spec|d)\.\w+$")
_COMMENT = re.compile(r"^\s*(//.*|/\*(?s:.*?)\*/)", re.MULTILINE)


def is_newer(source: Name, output: Name, tree: SourceTree) -> bool:
    with suppress(OSError):
        age = (tree.root / source).stat().st_mtime - (tree.root / output).stat().st_mtime
        return age > _CHECKOUT_SECONDS
    return False


def source_files(tree: SourceTree, language: Language) -> list[Name]:
    """Return the files of a language, without tests."""
    return [Name(each) for each in tree.files_in(language) if not _TEST_FILE.search(each)]


def name_in(path: Path, tree: SourceTree) -> Name | None:
    """Return the name of a file or a folder of the project, even if git ignores it."""
    if os.path.isdir(path):
        path = path.resolve()
        is_own = path.is_relative_to(tree.root) and tree.may_contain_source(path)
        return Name(path.relative_to(tree.root).as_posix()) if is_own else None
    name = tree.name_of(path) if os.path.isfile(path) else None
    return None if name is None else Name(name)


def joined(folder: Name, path: str) -> Name:
    return Name(Path(os.path.normpath(folder / path)).as_posix())


def text_of(file: Name, tree: SourceTree) -> str:
    return tree.data(str(file)).decode(errors="replace")


def code_of(file: Name, tree: SourceTree) -> str:
    """Return a file's text without the comments that begin a line."""
    return _COMMENT.sub("", text_of(file, tree))


def closure[T](first: Iterable[T], following: Callable[[T], Iterable[T]]) -> Iterator[T]:
    """Yield some items and all that follow from them, each once."""
    found = list(dict.fromkeys(first))
    seen = set(found)
    for item in found:
        yield item
        new = [each for each in dict.fromkeys(following(item)) if each not in seen]
        seen.update(new)
        found.extend(new)
