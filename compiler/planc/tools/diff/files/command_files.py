"""Search for the files that a command may run or read, in any language.

A word names a file from the project's root, from the folder of the file that has the word, or from
a folder that another word names. The files that it names are searched in the same way. In the
plans' folder, the end of a path is enough, even without its extension.
"""

import posixpath
import re
from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property

from planc.tools.diff.check_code import data_files
from planc.tools.diff.check_code.recipes import RECIPE_FILES, commands_of
from planc.tools.diff.files.file_trees import Tree, ancestors, joined
from planc.tools.diff.files.referenced_code_discovery import (
    SUFFIX,
    imports,
    parse_python,
    paths_of,
    search_folders,
)
from planc.tools.diff.files.setting_files import is_program
from planc_host.path_containment import is_below
from planc_vocabulary.source_languages import COMPILED, Language, language_of

_COMPUTED = re.compile(r"\$?\{[^{}\s\"'`]*\}|\$\w+")
_WORDS = tuple(map(re.compile, (r"[\w./*@+-]+", r"'([^'\n]*)'", r'"([^"\n]*)"')))
_MAX_SEARCHED = 1 << 20
"""The size above which a file is taken for data that names no other."""

Found = dict[str, bool]
"""Files, and whether only a program outside the plans' folder names each of them."""


