"""Preparation of the images and mounts of nodes, on a backend that runs containers."""

import asyncio
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.interfaces.backend import World
from planc_runtime.interfaces.images import ImageProgress, PreparesContainers, ProjectRun
from planc_runtime.interfaces.node import Launch
lazy from planc_runtime.engine.startup.own_files import OwnFiles

_STATE = ".planc"


async def prepare_images(
    launches: Mapping[str, Launch], config: ScenarioConfig, world: World
) -> None:
    """Build and pull what some launches need, by the name of their node's host."""
    if isinstance(world, PreparesContainers):
        state = config.root / _STATE / "images"
        is_own = OwnFiles(config.root.resolve()).includes
        run = ProjectRun(
            config.options.run_id, state, _outputs(config), progress_reporter(config), is_own
        )
        await world.prepare_containers(launches, run)


def _outputs(config: ScenarioConfig) -> tuple[Path, ...]:
    """Return the directories that planc writes. They change in every run."""
    root, plan = config.root.resolve(), config.declaration.plan
    found = [config.options.reports.resolve(), root / _STATE]
    module = Path(plan.location.file).resolve() if plan.location else root
    if plan.source.endswith(".plan") and root in module.parent.parents:
        top = module.relative_to(root).parts[0]
        found += [] if top == Path(plan.source).parts[0] else [root / top]
    return tuple(found)


def progress_reporter(config: ScenarioConfig) -> ImageProgress | None:
    """Return a callback for any thread. Its lines are not events of the scenario."""
    listener, loop = config.options.progress, asyncio.get_running_loop()
    if listener is None:
        return None

    def report(text: str, milestone: bool) -> None:
        event = {"kind": "image", "text": text, "milestone": milestone}
        with suppress(RuntimeError):  # A cancelled build may outlive the event loop.
            loop.call_soon_threadsafe(listener, event)

    return report
