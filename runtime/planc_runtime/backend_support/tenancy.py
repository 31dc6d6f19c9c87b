"""The tenancy of a scenario that runs beside others, which must never see its data.

Before a run does anything that a neighbour could see, it asks for the whole host. It gets the host
if it has had no neighbours. Otherwise it is evicted before the deed, and is repeated alone. The
tenancies of a session are folders side by side, because the scheduler, the test processes and the
node supervisors all use them.
"""

import hashlib
import os
import shutil
from contextlib import AbstractContextManager, suppress
from enum import StrEnum
from pathlib import Path
from typing import ClassVar

from planc_host.system_calls import locks
from planc_runtime.errors import CannotRun
lazy from planc_runtime.session.lanes import leave_lane

_HAS_HOST, _EVICTED, _ACCOMPANIED = "has-host", "evicted", "accompanied"
_CAUSE, _VIOLATED, _INTERRUPTIBLE = "cause", "violated", "interruptible"
_TENANCIES, _LOGS, _CLOSED, _LOCK = "tenancies", "logs", "closed", "lock"
_TOLERANT, _UNSEEN, _FILE = "tolerant", "unseen", "file"


class Cause(StrEnum):
    """Why a run is evicted."""

    NEEDS_HOST = "needs host"
    """It was about to do something that any neighbour could see."""
    CONFLICT = "conflict"
    """The cause may not recur in a run without neighbours."""
    SIGNALS = "signals"
    """The guard itself would disturb it."""


