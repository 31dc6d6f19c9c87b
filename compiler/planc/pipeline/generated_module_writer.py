"""Transactional writer of generated Python modules, with detection of missing, stale and orphaned
ones.

All modules are first written to temporary files, which are renamed only if every write succeeded.
"""

from __future__ import annotations

import os

from planc_host.system_calls.paths import relative_path
from planc_vocabulary.module_header import generated_from as generated_from
from planc_vocabulary.module_header import read_module, without_skip

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from planc.config import Config
    from planc.diagnostics import Diagnostic
    from planc.pipeline.result import PlanResult, Result

_RESERVED_MODULES = frozenset({"__init__", "__main__", "conftest"})
"""Module names that are special to Python or pytest."""


class OutputError(Exception):
    """No module was written. `diagnostics` gives the reasons."""

    def __init__(self, diagnostics: list[Diagnostic]) -> None:
        super().__init__("; ".join(each.message for each in diagnostics))
        self.diagnostics = diagnostics


class Drift:
    """A module that is missing, stale or orphaned relative to the plans."""

    def __init__(self, kind: str, path: str, plan: str, old: str, new: str) -> None:
        self.kind = kind
        self.path = path
        self.plan = plan
        self.old = old
        self.new = new

    def __repr__(self) -> str:
        return f"Drift({self.kind!r}, {self.path!r})"


def output_path(config: Config, plan: str, *, library: bool = False) -> str:
    """Return a module's path, such as generated/consensus/test_first.py (first.py for a
    library).
    """
    inner = plan.removeprefix(config.plans + "/")
    folder, _, name = inner.rpartition("/")
    # pytest would read brackets and `::` in a path as a test selector.
    folder = folder.translate({ord(each): "_" for each in "[]:"})
    base_name = name.removesuffix(".plan")
    stem = _stem(base_name) if base_name.isascii() else _unicode_stem(base_name)
    if library:
        module = (
            f"{stem}_.py" if stem in _RESERVED_MODULES or stem.startswith("test_") else f"{stem}.py"
        )
    else:
        module = f"test_{stem}.py"
    return "/".join(part for part in (config.generated, folder, module) if part)


def _stem(name: str) -> str:
    return "".join(each if each.isalnum() else "_" for each in name) or "plan"


def _unicode_stem(name: str) -> str:
    from unicodedata import normalize

    from planc.emit.unicode_identifiers import is_identifier_character, short_hash

    letters = "".join(
        each if is_identifier_character(each) else "_" for each in normalize("NFKC", name)
    )
    return letters if letters.strip("_") else f"plan_{short_hash(name)}"


# --- drift ---


def drift(result: Result) -> list[Drift]:
    """Compare the modules on disk with the plans, and find orphans in the whole project."""
    found = [each for plan in result.modules if (each := _drift_of(result.root, plan))]
    return sorted([*found, *_orphans(result)], key=lambda each: each.path)


def _drift_of(root: str, plan: PlanResult) -> Drift | None:
    if plan.text is None:
        return None
    old = read_module(os.path.join(root, plan.output))
    if old is None:
        return Drift("missing", plan.output, plan.path, "", plan.text)
    if without_skip(old) != plan.text:
        return Drift("stale", plan.output, plan.path, old, plan.text)
    return None


def _orphans(result: Result) -> Iterator[Drift]:
    """Yield the modules whose plan was deleted or changed between plan and library."""
    root, config = result.root, result.config
    known = {each.path: each.output for each in result.modules}
    # A renamed plan can keep its module path. That module is stale, not orphaned.
    taken = set(known.values())
    for parent, folders, files in os.walk(os.path.join(root, config.generated)):
        folders[:] = [name for name in folders if not name.startswith((".", "__"))]
        for name in files:
            path = relative_path(os.path.join(parent, name), root)
            plan = generated_from(os.path.join(parent, name)) if name.endswith(".py") else None
            if plan is None or path in taken:
                continue
            if plan in known or not _is_module_of(root, config, plan, path):
                yield Drift("orphaned", path, plan, read_module(os.path.join(root, path)) or "", "")


def _is_module_of(root: str, config: Config, plan: str, path: str) -> bool:
    """Return whether an uncompiled file exists and maps to `path` as a plan or as a library."""
    module_paths = (output_path(config, plan, library=kind) for kind in (False, True))
    return path in module_paths and os.path.exists(os.path.join(root, plan))


