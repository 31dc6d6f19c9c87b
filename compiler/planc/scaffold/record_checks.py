"""Printer of the operations and checks that follow the records of one write through their life."""

from __future__ import annotations

from collections.abc import Sequence

from planc.scaffold.client_operations import ClientOperations
from planc.scaffold.plan_syntax import action, literal, selector
from planc.scaffold.request_templates import NUMBER
from planc.scaffold.stack_facts import Change, Listing, Operation, State

FRESH = "unique_number()"
_REDELIVERY = "90s"
"""A time that outlasts the usual lease on the job of a worker that has crashed."""
_SHORTEST_JOB = 0.1
"""The seconds of a job that would be over before a crash takes effect."""


class RecordChecks:
    """`create` is the name of the write. `bound` is the time in which a read must show a change."""

    def __init__(self, write: Operation, create: str, client: ClientOperations, bound: str) -> None:
        self._write, self._create, self._client = write, create, client
        self._within = f"within {bound}"
        self.repeated: list[str] = []
        """The calls that must succeed after each fault."""
        self.initial: list[str] = []
        """Those that can succeed only while the first page of the list has room."""
        self.final: list[str] = []
        """The expectations on all acknowledged requests."""
        self._find = self._count = ""
        self._changes: list[tuple[Change, str]] = []
        if write.read_back:
            signs = [self._contains(write.marker)] if write.marker else []
            signs += [_holds(write.completion)] if write.completion else []
            self._find = self._lookup(f"find_{create}", " and ".join(signs))
            if write.is_keyed or not write.listing:
                self._expect(create, "at least once", self._find, self._arguments("result", "n"))
        if write.listing:
            self._list(write.listing)
        self._flows(f"{create}_and_find", ["n"], [], [], [], is_listed=True)
        for change in write.checked_changes:
            self._change(change)

    def create_for_change(self) -> str:
        """Declare the write under a second name, whose records need not stay as they were."""
        return self._client.declare(f"{self._create}_to_change", self._client.texts[self._create])

    @property
    def has_long_job(self) -> bool:
        done = self._write.completion
        return done is not None and done.was_pending and done.seconds >= _SHORTEST_JOB

    def interrupted_job(self, faults: Sequence[str]) -> list[str]:
        """Return the steps that inject faults into a job, and wait until it is done anyway."""
        assert self._write.completion
        find = self._client.call(self._find, self._arguments("id", "n"))
        return [
            f"let n = {FRESH}",
            f"let id = {self._client.call(self._create, 'n')}",
            f"wait {10 * round(25 * self._write.completion.seconds)}ms",
            *faults,
            f"wait until {find} has value == n within {_REDELIVERY}",
        ]

    def _arguments(self, key: str, number: str) -> str:
        return f"{key}, {number}" if self._write.is_keyed else number

    def _contains(self, marker: str) -> str:
        body = "text(message)" if self._write.request.method == "GRPC" else "text"
        return f"{body} contains {literal(marker)}"

    def _lookup(self, name: str, condition: str) -> str:
        assert self._write.read_back
        read = f"({self._arguments('id', 'n')}) {action(self._write.read_back)}"
        return self._client.declare(name, f"{read} returns if {condition} then n else none")

    def _expect(self, name: str, times: str, query: str, arguments: str, by: str = "n") -> None:
        self.final.append(
            f"expect every acknowledged {self._client.name}.{name} by {by} appears {times} "
            f"in {self._client.call(query, arguments)} {self._within}"
        )

    def _list(self, listing: Listing) -> None:
        declare = self._client.declare
        column = f"json{selector((*listing.rows, *listing.field))}"
        if listing.is_checked:
            twice = f'str({column} or none) matches "{{n}}.*{{n}}"'
            times = f"if {twice} then 2 else if {self._contains(NUMBER)} then 1 else 0"
            text = f"(n) {action(listing.read)} returns {times}"
            self._count = declare(f"times_in_{listing.read.name}", text)
        read, name = action(listing.widest or listing.read), f"rows_of_{listing.read.name}"
        if listing.pages:
            rows = f"if code == 404 or ({column} or none) == none then [] else {column}"
            page = declare(f"page_of_{listing.read.name}", f"(id) {read} returns {rows}")
            steps = [f"let p{each} = call {page}({each})" for each in listing.pages]
            total = " + ".join(f"p{each}" for each in listing.pages)
            name = self._client.flow(name, [], steps, f" returns {total}")
        else:
            name = declare(name, f"() {read} returns {column} or none")
        by = "n" if listing.template == NUMBER else literal(listing.template)
        self._expect(
            self._create, "exactly once" if listing.is_whole else "at most once", name, "", by
        )

    def _change(self, change: Change) -> None:
        request, is_removal = change.request, change.request.is_removal
        text = f"(id, other n) {action(request)}"
        if change.moves_key:
            text += f" returns json{selector(self._write.key_place or ())}"
        if is_removal or change.moves_key:
            # A proxy that repeats the request gets an error, although the first one took effect.
            text += " unknown when code >= 400"
        name = self._client.declare(request.name, text)
        number, read = "n" if is_removal else "m", []
        rows = 0 if is_removal else 1
        if self._find and change.is_read_back:
            lookup = self._lookup(f"effect_of_{name}", self._effect(change))
            key = "result" if change.moves_key else "id"
            self._expect(name, "at least once", lookup, self._arguments(key, "n"))
            call = f"call {lookup}({self._arguments(key, number)})"
            read = [f"let shown = {call} until shown == {number} {self._within}"]
            self._changes.append((change, name))
        self._flows(
            f"{name}_and_check",
            _numbers(change),
            [f"{'let result = ' * change.moves_key}call {name}(id, {number})"],
            read,
            [f"let left = call {self._count}({number}) until left == {rows} {self._within}"],
            is_listed=change.is_listed,
        )

    def _effect(self, change: Change) -> str:
        if not change.request.is_removal:
            return _holds(change.state) if change.state else self._contains(NUMBER)
        signs = [f"code == {change.absent_status}"] if self._write.is_keyed else []
        # A database may give the id of a deleted record to a new one.
        signs += [f"not ({self._contains(self._write.marker or NUMBER)})"]
        return " or ".join([*signs, *([_holds(change.state)] if change.state else [])])

    def _flows(
        self,
        name: str,
        numbers: Sequence[str],
        change: Sequence[str],
        read: Sequence[str],
        listed: Sequence[str],
        *,
        is_listed: bool,
    ) -> None:
        """Declare the flows that create a record, let caches keep it, change it and read it."""
        write = self._write
        create = self.create_for_change() if change else self._create
        created = [f"{'let id = ' * bool(change or write.is_keyed)}call {create}(n)"]
        if self._find:
            call = f"call {self._find}({self._arguments('id', 'n')})"
            created.append(f"let found = {call} until found == n {self._within}")
        once = [f"let copies = call {self._count}(n) until copies > 0 {self._within}"]
        whole = [*created, *once, "expect copies == 1", *change, *read, *listed]
        whole = whole if change else [f"call {self._count}(n)", *whole]

        def declared(name: str, steps: Sequence[str]) -> str:
            flow = self._client.flow(name, numbers, steps)
            return self._client.call(flow, ", ".join(FRESH for _ in numbers))

        is_listed &= bool(self._count)
        if is_listed and write.listing and write.listing.shows_latest:
            self.repeated.append(declared(name, whole))
        else:
            self.repeated.append(declared(name, [*created, *change, *read]))
            self.initial += [declared(f"{name}_in_list", whole)] if is_listed else []

    def late_changes(self, pause: str) -> list[str]:
        """Declare flows that read a record before a fault, and change it during the fault."""
        if not self._changes:
            return []
        first = [f"let id = call {self.create_for_change()}(n)"]
        first += [f"call {self._find}({self._arguments('id', 'n')})", f"wait {pause}"]
        return [
            self._client.flow(
                f"{name}_later", _numbers(each), [*first, f"call {name}(id, {_numbers(each)[-1]})"]
            )
            for each, name in self._changes
        ]


def _numbers(change: Change) -> list[str]:
    return ["n"] if change.request.is_removal else ["n", "m"]


def _holds(state: State) -> str:
    wanted = "!= none" if state.value is None else f"== {literal(state.value)}"
    return f"(json{selector(state.place)} or none) {wanted}"
