"""Terminal output of `planc run --on kubernetes --dry-run`."""

import asyncio
from collections.abc import Iterator
from pathlib import Path

from planc import model as m
from planc.errors import UsageError
from planc.execution.remote.kubernetes.dry_run import DryRun, dry_run
from planc.execution.remote.kubernetes.plan_usage import PlanUsage
from planc.execution.remote.kubernetes.target import BACKEND, Target
from planc.execution.runner.report_dir import as_usage_error
from planc.exit_status import CLEAN, FINDINGS
from planc.project.project import Project
from planc.vocabulary import FAULTS
from planc.vocabulary.backends import BACKENDS, CAPABILITIES

_UNSUPPORTED = set(CAPABILITIES) - BACKENDS[BACKEND].capabilities


def show_dry_run(project: Project, target: Target, usage: PlanUsage) -> int:
    if not usage.scenarios:
        raise UsageError("no scenario was selected", "`planc list` shows names, tags and bugs")
    root = project.root.absolute()
    with as_usage_error():
        result = asyncio.run(dry_run(target, usage))
    print(*_lines(result, target, usage, root), sep="\n")
    return FINDINGS if result.refused else CLEAN


def _lines(result: DryRun, target: Target, usage: PlanUsage, root: Path) -> Iterator[str]:
    created = ", which the run would create and remove" if result.creates_namespace else ""
    yield f"context {target.context} ({result.server}), namespace {target.namespace}{created}"
    yield "\ntargets:"
    described = (
        "\n    ".join((f"  cluster {cluster.name} {first}", *others))
        for cluster, (first, *others) in result.targets.items()
    )
    yield from dict.fromkeys(described)
    yield "\nfaults:"
    for each in usage.scenarios:
        yield f'  {each.plan.path}:{each.scenario.span.line} "{each.scenario.name}"'
        if lacking := sorted(set(each.scenario.capabilities) & _UNSUPPORTED):
            yield f"    the scenario cannot run, because the backend lacks {', '.join(lacking)}"
        faults = [f"    line {f.span.line}: {_source(f, root)}" for f in each.faults]
        yield from dict.fromkeys(faults or ["    none"])
    yield "\npermissions:"
    for permission, lacking in result.permissions.items():
        state = "missing" if lacking else "granted"
        verbs = ", ".join(lacking or permission.verbs)
        yield f"  {state}  {verbs} {permission.resource}: to {permission.purpose}"
    yield "\nchecks by the API server:"
    for name, error in result.checks.items():
        yield f"  refused  {name}: {error.message}" if error else f"  allowed  {name}"
    yield from (f"  unknown  {each}" for each in dict.fromkeys(result.unchecked))
    fixes = [error.help for error in result.checks.values() if error and error.help]
    if any(result.permissions.values()):
        options = " --deploy" * usage.deploys + " --allow-drain" * target.allow_drain
        fixes.append(
            f"`planc kubernetes role --namespace {target.namespace}{options}` prints the Role"
        )
    yield ""
    yield from (f"help: {fix}" for fix in dict.fromkeys(fixes))
    outcome = "the run would be refused in part" if result.refused else "nothing was refused"
    yield f"{outcome}; the dry run changed nothing"


def _source(fault: m.FaultInjection, root: Path) -> str:
    """Return a fault as the plan writes it, or its general form if it is in a bundled library."""
    try:
        lines = (root / fault.span.path).read_text(encoding="utf-8-sig").split("\n")
        return lines[fault.span.line - 1].strip()
    except OSError, ValueError, IndexError:
        return FAULTS[fault.name].form
