"""Static discovery and hashing of the Python code and other project files that a plan refers to, so
that changes to them can be detected.

The code is parsed and never run. Two versions of a Python file are equal if they differ only in
comments and formatting.
"""

import ast
import os
import posixpath
import re
import warnings
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import lru_cache
from hashlib import blake2b, file_digest
from typing import NamedTuple, Protocol
from urllib.parse import unquote

from planc import model as m
from planc.analysis.loading.protobuf_imports import candidates, imported_names
from planc.model.base import Part
from planc.source.load import decode
from planc.syntax import nodes as n
from planc.syntax import parse
from planc.syntax.traversal import walk
from planc.tools.diff.files.setting_files import holds_settings, settings_digest
from planc.tools.diff.files.stack_files import InputFilter, input_files

SUFFIX = ".py"
_PYTHON_REFERENCE = re.compile(rb'"([A-Za-z_][\w.]*):[\w.]+"')
_SCRIPT = re.compile(r"[\w./-]+\.py\b")
_RUN_AS_MAIN = re.compile(r"(?<![\w-])-m\s+(\w[\w.]*)")
_ENTRY = re.compile(r"(?<![\w.])([^\W\d][\w.]*):[^\W\d]")
_SCHEMA_REF = re.compile(rb"""\$ref["']?\s*:\s*["']?([^\s"'#,}:]+)(?![^\s"'#,}])""")
_IMPORT = re.compile(
    rb"^[ \t]*(?:from[ \t]+([.\w]+)[ \t]+import[ \t]+(\([^)]*\)|[^\n#;]+)|import[ \t]+([^\n#;]+))",
    re.MULTILINE,
)
_SYSTEMS = "systems"
"""The folder next to plans that is also searched for the modules of their systems."""
_SOURCE = "src"
"""The folder of installable packages in a project with the src layout."""


class CodeReference(NamedTuple):
    """A module (`package.module`) or script (`tools/server.py`), with the folder of the referring
    plan.
    """

    folder: str
    name: str
    copied: bool = False
    """Whether it is a file that is copied to nodes. Its name is then its path from the project
    root.
    """
    role: str = ""
    """The role of a file or directory that a container reads, such as "build context"."""
    dockerfile: str | None = None


class Files(Protocol):
    """The files of one revision. Paths are relative to its root."""

    @property
    def root(self) -> str: ...

    def data(self, path: str) -> bytes | None: ...

    def hash(self, path: str) -> str: ...


Code = Mapping[CodeReference, Mapping[str, str]]
"""For each reference, the hashes of its files and of the files that they import."""


# --- references in plans ---


def code_references(part: Part) -> Iterator[tuple[CodeReference, m.Item]]:
    """Yield the code references in a part of a plan, each with the item that contains it."""
    for item in m.walk(part):
        folder = posixpath.dirname(item.span.path) if isinstance(item, m.Item) else ""
        if isinstance(item, m.Service):
            yield from ((CodeReference(folder, path, copied=True), item) for _, path in item.copies)
            yield from ((CodeReference(folder, e, True, "env file"), item) for e in item.env_files)
        match item:
            case m.ComposeInput(path=path, role=role, dockerfile=dockerfile):
                yield CodeReference(folder, path, True, role, dockerfile), item
            case m.ReleaseFile(path=path, role=role):
                yield CodeReference(folder, path, True, role), item
            case m.Image(context=str() as context, dockerfile=dockerfile):
                yield CodeReference(folder, context or ".", True, "build context", dockerfile), item
            case m.Version(build=str() as context):
                yield CodeReference(folder, context or ".", True, "build context"), item
            case m.Service(python=str() as target) | m.Client(python=str() as target):
                yield CodeReference(item.folder, _module(target)), item
            case m.PythonCall(reference=target):
                yield CodeReference(folder, _module(target)), item
            case (
                m.For(
                    generated=m.GeneratedValues(form="python"),
                    values=m.Constant(value=str() as target),
                )
                | m.Values(form="python", described=m.Constant(value=str() as target))
            ):
                yield CodeReference(folder, _module(target)), item
            case m.ExpectHistory(model=str() as target) if ":" in target:
                yield CodeReference(folder, _module(target)), item
            case m.Constant(value=str() as text):
                yield from ((CodeReference(folder, each), item) for each in _SCRIPT.findall(text))
            case m.Template(parts=parts):
                texts = [each for each in parts if isinstance(each, str)]
                yield from ((CodeReference(folder, each), item) for text in texts
                            for each in _SCRIPT.findall(text))  # fmt: skip


def program_references(part: Part) -> Iterator[tuple[CodeReference, m.Item]]:
    """Yield the references that say what nodes run, and not how planc observes them."""
    programs: set[int] = set()
    for item in m.walk(part):
        if isinstance(item, m.Service):
            tools = (item.ready, item.status, item.metrics, item.hooks, item.after_ready)
            programs |= set(map(id, m.walk(item))) - set(map(id, m.walk(tools)))
            yield from ((CodeReference(item.folder, name), item) for name in _modules_run(item))
        # A `let` may hold the command of a service.
        elif isinstance(item, m.Version | m.ReleaseFile | m.Let):
            programs |= set(map(id, m.walk(item)))
    yield from (each for each in code_references(part) if id(each[1]) in programs)


