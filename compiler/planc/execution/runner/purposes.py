"""The table of what a job's purpose changes. All else is the same under every command."""

from enum import Enum, auto
from typing import NamedTuple


class Settings(Enum):
    """Which of the project's pytest settings apply, with its plug-ins and each conftest.py."""

    ALL = auto()
    WITHOUT_SELECTION = auto()
    """Options such as `-m` and `-n` in `addopts` have no effect."""
    NONE = auto()
    """planc wrote the scenario for itself, and a conftest.py might start a cluster for it."""


class KnownBugs(Enum):
    """What `xfail` does."""

    EXPECTED = auto()
    JUDGED = auto()
    """The replay of a finding needs its real verdict."""
    SKIPPED = auto()
    """A scenario that fails anyway cannot detect a mutant."""


class Starved(Enum):
    """Which runs are repeated alone if they lacked CPU time beside others."""

    ALL = auto()
    """The session's scheduler does that, unless the user has chosen a number of processes."""
    FAILURES = auto()
    """A search has better uses for its time than to repeat a pass."""
    NONE = auto()


class Purpose(NamedTuple):
    settings: Settings
    known_bugs: KnownBugs
    starved: Starved
    is_batch: bool = False
    """Many such jobs may run at once, so the guard of shared files keeps them apart. Nobody
    attends them, so one that does not end after an interrupt is killed."""
    renders_reports: bool = False
    stays_up: bool = False


TEST = Purpose(Settings.ALL, KnownBugs.EXPECTED, Starved.ALL)
TRIAL = Purpose(Settings.WITHOUT_SELECTION, KnownBugs.JUDGED, Starved.FAILURES, is_batch=True)
OVERLAPS = Purpose(Settings.WITHOUT_SELECTION, KnownBugs.EXPECTED, Starved.NONE, is_batch=True)
MUTANT = Purpose(Settings.ALL, KnownBugs.SKIPPED, Starved.NONE, is_batch=True, renders_reports=True)
LEARN = Purpose(Settings.NONE, KnownBugs.EXPECTED, Starved.NONE)
HOLD = Purpose(Settings.NONE, KnownBugs.EXPECTED, Starved.NONE, stays_up=True)
