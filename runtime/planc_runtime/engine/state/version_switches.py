"""The behaviours of loads that the earliest simulators lack, whose seeds keep their histories."""

from __future__ import annotations

from planc_runtime.engine.replay_command import simulator_version
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_vocabulary.simulator_versions import FIRST, SEEKS_CONDITIONS


def is_at_least(wanted: int, config: ScenarioConfig) -> bool:
    """Return whether a run has the loads of a version. Real backends have the current ones."""
    version = simulator_version(config.declaration, config.options)
    return version is None or version >= wanted


def keeps_evidence(config: ScenarioConfig) -> bool:
    """Return whether loads may reserve keys."""
    return is_at_least(FIRST + 1, config)


def seeks_conditions(config: ScenarioConfig) -> bool:
    """Return whether clients return to restarted nodes."""
    return is_at_least(SEEKS_CONDITIONS, config)


def aligns_loads(config: ScenarioConfig) -> bool:
    """Return whether a block begins after its clients' logins, and cuts their last `think` short.

    Either would change the histories of every simulator so far.
    """
    return simulator_version(config.declaration, config.options) is None
