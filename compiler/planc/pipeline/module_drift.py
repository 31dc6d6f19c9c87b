"""Detection of the generated modules that are missing, stale or orphaned."""

import os
lazy import difflib
lazy from collections.abc import Iterator

from planc.pipeline.module_paths import output_path
from planc_host.system_calls.paths import relative_path
from planc_vocabulary.module_header import generated_from, read_module, without_skip
lazy from planc.config import Config
lazy from planc.pipeline.result import PlanResult, Result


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
    found: list[str] = []
    for each in drifts:
        old, new = each.old.splitlines(keepends=True), each.new.splitlines(keepends=True)
        names = (
            "/dev/null" if each.kind == "missing" else f"a/{each.path}",
            "/dev/null" if each.kind == "orphaned" else f"b/{each.path}",
        )
        found += difflib.unified_diff(old, new, *names)
    return "".join(line if line.endswith("\n") else line + "\n" for line in found)