def _modules_run(service: m.Service) -> Iterator[str]:
    for part in m.walk(service.command):
        pieces = part.parts if isinstance(part, m.Template) else [getattr(part, "value", None)]
        text = " ".join(each for each in pieces if isinstance(each, str))
        yield from (name for name in programs_in_command(text) if not name.endswith(SUFFIX))


def _module(reference: str) -> str:
    return reference.partition(":")[0]


def programs_in_command(command: str) -> list[str]:
    """Return the scripts and modules that a command may run: `a.py`, `-m a.b`, `a.b:app`."""
    mains = [f"{each}.__main__" for each in _RUN_AS_MAIN.findall(command)]
    return [*_SCRIPT.findall(command), *mains, *_ENTRY.findall(command)]


def possible_references(data: bytes, folder: str) -> set[CodeReference]:
    """Return a superset of the code references in a plan, without analyzing it.

    Module and script names only occur inside string literals, and their patterns do not depend on
    the plan grammar. Searching the raw text for them spares parsing every unchanged plan.
    """
    modules = {each.decode() for each in _PYTHON_REFERENCE.findall(data)}
    scripts = programs_in_command(data.decode("utf-8", "replace"))
    copies = {CodeReference(folder, path, copied=True) for path in included_files(data, folder)}
    return {CodeReference(folder, each) for each in (*modules, *scripts)} | copies


def included_files(data: bytes, folder: str) -> set[str]:
    """Return the candidate paths of the files that a plan copies to nodes or loads as data."""
    # These constructs contain one of these words, so most plans need not be parsed.
    names = _included_names(data) if re.search(rb"file|grpc|cases\s+from", data) else ()
    paths = {
        posixpath.normpath(posixpath.join(base, name)) for name in names for base in (folder, "")
    }
    return {path for path in paths if not path.startswith(("/", "../"))}


@lru_cache(maxsize=1024)
def _included_names(data: bytes) -> tuple[str, ...]:
    tree, _ = parse(decode(data, "<plan>"))
    names = []
    for node in walk(tree):
        match node:
            case (
                n.FileLine(source=n.Text(parts=(str(path),)))
                | n.Client(protocol="grpc", reference=n.Text(parts=(str(path),)))
                | n.Cases(path=n.Text(parts=(str(path),)))
                | n.GrpcCall(file=n.Text(parts=(str(path),)))
            ):
                names.append(path)
            case n.Call(
                function=n.Name(id="schema_file"), arguments=(n.Text(parts=(str(path),)), *_)
            ):
                names.append(path.partition("#")[0])
    return tuple(names)


def with_schema_refs(paths: Iterable[str], read: Callable[[str], bytes | None]) -> set[str]:
    """Return some files and the files that their `$ref` entries or protobuf imports may name."""
    found: set[str] = set()
    pending = list(paths)
    while pending:
        path = pending.pop()
        if path in found or path.startswith(("/", "../")):
            continue
        found.add(path)
        if path.endswith(".proto"):
            for name in imported_names(read(path) or b""):
                pending += candidates(path, name)
        text = read(path) if path.endswith((".json", ".yaml", ".yml")) else None
        for name in _SCHEMA_REF.findall(text or b""):
            relative = unquote(name.decode("utf-8", "replace"))
            pending.append(posixpath.normpath(posixpath.join(posixpath.dirname(path), relative)))
    return found


# --- resolution to files ---


def files_of(reference: CodeReference, files: Files) -> dict[str, str]:
    """Return the hash of each file of a reference, including the project files that it imports."""
    is_folder = reference.copied and os.path.isdir(os.path.join(files.root, reference.name))
    if reference.role or is_folder:
        wanted = InputFilter(files.root, reference.name, reference.role, reference.dockerfile)
        # The entry for the input itself distinguishes an empty directory from unknown code.
        return {reference.name: "-"} | {
            e: _content_hash(files, e) for e in input_files(files.root, wanted)
        }
    if reference.copied:
        return {path: files.hash(path) for path in with_schema_refs([reference.name], files.data)}
    found: dict[str, str] = {}
    pending = _resolve(reference.name, search_folders(reference.folder), files)
    while pending:
        path = pending.pop()
        if path not in found:
            found[path] = files.hash(path)
            for name, folders in imports(files.data(path) or b"", path):
                pending += _resolve(name, folders, files)
    return found


def search_folders(folder: str) -> tuple[str, ...]:
    """Return the folders that hold the modules which a plan in some folder names."""
    return folder, posixpath.join(folder, _SYSTEMS), "", _SOURCE


