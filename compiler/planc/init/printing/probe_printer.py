"""Printer of the flows that send one write and then await it in the API.

The final checks come too late for some bugs, because a restart empties a stale cache and revives a
worker that has lost its queue.

At the start, the list that was just read must show each write. After each incident, the record's
own read must show the write and the end of its job, and so must the list if it always shows new
records.
"""

import math
from collections.abc import Iterator

from planc.init.learning.learned_load import Listing, ReadBack, Write
from planc.init.learning.read_back_lists import is_creation
from planc.init.printing.check_printer import CheckPrinter
from planc.init.printing.draft import Check, ListedWrite, Moment, Probe
from planc.init.printing.flow_values import Value
from planc.init.printing.operation_names import noun_of
from planc.init.printing.request_printer import N, optional_field, text_of
from planc.init.printing.session_printer import SessionPrinter
from planc.init.recording.exchanges import GRPC
from planc.syntax import nodes as n
from planc.syntax.printer.generated_nodes import binary, call, conditional, text

_JOBS = 5
"""The number of jobs that may be ahead of a probe's own."""


class ProbePrinter:
    def __init__(self, session: SessionPrinter, write: Write, checks: CheckPrinter) -> None:
        self._session, self._write, self._step, self._checks = session, write, write.step, checks
        self._client = session.client(write.step.entry_point)
        self._subject = session.bound.subject(write.step)
        self._is_change = not is_creation(session.bound, write.step)
        jobs = math.ceil(_JOBS * session.learned_load.job_seconds) if write.is_late else 0
        self._within = f"within {max(checks.seconds, jobs)}s"
        listing = write.listing
        shows_new = listing and listing.is_probed and listing.shows_latest and not self._is_change
        self._latest = listing if shows_new else None
        """The list that always shows the record which the write has just created."""

    def listed(self) -> Iterator[ListedWrite]:
        if listing := self._latest:
            name, count = self.load_flow()
            yield ListedWrite(
                self._client.call(name, *["unique_number()"] * (count - 1), "n"),
                self._client.call(self._counter(listing), "n"),
                self._reach(listing) - self._stores,
            )

    @property
    def _stores(self) -> set[str]:
        return {each.rows.reader.service for each in self._write.footprint.marks}

    def _reach(self, listing: Listing) -> frozenset[str]:
        return self._session.learned_load.reads.get(listing.step.index, frozenset())

    def _may_be_cached(self, listing: Listing) -> bool:
        """Return whether a list was served by anything but its service and the tables."""
        return self._reach(listing) != {self._step.entry_point.service, *self._stores}

    def probes(self, *, is_guessed: bool) -> Iterator[Check | Probe]:
        """Each write has one, so that every crash has an acknowledged request of it to lose.

        A recorded write does without the first list check if the list comes from its tables.
        """
        write, learned_load, listing = self._write, self._session.learned_load, self._write.listing
        listed = ""
        is_wanted = is_guessed or not write.footprint.marks
        is_wanted |= bool(listing and self._is_change and self._may_be_cached(listing))
        if listing and listing.is_probed and is_wanted:
            listed = self._call(*self._list_flow(listing))
            verb = "leaves" if listing.is_removed else "reaches"
            claim = f"{verb} {listing.step.label} on a fresh stack"
            yield Check(listed, learned_load, write, claim, Moment.START)
        if write.footprint.marks:
            yield self._beside_footprint()
            return
        reads = list(self._awaited_reads())
        if self._is_awaited_in_load:
            sent = self._call(*self.load_flow())
        elif listed and self._latest:
            sent = listed
        else:
            sent = self._call(*self._flow("and_find", self._cache_fill(), reads))
        yield self._after_incident(sent, [each.step.label for each in write.reads])

    def _after_incident(self, sent: str, places: list[str]) -> Check | Probe:
        """A call is a check if it awaits the write in some places, such as `GET /notes`."""
        if not places:
            return Probe(sent, self._session.learned_load, self._step.index)
        claim = f"reaches {' and '.join(places)} after each incident"
        return Check(sent, self._session.learned_load, self._write, claim, Moment.RECOVERY)

    def _list_flow(self, listing: Listing) -> tuple[str, int]:
        """Declare the flow that lets a cache keep the list, sends the write and awaits it there."""
        if self._is_change:
            fill = self._count(listing, self._subject or 0, 1, "before")
            end = [self._count(listing, listing.number_of, int(not listing.is_removed), "after")]
            return self._flow("and_list", [fill], end, keeps=False)
        end = [*self._awaited_reads(), self._count(listing, listing.number_of, 1, "copies")]
        return self._flow("and_list", [f"call {self._counter(listing)}(n)"], end)

    def _beside_footprint(self) -> Check | Probe:
        """Probe what the comparison with the tables leaves open: a stale list, or a dead worker."""
        awaits_job = any(each.is_late for each in self._write.reads)
        after = list(self._awaited_reads()) if awaits_job else []
        places = [each.step.label for each in self._write.reads] if awaits_job else []
        if listing := self._latest:
            after.append(self._count(listing, listing.number_of, 1, "copies"))
            places.append(listing.step.label)
        sent = self._call(*self._flow("and_find", [], after, keeps=awaits_job))
        return self._after_incident(sent, places)

    @property
    def _is_awaited_in_load(self) -> bool:
        """One flow for the load and the probe keeps the plan short, but a job delays the load."""
        is_read_back = self._is_change and not self._write.footprint.marks
        return is_read_back and not any(each.is_late for each in self._write.reads)

    def load_flow(self) -> tuple[str, int]:
        """Declare what the load sends. Return its name, and how many numbers it takes."""
        name = f"{self._session.operation(self._step)}_flow"
        after = list(self._awaited_reads()) if self._is_awaited_in_load else []
        keeps = bool(after) and self._reads_result
        return self._session.flow(self._write, name, self._cache_fill(), after, keeps=keeps)

    def _flow(
        self, suffix: str, before: list[str], after: list[str], *, keeps: bool = True
    ) -> tuple[str, int]:
        if not before and not after:
            return self.load_flow()
        name = f"{self._session.operation(self._step)}_{suffix}"
        keeps &= self._reads_result
        return self._session.flow(self._write, name, before, after, keeps=keeps, pauses=False)

    @property
    def _reads_result(self) -> bool:
        gives = self._session.gives(self._step)
        return any(each in gives for read in self._write.reads for each in self._values(read))

    def _values(self, read: ReadBack) -> list[Value]:
        return self._session.parameters(read.step, is_check=True)

    def _call(self, name: str, count: int) -> str:
        return self._client.call(name, *["unique_number()"] * count)

    def _read(self, read: ReadBack, number_of: int) -> tuple[str, str]:
        """Return the call of a read, and its result if it shows the record."""
        session, name = self._session, self._checks.read_name(read)
        arguments = [session.in_flow(e, self._step) for e in (*self._values(read), number_of)]
        shown = "true" if self._checks.twin(read) else arguments[-1]
        return f"call {name}({', '.join(arguments)})", shown

    def _cache_fill(self) -> list[str]:
        """Return the step with which a flow reads a record before it changes it."""
        bound, last = self._session.bound, self._step
        labels = {bound.steps[each].label for each in bound.prerequisites(last)}
        for read in self._write.reads:
            is_new = last.index not in read.step.needs and read.step.label not in labels
            if is_new and self._subject is not None:
                return [self._read(read, self._subject)[0]]
        return []

    def _awaited_reads(self) -> Iterator[str]:
        for read, name in zip(self._write.reads, ("shown", "done"), strict=False):
            number_of = self._step.index if read.number_of is None else read.number_of
            if read.number_of is None and not self._step.has_number:
                number_of = self._subject or 0
            sent, shown = self._read(read, number_of)
            condition = f"{name} {'!=' if read.is_removed else '=='} {shown}"
            if read.is_removed and read.step.method == GRPC:
                condition = f'code == "NOT_FOUND" or {condition}'
            yield f"let {name} = {sent} until {condition} {self._within}"

    def _counter(self, listing: Listing) -> str:
        step, action = listing.step, self._session.action(listing.step)
        times: n.Expr = conditional(binary(text(N), "in", text_of(step)), 1, 0)
        if listing.column is not None:
            column = call("str", optional_field(step, listing.column))
            times = call("count", call("captures", column, text(N)))
        name, write = f"times_listed_{noun_of(step)}", self._session.operation(self._step)
        return self._client.request(name, ["n"], action, [f"after_{write}"], returns=times)

    def _count(self, listing: Listing, number_of: int, wanted: int, name: str) -> str:
        sent = f"call {self._counter(listing)}({self._session.in_flow(number_of, self._step)})"
        return f"let {name} = {sent} until {name} == {wanted} {self._within}"
