"""Printer of the flows that send one write and then await it in the API.

The final checks come too late for some bugs, because a restart empties a stale cache and revives a
worker that has lost its queue.
"""

from __future__ import annotations

import math
from collections.abc import Iterator

from planc.scaffold.learning.lessons import Listing, ReadBack, Write
from planc.scaffold.printing.check_printer import CheckPrinter
from planc.scaffold.printing.draft import Check, Moment, Probe
from planc.scaffold.printing.flow_values import Value
from planc.scaffold.printing.operation_names import noun_of
from planc.scaffold.printing.request_printer import json_field, text_of
from planc.scaffold.printing.session_printer import SessionPrinter

_JOBS = 5
"""The number of jobs that may be ahead of a probe's own."""


class ProbePrinter:
    def __init__(self, session: SessionPrinter, write: Write, checks: CheckPrinter) -> None:
        self._session, self._write, self._step, self._checks = session, write, write.step, checks
        self._client = session.client(write.step.door)
        self._subject = session.script.subject(write.step)
        jobs = math.ceil(_JOBS * session.lesson.job_seconds) * write.is_late
        self._within = f"within {max(checks.seconds, jobs)}s"

    def load(self) -> str:
        """Declare what the load sends for the write, and return its name."""
        return self._load_flow()[0]

    def probes(self) -> Iterator[Check | Probe]:
        """Each write has one, so that every crash has an acknowledged request of it to lose."""
        write, lesson, listing = self._write, self._session.lesson, self._write.listing
        if write.footprint.marks:
            yield from self._beside_footprint()
            return
        reads = list(self._awaited_reads())
        if listing and listing.is_probed and self._subject is not None:
            fill = [self._count(listing, self._subject, 1, "before")]
            wanted = int(not listing.is_removed)
            end = [self._count(listing, listing.number_of, wanted, "after")]
            yield self._first_listed(listing, self._call(*self._flow("and_list", fill, end)))
        if self._is_awaited_in_load:
            call = self._call(*self._load_flow())
        elif self._subject is not None:
            call = self._call(*self._flow("and_find", self._cache_fill(), reads))
        else:
            call = ""
            if listing and listing.is_probed:
                fill = [f"call {self._counter(listing)}(n)"]
                end = [*reads, self._count(listing, listing.number_of, 1, "copies")]
                call = self._call(*self._flow("and_list", fill, end))
                yield self._first_listed(listing, call)
            if not (listing and listing.shows_latest):
                call = self._call(*self._flow("and_find", [], reads))
        if reads:
            labels = " and ".join(each.step.label for each in write.reads)
            claim = f"reaches {labels} after each incident"
            yield Check(call, lesson, write, claim, Moment.RECOVERY)
        else:
            yield Probe(call, lesson, self._step.index)

    def _beside_footprint(self) -> Iterator[Check | Probe]:
        """Yield what the comparison with the tables leaves open: a stale list, or a dead worker."""
        write, lesson, listing = self._write, self._session.lesson, self._write.listing
        after = list(self._awaited_reads()) if any(each.is_late for each in write.reads) else []
        places = [each.step.label for each in write.reads] * bool(after)
        if listing and listing.is_probed and listing.shows_latest and self._subject is None:
            after.append(self._count(listing, listing.number_of, 1, "copies"))
            places.append(listing.step.label)
        call = self._call(*self._flow("and_find", [], after))
        if after:
            claim = f"reaches {' and '.join(places)} after each incident"
            yield Check(call, lesson, write, claim, Moment.RECOVERY)
        else:
            yield Probe(call, lesson, self._step.index)

    @property
    def _is_awaited_in_load(self) -> bool:
        """One flow for the load and the probe keeps the plan short, but a job delays the load."""
        is_read_back = self._subject is not None and not self._write.footprint.marks
        return is_read_back and not any(each.is_late for each in self._write.reads)

    def _load_flow(self) -> tuple[str, int]:
        name = f"{self._session.operation(self._step)}_flow"
        after = list(self._awaited_reads()) if self._is_awaited_in_load else []
        keeps = bool(after) and self._reads_result
        return self._session.flow(self._write, name, self._cache_fill(), after, keeps=keeps)

    def _flow(self, suffix: str, before: list[str], after: list[str]) -> tuple[str, int]:
        if not before and not after:
            return self._load_flow()
        name = f"{self._session.operation(self._step)}_{suffix}"
        keeps = self._reads_result and (self._subject is None or suffix != "and_list")
        return self._session.flow(self._write, name, before, after, keeps=keeps, pauses=False)

    @property
    def _reads_result(self) -> bool:
        gives = self._session.gives(self._step)
        return any(each in gives for read in self._write.reads for each in self._values(read))

    def _values(self, read: ReadBack) -> list[Value]:
        return self._session.parameters(read.step, is_check=True)

    def _call(self, name: str, count: int) -> str:
        return self._client.call(name, ", ".join(["unique_number()"] * count))

    def _first_listed(self, listing: Listing, call: str) -> Check:
        verb = "leaves" if listing.is_removed else "reaches"
        claim = f"{verb} {listing.step.label} on a fresh stack"
        return Check(call, self._session.lesson, self._write, claim, Moment.START)

    def _read(self, read: ReadBack, number_of: int) -> tuple[str, str]:
        """Return the call of a read, and its result if it shows the record."""
        session, name = self._session, self._checks.read_name(read)
        arguments = [session.in_flow(e, self._step) for e in (*self._values(read), number_of)]
        shown = "true" if self._checks.has_twin(read) else arguments[-1]
        return f"call {name}({', '.join(arguments)})", shown

    def _cache_fill(self) -> list[str]:
        """Return the step with which a flow reads a record before it changes it."""
        script, last = self._session.script, self._step
        labels = {script.steps[each].label for each in script.prerequisites(last)}
        for read in self._write.reads if self._subject is not None else ():
            if last.index not in read.step.needs and read.step.label not in labels:
                return [self._read(read, self._subject or 0)[0]]
        return []

    def _awaited_reads(self) -> Iterator[str]:
        for read, name in zip(self._write.reads, ("shown", "done"), strict=False):
            number_of = self._step.index if read.number_of is None else read.number_of
            if read.number_of is None and not self._step.has_number:
                number_of = self._subject or 0
            call, shown = self._read(read, number_of)
            condition = f"{name} {'!=' if read.is_removed else '=='} {shown}"
            yield f"let {name} = {call} until {condition} {self._within}"

    def _counter(self, listing: Listing) -> str:
        step = listing.step
        returns = f'if {text_of(step)} contains "{{n}}" then 1 else 0'
        if listing.column is not None:
            returns = f'count(captures(str({json_field(step, listing.column)} or none), "{{n}}"))'
        text = f"(n) {self._session.action(step)} returns {returns}"
        return self._client.declare(f"times_listed_{noun_of(step)}", text)

    def _count(self, listing: Listing, number_of: int, wanted: int, name: str) -> str:
        call = f"call {self._counter(listing)}({self._session.in_flow(number_of, self._step)})"
        return f"let {name} = {call} until {name} == {wanted} {self._within}"
