"""Builder of the `planc run` command line that reproduces a scenario run."""

import shlex
from collections.abc import Sequence

from planc_runtime.results.summary import ScenarioSummary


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
