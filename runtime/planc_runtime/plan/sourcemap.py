"""Source map from the lines of a generated module to the lines of its plan.

Every statement has a source mark in the line above it. It quotes the plan's line, which is then
looked up in the plan (`planc_vocabulary.source_marks`). Without the plan, a statement has its line
in the module and the quoted text. Temporary modules have numbers instead: `# :27`,
`# :27-29`, or `# other.plan:27` for a line of another file.

The map is built only when a line must be shown, never when a module is imported. A module with many
configurations is large, so `ast` reads only the section that has the line.
"""

import ast
import linecache
import os
import posixpath
import re
from bisect import bisect_right
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import lru_cache
from pathlib import Path

from planc_host import bundled_libraries
from planc_runtime.plan.location import SourceLocation
from planc_vocabulary import source_marks
from planc_vocabulary.module_header import source_in
from planc_vocabulary.scenario_facts import FACTS_COMMENT

_COMMENT = re.compile(r"#\s*(?P<file>\S.*\.plan)?:(?P<line>\d+)(?:-\d+)?$")
_STRING_OR_COMMENT = re.compile(
    r"""(?P<own_line>^[ \t]*\#.*) | \#.* | (?P<scenario>^@planc\.scenario\()
    | \"{3}(?:[^\\]|\\[\s\S])*?\"{3} | '{3}(?:[^\\]|\\[\s\S])*?'{3}
    | "(?:[^"\\\n]|\\[\s\S])*" | '(?:[^'\\\n]|\\[\s\S])*'""",
    re.MULTILINE | re.VERBOSE,
)
_BELOW_A_MARK = (FACTS_COMMENT, source_marks.CONTINUATION)
_CONFIGS = ("planc.yaml", "planc.yml")
_OTHER_ROOT_MARKERS = ("pyproject.toml", ".git")


@dataclass(frozen=True, slots=True)
class PlanLine:
    """A line of a plan. `text` is empty if the plan file cannot be read."""

    file: str
    number: int
    text: str = ""

    def __str__(self) -> str:
        return f"{self.file}:{self.number}"


@dataclass(frozen=True, slots=True)
class SectionMap:
    """The source comments of a section, and the line ranges of its statements and expressions."""

    comments: dict[int, tuple[str, int]] = field(default_factory=dict)
    spans: tuple[tuple[int, int], ...] = ()
    parts: tuple[tuple[int, int], ...] = ()
    """The line range of every node that ends on a commented line. A nested action can have its own
    comment.
    """
    functions: tuple[tuple[int, int], ...] = ()
    blocks: dict[int, int] = field(default_factory=dict)
    """The last line of each `async with` by its first line. Its statements run when it exits."""
    names: dict[int, str] = field(default_factory=dict)
    """The name that each assignment binds, by its first line."""
    loops: dict[int, int] = field(default_factory=dict)
    """The last line of each `async for` by its first line."""

    def comment_for(self, line: int) -> tuple[str, int] | None:
        """Return the plan file and line for a line of the module.

        It uses the comment of the largest node that starts on that line, or else of the smallest
        node that contains it.
        """
        enclosing = [(start, end) for start, end in self.parts if start <= line <= end]
        end_lines = [end for start, end in enclosing if start == line]
        if end_lines:
            return self.comments[max(end_lines)]
        inner = min(enclosing, key=lambda part: part[1] - part[0], default=None)
        return self.comments[inner[1]] if inner else None

    def end_of(self, line: int) -> int:
        """Return the last line of the statement that contains `line`, including its block."""
        span = max(
            (span for span in self.spans if span[0] <= line <= span[1]), default=(line, line)
        )
        return self.blocks.get(span[0], span[1])

    def function_at(self, line: int) -> tuple[int, int]:
        """Return the line range of the function that contains `line`, including its decorators."""
        return next(((a, b) for a, b in self.functions if a <= line <= b), (line, line))

    def name_for(self, line: int) -> str | None:
        """Return the name that the statement around `line` assigns to, if it is an assignment."""
        start = max((s for s, end in self.spans if s <= line <= end), default=line)
        return self.names.get(start)


@dataclass(frozen=True, slots=True)
class ModuleMap:
    """The marks of a module. Its sections are its declarations, and each of its scenarios."""

    lines: list[str]
    source: str
    """Path of the plan or library that the module was generated from."""
    marks: dict[int, tuple[str, int]]
    """The plan's file and line, by the line of the module that is below their mark."""
    unresolved: dict[tuple[str, int], str]
    """The quoted text of each mark that the plan does not have, by its place in the module."""
    starts: list[int]
    """The first line of each section."""
    _sections: dict[int, SectionMap] = field(default_factory=dict)

    def section_at(self, line: int) -> SectionMap:
        number = max(1, bisect_right(self.starts, line))
        if number not in self._sections:
            start, *later = self.starts[number - 1 : number + 1]
            text = "".join(self.lines[start - 1 : later[0] - 1 if later else None])
            self._sections[number] = _section_map("\n" * (start - 1) + text, self.marks)
        return self._sections[number]


