"""Data classes for the options of a scenario run and the identity of its pytest test."""

from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any

from planc_runtime.engine.strategy import Strategy

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.engine.run_ahead import RunAhead
    from planc_runtime.engine.stack_pool import StackPool

Progress = Callable[[dict[str, Any]], None]


@dataclass(frozen=True, slots=True)
class Options:
    backend: str = "sim"
    is_backend_chosen: bool = True
    """False if planc only tries the backend, so that its absence from this host is no error."""
    fallbacks: tuple[str, ...] = ()
    """The backends that the pytest plug-in tries next if this one cannot run the scenario."""
    seed: int | None = None
    """None selects the scenario's seed, else the plan's, else 0."""
    reports: Path = Path("reports")
    plant: str | None = None
    """The planted bugs to switch on, separated by commas."""
    coverage: bool = False
    stretch: float = 1.0
    """The factor on the length of `run` and `over` blocks and on scenario timeouts."""
    new_baseline: bool = False
    """True to discard the stored baseline runs."""
    progress: Progress | None = None
    on_cpu_wait: Callable[[float], None] | None = None
    """Receives the share of each run's time in which its nodes or its clients waited for a CPU."""
    debug: bool = False
    """True to start a debugger when an expectation fails."""
    stops_at_first_failure: bool = False
    """True if `explore together` leaves out the trials after a confirmed failure."""
    verdict_only: bool = False
    """True to write no power and no messages, and no history if the scenario passes."""
    simulator: int | None = None
    """The version of the simulator with which the seed was found, in place of the plan's."""
    strategy: Strategy = field(default_factory=Strategy)
    allow_hosts: tuple[str, ...] = ()
    """The hosts that the backend `external` may reach."""
    run_id: str = ""
    """The identity of the session, whose scenarios share their builds and pulls."""
    setup_copies: Path | None = None
    """The folder for the results of `setup once` in a sandbox, if other scenarios may use them."""
    failed_systems: Path | None = None
    """The session's folder of `failed_systems`. It is None in a run that is meant to fail."""
    broken_loads: Path | None = None
    """The session's folder of `broken_loads` and of `known_mistakes`."""
    calls: tuple[str, ...] = ()
    """Limits `explore together` to the overlaps of two calls, or to stopping one half-way."""
    overlap_seconds: float | None = None
    """Replaces the time limit of each `explore together`."""
    hold_fd: int | None = None
    """See `SessionRequest`, also for the next two."""
    stays_up: bool = False
    prepared_faults: frozenset[str] = frozenset()
    ignore_xfail: bool = False
    """True if a check that is marked as a known bug fails like any other."""
    tenancy: Path | None = None
    """The folder of the run's `Tenancy`, if other scenarios may run beside it."""
    stack_pool: StackPool | None = None
    """The means to divide the trials of `explore together` among several runs of the scenario."""
    stack: int = 1
    """The number of such a run. Only the first has a verdict that counts."""
    run_ahead: RunAhead | None = None
    """The means to execute the declared run in another process, beside the stress run."""
    is_ahead: bool = False
    """True in that process."""
    has_xfail_mark: bool = False
    """True if pytest may excuse a failure of the scenario, whatever the plan says."""
    lacks_opt_in: bool = False
    """True if only planc.yaml names a backend that needs an option, so that nothing may run."""

    @property
    def plants(self) -> list[str]:
        return self.plant.split(",") if self.plant else []


@dataclass(frozen=True, slots=True)
class Test:
    """The identity of a pytest test: its name with the case, and the number of its repetition."""

    name: str
    node_id: str = ""
    repeat: int = 0
    repeats: int = 1
    """The number of repetitions that the scenario gets."""
    __test__ = False
