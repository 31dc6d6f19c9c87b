"""Printer of a recorded plan: one scenario, whose one block has the calls and incidents."""

import json
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import product
from typing import NamedTuple

from planc.init.binding.credentials import LONG
from planc.init.binding.shapes import is_trivial
from planc.init.binding.steps import Fixed, MadeUp, Step
from planc.init.recorded_plan.call_printer import CallPrinter
from planc.init.recorded_plan.missing_services import FailedCalls, MissingServices
from planc.init.recorded_plan.race_incidents import race_statements
from planc.init.recorded_plan.reach import reach_of
from planc.init.recorded_plan.read_effects import changed_tables, only_keeps_books
from planc.init.recorded_plan.replayed_recording import Purpose, ReplayedRecording, ReplayedRequest
from planc.init.recording.exchanges import Recording
from planc.init.recording.survey.api_discovery import is_database
from planc.init.starting.stack_facts import has_containers, long_running
from planc.init.starting.stack_names import StackNames
from planc.syntax.printer import comment, literal
from planc.tools.format import NotFormatted, format_source
from planc.vocabulary.incident_definition import Part
from planc_formats.compose.stack import Stack, plan_name
from planc_runtime.clients.outcome import REPEATS
from planc_vocabulary.overlaps import BOOKKEEPING, JOB, SKIPPED, UNTESTED

_ALIKE = 3
"""How many writes of one kind get trials. The number of pairs grows with its square."""
_ALL_STALLS, _SHORTEST_STALL, _LONGEST_STALL = 18, 3, 6
"""Seconds. A stall finds the retries after a timeout that is shorter."""


class _Exemption(NamedTuple):
    subject: str
    reason: str
    table: str = ""
    """With a table, the line does not apply if the write is refused or cannot be repeated."""

    def line(self, call: str) -> str:
        place = f" in {literal(self.table)}" if self.table else ""
        return f"allow {self.subject} by {call}{place} {literal(self.reason)}"


