"""Transactional writer of generated Python modules.

All modules are first written to a scratch folder, and are moved only if every write succeeded. A
signal waits for the end. Git ignores the folder that a kill leaves, and the next write removes it.
"""

import os
lazy from collections.abc import Callable
lazy from pathlib import Path

from planc.pipeline.module_drift import Drift, drift
from planc_vocabulary.module_header import generated_from
lazy from planc.diagnostics import Diagnostic
lazy from planc.pipeline.missing_planc_guard import with_guard
lazy from planc.pipeline.project_diagnostics import not_generated, unwritable
lazy from planc.pipeline.result import Result
lazy from planc_host.deferred_stops import deferring_stops, is_stop_deferred
lazy from planc_host.temporary_folders import scratch_folder


class OutputError(Exception):
    """No module was written. `diagnostics` gives the reasons."""

    def __init__(self, diagnostics: list[Diagnostic]) -> None:
        super().__init__("; ".join(each.message for each in diagnostics))
        self.diagnostics = diagnostics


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
        raise OutputError([not_generated(each.path, each.plan) for each in handwritten])
    if drifts or upgrades:
        drifts = with_guard(result, drifts)
    if drifts:
        with deferring_stops():
            _Transaction(root, result.config.generated).put(drifts)
            if is_stop_deferred():
                raise KeyboardInterrupt
    return drifts


class _Transaction:
    """Writes temporary files and then renames them, with rollback on failure."""

    def __init__(self, root: str, generated: str) -> None:
        self.root = root
        self.generated = os.path.normpath(os.path.join(root, generated))
        self.folders: list[str] = []

    def put(self, drifts: list[Drift]) -> None:
        done: list[Drift] = []
        current = drifts[0].path
        try:
            self._make_folder(self.generated)
            with scratch_folder(Path(self.generated), ".planc-") as scratch:
                drafts = {os.path.join(scratch, str(n)): each for n, each in enumerate(drifts)}
                for draft, each in drafts.items():
                    current = each.path
                    if each.kind != "orphaned":
                        self._write_draft(each, draft)
                for draft, each in drafts.items():
                    current = each.path
                    self._place(each, draft)
                    done.append(each)
        except OSError as error:
            self._undo(done)
            reason = error.strerror or type(error).__name__
            raise OutputError([unwritable(current, reason)]) from error

    def _write_draft(self, each: Drift, draft: str) -> None:
        self._make_folder(os.path.dirname(os.path.join(self.root, each.path)))
        with open(draft, "w", encoding="utf-8", newline="") as file:
            file.write(each.new)

    def _make_folder(self, folder: str) -> None:
        if not os.path.isdir(folder):
            self._make_folder(os.path.dirname(folder))
            os.mkdir(folder)
            self.folders.append(folder)

    def _place(self, each: Drift, draft: str) -> None:
        path = os.path.join(self.root, each.path)
        remove_bytecode(path)
        if each.kind == "orphaned":
            os.remove(path)
        else:
            os.replace(draft, path)

    def _undo(self, done: list[Drift]) -> None:
        """Roll back. If one step fails, the others are still attempted."""
        for each in done:
            path = os.path.join(self.root, each.path)
            if each.kind == "missing":
                _ignore_os_error(os.remove, path)
            else:
                _ignore_os_error(_restore, path, each.old)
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
