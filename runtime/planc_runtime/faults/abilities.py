"""Which ability of a backend each trouble needs, and which troubles a scenario speaks of."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from planc_runtime.errors import NotSupported
from planc_runtime.interfaces.backend import ReportsMissing, World
from planc_runtime.plan.needs import needs_of
from planc_vocabulary.faults import FAULTS, HOOKS

ABILITIES = {kind: word.ability for kind, word in FAULTS.items() if word.ability != HOOKS}
"""What is not here (lie, equivocate, ...) is asked of the service, not of the backend."""


def require(kind: str, world: World) -> None:
    """Raise NotSupported unless a world can lay this trouble, with the machine's reason if any."""
    ability = ABILITIES.get(kind)
    if ability is None or ability in world.capabilities:
        return
    words = kind.replace("_", " ")
    reason = world.missing.get(ability) if isinstance(world, ReportsMissing) else None
    raise NotSupported(
        world.name,
        f"{words} here: {reason}" if reason else words,
        help=f"`{words}` needs a backend with the ability {ability!r}",
    )


def troubles_spoken_of(body: Callable[..., Any]) -> list[str]:
    """Return the kinds of trouble that a scenario names, in itself and in the faults it uses.

    By them one that cannot run is skipped before anything is started.
    """
    return [word for word in needs_of(body).words if word in ABILITIES]
