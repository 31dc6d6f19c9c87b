"""The trials of one subject that have yet to run, and the runs that they are compared with."""

from abc import ABC, abstractmethod
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field

from planc_runtime.races.act.injection import Incidents
from planc_runtime.races.evidence.serial_reads import learn_failing_reads
from planc_runtime.races.record.attempts import Attempt
from planc_runtime.races.record.calls import Start, StudiedCall
from planc_runtime.races.record.entries import Omissions
from planc_runtime.races.record.needs import Perform
from planc_runtime.races.record.runs import Order
from planc_runtime.races.record.trials import Ending, SubjectKind, Trial
from planc_runtime.races.stack.services import Services
from planc_runtime.races.study.cache_entries import CacheEntries
from planc_runtime.races.study.repeatability import turns_to_fresh_records
from planc_runtime.races.study.serial_runs import Runner


@dataclass(frozen=True, slots=True)
class SearchContext:
    runner: Runner
    incidents: Incidents
    omissions: Omissions = field(default_factory=Omissions)
    with_references: set[Series] = field(default_factory=set)
    """The series whose references are up to date."""

    @property
    def services(self) -> Services:
        return self.incidents.services


class Series(ABC):
    """A `Performer`."""

    def __init__(
        self, context: SearchContext, kind: SubjectKind, entries: Iterable[StudiedCall]
    ) -> None:
        self._context, self._runner, self._services = context, context.runner, context.services
        self._observer, self._known = context.runner.observer, context.runner.known
        self.subject = self._observer.journal.new_subject(kind, entries)
        self.entries = self.subject.entries
        self.cache = CacheEntries(self._runner, self._services)
        self.pending: list[Trial] = []
        """Before the first `run_references`, they are an estimate."""

    @abstractmethod
    async def run_references(self) -> bool: ...

    @abstractmethod
    async def perform(self, need: Perform) -> Attempt: ...

    def note_ending(self, ending: Ending) -> None:  # noqa: B027 (most series have nothing to do)
        """Learn how the latest trial has ended."""

    async def switch_to_fresh_records(self) -> bool:
        for entry in dict.fromkeys(self.entries):
            if await turns_to_fresh_records(self._runner, entry):
                ready = self._context.with_references
                ready -= {each for each in ready if entry in each.entries}
                return True
        return False

    async def _exempt_reads(self, start: Start, orders: Sequence[Order]) -> None:
        """Find the reads that fail in series before any trial, if its damage cannot be undone."""
        if not self._runner.session.may_restore and self._runner.session.reads:
            await learn_failing_reads(self._runner, self.subject, start, orders)
