"""The strategy of a scenario: what its caller needs from its runs, if that is not the usual.

The defaults are those of `planc run`. `planc hunt` and `planc mutate` pass in their own, and
`saved_findings.py` adds what the tags of a finding stand for. Each field names one behaviour, so
the engine never asks who has called it.
"""

from collections.abc import Callable
from dataclasses import dataclass
from enum import Enum, auto
from pathlib import Path
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.engine.control_hooks import ControlHooks
    from planc_runtime.plan.statements.actions import Step

LONGEST_OVERTIME = 60.0
"""Seconds after a missed deadline that tell a late recovery from none."""


class OnlyRun(Enum):
    """Which of the runs that a scenario needs it gets, if it gets only one."""

    FIRST = auto()
    """The stress run, if it has one."""
    LAST = auto()
    """The one that judges all of its checks."""


class Extension(Enum):
    """When the loads run on until they work again, instead of being probed."""

    NEVER = auto()
    AFTER_FAULT_AT_STEP = auto()
    ALWAYS = auto()


@dataclass(frozen=True, slots=True, kw_only=True)
class Strategy:
    # The runs
    skip_reason: str = ""
    """Why the scenario gets no run."""
    only_run: OnlyRun | None = None
    tries_further_seeds: bool = True
    """Whether a seed of an earlier simulator is followed by others."""
    tries_neighbouring_steps: bool | None = None
    """Whether a fault whose I/O step never comes is tried at the steps that came instead. None
    leaves that to the scenario."""
    compares_without_faults: bool = True
    """Whether a run without faults may show that the load alone causes a lasting refusal."""
    wants_only_failures: bool = False
    """True if no run is spent on turning an inconclusive result into a pass."""
    takes_shortcuts: bool = True
    """Whether a wait or a run may be cut short because an earlier failure has settled it."""
    journal: Path | None = None
    """A file that each run continues. What a discarded run has added to it does not count."""
    keeps_commands_private: bool = False
    """True if test commands work on the nodes' files, and leave the user's results alone."""
    stores_each_status: bool = False
    """True if the events have every change of a status, even one that no line has read."""

    # The parts that the caller supplies. `engine/wiring` calls them with the run's components.
    interpreter: Callable[..., Any] | None = None
    """Returns the constructor of another `Interpreter`."""
    hooks: Callable[..., ControlHooks] | None = None
    defect: str | None = None
    """The defect that the hooks inject, with its settings."""
    prepared_faults: frozenset[str] = frozenset()
    """The faults for which nodes are instrumented, although the plan does not mention them."""

    # The statements
    step_under_load: Callable[[Step], Step | None] = lambda step: step
    """Returns what is executed for a step of a `run` block. None leaves it out."""
    gives_up_failed_actions: bool = False
    """True if a failed step of a `run` block ends only its own line or `at` block."""
    restores_files: bool = False
    """True if each start of a node writes the service's `file` lines again."""
    leaves_followers: bool = False
    """True if the only client of a load moves on from a node that refuses it."""

    # The checks
    stop_at: int | None = None
    """A line of the plan. The scenario ends as soon as the check on that line has failed.
    See also `ANY_CHECK`."""
    is_hurried: bool = False
    """True if only the first violation matters, so that no check waits for further ones."""
    overtime: float = 10.0
    """The most seconds for which a condition is watched on real servers after its deadline. With 0
    it is not watched, even in a simulation."""
    awaits_late_effects: bool = True
    """Whether an `eventually` that holds may wait to see that it still does."""
    doubt_of_pass: str = ""
    """Why a pass would show nothing, and is therefore inconclusive."""
    proves_operations: bool = True
    """Whether each operation must work before the first fault."""
    requires_overlaps: bool = True
    """Whether a property passes only if some of its operations overlapped."""
    judges_each_test: bool = False
    """True if a test command is sampled first, and each test that passed must pass again once."""

    # The recovery
    extends_loads: Extension = Extension.NEVER
    checks_loads_at_end: bool = True
    """False if the interpreter checks them itself after each fault."""
    doubts_later_restarts: bool = True
    """Whether an outage that only a later restart seems to have ended prevents a pass."""
    checks_minorities: bool = True
    """Whether a cluster must serve while a minority of it is away at the end of the load."""
    requires_takeover: bool = False
    """True if the rest of a cluster must serve when a node has been stopped for good."""
    allows_start_under_fault_to_fail: bool = False
    """True if such an exit does not end a scenario that starts nodes again."""
    quotes_logs: bool = False
    """True if a failure to recover quotes the ends of the logs, because none is kept."""
