"""The rules on which real scenarios may run side by side, for the scheduler of a session.

What a declaration tells is decided here. Everything else shows while a scenario runs, and
`backend_support.seat` then keeps it from the neighbours.
"""

from __future__ import annotations

import itertools
from collections.abc import Collection
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple, Self

from planc_runtime.backend_support.file_reads import may_have_been_read
from planc_runtime.backend_support.seat import Seat
from planc_runtime.backends.catalog import traits_of
from planc_runtime.engine.options import Options
from planc_runtime.plan.entities import Service
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.pytest_plugin.exclusive_lock import EXCLUSIVE
from planc_vocabulary.measures import MEASURES
from planc_vocabulary.scenario_facts import Feature

_THROTTLE = "throttle_cpu"


class Departure(NamedTuple):
    repeat: bool
    """True if the run is void, whatever its verdict, and must be repeated alone."""
    reason: str | None
    """Why the scenario needs the host to itself, if it does."""


class _Occupant(NamedTuple):
    plan: str
    builds: frozenset[Service]
    position: int


class Neighbours:
    """The seats of one session. A reason is a clause that can follow "because"."""

    def __init__(self) -> None:
        self._folder = TemporaryDirectory(prefix="planc-seats-", ignore_cleanup_errors=True)
        self._numbers = itertools.count()
        self._occupants: dict[Path, _Occupant] = {}
        self._sharing: dict[str, str] = {}
        """The reason of each plan in which a scenario has needed the host."""
        self._postponed: dict[_Occupant, str] = {}
        """The evicted runs that have left, with their reasons."""

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._folder.cleanup()

    def reason_to_run_alone(
        self, declaration: ScenarioDeclaration, options: Options, tags: Collection[str]
    ) -> str | None:
        declared = _declared_reason(declaration, options, tags)
        return declared or self._sharing.get(declaration.plan.source)

    def admit(
        self, declaration: ScenarioDeclaration, position: int = 0, *, overtakes: bool = False
    ) -> Path | None:
        """Return the value of `Options.seat`, or None if a running scenario must end first.

        `position` is its place in sequence. It `overtakes` if an earlier one has yet to run.
        """
        occupant = _Occupant(declaration.plan.source, _builds(declaration), position)
        # Another build could replace a program that a running scenario starts again.
        if any(each.builds != occupant.builds for each in self._occupants.values()):
            return None
        name = str(next(self._numbers))
        if (seat := Seat.take(Path(self._folder.name), name, overtakes=overtakes)) is None:
            return None
        self._occupants[seat.folder] = occupant
        return seat.folder

    def eviction(self, seat: Path) -> str | None:
        """Return why a run is void already, so that it need not be awaited."""
        own = self._occupants[seat]
        running = {each: Seat(folder).eviction for folder, each in self._occupants.items()}
        # In sequence it would have found what an earlier scenario of its plan writes.
        earlier = (
            reason
            for each, reason in (*running.items(), *self._postponed.items())
            if reason and each.plan == own.plan and each.position < own.position
        )
        return Seat(seat).eviction or next(earlier, None)

    def leave(self, seat: Path) -> Departure:
        """Free the seat of a run whose processes have all ended."""
        own, eviction = Seat(seat), self.eviction(seat)
        occupant = self._occupants.pop(seat)
        if eviction is not None:
            self._postponed[occupant] = eviction
        departure = Departure(eviction is not None, eviction or own.need)
        if own.was_accompanied and not departure.repeat and (log := _log_that_was_read(own)):
            departure = Departure(True, f"{log} is read back, and scenarios would share it")
        own.leave()
        if departure.reason is not None:
            self._sharing.setdefault(occupant.plan, departure.reason)
        return departure


def _declared_reason(
    declaration: ScenarioDeclaration, options: Options, tags: Collection[str]
) -> str | None:
    if EXCLUSIVE in tags:
        return f"it has the tag `{EXCLUSIVE}`"
    if not traits_of(options.backend).side_by_side:
        return f"scenarios on `{options.backend}` may share their servers"
    if (facts := declaration.stated_facts) is None:
        return "its module is edited or old, so its Python may write any file"
    if Feature.FIND_LARGEST in facts.features:
        return "it has `find largest`"
    if judged := sorted(each for each in facts.measures if not MEASURES[each].bears_neighbours):
        return f"it judges {judged[0]}"
    if Feature.STEP_LATENCY in facts.features:
        return "it judges the latency of a step"
    if _THROTTLE in facts.faults:
        return "a throttled node must get its share of the CPU"
    return None


def _builds(declaration: ScenarioDeclaration) -> frozenset[Service]:
    services = (each.service for cluster in declaration.clusters for each in cluster.members)
    return frozenset(e for e in (*services, *declaration.builds) if e.build_command is not None)


def _log_that_was_read(seat: Seat) -> str | None:
    return next((path for path, at in seat.logs().items() if may_have_been_read(path, at)), None)
