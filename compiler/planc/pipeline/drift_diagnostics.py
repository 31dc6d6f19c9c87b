"""Diagnostics for generated Python modules that are missing, out of date or left over from a
deleted plan.
"""

import os
from collections.abc import Iterable
from shlex import quote

from planc.diagnostics import Diagnostic
from planc.pipeline.module_drift import Drift
from planc.pipeline.project_diagnostics import code_of, not_generated, whole_file
from planc.pipeline.result import Result
from planc_host.bundled_libraries import is_bundled
from planc_host.system_calls.paths import relative_path
from planc_vocabulary.module_header import generated_from


def drift_diagnostics(result: Result, drifts: Iterable[Drift]) -> list[Diagnostic]:
    """Return a diagnostic for each drift. Its command works from the current directory."""
    return [_diagnostic(result, each) for each in drifts]


def _diagnostic(result: Result, drift: Drift) -> Diagnostic:
    module_path = os.path.join(result.root, drift.path)
    if drift.kind == "missing":
        return Diagnostic(
            code_of("missing-module"),
            f"`{drift.path}` is missing",
            whole_file(drift.plan),
            help=f"`{_command(result, drift.plan)}` writes it",
        )
    if drift.kind == "orphaned":
        plan = os.path.join(result.root, drift.plan)
        why = "no longer compiles to it" if os.path.exists(plan) else "no longer exists"
        if is_bundled(drift.plan):
            why = "now has its module in planc"
        return Diagnostic(
            code_of("orphaned-module"),
            f"`{drift.path}` is orphaned: `{drift.plan}` {why}",
            whole_file(drift.path),
            help=f"`{_command(result)}` removes it",
        )
    if generated_from(module_path) is None:
        return not_generated(drift.path, drift.plan)
    return Diagnostic(
        code_of("stale-module"),
        f"`{drift.path}` is stale: it does not match `{drift.plan}`",
        whole_file(drift.path),
        help=f"`{_command(result, drift.plan)}` regenerates it; --diff shows the difference",
    )


def _command(result: Result, plan: str = "") -> str:
    """Return the command that regenerates a plan's module, or without `plan` removes orphans."""
    cwd = os.getcwd()
    root = os.path.abspath(result.root)
    if not plan and os.path.commonpath([cwd, root]) == root:
        return "planc compile"
    path = relative_path(os.path.join(root, plan or result.config.plans), cwd)
    return f"planc compile {quote(path)}"
