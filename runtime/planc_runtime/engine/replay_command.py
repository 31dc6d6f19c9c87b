"""Builder of the `planc run` command line that reproduces a scenario run."""

from __future__ import annotations

import shlex

from planc_runtime.engine.options import Options
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.results.summary import ScenarioSummary
from planc_vocabulary.simulator_versions import version_for


def simulator_version(declaration: ScenarioDeclaration, options: Options) -> int | None:
    """Return the simulator version for a scenario, or None on other backends."""
    if options.backend != "sim":
        return None
    plan = declaration.plan
    seed = plan.seed if declaration.seed is None else declaration.seed
    # Another seed on the command line is a new run, not the one that the plan has saved.
    pinned = seed is not None and options.seed in (None, seed)
    return version_for(options.simulator or declaration.simulator or plan.simulator, pinned=pinned)


def command(summary: ScenarioSummary, stretch: float = 1.0) -> str:
    """Return `planc run PLAN::TEST --on BACKEND --seed N`, quoted for a shell.

    A hand-written module has no plan, so its command uses pytest.
    """
    words, option = ["planc", "run"], "--"
    backend = ["--on", summary.backend]
    if summary.source.endswith(".py"):
        words, option = ["pytest"], "--planc-"
        backend = ["--planc-backend", summary.backend]
    words += [f"{summary.source}::{summary.test}", *backend]
    words += [f"{option}seed", str(summary.seed)]
    for bug in summary.planted.split(",") if summary.planted else ():
        words += [f"{option}plant", bug]
    if summary.control:
        words += [f"{option}control", summary.control]
    if stretch != 1:
        words += [f"{option}stretch", f"{stretch:g}"]
    if summary.simulator is not None:
        words += [f"{option}simulator", str(summary.simulator)]
    return shlex.join(words)