def _content_hash(files: Files, path: str) -> str:
    """Hash a file without keeping it in memory, because a build context can be large."""
    try:
        with open(posixpath.join(files.root, path), "rb") as file:
            return file_digest(file, "blake2b").hexdigest()
    except OSError:
        return "-"


def _resolve(name: str, folders: Iterable[str], files: Files) -> list[str]:
    """Return the files of a module or script in the first folder that contains it."""
    for folder in dict.fromkeys(folders):
        existing = [path for path in paths_of(name, folder) if files.data(path) is not None]
        if existing:
            return existing
    return []


def paths_of(name: str, folder: str) -> Iterator[str]:
    """Yield the candidate paths of a name in a folder, including those of its parent packages."""
    if name.endswith(SUFFIX):
        yield posixpath.normpath(posixpath.join(folder, name))
        return
    parts = name.split(".")
    for end in range(1, len(parts) + 1):
        module = posixpath.join(folder, *parts[:end])
        yield posixpath.join(module, "__init__.py")
        yield module + SUFFIX


def parts_of(name: str) -> list[str]:
    """Return the folder and file names in a module name or script path, without suffixes."""
    return name.removesuffix(SUFFIX).replace("/", ".").split(".")


def imports(data: bytes, path: str) -> Iterator[tuple[str, Sequence[str]]]:
    """Yield the possible imports of a file, each with the folders to search."""
    for name, folders in imports_as_written(data, path):
        yield (name[1:], folders) if name.startswith(".") else (name, (*folders, _SOURCE))


def imports_as_written(data: bytes, path: str) -> Iterator[tuple[str, Sequence[str]]]:
    """Yield a file's imports with its enclosing folders. A relative import keeps one leading dot.

    A name that is imported from a module may itself be a module.
    """
    ancestors = [posixpath.dirname(path)]
    while ancestors[-1].strip("/"):
        ancestors.append(posixpath.dirname(ancestors[-1]))
    for dots, module, name in _imported(data):
        qualified_name = ".".join(filter(None, (module, name)))
        yield (
            (f".{qualified_name}", ancestors[dots - 1 : dots])
            if dots
            else (qualified_name, ancestors)
        )


@lru_cache(maxsize=4096)
def _imported(data: bytes) -> tuple[tuple[int, str, str], ...]:
    """Return the number of leading dots, the module and the name of each import."""
    found = []
    if (tree := parse_python(data)) is None:
        # The file may use the syntax of a newer Python.
        for source, names, plain in _IMPORT.findall(data):
            module = source.decode().lstrip(".")
            found += [(len(source) - len(module), module, name) for name in _names(plain or names)]
        return tuple(found)
    for node in ast.walk(tree):
        if isinstance(node, ast.Import):
            found += [(0, "", each.name) for each in node.names]
        elif isinstance(node, ast.ImportFrom):
            found += [(node.level, node.module or "", each.name.strip("*")) for each in node.names]
    return tuple(found)


def parse_python(source: bytes | str) -> ast.Module | None:
    """Return the syntax tree of Python source, or None if it does not parse."""
    try:
        with warnings.catch_warnings(action="ignore"):
            return ast.parse(source)
    except SyntaxError, ValueError, RecursionError, MemoryError:
        return None


def _names(listed: bytes) -> Iterator[str]:
    for each in listed.decode("utf-8", "replace").strip("() \t\r\n").split(","):
        name = each.partition("#")[0].strip().partition(" ")[0]
        if name:
            yield "" if name == "*" else name


# --- hashing ---


def semantic_hash(data: bytes) -> str:
    """Return a hash of Python source that ignores comments and formatting."""
    try:
        text = ast.dump(tree) if (tree := parse_python(data)) else ""
    except RecursionError:
        text = ""
    if not text:
        return blake2b(data).hexdigest()
    return blake2b(text.encode("utf-8", "surrogatepass")).hexdigest()


def hash_references(
    sides: tuple[Files, Files], wanted: Iterable[CodeReference]
) -> tuple[Code, Code]:
    """Return the file hashes of some references in both revisions, ignoring formatting changes."""
    both: tuple[dict[CodeReference, dict[str, str]], dict[CodeReference, dict[str, str]]] = ({}, {})
    for reference in wanted:
        old, new = (files_of(reference, side) for side in sides)
        if reference.copied and holds_settings(reference.role, old, new):
            edited = {path for path, _ in old.items() ^ new.items()}
            for hashes, side in zip((old, new), sides, strict=True):
                # The named file also needs its digest if it is unchanged, to find a renaming.
                for path in (e for e in {reference.name, *edited} if hashes.get(e, "-") != "-"):
                    hashes[path] = settings_digest(reference.role, path, side.data(path) or b"")
        for path in {*old} & {*new}:
            if old[path] != new[path] and path.endswith(SUFFIX):
                old[path], new[path] = (semantic_hash(side.data(path) or b"") for side in sides)
        both[0][reference], both[1][reference] = old, new
    return both