def section_of(location: SourceLocation) -> SectionMap:
    return module_map(location.file).section_at(location.line)


def locate(location: SourceLocation, plan: str = "") -> PlanLine:
    """Return the plan line for a location in a generated module.

    `plan` is the path that the module declares as `source=`, and other plan files are relative to
    it. If there is no source comment, the module's own line is returned.
    """
    module = module_map(location.file)
    # A session lists the line of every scenario, and a section costs ten times its import.
    is_header = location.line in module.starts and location.line in module.marks
    found = (
        module.marks[location.line]
        if is_header
        else section_of(location).comment_for(location.line)
    )
    if found is None:
        text = linecache.getline(location.file, location.line).strip()
        return PlanLine(Path(location.file).name, location.line, text)
    return _line(location, plan, found)


@lru_cache(maxsize=1)
def _plan_file(module: str, plan: str) -> str:
    return bundled_libraries.locate(project_root(Path(module), plan), plan)


def _line(location: SourceLocation, plan: str, comment: tuple[str, int]) -> PlanLine:
    """Return a plan line whose file name is relative to the running plan."""
    file, number = comment
    if (quoted := module_map(location.file).unresolved.get(comment)) is not None:
        return PlanLine(file, number, quoted)
    if not file:
        source = module_map(location.file).source or plan
        file = source
        if not bundled_libraries.is_bundled(source):
            file = posixpath.relpath(source, posixpath.dirname(plan) or ".")
    return PlanLine(file, number, plan_text(Path(location.file), plan, file, number))


def end_of_loop(location: SourceLocation) -> SourceLocation:
    """Return the last line of the loop that begins at a location, or else that location."""
    line = section_of(location).loops.get(location.line, location.line)
    return SourceLocation(location.file, line)


def statements_after(location: SourceLocation, plan: str) -> list[PlanLine]:
    """Return the plan lines of the statements between a location and the end of its function."""
    found = section_of(location)
    begin, end = found.end_of(location.line), found.function_at(location.line)[1]
    lines = dict.fromkeys(
        comment for line, comment in sorted(found.comments.items()) if begin < line <= end
    )
    return [_line(location, plan, comment) for comment in lines]


def statements_in(location: SourceLocation, plan: str) -> list[PlanLine]:
    """Return the plan lines of the statement that begins at a location, and of its block."""
    found = section_of(location)
    end = found.end_of(location.line)
    lines = {comment for line, comment in found.comments.items() if location.line <= line <= end}
    return [_line(location, plan, comment) for comment in sorted(lines)]


def statements_of(location: SourceLocation, plan: str) -> list[PlanLine]:
    """Return the plan lines of all statements in the function at a location, without decorators."""
    found = section_of(location)
    begin, end = found.function_at(location.line)
    header = next((line for line in sorted(found.comments) if line >= begin), begin)
    own = found.comments.get(header)
    lines = {comment for line, comment in found.comments.items() if begin < line <= end} - {own}
    return [_line(location, plan, comment) for comment in sorted(lines)]


def assigned_name(location: SourceLocation) -> str | None:
    """Return the name that a statement gives to its result: `reply` in `reply = await ...`."""
    return section_of(location).name_for(location.line)


@lru_cache(maxsize=64)
def module_map(file: str) -> ModuleMap:
    """Read a module's source map. It is empty if the source is unreadable."""
    lines = linecache.getlines(file)
    path = (source_in(lines[0].rstrip("\n")) or "") if lines else ""
    text, number, position = "".join(lines), 1, 0
    comments, starts = {}, [1]
    for match in _STRING_OR_COMMENT.finditer(text):
        if match.lastgroup is None:
            continue
        number += text.count("\n", position, match.start())
        position = match.start()
        if match.lastgroup == "own_line":
            comments[number] = match[0].strip()
        elif path and number - 1 in comments:
            starts.append(number)
    return ModuleMap(lines, path, *_marks_above(comments, Path(file), path), starts)