def diff(drifts: list[Drift]) -> str:
    """Return a unified diff from the modules on disk to the expected ones."""
    import difflib

    found: list[str] = []
    for each in drifts:
        old, new = each.old.splitlines(keepends=True), each.new.splitlines(keepends=True)
        names = (
            "/dev/null" if each.kind == "missing" else f"a/{each.path}",
            "/dev/null" if each.kind == "orphaned" else f"b/{each.path}",
        )
        found += difflib.unified_diff(old, new, *names)
    return "".join(line if line.endswith("\n") else line + "\n" for line in found)


# --- writing ------------------------------------------------------------------------------------


def write(result: Result, *, upgrades: bool = False) -> list[Drift]:
    """Write all changed modules and remove orphans, or raise OutputError and change nothing.

    Modules that are up to date are not touched. If all are, only `upgrades` adds their guard
    against a missing planc, so that a run does not change a clean checkout.
    """
    drifts = drift(result)
    root = result.root
    handwritten = [
        each
        for each in drifts
        if each.kind == "stale" and generated_from(os.path.join(root, each.path)) is None
    ]
    if handwritten:
        from planc.pipeline.project_diagnostics import not_generated

        raise OutputError([not_generated(each.path, each.plan) for each in handwritten])
    if drifts or upgrades:
        from planc.pipeline.missing_planc_guard import with_guard

        drifts = with_guard(result, drifts)
    _Transaction(root).put(drifts)
    return drifts


class _Transaction:
    """Writes temporary files and then renames them, with rollback on failure."""

    def __init__(self, root: str) -> None:
        self.root = root
        self.temporary: dict[str, str] = {}
        self.folders: list[str] = []

    def put(self, drifts: list[Drift]) -> None:
        done: list[Drift] = []
        current = ""
        try:
            for each in drifts:
                current = each.path
                if each.kind != "orphaned":
                    self._write_temporary(each)
            for each in drifts:
                current = each.path
                self._place(each)
                done.append(each)
        except OSError as error:
            self._undo(done)
            from planc.pipeline.project_diagnostics import unwritable

            reason = error.strerror or type(error).__name__
            raise OutputError([unwritable(current, reason)]) from error

    def _write_temporary(self, each: Drift) -> None:
        path = os.path.join(self.root, each.path)
        self._make_folder(os.path.dirname(path))
        temporary = f"{path}.{os.getpid()}.new"
        self.temporary[each.path] = temporary
        with open(temporary, "w", encoding="utf-8", newline="") as file:
            file.write(each.new)

    def _make_folder(self, folder: str) -> None:
        if not os.path.isdir(folder):
            self._make_folder(os.path.dirname(folder))
            os.mkdir(folder)
            self.folders.append(folder)

    def _place(self, each: Drift) -> None:
        path = os.path.join(self.root, each.path)
        remove_bytecode(path)
        if each.kind == "orphaned":
            os.remove(path)
        else:
            os.replace(self.temporary[each.path], path)
            del self.temporary[each.path]

    def _undo(self, done: list[Drift]) -> None:
        """Roll back. If one step fails, the others are still attempted."""
        for each in done:
            path = os.path.join(self.root, each.path)
            if each.kind == "missing":
                _ignore_os_error(os.remove, path)
            else:
                _ignore_os_error(_restore, path, each.old)
        for temporary in self.temporary.values():
            _ignore_os_error(os.remove, temporary)
        for folder in reversed(self.folders):
            _ignore_os_error(os.rmdir, folder)


def remove_bytecode(path: str) -> None:
    """Remove the cached bytecode of a module that is about to change.

    Python validates bytecode by file size and whole seconds, so it would miss a change from n1 to
    n2 within one second.
    """
    folder, name = os.path.split(path)
    cached = os.path.join(folder, "__pycache__")
    if os.path.isdir(cached):
        for each in os.listdir(cached):
            if each.startswith(name.removesuffix("py")) and each.endswith(".pyc"):
                _ignore_os_error(os.remove, os.path.join(cached, each))


def _restore(path: str, text: str) -> None:
    with open(path, "w", encoding="utf-8", newline="") as file:
        file.write(text)


def _ignore_os_error(step: Callable[..., None], *arguments: str) -> None:
    try:
        step(*arguments)
    except OSError:
        return
