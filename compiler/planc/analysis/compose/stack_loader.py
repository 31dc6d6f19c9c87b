"""Loader of the Compose files that a `use` statement names."""

import os
from dataclasses import dataclass
from pathlib import Path

from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.loading.file_path_resolver import PathError, resolve
from planc.analysis.loading.used_stack import ReadData, UsedStack
from planc.config import CONFIGS
from planc.diagnostics import Severity
from planc.source.span import Span
from planc.syntax import nodes as n
from planc_formats.compose.host_access import allowed_access
from planc_formats.compose.loader import DEFAULT_FILES, Selection, load_stack
from planc_formats.compose.problems import Location
from planc_formats.compose.stack import Stack, plan_name
from planc_host.system_calls.paths import leaves_folder, relative_path
from planc_vocabulary.compose_files import is_compose_file


@dataclass(eq=False)
class LoadedStack(UsedStack):
    stack: Stack | None = None

    def relative(self, path: str) -> str | None:
        """Return a path relative to the project root, or None if it is outside."""
        inner = relative_path(path, self.root)
        return None if leaves_folder(inner) else inner

    def span(self, location: Location | None) -> Span:
        if location is None or (path := self.relative(location.path)) is None:
            return self.node.path.span
        _, line, column, start, width = location
        return Span(path, start, start + width, line, column, line, column + width)


def load_used_stack(
    root: Path, user: str, node: n.UseStack, read: ReadData, problems: DiagnosticSink
) -> LoadedStack:
    """Read a stack without the process environment, so that compiling is reproducible."""
    used = LoadedStack(node, os.path.abspath(root))
    if not is_compose_file("".join(map(str, node.path.parts[-1:]))):
        message = "only a Compose file takes `with`, `profiles` and `without`"
        problems.report("compose-reference", node.span, message, help="remove the options")
        return used
    paths = [_resolve(root, user, text, used, problems) for text in (node.path, *node.files)]
    if None in paths:
        return used
    used.files = tuple(filter(None, paths))

    def read_inside(path: str) -> bytes | None:
        # Plans are compiled on hosts that do not trust their authors.
        inner = used.relative(path)
        real = relative_path(os.path.realpath(path), os.path.realpath(root))
        if inner is None or leaves_folder(real):
            raise PermissionError("is outside the project")
        used.tried.add(inner)
        return read(inner) if os.path.isfile(path) else None

    selection = Selection([each.id for each in node.profiles], [each.id for each in node.without])
    allowed = allowed_access(next(filter(None, map(read, CONFIGS)), None))
    stack = load_stack(used.root, used.files, selection, allowed=allowed, read=read_inside)
    used.sources = {inner for path in stack.texts if (inner := used.relative(path))}
    errors = problems.total
    _check_selection(node, stack, problems)
    is_valid = problems.total == errors and not stack.errors
    for each in stack.problems:
        span = used.span(each.location)
        severity = Severity.ERROR if each.is_error else Severity.WARNING
        used.diagnostics.append(
            problems.report_in_data(each.name, span, each.message, each.help, severity)
        )
    used.stack = stack if is_valid else None
    return used


def _resolve(
    root: Path, user: str, text: n.Text, used: LoadedStack, problems: DiagnosticSink
) -> str | None:
    if any(not isinstance(part, str) for part in text.parts):
        message = "a path cannot contain interpolations"
        problems.report("interpolation-not-allowed", text.span, message)
        return None
    found = resolve(root, user, "".join(map(str, text.parts)))
    used.tried.update(found.tried)
    if not isinstance(found, PathError):
        # A symbolic link keeps its directory, because Compose resolves paths from there.
        return found.tried[-1]
    others = [name for name in DEFAULT_FILES if found.tried and (root / name).is_file()]
    help = f"did you mean `{others[0]}`?" if others else found.help
    problems.report(found.problem, text.span, found.message, help=help)
    return None


def _check_selection(node: n.UseStack, stack: Stack, problems: DiagnosticSink) -> None:
    services = [plan_name(name) for name in (*stack.services, *stack.inactive)]
    profiles = {*own for own in stack.inactive.values()}
    profiles.update(
        p for each in stack.services.values() for p in each.settings.get("profiles", ())
    )
    for what, names, known in (
        ("profile", node.profiles, sorted(profiles)),
        ("service", node.without, services),
    ):
        for name in names:
            if services and name.id not in known:
                message = f"the stack has no {what} `{name.id}`"
                problems.unknown("compose-reference", name.span, message, name.id, known)
    if services and not stack.services and not stack.errors:
        help = f"add `profiles {min(profiles)}`" if profiles else "leave fewer services out"
        problems.report("compose-reference", node.span, "no service of the stack starts", help=help)