class CommandFiles:
    """The files of one revision. `plans` is the plans' folder, or "" if they have none."""

    def __init__(self, tree: Tree, plans: str) -> None:
        self.tree = tree
        self._plans = plans
        self._named: dict[tuple[str, tuple[str, ...]], tuple[set[str], bool]] = {}

    def is_among_plans(self, path: str) -> bool:
        return bool(self._plans) and is_below(path, self._plans)

    def of(self, text: str, folder: str) -> Found:
        """Return the files of a text of a plan in some folder."""
        words = _words(text)
        bases = list(search_folders(folder))
        folders = self._folders(words, bases)
        bases += folders
        recipes = {joined(e, RECIPE_FILES[w]) for w in words & RECIPE_FILES.keys() for e in bases}
        recipes &= self.tree.paths
        for path in recipes:
            words |= _words(commands_of(path, self.tree.read(path), words))
        # The other targets of a recipe file do not run, so it is not searched.
        found: Found = dict.fromkeys(recipes, True)
        named = self._of_words(words, bases)
        pending = deque((path, False) for path in sorted(named))
        while pending:
            path, is_inner = pending.popleft()
            if path not in found or found[path] > is_inner:
                found[path] = is_inner
                more, is_code = self._named_in(path, tuple(folders))
                is_system = not self.is_among_plans(path) and (is_inner or is_code)
                # The data of the tested system, such as a lock file, can name a great many files.
                if is_code or not is_system or path in self.tree.links:
                    pending.extend((each, is_system) for each in more)
        for each in self._whole_folders(words, bases, named):
            found.update({path: found.get(path, True) for path in self.tree.folders[each]})
        return {path: is_inner for path, is_inner in found.items() if not path.endswith(".plan")}

    def programs_named_by(self, text: str, folder: str) -> list[str]:
        """Return the programs that a text names by itself, without those that they use."""
        words, bases = _words(text), list(search_folders(folder))
        named = self._of_words(words, [*bases, *self._folders(words, bases)]) & self.tree.paths
        return [path for path in named if is_program(path, self.tree.read(path))]

    # --- what a file names ---

    def _named_in(self, path: str, folders: tuple[str, ...]) -> tuple[set[str], bool]:
        """Return the files that a file names, and whether it is a program."""
        if (path, folders) not in self._named:
            data = self.tree.read(path) if path in self.tree.paths else b""
            more = set(self._search(path, data, folders))
            self._named[path, folders] = more, is_program(path, data)
        return self._named[path, folders]

    def _search(self, path: str, data: bytes, folders: Sequence[str]) -> Iterator[str]:
        if path in self.tree.links:
            yield from self._at(self.tree.links[path])
        if len(data) > _MAX_SEARCHED or b"\0" in data or path.endswith(".plan"):
            return
        here, is_test = posixpath.dirname(path), self.is_among_plans(path)
        bases, language = [here, *folders, ""], language_of(path)
        if path.endswith(SUFFIX) or re.match(rb"#!.*python", data):
            yield from self._imported(path, data, folders)
            if not is_test:
                return
            if module := parse_python(data):
                mentions = data_files.mentions_of(module.body)
                yield from data_files.mentioned_files(self.tree, mentions, list(ancestors(path)))
                data = "\n".join(mentions.texts).encode(errors="replace")
        elif is_test and language in (*COMPILED, Language.JAVA):
            # The files of a package need not name each other.
            yield from (each for each in self.tree.folders[here] if language_of(each) is language)
        words = _words(data.decode("utf-8", "replace"))
        if not is_test:
            words = {each for each in words if "*" not in each and {"/", "."} & {*each}}
        bases += self._folders(words, bases)
        yield from (named := self._of_words(words, bases))
        for each in filter(self.is_among_plans, self._whole_folders(words, bases, named)):
            yield from self.tree.folders[each]

    def _imported(self, path: str, data: bytes, folders: Sequence[str]) -> Iterator[str]:
        for name, places in imports(data, path):
            found = self._module(name, (*places, *folders))
            if not found and self.is_among_plans(path):
                # The script may add any folder to its path.
                tails = (
                    each for tail in paths_of(name, "") for each in self.tree.ending_with(tail)
                )
                found = list(filter(self.is_among_plans, tails))
            yield from found

    # --- what words name ---

    def _of_words(self, words: Iterable[str], bases: Sequence[str]) -> set[str]:
        found: set[str] = set()
        for word in words:
            if "*" in word:
                found.update(self._matching(word, bases))
            elif self._may_name(word):
                exact = [*self._at(joined(base, word)) for base in bases]
                found.update(exact or self._loosely(word, bases))
        return found

    def _may_name(self, word: str) -> bool:
        """Most words name nothing, and this spares their search in each folder."""
        last = word.rstrip("/").rpartition("/")[2]
        return last in self._names or last.partition(".")[0] in self._names

    def _at(self, path: str, crossed: tuple[str, ...] = ()) -> Iterator[str]:
        """Yield the file at a path, and the links on the way to it."""
        links = self.tree.links
        link = next((each for each in (path, *ancestors(path)) if each in links), None)
        if link is None:
            yield from [path] if path in self.tree.paths else []
        elif link not in crossed:
            yield link
            yield from self._at(links[link] + path.removeprefix(link), (*crossed, link))

    def _loosely(self, word: str, bases: Sequence[str]) -> Iterator[str]:
        """Yield the files of a word that is no whole path: a module, or the source of a build."""
        if word.replace(".", "_").isidentifier():
            yield from self._module(f"{word}.__main__", bases)
        for path in (joined(base, word) for base in bases):
            stems = (*self._by_stem.get(path, ()), *self._by_stem.get(f"{path}/index", ()))
            yield from (each for each in stems if "/" in word or self.is_among_plans(each))
        if "/" in word or "." in word:
            tail = posixpath.normpath(word).replace("../", "").lstrip("/")
            yield from filter(self.is_among_plans, self.tree.ending_with(tail))
            yield from self._sources_of_plans.get(posixpath.basename(tail), ())

    def _module(self, name: str, folders: Iterable[str]) -> list[str]:
        found = ([*self._at(path) for path in paths_of(name, each)] for each in folders)
        return next(filter(None, found), [])

    def _matching(self, word: str, bases: Sequence[str]) -> Iterator[str]:
        # Without a folder or an extension, a computed word would name every file.
        if "/" in word.rstrip("/*") or data_files.EXTENSION.search(word):
            for base in bases:
                yield from data_files.matching(self.tree, base, word)

    def _folders(self, words: Iterable[str], bases: Sequence[str]) -> list[str]:
        named = (e.partition("*")[0] for e in words)
        paths = {joined(base, word) for word in filter(self._may_name, named) for base in bases}
        return sorted(paths & self.tree.folders.keys() - {""})

    def _whole_folders(self, words: set[str], bases: Sequence[str], named: set[str]) -> list[str]:
        """A folder around a named file, or around the plans, is only where a command runs."""
        paths = self._folders((each for each in words if "/" in each), bases)
        own = filter(self.is_among_plans, self._folders(words, bases))
        around = {self._plans, *ancestors(self._plans), *(e for f in named for e in ancestors(f))}
        return sorted({*paths, *own} - around)

    @cached_property
    def _names(self) -> set[str]:
        """The names of all files and folders, with and without their extensions."""
        parts = {*path.split("/") for path in (*self.tree.paths, *self.tree.links)}
        return (parts | {posixpath.splitext(each)[0] for each in parts}) - {""}

    @cached_property
    def _by_stem(self) -> dict[str, list[str]]:
        found: dict[str, list[str]] = {}
        for path in self.tree.paths:
            found.setdefault(posixpath.splitext(path)[0], []).append(path)
        return found

    @cached_property
    def _sources_of_plans(self) -> dict[str, list[str]]:
        """The compiled files among the plans, by the names that their program may have."""
        found: dict[str, list[str]] = {}
        for path in filter(self.is_among_plans, self.tree.paths):
            if language_of(path) in COMPILED:
                for name in posixpath.splitext(path)[0].split("/")[-2:]:
                    found.setdefault(name, []).append(path)
        return found


def _words(text: str) -> set[str]:
    """A star stands for each computed part. At the front, it stands for a folder."""
    text = _COMPUTED.sub("*", text)
    found = {*text.splitlines(), *(each for pattern in _WORDS for each in pattern.findall(text))}
    words = (re.sub(r"^\*/", "./", each).removesuffix("/...") for each in found)
    return {each for each in words if each.strip("./*")}
