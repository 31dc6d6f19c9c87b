"""Collection of everything that one reference of a plan runs and reads in one revision."""

import posixpath
import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from itertools import pairwise
from typing import NamedTuple

from planc.config import CONFIGS
from planc.config.pytest_settings import PytestSettings
from planc.tools.diff.check_code import data_files, pytest_modules
from planc.tools.diff.check_code.file_contents import (
    JAVASCRIPT,
    SHELL,
    content_digest,
    without_comments,
)
from planc.tools.diff.check_code.pytest_settings import named_plugins, settings_for
from planc.tools.diff.check_code.python_modules import (
    Import,
    Module,
    Modules,
    bound_names,
    imports_of,
)
from planc.tools.diff.check_code.python_slice import Slice
from planc.tools.diff.check_code.recipes import RECIPE_FILES, commands_of
from planc.tools.diff.check_code.references import CheckReference, Kind
from planc.tools.diff.digests import digest
from planc.tools.diff.files.file_trees import ancestors, joined
from planc.tools.diff.files.referenced_code_discovery import search_folders, with_schema_refs

_WORD = re.compile(r"[\w./*@+-]+")
_QUOTED_PATH = re.compile(r"""["'`](\.\.?/[\w./-]+|[\w./-]+\.[a-z]+)["'`]""")
_PYTHON_TESTS = ("test*.py", "*_test.py")
_OTHER_TESTS = re.compile(r"(^|/)(tests?|__tests__|e2e|spec|testdata)/|[._](test|spec)\.\w+$")


class Place(NamedTuple):
    path: str
    definition: str = ""
    """In Python, the name of a function, a class or a variable."""

    @property
    def text(self) -> str:
        return f"`{self.definition}` in {self.path}" if self.definition else self.path


@dataclass
class CheckCode:
    units: set[str] = field(default_factory=set)
    """A digest of each part that must stay. Only a test command has several, one for each test."""
    places: dict[Place, set[str]] = field(default_factory=dict)
    """Digests of each file or definition that it uses, which only serve to name what changed."""


@dataclass(frozen=True)
class PytestSetup:
    """What the project tells pytest to do with every scenario."""

    settings: PytestSettings
    plugins: CheckCode


def read_reference(
    modules: Modules, reference: CheckReference, tested: Collection[str] = ()
) -> CheckCode:
    """`tested` are the Python files that services run."""
    reader = _Reader(modules, reference.folder, tested)
    if reference.kind is Kind.PYTHON:
        code = reader.new_slice()
        code.add_name(reference.text.replace(":", "."))
        unit = reader.python(code)
    elif reference.kind is Kind.ARGUMENT and " " not in reference.text:
        unit = reader.files(data_files.named_files(modules.tree, reference.text, reader.bases))
    else:
        unit = reader.command(reference.text, runs_tests=reference.kind is Kind.TESTS)
    reader.found.units.add(unit)
    return reader.found


def read_plugins(modules: Modules, paths: Iterable[str], settings: PytestSettings) -> CheckCode:
    """Return what some conftest.py files and the configured plug-ins do to every test."""
    reader = _Reader(modules, "", ())
    plugins = pytest_modules.plugins_of(modules, paths, named_plugins(settings))
    # A conftest.py imports the system for the sake of other tests.
    reader.tested = modules.tree.paths - {each.path for each in plugins}
    reader.found.units.add(reader.hooks(plugins, settings))
    return reader.found


