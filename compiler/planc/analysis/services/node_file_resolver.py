"""Semantic analysis of a service's `file` settings, which define the files created on each node."""

import os
import posixpath
import re
from dataclasses import dataclass
from pathlib import Path, PurePosixPath

from planc import model as m
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.loading.file_path_resolver import PathError, resolve
from planc.analysis.names.scope import Scope
from planc.analysis.settings_reader import SettingsBlock
from planc.source.span import Span
from planc.syntax import nodes as n

_MODE = re.compile(r"[0-7]{3,4}")


@dataclass(frozen=True, slots=True)
class NodeFiles:
    texts: tuple[tuple[str, m.Expression], ...]
    copies: tuple[tuple[str, str], ...]
    modes: tuple[tuple[str, str], ...]


def node_files(
    resolver: ExpressionResolver, body: SettingsBlock, scope: Scope, *, is_built: bool
) -> NodeFiles:
    """Resolve every `file` line of a service. Its build may create the sources of copies."""
    lines = [
        (resolver.known_text(line.path, Scope(scope.file), "the name of a file"), line)
        for line in body.every(n.FileLine)
    ]
    body.unique([n.Name(line.path.span, name) for name, line in lines], f"{body.what} sets `file`")
    for name, line in lines:
        check_place(resolver, name, line)
    return NodeFiles(
        tuple(
            (name, resolver.inserted(line.text, scope))
            for name, line in lines
            if line.text is not None
        ),
        tuple(
            (name, _copied(resolver, line.source, is_built))
            for name, line in lines
            if line.source is not None
        ),
        tuple((name, mode(resolver, line.mode)) for name, line in lines if line.mode is not None),
    )


def check_place(resolver: ExpressionResolver, name: str, line: n.FileLine) -> None:
    pure = PurePosixPath(name)
    if pure.is_absolute() or ".." in pure.parts or not pure.parts:
        resolver.problems.report(
            "file-outside-data",
            line.path.span,
            "a service's file must be inside the node's data directory",
            help='write a path without ".." that is relative to {node.data}',
        )


def _copied(resolver: ExpressionResolver, node: n.Text, is_built: bool) -> str:
    """Return the path of a project file or folder, relative to the project root."""
    text = resolver.plain(node, "the path")
    found = built_source(resolver, node, text, is_built=is_built)
    return found or find_source(resolver, text, node.span) or text


def built_source(
    resolver: ExpressionResolver, node: n.Expr, text: str, *, is_built: bool
) -> str | None:
    """Return the path of a source that is no file yet: a folder, or what a build will create."""
    if resolver.modules is not None and node.span.path in resolver.modules.project.files:
        project = resolver.modules.project
        root, name = project.root.resolve(), text.rstrip("/")
        # Only the folder of the plan can be meant by a path that begins by leaving a folder.
        if name.startswith("../"):
            name = posixpath.normpath(posixpath.join(posixpath.dirname(node.span.path), name))
        found = resolve(root, "" if text.startswith("../") else node.span.path, name)
        if isinstance(found, PathError):
            project.files[node.span.path].tried.update(found.tried)
            real = {each: Path(os.path.realpath(root / each)) for each in found.tried}
            inside = [each for each in real if real[each].is_relative_to(root)]
            folders = [each for each in inside if os.path.isdir(real[each])]
            if folders or (is_built and inside):
                return folders[0] if folders else inside[-1]
    return None


def find_source(resolver: ExpressionResolver, text: str, span: Span) -> str | None:
    """Return the path of a project file, or None if there is none."""
    if resolver.modules is None or span.path not in resolver.modules.project.files:
        return None  # The span is in an editor buffer that has no file.
    found = resolve(resolver.modules.project.root, span.path, text)
    resolver.modules.project.files[span.path].tried.update(found.tried)
    if not isinstance(found, PathError):
        return found.path
    message = f"`{text}` is not a file in this project"
    help = "a path is relative to this file or to the project root, and must stay inside it"
    if any(os.path.isdir(resolver.modules.project.root / each) for each in found.tried):
        message, help = (
            f"`{text}` is a directory, but this setting takes one file",
            "name a file in it",
        )
    resolver.problems.report("missing-file", span, message, help=help)
    return None


def directory(resolver: ExpressionResolver, node: n.Expr, dockerfile: str = "Dockerfile") -> str:
    """Return the path of a build context in the project, relative to the project root.

    A directory with the Dockerfile is preferred, because `.` exists in both places.
    """
    text = resolver.plain(node, "the directory")
    if resolver.modules is None or node.span.path not in resolver.modules.project.files:
        return text
    project = resolver.modules.project
    root = project.root.resolve()
    found = []
    for base in (posixpath.dirname(node.span.path), ""):
        path = posixpath.normpath(posixpath.join(base, text))
        if text and "\0" not in text and (root / path).resolve().is_relative_to(root):
            file = posixpath.normpath(posixpath.join(path, dockerfile))
            if "\0" not in file and not file.startswith(("/", "../")):
                project.files[node.span.path].tried.add(file)
            if os.path.isdir(root / path):
                found.append(path)
                if os.path.isfile(root / file):
                    break
    if found:
        return found[-1]
    resolver.problems.report(
        "missing-file",
        node.span,
        f"`{text}` is not a directory in this project",
        help="a path is relative to this file or to the project root, and must stay "
        "inside the project",
    )
    return text


def mode(resolver: ExpressionResolver, node: n.Number) -> str:
    """Return the octal digits of a file mode."""
    written = str(node.value)
    if not _MODE.fullmatch(written):
        resolver.problems.report(
            "bad-mode",
            node.span,
            f"`{written}` is not a valid file mode",
            help="write it as for `chmod`: 600, 644, 755",
        )
    return written
