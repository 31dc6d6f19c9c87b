"""The advice to use the backend `local` on a host that cannot use `docker`."""

from collections.abc import Sequence
from pathlib import Path

from planc.errors import UsageError
from planc.pipeline.project_diagnostics import runs_on
from planc.project.project import Project
from planc_host.platform_support import runs_natively, with_backend

_ADVICE = f"use {with_backend('local')}, which runs these plans without a container engine"


def local_advice(plans: Sequence[str | Path]) -> str:
    """Return the advice if `local` can run all scenarios that `docker` would have run, or ""."""
    if not plans or not runs_natively("local"):
        return ""
    paths = list(map(str, plans))
    try:
        result = Project.of(paths).check(paths, on=["local"])
    except UsageError:
        return ""
    rows = [*(plan.index or {}).get("scenarios", ()) for plan in result.plans]
    is_left_out = any(runs_on(row, "docker") and not runs_on(row, "local") for row in rows)
    return "" if result.has_errors or is_left_out or not rows else _ADVICE
