"""Printer of the checks on one write: its footprint, and what the API shows of it."""

from collections.abc import Iterator
from functools import reduce

from planc.init.binding.nouns import snake_case
from planc.init.binding.steps import Given
from planc.init.binding.template_nodes import numbered_text
from planc.init.learning.learned_load import Listing, ReadBack, Write
from planc.init.learning.read_back_lists import is_creation
from planc.init.learning.stores.footprints import Mark, Query, Reader
from planc.init.printing.draft import Check, Client, Draft, Moment
from planc.init.printing.operation_names import noun_of, operation_name
from planc.init.printing.request_printer import CODE, N, optional_field, text_of
from planc.init.printing.session_printer import SessionPrinter
from planc.init.recording.exchanges import GRPC
from planc.init.recording.survey.request_templates import NUMBER
from planc.init.starting.stack_names import StackNames
from planc.syntax import nodes as n
from planc.syntax.printer import literal, printed
from planc.syntax.printer.generated_nodes import binary, call, conditional, text
from planc.syntax.printer.generated_nodes import name as name_node

_BOUND, _BACKGROUND_BOUND = 5, 10
REDELIVERY = "90s"
"""A time that outlasts the usual lease on the job of a worker that has crashed."""


class Readers:
    """The clients of the databases."""

    def __init__(self, names: StackNames, draft: Draft) -> None:
        self._names, self._draft = names, draft
        self.clients: dict[Reader, Client] = {}
        """Those that the plan declares, and does not get from a library."""

    def call(self, query: Query, write: str, argument: str = "") -> str:
        """Declare a query for a write's checks, and return its call. `argument` is its `n`."""
        reader, group = query.reader, self._names.group(query.reader.service)
        if reader.use:
            self._draft.uses.append(reader.use)
            arguments = query.arguments.replace("{n}", f"{{{argument}}}")
            return Client(reader.name, reader.protocol, group).call(query.name, arguments)
        if reader not in self.clients:
            name = self._names.unique(reader.name)
            self.clients[reader] = Client(name, reader.protocol, group, [*reader.settings])
            self._draft.clients.append(self.clients[reader])
        client = self.clients[reader]
        text = f"({'n' if argument else ''}) {query.action}"
        known = next((name for name, each in client.texts.items() if each == text), "")
        name = known or client.declare(query.name, text, [*query.qualifiers, f"after_{write}"])
        return client.call(name, argument)


