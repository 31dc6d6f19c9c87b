"""Search for the files that Python code may read, by the strings that it contains."""

import ast
import fnmatch
import posixpath
import re
from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache

from planc.tools.diff.check_code.python_modules import CACHED_STATEMENTS, is_inert
from planc.tools.diff.files.file_trees import Tree, joined
from planc_host.path_containment import is_below

EXTENSION = re.compile(r"\.[A-Za-z]\w*$")
_PLACEHOLDER = re.compile(r"\{[^{}]*\}|%[sd]")
_LISTINGS = frozenset({"iterdir", "listdir", "scandir", "walk", "copytree"})
_PATH_FUNCTIONS = _LISTINGS | {"Path", "files", "glob", "join", "joinpath", "open", "with_name"}
_NO_DATA = (".py", ".plan", ".md", ".rst", ".gitignore", ".gitkeep")


class Mentions:
    """The strings of some statements. A star stands for each part that is computed."""

    def __init__(self) -> None:
        self.texts: set[str] = set()
        self.paths: set[str] = set()
        """Those that are used as paths, so that they need no extension and may be folders."""
        self.lists_folders = False
        self.searches_deeply = False

    def visit(self, node: ast.AST, *, is_path: bool) -> None:
        if text := _text(node):
            self.texts.add(text)
            self.paths.update([text] if is_path else [])
        match node:
            case ast.Call(func=ast.Name(id=function) | ast.Attribute(attr=function)):
                if ast.unparse(node.func).startswith("sys.path."):
                    return
                self.lists_folders |= function in _LISTINGS
                self.searches_deeply |= function == "rglob"
                is_path = function in _PATH_FUNCTIONS
            case ast.BinOp():
                is_path |= isinstance(node.op, ast.Div)
            case _:
                is_path = isinstance(node, ast.Assign | ast.AnnAssign | ast.arguments)
        for child in [node.test] if isinstance(node, ast.Assert) else ast.iter_child_nodes(node):
            if not is_inert(child) and not (text and isinstance(child, ast.Constant)):
                self.visit(child, is_path=is_path)


def mentions_of(statements: Iterable[ast.stmt]) -> Mentions:
    found = Mentions()
    for each in map(_mentions_in, statements):
        found.texts |= each.texts
        found.paths |= each.paths
        found.lists_folders |= each.lists_folders
        found.searches_deeply |= each.searches_deeply
    return found


@lru_cache(maxsize=CACHED_STATEMENTS)
def _mentions_in(statement: ast.stmt) -> Mentions:
    found = Mentions()
    found.visit(statement, is_path=False)
    return found


def _text(node: ast.AST) -> str:
    if isinstance(node, ast.JoinedStr):
        return "".join(_text(each) or "*" for each in node.values)
    if isinstance(node, ast.Constant) and isinstance(node.value, str):
        return _PLACEHOLDER.sub("*", node.value)
    return ""


def mentioned_files(tree: Tree, mentions: Mentions, bases: Sequence[str]) -> set[str]:
    """Return the files that some strings name. `bases` are the folders around the code."""
    folders = _named_folders(tree, mentions.paths, bases)
    found: set[str] = set()
    for text in mentions.texts:
        if EXTENSION.search(text) or text in mentions.paths:
            found.update(named_files(tree, text, [*folders, *bases]))
        # A bare extension is appended to a computed name.
        pattern = f"*{text}" if EXTENSION.fullmatch(text) else text.removeprefix("*/")
        if "*" in pattern and " " not in pattern and EXTENSION.search(pattern):
            pattern = f"**/{pattern}" if mentions.searches_deeply else pattern
            inside = [*matching(tree, each, pattern) for each in folders]
            nearest = (matching(tree, each, pattern) for each in bases)
            found.update(inside or next(filter(None, nearest), ()))
    for folder in folders:
        is_innermost = not any(is_below(each, folder) for each in folders)
        if is_innermost and (mentions.lists_folders or found.isdisjoint(tree.folders[folder])):
            found.update(data_below(tree, folder))
    return found


def named_files(tree: Tree, name: str, folders: Iterable[str]) -> list[str]:
    """Return the files of a name in some folders, or else anywhere if it has an extension."""
    name = name.removeprefix("*/")
    found = [path for each in folders if (path := joined(each, name)) in tree.paths]
    if found or name.startswith("/") or not EXTENSION.search(name):
        return found
    return tree.ending_with(posixpath.normpath(name).replace("../", ""))


def matching(tree: Tree, folder: str, pattern: str) -> list[str]:
    wanted = joined(folder, pattern)
    fixed = wanted.partition("*")[0].rpartition("/")[0]
    found = fnmatch.filter(tree.folders.get(fixed, ()), wanted.replace("**/", "*"))
    return [path for path in found if "**" in wanted or path.count("/") == wanted.count("/")]


def data_below(tree: Tree, folder: str) -> Iterator[str]:
    return (path for path in tree.folders[folder] if not path.endswith(_NO_DATA))


def _named_folders(tree: Tree, texts: Iterable[str], bases: Sequence[str]) -> list[str]:
    names = {text.removeprefix("*/").removesuffix("/*") for text in texts}
    found = dict.fromkeys(bases)
    pending = list(found)
    while pending:
        outer = pending.pop()
        for folder in (joined(outer, name) for name in names):
            if folder in tree.folders and folder not in found:
                found[folder] = None
                pending.append(folder)
    return sorted(found.keys() - set(bases))
