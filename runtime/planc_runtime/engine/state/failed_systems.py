"""The memory of a session for the running systems on which a scenario has failed.

It is a folder, because the workers of pytest-xdist share it. Each server or set of pods has a file
with the line that failed.
"""

import hashlib
from collections.abc import Iterable
from pathlib import Path

from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.scenario_folder import writing
from planc_runtime.history.verdict import Result
from planc_runtime.results.summary import ScenarioSummary


def remember_failure(
    config: ScenarioConfig, summary: ScenarioSummary, systems: Iterable[str]
) -> None:
    """Note a scenario's first failure for each of its systems, unless it was expected."""
    options = config.options
    is_marked = (config.declaration.xfail or options.has_xfail_mark) and not options.ignore_xfail
    failure = next((each for each in summary.expectations if each.result is Result.FAILED), None)
    if failure is None or is_marked:
        return
    for path in _files(config, systems):
        if not path.exists():
            with writing(path):
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(failure.line, "utf-8", "replace")


def earlier_failure(config: ScenarioConfig, systems: Iterable[str]) -> str | None:
    """Return the line at which an earlier scenario has failed on one of some systems."""
    return next((e.read_text("utf-8") for e in _files(config, systems) if e.exists()), None)


def _files(config: ScenarioConfig, systems: Iterable[str]) -> list[Path]:
    if (folder := config.options.failed_systems) is None:
        return []
    # An address can be a secret.
    return [folder / hashlib.sha256(each.encode()).hexdigest() for each in sorted(systems)]
