"""Builder of the `planc run` command line that reproduces a scenario run."""

from __future__ import annotations

import shlex
from collections.abc import Sequence

from planc_runtime.backends.catalog import traits_of
from planc_runtime.engine.options import Options
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.results.summary import ScenarioSummary
from planc_vocabulary.simulator_versions import version_for


def simulator_version(declaration: ScenarioDeclaration, options: Options) -> int | None:
    """Return the simulator version for a scenario, or None on other backends."""
    if not traits_of(options.backend).simulated:
        return None
    plan = declaration.plan
    seed = plan.seed if declaration.seed is None else declaration.seed
    # Another seed on the command line is a new run, not the one that the plan has saved.
    pinned = seed is not None and options.seed in (None, seed)
    return version_for(named_simulator(declaration, options), pinned=pinned)


def named_simulator(declaration: ScenarioDeclaration, options: Options) -> int | None:
    """Return the version that the command line, the scenario or the plan names, if any does."""
    return options.simulator or declaration.simulator or declaration.plan.simulator


def command(
    summary: ScenarioSummary,
    stretch: float = 1.0,
    hosts: Sequence[str] = (),
    calls: Sequence[str] = (),
) -> str:
    """Return `planc run PLAN::TEST --on BACKEND --seed N`, quoted for a shell.

    A hand-written module has no plan, so its command uses pytest.
    """
    argv, option_prefix = ["planc", "run"], "--"
    backend = ["--on", summary.backend]
    if summary.source.endswith(".py"):
        argv, option_prefix = ["pytest"], "--planc-"
        backend = ["--planc-backend", summary.backend]
    argv += [f"{summary.source}::{summary.test}", *backend]
    argv += [f"{option_prefix}seed", str(summary.seed)]
    if summary.planted:
        for bug in summary.planted.split(","):
            argv += [f"{option_prefix}plant", bug]
    if summary.control:
        argv += [f"{option_prefix}control", summary.control]
    if calls:
        argv += [f"{option_prefix}calls", ",".join(calls)]
    if hosts:
        argv += [f"{option_prefix}allow-host", ",".join(hosts)]
    if stretch != 1:
        argv += [f"{option_prefix}stretch", f"{stretch:g}"]
    if summary.simulator is not None:
        argv += [f"{option_prefix}simulator", str(summary.simulator)]
    return shlex.join(argv)
