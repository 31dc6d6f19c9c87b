"""Selection of the files that `planc init --system` writes for a bundled library."""

from collections.abc import Iterator
from pathlib import Path

from planc.config import Config
from planc.diagnostics import nearest
from planc.errors import UsageError
from planc.init.project_files import project_settings
from planc.pipeline.build import Build
from planc.pipeline.lint_driver import EditedInputs
from planc.pipeline.prerequisite_checks import Prerequisites
from planc_host import bundled_libraries
from planc_vocabulary.products import bundled_servers

BACKEND = "local"


def starters() -> dict[str, Path]:
    """Return the starter plan of each system, by the system's name."""
    folder = Path(bundled_libraries.directory(), "starters")
    return dict(sorted((path.stem, path) for path in folder.glob("*.plan")))


def system_project(root: Path, system: str) -> tuple[Config, str, dict[str, str]]:
    """Return the settings, the plan's path and the new files. Raises UsageError."""
    known = starters()
    name = system.lower().removeprefix(bundled_libraries.PREFIX)
    if found := bundled_servers().get(name):
        name = found[1].name
    if name not in known:
        close = nearest(name, known)
        help = f"did you mean `{close}`? " if close else ""
        raise UsageError(
            f"there is no bundled library for `{system}`",
            f"{help}the systems are {', '.join(known)}",
        )
    config, files = project_settings(root, BACKEND)
    path = f"{config.plans}/{name}.plan"
    return config, path, {**files, path: known[name].read_text("utf-8")}


def missing_prerequisites(root: Path, config: Config, path: str) -> Iterator[str]:
    """Yield what a plan needs that this host lacks, each with the command that installs it."""
    plan = Build(EditedInputs(str(root), {}), None, config).model(path)
    if plan is None:
        return  # `planc run` reports the errors.
    prerequisites = Prerequisites(root, config, plan, BACKEND)
    found = (each for scenario in plan.scenarios for each in prerequisites.not_installed(scenario))
    yield from dict.fromkeys(f"{message}: {fix}" for _, message, fix in found)