def _section_map(text: str, marks: dict[int, tuple[str, int]]) -> SectionMap:
    try:
        tree = ast.parse(text)
    except SyntaxError, ValueError:
        return SectionMap()
    nodes = list(ast.walk(tree))
    names = {
        node.lineno: node.targets[0].id
        for node in nodes
        if isinstance(node, ast.Assign) and isinstance(node.targets[0], ast.Name)
    }
    spans = tuple(_spans(nodes))
    ranges = {*spans, *_expressions(nodes)}
    comments = {last: marks[line] for line, last in dict(sorted(ranges)).items() if line in marks}
    parts = tuple(part for part in ranges if part[1] in comments)
    blocks, loops = _last_lines(nodes, ast.AsyncWith), _last_lines(nodes, ast.AsyncFor)
    return SectionMap(comments, spans, parts, tuple(_functions(tree)), blocks, names, loops)


def _last_lines(nodes: list[ast.AST], kind: type[ast.stmt]) -> dict[int, int]:
    """Return the last line of each statement of a kind by its first line."""
    return {node.lineno: node.end_lineno or node.lineno for node in nodes if isinstance(node, kind)}


def _marks_above(
    comments: dict[int, str], module: Path, source: str
) -> tuple[dict[int, tuple[str, int]], dict[tuple[str, int], str]]:
    """Return the marks on lines of their own by the line below them, and the unresolved quotes."""
    marks: dict[int, tuple[str, int]] = {}
    unresolved: dict[tuple[str, int], str] = {}
    cursor = source_marks.PlanCursor(_read_plan(module, source))
    previous = ("", 0)
    skipped = {number for number, text in comments.items() if text.startswith(_BELOW_A_MARK)}
    for number, comment in comments.items():
        if number in skipped:
            continue
        below = number + 1
        while below in skipped:
            below += 1
        if source_marks.is_mark(comment):
            if (text := source_marks.quoted_text(comment)) is not None:
                line = cursor.line_of(comment)
                previous = ("", line) if line else (module.name, below)
                if not line:
                    unresolved[previous] = text
            marks[below] = previous
        elif match := _COMMENT.match(comment):
            marks[below] = match["file"] or "", int(match["line"])
    return marks, unresolved


def _read_plan(module: Path, source: str) -> str:
    try:
        path = _plan_file(str(module), source) if source else ""
        return Path(path).read_text("utf-8-sig", "replace")
    except OSError:
        return ""


def _functions(tree: ast.Module) -> Iterator[tuple[int, int]]:
    for node in tree.body:
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            first = min([node.lineno, *(decorator.lineno for decorator in node.decorator_list)])
            yield first, node.end_lineno or node.lineno


def _spans(nodes: list[ast.AST]) -> Iterator[tuple[int, int]]:
    """Yield the line range of every statement. For a block, yield only its header."""
    for node in nodes:
        for decorator in getattr(node, "decorator_list", ()):
            yield decorator.lineno, decorator.end_lineno
        if isinstance(node, ast.stmt):
            body = getattr(node, "body", None)
            last = body[0].lineno - 1 if body else node.end_lineno
            yield node.lineno, max(node.lineno, last or node.lineno)


def _expressions(nodes: list[ast.AST]) -> Iterator[tuple[int, int]]:
    for node in nodes:
        if isinstance(node, ast.expr):
            yield node.lineno, node.end_lineno or node.lineno


def plan_text(module: Path, plan: str, file: str, number: int) -> str:
    """Return the text of a plan's line, without its indentation; empty if it is not there."""
    path = find_plan(module, plan, file)
    return linecache.getline(str(path), number).strip() if path else ""


def find_plan(module: Path, plan: str, file: str) -> Path | None:
    """Return the file that a comment names, which is relative to the plan or to the project."""
    root = project_root(module, plan)
    if bundled_libraries.is_bundled(file):
        return Path(bundled_libraries.locate(root, file))
    folders = (root / Path(plan).parent, root, root / Path(plan).parent.parent)
    return next((f / file for f in folders if (f / file).is_file()), None)


@lru_cache(maxsize=16384)
def project_root(module: Path, plan: str) -> Path:
    """Return the root of the project that a module belongs to.

    That is the ancestor of the module, or else of the working directory, that contains the plan.
    The search ends at a planc.yaml, because an outer project may have a plan of the same name.
    """
    ancestors = module.absolute().parents
    for folder in ancestors:
        if any(os.path.isfile(os.path.join(folder, name)) for name in (plan, *_CONFIGS)):
            return folder
        if folder.name == ".planc":
            # `planc init` runs modules before it has written a plan or a planc.yaml.
            return folder.parent
    cwd = Path.cwd()
    for folder in (cwd, *cwd.parents):
        if (folder / plan).is_file():
            return folder
    # The plans are absent, but their folder may still hold the code of the services.
    for names in ([posixpath.dirname(plan)], _OTHER_ROOT_MARKERS):
        for folder in ancestors:
            if any(name and (folder / name).exists() for name in names):
                return folder
    return cwd
