"""Request types with which the runner passes the scenario selection and run settings to a
pytest session or a fork server.

The runner writes a `SessionRequest` to a file and passes it as `--planc-request`. People who run
pytest directly set the same fields with the other `--planc-*` options. Every pytest session in an
environment with planc imports this module, so it uses only the standard library.
"""

import json
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field, fields
from pathlib import Path
from typing import Any, TypedDict

lazy from planc_vocabulary.backend_choice import offered_backends

REQUEST_OPTION = "--planc-request"
TERMINAL_VARIABLE = "PLANC_TERMINAL"
"""Set in the environment of a session if the runner can hand its terminal to a debugger."""
JUNIT_VARIABLE = "PLANC_JUNIT"
"""It is set for the test command of a workload, whose pytest must not run plans in turn."""
TMPDIR_VARIABLE = "PLANC_NODE_TMPDIR"
"""The `TMPDIR` of a session's nodes and commands on `local`. Builds keep the usual one, because
other sessions use what they make."""
ANY_CHECK = 0
"""The value of `stop_at` that ends a scenario at its first violation, including an exit."""
_PREFIX = "planc_"
"""The prefix of the attributes of `config.option` that hold the fields."""


class IndexedTest(TypedDict):
    """What the compiler knows of a scenario's only test."""

    name: str
    tags: list[str]
    parts: list[str]
    """The titles of its parts."""
    fields: dict[str, str]
    """The fields with which the reports list it as not selected."""


@dataclass(frozen=True, kw_only=True)
class SessionRequest:
    """The scenarios that a pytest session runs, and the settings that it runs them with."""

    backend: str = "sim"
    is_backend_chosen: bool = True
    """False if `backend` is only the first to try."""
    reports: Path = Path("reports")
    only: Sequence[str] = ()
    """Single tests, as `PLAN::TEST[CASE]`. A plan that is not named here runs all of its tests."""
    shard: Sequence[int] | None = None
    """The number of the part of the selected scenarios that runs, and the number of parts."""
    seed: int | None = None
    simulator: int | None = None
    plant: str | None = None
    """The planted bugs to enable, separated by commas."""
    control: str | None = None
    """The built-in defect to apply, with its settings."""
    control_of: Sequence[str] = ()
    """Controls for single tests, as `PLAN::TEST=CONTROL`."""
    allow_hosts: Sequence[str] = ()
    """The hosts that the backend `external` may reach, as HOST or HOST:PORT."""
    repeat: int = 1
    stretch: float = 1.0
    coverage: bool = False
    new_baseline: bool = False
    skip_known_bugs: bool = False
    """True under mutation, because a scenario that fails anyway cannot detect a mutant."""
    phase: int = 0
    """The number of this phase, from 1, or 0 if the run has no phases."""
    phase_tags: str | None = None
    """An expression over tags that selects this phase's share of the selected scenarios."""
    render_reports: bool = True
    """False if the caller renders the reports itself, or does not need them."""
    index: Mapping[str, list[IndexedTest]] | None = None
    """All modules of the session, each with its tests, or with none if only pytest knows them."""
    verdict_only: bool = False
    """Skips the analysis and the files that only a report needs."""
    is_trial: bool = False
    """True in a hunt, which counts the replays of a finding itself, whatever its tags say."""
    direct: bool = False
    """Allows a fork server to run the only scenario without pytest."""
    shared_folder: str | None = None
    """The `SharedFolder` of the sessions that may run at the same time."""
    side_by_side: bool = False
    """Allows scenarios to run at once while the host has idle time."""
    lengths: Mapping[str, float] = field(default_factory=dict)
    """The declared seconds of each `PLAN::TEST`."""
    stop_at: int | None = None
    """A line of the plan. The scenario ends as soon as the check on that line has failed.
    See also `ANY_CHECK`."""
    points: str | None = None
    """The file of an `Exploration` of failure points, which the run continues."""
    watch: float | None = None
    """The most seconds for which an invariant across services is watched once it holds."""
    calls: str | None = None
    """The one or two calls to which `explore together` is limited, separated by a comma."""
    overlap_seconds: float | None = None
    """Replaces the time limit of each `explore together`."""
    run_id: str = ""
    """Sessions with the same id share their builds and pulls."""
    hold_fd: int | None = None
    """A socket, over which the caller uses the cluster of each failed scenario."""
    stays_up: bool = False
    """Holds the cluster of a scenario that has passed instead."""
    prepared_faults: Sequence[str] = ()
    """The faults for which nodes are instrumented, besides those of their scenario."""
    progress: str | None = None
    """The file that receives progress lines, or `-` for pytest's own output."""
    watchdog_fd: int | None = None
    """The reading end of a pipe. The session stops when the other end closes."""
    lock_fd: int | None = None
    """A descriptor that holds the lock on the report directory, if the caller has taken it."""
    ledger: str | None = None
    """The file of the `SessionLedger`."""

    @property
    def backends(self) -> tuple[str, ...]:
        """The backends on which its scenarios may run."""
        return offered_backends(self.backend, is_chosen=self.is_backend_chosen)

    def control_for(self, test: str) -> str | None:
        """Return the control of the test `PLAN::TEST`, or else the control of the session."""
        prefix = f"{test}="
        own = (each.removeprefix(prefix) for each in self.control_of if each.startswith(prefix))
        return next(own, self.control)

    def write(self, path: Path) -> None:
        """Write the fields that differ from their defaults, and always the backend and directory.

        Omitted fields leave the project's own `addopts` in effect.
        """
        values: dict[str, Any] = {"backend": self.backend, "reports": str(self.reports)}
        defaults = SessionRequest()
        for name in (each.name for each in fields(SessionRequest)):
            if (value := getattr(self, name)) != getattr(defaults, name):
                values.setdefault(name, value)
        path.write_text(json.dumps(values), encoding="utf-8")

    @staticmethod
    def reset(options: object) -> None:
        """Set pytest's options to the defaults of all fields."""
        for name, value in vars(SessionRequest()).items():
            setattr(options, _PREFIX + name, value)

    @staticmethod
    def load_into(options: object, path: Path) -> None:
        """Set pytest's options from a request file, as if each field had been typed."""
        for name, value in json.loads(path.read_text(encoding="utf-8")).items():
            setattr(options, _PREFIX + name, value)

    @staticmethod
    def from_options(options: object, default_backend: str = "sim") -> SessionRequest:
        """Build the request from `config.option`."""
        values: dict[str, Any] = {
            each.name: value
            for each in fields(SessionRequest)
            if (value := getattr(options, _PREFIX + each.name, None)) is not None
        }
        values["reports"] = Path(values.get("reports", SessionRequest.reports))
        if "backend" not in values:
            values["backend"] = default_backend
            values["is_backend_chosen"] = False
        return SessionRequest(**values)


@dataclass(frozen=True)
class ForkRequest:
    """The message that asks a fork server to start one session."""

    arguments: Sequence[str]
    """The command line of pytest."""
    environment: Mapping[str, str]
    descriptors: Sequence[int]
    """The numbers that the descriptors sent with the message must have in the new process."""

    def encode(self) -> bytes:
        return json.dumps(asdict(self)).encode()

    @classmethod
    def decode(cls, message: bytes) -> ForkRequest:
        return cls(**json.loads(message))