class Tenancy:
    current: ClassVar[Tenancy | None] = None
    """The tenancy of the scenario in this process. None if no neighbour will ever run beside it."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self._session = folder.parents[1]

    @classmethod
    def take(cls, session: Path, name: str, *, is_tolerant: bool = False) -> Tenancy | None:
        """Return a new tenancy, or None while a run has the host or an evicted one waits for it."""
        tenancy = cls(session / _TENANCIES / name)
        tenancy.folder.parent.mkdir(exist_ok=True)
        with tenancy._locked():
            others = tenancy._others()
            if not others:
                (session / _CLOSED).unlink(missing_ok=True)
            elif (session / _CLOSED).exists():
                return None
            tenancy.folder.mkdir()
            if is_tolerant:
                (tenancy.folder / _TOLERANT).touch()
            if others:
                for each in (*others, tenancy.folder):
                    (each / _ACCOMPANIED).touch()
        return tenancy

    def forgo_host(self) -> None:
        """Treat the run as one with neighbours, because it does not come in its turn."""
        (self.folder / _ACCOMPANIED).touch()

    @staticmethod
    def remove_all(session: Path) -> None:
        shutil.rmtree(session / _TENANCIES, ignore_errors=True)

    def leave(self) -> None:
        with self._locked():
            shutil.rmtree(self.folder)

    @property
    def eviction(self) -> str | None:
        """The reason why the run is void, if it is."""
        return _text(self.folder / _EVICTED)

    @property
    def need(self) -> str | None:
        """The reason why the run has asked for the host, if it has."""
        return self.eviction or _text(self.folder / _HAS_HOST)

    @property
    def subject(self) -> str | None:
        """The file for which it has asked, whichever node used it, or else the reason."""
        return _text(self.folder / _FILE) or self.need

    @property
    def was_accompanied(self) -> bool:
        return (self.folder / _ACCOMPANIED).exists()

    @property
    def cause(self) -> Cause | None:
        return None if self.eviction is None else Cause(_text(self.folder / _CAUSE) or "")

    @property
    def has_early_violation(self) -> bool:
        """Whether a safety property was violated before any eviction."""
        return (self.folder / _VIOLATED).exists()

    @property
    def interruptible(self) -> str | None:
        """A clause that names a signal by which a guarded call may have failed."""
        return _text(self.folder / _INTERRUPTIBLE)

    @property
    def unseen(self) -> str | None:
        """The last suspicion that `tolerates` has let pass."""
        return _text(self.folder / _UNSEEN)

    def note_violation(self) -> None:
        with self._locked():
            if self.eviction is None:
                (self.folder / _VIOLATED).touch()

    def note_interruptible(self, clause: str) -> None:
        with self._locked():
            _write(self.folder / _INTERRUPTIBLE, clause)

    def tolerates(self, suspicion: str) -> bool:
        """Return whether something that the guard cannot watch may go on beside neighbours.

        With `-n 4` or in a hunt, only an observed access is worth the loss of all concurrency.
        """
        if not (self.folder / _TOLERANT).exists():
            return False
        with self._locked():
            _write(self.folder / _UNSEEN, suspicion)
        return True

    def ask_for_host(self, reason: str, cause: Cause = Cause.NEEDS_HOST, file: str = "") -> bool:
        """Keep all neighbours away from now on. Return False if the run is evicted instead."""
        with self._locked():
            if self.need is None and file:
                _write(self.folder / _FILE, file)
            # A run that had neighbours may be repeated, and would then find its own data.
            if self.need is None and self.was_accompanied:
                self._evict(reason, cause)
            elif self.need is None:
                self._close(_HAS_HOST, reason)
            return self.eviction is None

    def refuse_guard(self, reason: str) -> bool:
        """Evict the run and return False, unless it has the host and so cannot be repeated."""
        with self._locked():
            if self.need is None:
                self._evict(reason, Cause.SIGNALS)
            return self.eviction is None

    def claim(self, name: str, reason: str) -> bool:
        """Reserve a name of this host until the run ends. Return False if it is evicted instead."""
        with self._locked():
            if not self.is_claimed_by_neighbour(name):
                (self.folder / _file_of(name)).touch()
            elif self.need is None:
                self._evict(reason, Cause.CONFLICT)
            return self.eviction is None

    def has_claimed(self, name: str) -> bool:
        return (self.folder / _file_of(name)).exists()

    def is_claimed_by_neighbour(self, name: str) -> bool:
        return any((each / _file_of(name)).exists() for each in self._others())

    def note_log(self, path: str) -> None:
        """Record the time at which a file was last read, before this run first appends to it."""
        record = self.folder / _LOGS / _file_of(path)
        with self._locked():
            if not record.exists():
                record.parent.mkdir(exist_ok=True)
                last_read = os.stat(path).st_atime_ns if os.path.exists(path) else 0
                _write(record, f"{last_read} {path}")

    def logs(self) -> dict[str, int]:
        """Return what `note_log` has recorded, in nanoseconds by path."""
        with self._locked():
            records = [_text(each) or "" for each in (self.folder / _LOGS).glob("*")]
        return {path: int(time) for time, _, path in (each.partition(" ") for each in records)}

    def _evict(self, reason: str, cause: Cause) -> None:
        _write(self.folder / _CAUSE, cause)
        self._close(_EVICTED, reason)

    def _close(self, state: str, reason: str) -> None:
        (self._session / _CLOSED).touch()
        _write(self.folder / state, reason)

    def _others(self) -> list[Path]:
        return [each for each in self.folder.parent.iterdir() if each != self.folder]

    def _locked(self) -> AbstractContextManager[None]:
        return locks.holding(self._session / _LOCK)


def require_host(reason: str, *, is_certain: bool = False) -> None:
    """Call this before anything that neighbours could see. Raises CannotRun after an eviction."""
    leave_lane()
    tenancy = Tenancy.current
    if tenancy is None or (not is_certain and tenancy.tolerates(reason)):
        return
    if not tenancy.ask_for_host(reason):
        raise CannotRun(f"the scenario must run alone, because {reason}")


def _file_of(name: str) -> str:
    return hashlib.sha256(os.fsencode(name)).hexdigest()


def _write(file: Path, text: str) -> None:
    """Write a file that no reader finds empty."""
    draft = file.with_name("draft")
    draft.write_bytes(os.fsencode(text))
    draft.replace(file)


def _text(file: Path) -> str | None:
    # The tenancy of a simulation in a lane is below the null device.
    with suppress(FileNotFoundError, NotADirectoryError):
        return os.fsdecode(file.read_bytes())
    return None