class CheckPrinter:
    def __init__(
        self, session: SessionPrinter, write: Write, readers: Readers, *, has_worker: bool
    ) -> None:
        self._session, self._write, self._step, self._readers = session, write, write.step, readers
        self._client = session.client(write.step.entry_point)
        self._name = session.operation(write.step)
        self._operation = f"{self._client.name}.{self._name}"
        is_deferred = has_worker or write.is_late or write.step.answer.status == 202
        self.seconds = _BACKGROUND_BOUND if is_deferred else _BOUND

    def checks(self) -> Iterator[Check]:
        marks = self._write.footprint.marks
        for mark in marks:
            by = self._row(mark.row, self._number_of(mark))
            rows = self._readers.call(mark.rows, self._name)
            if mark.is_late and not mark.is_removed:
                claim = f"leads to {mark.description}"
                yield self._check(self._appears(by, "at least", rows), claim, is_wait=True)
            yield self._rows(by, rows, mark.description, is_removed=mark.is_removed)
        for read in self._write.reads:
            if twin := self.twin(read):
                yield self._agreement(read, twin)
            elif not marks or (read.is_late and read.states) or self._possible_twins(read):
                yield self._lookup(read)
        adds = is_creation(self._session.bound, self._step)
        if (listing := self._write.listing) and not marks:
            if listing.is_whole and (adds or not self._write.reads):
                yield from self._listing(listing)
            elif adds and listing.column is not None:
                yield self._no_duplicate(listing)

    def _check(self, condition: str, claim: str, *, is_wait: bool = False) -> Check:
        moment, within = (Moment.WAIT, REDELIVERY) if is_wait else (Moment.END, f"{self.seconds}s")
        line = f"expect {condition} within {within}"
        return Check(line, self._session.learned_load, self._write, claim, moment)

    def _appears(self, by: str, times: str | None, rows: str) -> str:
        """Say that each write is in some rows once, such as "at most" once, or for None never."""
        head = f"acknowledged {self._operation} by {by} appears"
        return f"every {head} {times} once in {rows}" if times else f"no {head} in {rows}"

    def _number_of(self, mark: Mark) -> int:
        subject = self._session.bound.subject(self._step)
        return subject if mark.is_of_subject and subject is not None else self._step.index

    def _row(self, row: str, number_of: int) -> str:
        name = self._session.name(self._step, number_of)
        return name if row == NUMBER else printed(numbered_text(row, name))

    def _rows(self, by: str, rows: str, place: str, *, is_removed: bool) -> Check:
        if is_removed:
            return self._check(self._appears(by, None, rows), f"removes {place}")
        return self._check(self._appears(by, "exactly", rows), f"leaves {place}, once")

    def twin(self, read: ReadBack) -> Mark | None:
        """Return the place of the footprint that holds what a read shows, if that is certain.

        A request that fails halfway may leave a row in only one of the tables with its text.
        """
        marks = self._possible_twins(read)
        rivals = [each for each in marks if each.values and each.is_late == marks[0].is_late]
        if len({each.table for each in rivals}) < 2:
            return next(iter(marks), None)
        for mark in rivals:
            others = (each.values & read.values for each in rivals if each.table != mark.table)
            if all(each < mark.values & read.values for each in others):
                return mark
        return None

    def _possible_twins(self, read: ReadBack) -> list[Mark]:
        marks = (
            each
            for each in self._write.footprint.marks
            if (self._number_of(each), each.is_removed) == (read.number_of, read.is_removed)
            and (each.is_late or not (read.is_late and read.states))
        )
        return sorted(marks, key=lambda each: (each.is_late, each.row == NUMBER))

    def read_name(self, read: ReadBack) -> str:
        """Declare a read of one record. It returns a flag if it has a twin, or else the number."""
        session, step = self._session, read.step
        signs = [] if read.number_of is None else [binary(text(N), "in", text_of(step))]
        for each in read.states:
            op = "!=" if each.value is None else "=="
            signs.append(binary(optional_field(step, each.place), op, each.value))
        if step.method != GRPC:
            # Only a deletion may have shown how the read reports an absent record.
            reads = [
                e for write in session.learned_load.writes for e in write.reads if e.is_removed
            ]
            like = next((each for each in reads if each.step.label == step.label), read)
            signs.insert(0, binary(CODE, "!=", like.absent_status))
        names = [session.name(step, each) for each in session.parameters(step, is_check=True)]
        shown = reduce(lambda left, right: binary(left, "and", right), signs)
        verb, result = (
            ("shows", shown) if self.twin(read) else ("find", conditional(shown, N, None))
        )
        noun = operation_name(session.bound, step).removeprefix("get_")
        name = f"{verb}_{noun}_done" if read.is_late and read.states else f"{verb}_{noun}"
        action, after = session.action(step), [f"after_{self._name}"]
        if not read.is_late:
            for each in read.states[:1]:
                state = each.value if isinstance(each.value, str) else each.place[-1]
                name = snake_case(f"{name} {'not ' * (each.value == 0)}{state}")
        return self._client.request(name, [*names, "n"], action, after, returns=result)

    def _read(self, read: ReadBack) -> tuple[str, str]:
        """Return the call of a read for each write, and the name of the number that it seeks."""
        session, step = self._session, self._step
        arguments = [
            printed(session.in_result(each, "result"))
            if isinstance(each, Given) and each.step == step.index
            else session.name(step, each)
            for each in session.parameters(read.step, is_check=True)
        ]
        number = session.name(step, step.index if read.number_of is None else read.number_of)
        return self._client.call(self.read_name(read), *arguments, number), number

    def _agreement(self, read: ReadBack, mark: Mark) -> Check:
        shown, number = self._read(read)
        stored = self._readers.call(mark.has_row, self._name, number)
        condition = f"{shown} agrees with {stored} for each {self._operation}"
        if read.is_removed:
            return self._check(condition, f"removes it from {read.step.label} too")
        return self._check(condition, f"is shown by {read.step.label} as it is stored")

    def _lookup(self, read: ReadBack) -> Check:
        shown, by = self._read(read)
        if read.is_removed:
            return self._rows(by, shown, f"it from {read.step.label}", is_removed=True)
        claim = f"is shown by {read.step.label}"
        for e in read.states:
            claim += f", with `{e.place[-1]}` {'set' if e.value is None else literal(e.value)}"
        return self._check(self._appears(by, "at least", shown), claim, is_wait=read.is_late)

    def _list(self, listing: Listing, rows: n.Expr) -> str:
        """Declare the read of a list, such as `list_notes`, and return its call."""
        action = self._session.action(listing.step, listing.query)
        name, after = f"list_{noun_of(listing.step)}s", [f"after_{self._name}"]
        return self._client.call(self._client.request(name, [], action, after, returns=rows))

    def _listing(self, listing: Listing) -> Iterator[Check]:
        step, place = listing.step, f"a row in {listing.step.label}"
        if listing.column is not None:
            by = self._row(listing.row, listing.number_of)
            rows = self._list(listing, optional_field(step, listing.column))
            yield self._rows(by, rows, place, is_removed=listing.is_removed)
        elif not self._write.reads:
            numbers = call("distinct", call("captures", text_of(step), "[0-9]{7}"))
            by, rows = self._row(NUMBER, listing.number_of), self._list(listing, numbers)
            times, verb = (None, "removes") if listing.is_removed else ("at least", "leaves")
            yield self._check(self._appears(by, times, rows), f"{verb} {place}")

    def _no_duplicate(self, listing: Listing) -> Check:
        """Return the check of a list that does not show all its rows at once."""
        step, pages, client = listing.step, listing.pages, self._client
        column = optional_field(step, listing.column or ())
        if pages is None:
            rows = self._list(listing, column)
        else:
            query = "&".join(filter(None, [listing.query, f"{pages.name}="]))
            action = self._session.action(step, query, name_node("at"))
            is_past_end = binary(binary(CODE, "==", 404), "or", binary(column, "==", None))
            result = conditional(is_past_end, [], column)
            page = client.request(f"page_of_{noun_of(step)}s", ["at"], action, returns=result)
            lines = [f"let page_{each} = call {page}({each})" for each in pages.values]
            total = " + ".join(f"page_{each}" for each in pages.values)
            rows = client.call(client.flow(f"list_{noun_of(step)}s", [], lines, total))
        condition = self._appears(self._row(listing.row, listing.number_of), "at most", rows)
        return self._check(condition, f"leaves no second row in {step.label}")
