"""The options of `planc run` as a job records them, and as `--merge` restores them."""

import hashlib
from pathlib import Path
lazy import argparse

from planc.errors import UsageError, flag_of
from planc.execution.runner.result import NO_TESTS
from planc_runtime.results.manifest import Job
lazy from planc.execution.runner.result import RunResult
lazy from planc.execution.runner.selection import Selection
lazy from planc.project.project import Compiled

JOB_CONDITIONS = (
    "profile", "on", "seed", "simulator", "repeat", "stretch", "plant", "control", "coverage",
)  # fmt: skip
_SELECTION = ("k", "m", "severity", "changed_since", "phases")


def describe_job(
    options: argparse.Namespace,
    reports: Path,
    compiled: Compiled,
    selection: Selection,
    result: RunResult | None,
) -> Job:
    """Describe a finished run. `result` is None if no change affected any scenario."""
    tests = sorted([*selection.only, *(plan.source for plan in selection.compiled.plans)])
    errors = result.progress.test_errors if result else ()
    return Job(
        shard=options.shard,
        conditions={name: getattr(options, name) for name in JOB_CONDITIONS},
        selection={name: getattr(options, name) for name in _SELECTION},
        backend_chosen=options.backend_chosen,
        plans=plan_digests(compiled),
        tests=_digest("\n".join(tests)),
        reports=str(reports),
        scenarios=sorted(each.folder for each in result.outcomes) if result else [],
        status=result.status if result else NO_TESTS,
        unaffected=result is None,
        test_errors=[(each.id, each.phase, each.text) for each in errors],
        wall=result.wall if result else 0.0,
    )


def restore_options(options: argparse.Namespace, job: Job) -> None:
    """Take over the options of the jobs. Raises UsageError if a typed option contradicts them."""
    options.backend_chosen = job.backend_chosen
    recorded = job.conditions | job.selection
    for name in (*JOB_CONDITIONS, *_SELECTION):
        typed = getattr(options, name)
        if typed is not None and typed is not False and typed != recorded.get(name):
            raise UsageError(
                f"the jobs did not run with this `{flag_of(name)}`",
                "pass it to the jobs; `--merge` takes their options",
            )
        setattr(options, name, recorded.get(name))


def plan_digests(compiled: Compiled) -> dict[str, str]:
    """Identify each plan by its module, which includes what it uses and has no absolute path."""
    return {plan.source: _digest(plan.module.read_text("utf-8")) for plan in compiled.plans}


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode("utf-8", "surrogatepass")).hexdigest()[:16]