class RecordedPlan:
    """`jobs` are meant to exit, and `exited` did. The engine lacks the capabilities `missing`."""

    def __init__(
        self,
        replayed: ReplayedRecording,
        stack: Stack,
        jobs: Sequence[str],
        exited: Sequence[str],
        missing: Mapping[str, str],
        *,
        is_guessed: bool = False,
    ) -> None:
        self._printed = replayed.actions or replayed
        self.replayed, self._stack, self._jobs, self._missing = replayed, stack, jobs, missing
        self._exited, self._is_guessed = exited, is_guessed
        self._names = StackNames(stack)
        self._printer = CallPrinter(self._printed, self._names)
        self.variables = self._printer.variables
        self._entry_points = list(
            dict.fromkeys(plan_name(e.step.entry_point.service) for e in replayed.requests)
        )
        judged = (*self._entry_points, *replayed.stores.sql_servers)
        self._others = [
            name for name in map(plan_name, long_running(stack, jobs)) if name not in judged
        ]
        self._reach = reach_of(self._entry_points, self._others, replayed.stores)
        self.blind_spot = self._find_blind_spot()
        """Why the trials cannot judge the whole stack, so that it needs a load. It may be empty."""
        self._exemptions = self._find_exemptions()
        self.mock_lines: Sequence[str] = ()
        """The mocks for `missing_services`, unless a library has them."""

    def missing_services(self, calls: FailedCalls, recording: Recording) -> MissingServices:
        """A database that looks for its updates does no work for a write."""
        databases = {plan_name(e.name) for e in self._stack.services.values() if is_database(e)}
        ignored = databases.union(self._reach.unreached).difference(self._entry_points)
        return MissingServices(
            calls,
            recording,
            self.replayed,
            self._names,
            ignored,
            has_containers=has_containers(self._stack),
        )

    def _find_blind_spot(self) -> str:
        stores = self.replayed.stores
        if not stores.has_tables:
            return "planc found no table to compare"
        if self._is_guessed:
            return "its requests are guessed"
        if stores.restore_obstacle:
            return stores.restore_obstacle
        for request in self.replayed.writes:
            if request.purpose is Purpose.WRITE and not request.effect and self._is_shown(request):
                return f"{request.step.label} leaves its data in no table before it answers"
        return ""

    def _is_shown(self, write: ReplayedRequest) -> bool:
        """Return whether a text first appears after a write, so that it is not just a search."""
        at = self.replayed.requests.index(write)
        pages = [request.page.text if request.page else "" for request in self.replayed.requests]
        known = {
            slot.origin for request in self.replayed.requests[:at] for slot in request.step.slots
        }
        origins = {slot.origin for slot in write.step.body_slots} - known
        texts = [str(origin.value) for origin in origins if isinstance(origin, MadeUp)]
        return any(
            text in page for text in texts if len(text) >= LONG // 2 for page in pages[at + 1 :]
        )

    def _find_exemptions(self) -> dict[str, _Exemption]:
        """Return what an `allow` line accepts for each call, and why."""
        found, tested, kinds = {}, set(), Counter[object]()
        for request, call in self._printer.calls.items():
            kind = request.user, request.step.form, request.effect
            kinds[kind] += 1
            if request.purpose is Purpose.READ:
                if request.refusal:
                    found[call] = _Exemption(UNTESTED, "this read did not replay")
                elif tables := sorted(changed_tables(self._printed, request)):
                    if only_keeps_books(self._printed, request):
                        table = tables[0] if len(tables) == 1 else ""
                        reason = "it only counts or logs its visits, so it is a read"
                        found[call] = _Exemption(BOOKKEEPING, reason, table)
                    else:
                        tested.add(call)
            elif request.purpose is Purpose.LOGIN:
                found[call] = _Exemption(SKIPPED, "it only opens or closes a session")
            elif request.purpose is Purpose.SESSION_WRITE:
                found[call] = _Exemption(
                    UNTESTED, "it changes only its session, which may not be compared"
                )
            elif _may_be_search(request) and not self.blind_spot:
                found[call] = _Exemption(UNTESTED, "it changes no table, as a search does")
            elif _only_forwards(request) and not self.blind_spot:
                found[call] = _Exemption(UNTESTED, "it changes no table, and is sent on elsewhere")
            elif kinds[kind] > _ALIKE and request.effect:
                found[call] = _Exemption(SKIPPED, f"{_ALIKE} writes like it come before it")
            elif request.effect and not self.replayed.stores.has_sql:
                reason = "without SQL, it is overlapped but cannot be held"
                found[call] = _Exemption(UNTESTED, reason, request.step.table)
            else:
                tested.add(call)
        return {call: exemption for call, exemption in found.items() if call not in tested}

    @property
    def can_stand_alone(self) -> bool:
        """Whether some write can meet the incidents of its database without a load."""
        has_effect = any(
            each.purpose is Purpose.WRITE and each.effect for each in self.replayed.writes
        )
        return (
            has_effect
            and self.replayed.stores.has_sql
            and not self.replayed.stores.restore_obstacle
        )

    def leave_to_load(self, checked: Sequence[Step]) -> list[str]:
        """Accept the writes that only a load can test. Return those that no plan tests."""
        stores, untested = self.replayed.stores, []
        for request, call in self._printer.calls.items():
            if request.purpose is not Purpose.WRITE or request.refusal:
                continue
            if call in self._exemptions and not self._exemptions[call].table:
                continue
            is_loaded = any(_is_same_request(request.step, step) for step in checked)
            if is_loaded and (stores.restore_obstacle or not request.effect):
                self._exemptions[call] = _Exemption(UNTESTED, "the load checks it")
            elif not request.effect:
                untested.append(call)
        return list(dict.fromkeys(untested))

    def _incidents(self) -> Iterator[str]:
        stores, group = self.replayed.stores, self._names.group
        if not stores.has_tables or stores.restore_obstacle or self._is_guessed:
            return
        writes = sum(request.purpose is Purpose.WRITE for request in self.replayed.writes)
        seconds = min(max(_ALL_STALLS // max(writes, 1), _SHORTEST_STALL), _LONGEST_STALL)
        servers = [each for each in stores.sql_servers if each not in self._entry_points]
        holders = (servers or self._entry_points) if has_containers(self._stack) else ()
        services = {
            Part.ENTRY_POINT: self._entry_points,
            Part.WORKER: self._reach.workers,
            Part.RELAY: self._reach.relays,
            Part.END: self._reach.ends,
            Part.SQL_SERVER: servers,
            Part.CONTAINER_WITH_DATA: holders,
        }
        for part, some in services.items():
            for service, statement in product(some, race_statements(part, self._missing.keys())):
                yield statement.format(nodes=group(service), seconds=seconds)

    def text(self, use: str) -> str:
        """`use` is the plan's `use` statement, without an alias."""
        lines = ['plan "The recorded requests do no harm"', "", self._names.aliased(use), ""]
        if self.variables:
            lines += [f"# A run takes {' and '.join(self.variables)} from the environment.", ""]
        lines += self._scenario()
        for job in dict.fromkeys([*self._jobs, *self._exited]):
            lines.append(comment(f"Delete this if {job} is not meant to exit."))
            lines += [f"extend {self._names.group(job)} {{", "job", "}", ""]
        lines += self.mock_lines
        lines += (line for client in self._printer.clients.values() for line in client.lines())
        with suppress(NotFormatted):  # The compiler says better what is wrong.
            return format_source("\n".join(lines))
        return "\n".join(lines)

    def _scenario(self) -> Iterator[str]:
        has_tables = self.replayed.stores.has_tables
        title = (
            "requests that overlap or meet an incident do no harm"
            if has_tables
            else "the recorded requests work in order"
        )
        yield f'scenario "{title}" {{'
        if self._is_guessed:
            yield 'allow idle-faults "the requests are guessed, and another plan has a load"'
        if not has_containers(self._stack):
            for service in map(self._names.group, self._others):
                yield f"expect ready({service})  # A scenario starts the services that it names."
        yield "explore together {" if has_tables else "explore together for 0s {"
        yield from self._printer.lines
        if incidents := list(self._incidents()):
            yield from ("", "# The writes meet these incidents, one at a time.", *incidents)
        yield ""
        yield from self._job_lines()
        yield from (exemption.line(call) for call, exemption in self._exemptions.items())
        yield from ("}", "}", "")

    def _job_lines(self) -> Iterator[str]:
        for request, call in self._printer.calls.items():
            exemption = self._exemptions.get(call)
            if not (exemption and exemption.subject == SKIPPED):
                for table, seconds in request.slow_jobs.items():
                    yield f"expect {JOB} by {call} in {literal(table)} within {seconds}s"

    def summary(self) -> Iterator[str]:
        """Yield what the plan tests, and what its user has to look at."""
        tested, others, refused = [], [], []
        for request, call in self._printer.calls.items():
            title = f"{request.step.label} ({call})"
            tables = sorted({touch.table for touch in request.effect})
            if request.refusal:
                refused.append(f"{title}: {request.refusal}")
            elif call in self._exemptions:
                others.append(f"{title}: {self._exemptions[call].reason}")
            elif request.purpose is Purpose.WRITE and not request.effect:
                others.append(f"{title}: it changed no table before its answer")
            elif request.purpose is Purpose.WRITE or changed_tables(self._printed, request):
                tested.append(f"{title} changes {', '.join(tables)}")
        guesses = [
            f"{slot.name} in {request.step.label} "
            f"from {self.replayed.bound.steps[given.step].label}"
            for request in self._printed.writes
            for slot, given in request.guessed_ids.items()
        ]
        unreached = self._reach.unreached if any(self._incidents()) else []
        sections = {
            "the plan tests these writes:": tested,
            "it also sends:": others,
            "no incident hits these services, because the writes did not reach them:": unreached,
            "these requests did not replay; correct their lines, or each run names them:": refused,
            "it takes these ids from a response with an equal number, so check them:": guesses,
            "it keeps these recorded values, so check them before a commit:": [*self._remaining()],
        }
        for heading, lines in sections.items():
            if lines:
                yield from (heading, *(f"  {line}" for line in dict.fromkeys(lines)))

    def _remaining(self) -> Iterator[str]:
        seen: set[str] = set()
        for step in (request.step for request in self._printed.requests):
            fields = dict.fromkeys(
                f"{slot.name} {json.dumps(slot.recorded, ensure_ascii=False)}"
                for slot in step.slots
                if slot.origin == Fixed(slot.recorded) and not is_trivial(str(slot.recorded))
                if slot.name not in step.routing
            )
            if new := [field for field in fields if field not in seen]:
                seen.update(new)
                yield f"in {step.label}: {', '.join(new)}"


def _may_be_search(request: ReplayedRequest) -> bool:
    """Any other write without an effect may have been refused, which its user must decide."""
    is_answered = request.step.method == "POST" and request.step.answer.status == 200
    return is_answered and not (request.effect or request.refusal)


def _only_forwards(request: ReplayedRequest) -> bool:
    """Return whether a write has no effect, and its client had to repeat it at another URL."""
    return request.step.answer.status in REPEATS and not (request.effect or request.refusal)


def _is_same_request(one: Step, other: Step) -> bool:
    """A load has a value in a path where a recorded plan may have a made-up constant."""

    def outline(step: Step) -> object:
        fields = [slot.name for slot in step.body_slots]
        selection = step.selectors, step.operation, step.action
        return step.entry_point, step.method, len(step.path), selection, fields

    return outline(one) == outline(other) and all(
        part == counterpart
        for part, counterpart in zip(one.path, other.path, strict=True)
        if type(part) is type(counterpart) is str
    )