class _Reader:
    """Each method that reads something returns its digest."""

    def __init__(self, modules: Modules, folder: str, tested: Collection[str]) -> None:
        self.modules = modules
        self.tree = modules.tree
        self.folder = folder
        self.bases = [folder, ""]
        self.tested = tested
        self.found = CheckCode()
        self._digests: dict[str, str] = {}

    def _note(self, path: str, content: str, definition: str = "") -> str:
        self.found.places.setdefault(Place(path, definition), set()).add(content)
        return content

    # --- Python ---

    def new_slice(self) -> Slice:
        return Slice(self.modules, search_folders(self.folder), self.tested)

    def python(self, code: Slice, *, with_effects: bool = True) -> str:
        try:
            form = digest(code.form(with_effects=with_effects))
            for module, statement in code.statements:
                summary = code.summary(module, statement)
                name = next((name for name, _ in bound_names([statement])), "")
                self._note(module.path, digest(summary.digest, summary.uses), name)
            mentions = data_files.mentions_of(statement for _, statement in code.statements)
        except RecursionError:
            return digest(sorted(map(self._content, code.loaded)))
        around = (each for module, _ in code.statements for each in ancestors(module.path))
        bases = list(dict.fromkeys((*around, *self.bases)))
        unparsed = [path for path, module in code.loaded.items() if not module.is_parsed]
        data = data_files.mentioned_files(self.tree, mentions, bases)
        # A string such as `*.py` can name many modules, so their imports are not followed.
        scripts = {path for path in data if path.endswith(".py")}
        whole = [*unparsed, *(path for path in scripts if path not in self.tested)]
        return digest(form, self.files(data - scripts), sorted(map(self._content, whole)))

    # --- files ---

    def files(self, paths: Iterable[str], *, runs_tests: bool = False) -> str:
        wanted = sorted(e for e in {*paths} if not e.endswith(".plan") and e not in CONFIGS)
        return digest(sorted((posixpath.basename(e), self._file(e, runs_tests)) for e in wanted))

    def _file(self, path: str, runs_tests: bool) -> str:
        if path not in self._digests:
            self._digests[path] = ""  # Files may name each other.
            if path.endswith(".py"):
                code = self.new_slice()
                code.add_script(self.modules.at(path))
                self._digests[path] = self.python(code)
            else:
                self._digests[path] = digest(self._content(path), self._named_in(path, runs_tests))
        return self._digests[path]

    def _content(self, path: str) -> str:
        return self._note(path, content_digest(path, self.tree.read(path)))

    def _named_in(self, path: str, runs_tests: bool) -> str:
        folder, data = posixpath.dirname(path), self.tree.read(path)
        text = without_comments(path, data).decode("utf-8", "replace")
        if path.endswith(JAVASCRIPT):
            ends = ("", *JAVASCRIPT, ".json", "/index.js")
            names = [name + end for name in _QUOTED_PATH.findall(text) for end in ends]
            return self.files(self._existing(names, (folder, "")))
        if path.endswith(SHELL) or data.startswith(b"#!"):
            return self.command(re.sub(r"\$\w+", "", text), path, runs_tests=runs_tests)
        schemas = with_schema_refs([path], {path: data}.get)
        return self.files((schemas & self.tree.paths) - {path})

    def _existing(self, names: Iterable[str], folders: Sequence[str]) -> set[str]:
        return {joined(folder, name) for name in names for folder in folders} & self.tree.paths

    # --- commands ---

    def command(self, text: str, script: str = "", *, runs_tests: bool) -> str:
        """`script` is the file that has the text, unless the plan has it."""
        words = _words(text)
        bases = [posixpath.dirname(script), *self.bases]
        names = (RECIPE_FILES[each] for each in words if runs_tests and each in RECIPE_FILES)
        recipes = self._existing(names, [*bases, *self._folders(words, bases)])
        for path in sorted(recipes):
            words += _words(commands_of(path, self.tree.read(path), words))
        folders = self._folders(words, bases)
        paths = self._existing(words, [*bases, *folders]) | set(self._run_as_main(words))
        for word in filter(data_files.EXTENSION.search, words):
            if "*" in word:
                for base in bases:
                    paths.update(data_files.matching(self.tree, base, word))
        if {"pytest", "py.test", "unittest"} & set(map(posixpath.basename, words)):
            modules = {path for path in paths if path.endswith(".py")}
            self._add_python_tests(modules, folders, by_name="-k" in words or "::" in text)
            paths -= modules
        elif runs_tests and (recipes or not script or "test" in words):
            # A folder around a named file is only the place where the command runs.
            searched = [each for each in folders if paths.isdisjoint(self.tree.folders[each])]
            if searched or not paths:
                self._add_other_tests(searched)
        return self.files(paths | recipes, runs_tests=runs_tests)

    def _folders(self, words: list[str], bases: Sequence[str]) -> list[str]:
        named = {joined(base, word) for base in bases for word in words if word.strip("./")}
        return sorted(named & self.tree.folders.keys() - {""})

    def _run_as_main(self, words: list[str]) -> Iterator[str]:
        for option, name in pairwise(words):
            if option == "-m":
                main = Import(0, (*name.split("."), "__main__"))
                found, _ = self.modules.find(main, "", search_folders(self.folder))
                yield from (each.path for each in found[-1:])

    def _add_other_tests(self, folders: list[str]) -> None:
        """Add the tests that an unknown program may find, by the conventions for their names."""
        for folder in folders or [""]:
            below = list(data_files.data_below(self.tree, folder))
            tests = list(filter(_OTHER_TESTS.search, below))
            if folder and not tests:
                tests = below
            for path in tests:
                self.found.units.add(self.files([path]))
        self._add_python_tests(set(), folders, by_name=False)

    def _add_python_tests(self, paths: set[str], folders: list[str], *, by_name: bool) -> None:
        places = [*folders, *map(posixpath.dirname, paths)]
        settings = settings_for(self.tree, posixpath.commonpath(places or [""]))
        values = dict(settings.values)
        default_folders = [joined("", each) for each in values.pop("testpaths", [""])]
        patterns = values.get("python_files", _PYTHON_TESTS)
        collected = {
            path
            for folder in (folders if places else default_folders)
            for path in self.tree.folders.get(folder, ())
            if any(fnmatchcase(posixpath.basename(path), each) for each in patterns)
        }
        if values:
            self._note(settings.path, digest(values))
        for path in sorted(paths | collected):
            if not _is_generated(self.modules.at(path)):
                self._add_test_module(path, settings._replace(values=values), by_name=by_name)

    def _add_test_module(self, path: str, settings: PytestSettings, *, by_name: bool) -> None:
        around = [path, *(joined(each, "conftest.py") for each in ancestors(path))]
        plugins = pytest_modules.plugins_of(self.modules, around, named_plugins(settings))
        shared = digest(self.hooks(plugins, settings), settings.values)
        self.found.units.add(shared)
        for name, test in pytest_modules.tests_of(plugins[0]):
            code = self.new_slice()
            code.add(plugins[0], test, name if by_name or "addopts" in settings.values else "")
            pytest_modules.add_fixtures(code, plugins)
            self.found.units.add(digest(shared, self.python(code, with_effects=False)))

    def hooks(self, plugins: Sequence[Module], settings: PytestSettings) -> str:
        code = self.new_slice()
        pytest_modules.add_hooks(code, plugins)
        pytest_modules.add_fixtures(code, plugins, settings.values.get("usefixtures", ()))
        return self.python(code)


def _words(command: str) -> list[str]:
    return [each.removeprefix("*/").removesuffix("/...") for each in _WORD.findall(command)]


def _is_generated(module: Module) -> bool:
    """The modules of plans follow the plans, which are compared themselves."""
    names = (name for statement in module.body for name in imports_of(statement))
    return "PLAN" in module.bindings and any(e.parts[0] == "planc_runtime" for e in names)
