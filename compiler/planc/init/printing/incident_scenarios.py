"""Printer of the scenarios in which the incidents of `planc/incidents` happen to a stack."""

import math
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import groupby
from typing import NamedTuple

from planc.init.learning.stack_facts import StackFacts
from planc.init.printing.draft import Line, ListedWrite
from planc.init.recording.survey.api_discovery import is_database
from planc.init.starting.stack_facts import has_containers, long_running
from planc.init.starting.stack_names import StackNames
from planc.vocabulary import aimed_incidents as aimed
from planc.vocabulary import incident_library as library
from planc.vocabulary.aimed_incidents import AimedIncident
from planc.vocabulary.faults import FAULTS
from planc_formats.compose.stack import Stack, plan_name

MAX_TARGETS, MAX_DEPENDENCIES = 10, 4
"""The most services that are restarted, and the most that get a scenario as a dependency."""
_MIN_PATIENCE, _UNOBSERVED_PATIENCE, _MAX_PATIENCE = 30, 60, 300
_MIN_START, _UNOBSERVED_START, _MAX_START = 2, 6, 20
_TRIAL_LOAD = "4s"
_RECONNECT = "3s"
"""Until a caller has reconnected, it reads past its cache."""
_READY_PER_LINE, _MAX_LISTED = 8, 2
_DEFAULT_TIMEOUT, _SECONDS_PER_INCIDENT, _FINAL_SECONDS = 600, 10, 120
_AFTER_EACH_WRITE = (aimed.CRASH_AFTER_EACH, aimed.VANISH_AFTER_EACH)


@dataclass(frozen=True)
class Exercise:
    """The load and the checks of a plan, as plan text."""

    set_up: Sequence[str]
    """The conditions to await once on a fresh stack, in order."""
    workloads: Sequence[str]
    probes: Sequence[Line]
    """The conditions that hold when the system works. They are awaited concurrently."""
    waits: Sequence[Line]
    """The statements that await jobs. They end early."""
    checks: Sequence[Line]
    """The statements on all writes, which run concurrently after the waits."""
    gaps: Sequence[str]
    """The statements that make every scenario inconclusive."""
    job_seconds: float
    """How long a job takes, or 0 without jobs."""
    writers: frozenset[str]
    """The services that receive packets during a write."""
    reached: frozenset[str]
    """Those that receive packets during any request."""
    first: Sequence[Line] = ()
    """The conditions that are checked one by one after the set-up."""
    listed: Sequence[ListedWrite] = ()
    transactional: frozenset[str] = frozenset()
    """The SQL databases with a footprint. Other stores may lose a write in a crash by default."""
    explored: frozenset[str] = frozenset()
    """The databases whose answers the plan of the recording loses, at each change of data."""
    explored_files: frozenset[str] = frozenset()
    """The services with SQLite, which that plan crashes between their commits."""


class _Injection(NamedTuple):
    incident: AimedIncident
    services: Sequence[str]
    arguments: str


class IncidentScenarios:
    """Each dependency gets a scenario, and one more restarts, crashes and replaces services."""

    def __init__(
        self, stack: Stack, facts: StackFacts, names: StackNames, exercise: Exercise
    ) -> None:
        self._stack, self._facts, self._names, self._exercise = stack, facts, names, exercise
        self._services = _in_start_order(long_running(stack, facts.jobs), facts.links)
        servers = {server for _, server in facts.links}
        linked = servers | {client for client, _ in facts.links}
        ranked = sorted(self._services, key=lambda e: (e not in exercise.reached, e not in linked))
        self._targets = [each for each in self._services if each in ranked[:MAX_TARGETS]]
        self._own = [each for each in self._services if not self._is_store(each)]
        self._entry_points = {each.step.entry_point.service for each in facts.writes}
        # A worker may publish a port, such as that of its metrics.
        unasked = exercise.writers - servers if self._entry_points else frozenset()
        self._workers = {*facts.workers, *unasked} - self._entry_points
        callers = {e: [c for c in self._own if (c, e) in facts.links] for e in self._targets}
        self._dependencies = sorted(
            (each for each in self._targets if callers[each]),
            key=lambda e: (
                e not in exercise.writers,
                e not in exercise.reached,
                e not in facts.lasting,
            ),
        )
        self._callers = {each: callers[each] for each in self._dependencies[:MAX_DEPENDENCIES]}
        self._crashed = [e for e in self._targets if e in self._own or e in exercise.transactional]
        writing = (exercise.writers | self._entry_points) - self._workers
        self._writers = [e for e in self._targets if e in self._own and e in writing]
        used = {*self._used_by(each) for each in self._writers}
        self._reset_in_crash = [e for e in self._callers if e in used and e not in self._writers]
        if self._lacks(aimed.VANISH_AFTER_EACH):
            self._reset_in_crash = []
        # An outage and a new container both include a graceful restart.
        others = [each for each in self._targets if each not in self._callers]
        replaced = [e for e in self._targets if e in others or self._may_hold_data(e)]
        self._replaced = replaced if facts.is_observed and has_containers(stack) else []
        self._restarted = [] if self._replaced and not self._lacks(aimed.REPLACE) else others

        is_free = names.reserve(library.NAMES)
        alias = "" if is_free else names.unique("incidents")
        self.use = f'use "{library.PATH}"' + (f" as {alias}" if alias else "")
        self._prefix = alias and f"{alias}."
        self._patience, self._set_up = names.unique("patience"), names.unique("set_up")
        self._recovery, self._checks = map(names.unique, ("everything_works", "no_write_is_lost"))
        self._service, self._incident = names.unique("target"), names.unique("incident")
        self._callers_name = names.unique("callers")
        self._load = ", ".join(exercise.workloads)
        self._alike: dict[tuple[AimedIncident, ...], list[str]] = {}
        for each in self._callers:
            possible = tuple(e for e in self._of_dependency(each) if not self._lacks(e))
            self._alike.setdefault(possible, []).append(each)
        self._blocks = {
            some: names.unique("database_fails" if aimed.OUTAGE in some else "dependency_fails")
            if services[1:]
            else names.unique(f"{plan_name(services[0])}_fails")
            for some, services in self._alike.items()
        }
        self._restarts = names.unique("services_restart")

    # --- what happens to which service ------------------------------------------------------------

    def _is_store(self, service: str) -> bool:
        """A store that also gets the requests is the application."""
        is_entry = service in self._exercise.reached and not any(
            server == service for _, server in self._facts.links
        )
        return is_database(self._stack.services[service]) and not is_entry

    def _may_hold_data(self, service: str) -> bool:
        """A service may hold data if it needs no other, has a volume, or takes part in a write."""
        mounts = self._stack.services[service].settings.get("volumes", ())
        has_volume = any(each["type"] == "volume" and each.get("source") for each in mounts)
        is_leaf = all(service != client for client, _ in self._facts.links)
        return is_leaf or has_volume or service in self._exercise.writers

    def _lacks(self, fault: AimedIncident) -> str:
        """Return why the engine cannot inject a fault, or an empty string."""
        reasons = (self._facts.missing.get(FAULTS[each].capability) for each in fault.kinds)
        return next(filter(None, reasons), "")

    def _of_dependency(self, service: str) -> Iterator[AimedIncident]:
        """A restart reconnects a caller and empties a cache, so those with restarts come first."""
        exercise = self._exercise
        has_jobs = exercise.job_seconds or {*self._callers[service]} & self._workers
        yield aimed.CRASH_IN_OUTAGE
        if service in exercise.transactional and not has_jobs:
            # SQL drivers connect when a request needs it, so the answers show the whole effect.
            yield from (aimed.OUTAGE, aimed.STALL)
        else:
            yield from (aimed.LASTING_OUTAGE, aimed.LASTING_STALL)
        # The crash after each write also resets these connections.
        if service not in (*self._reset_in_crash, *self._writers):
            yield aimed.RESET_AFTER_EACH
        if has_jobs or service not in exercise.explored:
            yield from (aimed.DROP_REPLIES, aimed.DROP_LATER_REPLIES)
        yield aimed.DROP_REQUESTS

    def _start_seconds(self, callers: Iterable[str]) -> int:
        """Callers must get far enough to need their dependency while it is still away."""
        work = (self._facts.start_work.get(each) for each in callers)
        longest = max(math.ceil(1.5 * each) + 1 if each else _UNOBSERVED_START for each in work)
        return min(max(_MIN_START, longest), _MAX_START)

    def _of_services(self) -> Iterator[_Injection]:
        """A new container can lose everything, so it comes last."""
        writers, groups = self._writers, self._names.groups
        own = [each for each in self._crashed if each in self._own]
        workers = [e for e in own if e in self._workers]
        servers = [each for each in own if each not in workers]
        if self._reset_in_crash:
            arguments = f"[{groups(writers)}], [{groups(self._reset_in_crash)}], {self._patience}"
            yield _Injection(aimed.VANISH_AFTER_EACH, writers, arguments)
        elif writers:
            arguments = f"[{groups(writers)}], {self._patience}"
            yield _Injection(aimed.CRASH_AFTER_EACH, writers, arguments)
        # A worker with a single dependency takes no job without it.
        fed = [each for each in workers if len(self._used_by(each)) > 1]
        for service, callers in self._callers.items():
            if blocked := [each for each in fed if each in callers]:
                arguments = f"{groups([service])}, [{groups(blocked)}]"
                yield _Injection(aimed.BLOCKED_JOB, blocked, arguments)
        for incident, services in (
            (aimed.CRASH_MID_WRITE, [e for e in servers if not self._is_explored(e)]),
            (aimed.CRASH_MID_JOB, workers),
            (aimed.CRASH_AFTER_COMMIT, [each for each in self._crashed if each not in own]),
            (aimed.RESTART, self._restarted),
            (aimed.REPLACE, self._replaced),
        ):
            yield from (_Injection(incident, [each], groups([each])) for each in services)

    def _is_explored(self, service: str) -> bool:
        """Return whether the crashes between commits cover all that a service's writes do."""
        used, exercise = self._used_by(service), self._exercise
        if not used:
            return service in exercise.explored_files
        return service in exercise.writers and used <= exercise.explored

    def _used_by(self, service: str) -> set[str]:
        return {server for client, server in self._facts.links if client == service}

    def _patience_seconds(self) -> int:
        """Return twice the longest start that was seen or that a healthcheck announces."""
        checks = [self._stack.services[e].settings.get("healthcheck", {}) for e in self._services]
        starts = [each.get("start_period", 0) for each in checks]
        jobs = 5 * self._exercise.job_seconds
        # With a restart policy, a start that is bound to fail may come before the one that works.
        starts += (
            seconds * (1 if self._stack.services[e].settings.get("restart", "no") == "no" else 1.5)
            for e, seconds in self._facts.start_seconds.items()
            if e in self._stack.services
        )
        longest = max([jobs, *starts])
        least = _MIN_PATIENCE if self._facts.is_observed else _UNOBSERVED_PATIENCE
        return min(max(least, 10 * math.ceil(longest / 5)), _MAX_PATIENCE)

    # --- the plan ---------------------------------------------------------------------------------

    def lines(self) -> Iterator[Line]:
        exercise = self._exercise
        yield from self._scenarios()
        yield from self._patience_lines()
        if self._set_up_steps()[1:]:
            yield from (f"steps {self._set_up} {{", *self._set_up_steps(), "}", "")
        yield "# What works before an incident must work after it. `ready` runs the healthcheck."
        yield from (f"steps {self._recovery} {{", *self._probes())
        if self._own:
            services = self._names.groups(self._own)
            yield f"{self._prefix}{library.REPAIR}([{services}], {self._patience})"
        yield from ("}", "")
        if self._has_checks:
            yield "# Nothing that was acknowledged is lost, repeated or undone."
            yield from (
                f"steps {self._checks} {{",
                *_together(exercise.waits),
                *_together(exercise.checks),
            )
            if exercise.gaps:
                yield "# `planc init` did not see the following, so a run is inconclusive."
                yield "# Fix that and generate the plan again, or delete a line to accept its gap."
            yield from (*exercise.gaps, "}", "")

    def trial_lines(self) -> Iterator[Line]:
        """Yield a scenario without faults, in which no failure hides another."""
        exercise = self._exercise
        yield from self._patience_lines()
        yield from ('scenario "the plan passes without faults" {', "stress off")
        yield from (*self._set_up_steps(), *self._probes())
        yield from [f"run {self._load} for {_TRIAL_LOAD}"] if self._load else ()
        yield from (*_together(exercise.waits), *_together(exercise.checks), "}")

    @property
    def _has_checks(self) -> bool:
        return any((self._exercise.waits, self._exercise.checks, self._exercise.gaps))

    def _patience_lines(self) -> Iterator[str]:
        yield "# The time in which the stack must recover from an incident."
        yield from (f"let {self._patience} = {self._patience_seconds()}s", "")

    def _set_up_steps(self) -> list[Line]:
        waits = (f"wait until {call} within {self._patience}" for call in self._exercise.set_up)
        return [*waits, *map(self._eventually, self._exercise.first)]

    def _eventually(self, condition: Line) -> Line:
        text = f"eventually within {self._patience} {condition}"
        return text if isinstance(condition, str) else replace(condition, text=text)

    def _probes(self) -> list[Line]:
        # With one `ready` for a list, a failure would not show which service it concerns.
        ready = [f"ready({self._names.group(each)})" for each in self._services]
        starts = range(0, len(ready), _READY_PER_LINE)
        conditions = [" and ".join(ready[at : at + _READY_PER_LINE]) for at in starts]
        return _together([*map(self._eventually, (*conditions, *self._exercise.probes))])

    def _scenarios(self) -> Iterator[Line]:
        """The incidents follow the scenarios, in blocks that similar dependencies share."""
        groups, blocks = self._names.groups, list[str]()
        for incidents, services in self._alike.items():
            name, is_shared = self._blocks[incidents], bool(services[1:])
            for each in services:
                arguments = f"{groups([each])}, [{groups(self._callers[each])}]"
                injections = self._with_arguments(incidents, [each], arguments)
                title = f"no write is lost when {plan_name(each)} fails"
                call = f"{name}({arguments if is_shared else ''})"
                yield from self._scenario(title, injections, call)
            if is_shared:
                parameters = f"{self._service}, {self._callers_name}"
                injections = self._with_arguments(incidents, services, parameters)
                name += f"({parameters})"
            blocks += self._block(name, injections)
        injections = [each for each in self._of_services() if not self._lacks(each.incident)]
        title, call = "no write is lost when services restart", f"{self._restarts}()"
        yield from self._scenario(title, injections, call, [*self._missed_writes()])
        yield from (*blocks, *self._block(self._restarts, injections))

    def _block(self, head: str, injections: Sequence[_Injection]) -> list[str]:
        return [f"steps {head} {{", *self._steps(injections), "}", ""] if injections else []

    def _with_arguments(
        self, incidents: Sequence[AimedIncident], services: Sequence[str], arguments: str
    ) -> list[_Injection]:
        start = self._start_seconds(e for each in services for e in self._callers[each])
        more = {aimed.CRASH_IN_OUTAGE: f", {start}s"}
        return [_Injection(each, services, arguments + more.get(each, "")) for each in incidents]

    def _missed_writes(self) -> Iterator[str]:
        """Under load, the next write would repair a cached list before any check could see it."""
        target, within = self._service, f"within {self._patience}"
        for each in self._exercise.listed[:_MAX_LISTED]:
            if caches := [e for e in self._callers if e in each.services and self._is_store(e)]:
                yield "# A list must show a write that its cache has missed."
                yield f"for {target} in [{self._names.groups(caches)}] {{"
                yield from ("let n = unique_number()", each.count, f"stop {target}")
                yield from (f"let sent = {each.write}", f"start {target}")
                yield from (f"wait until ready({target}) {within}", f"wait {_RECONNECT}")
                check = f"eventually {within} {each.count} has value == 1"
                yield from (f'when sent.outcome == "ok" {{ {check} }}', f"{self._recovery}()", "}")

    def _steps(self, injections: Sequence[_Injection]) -> Iterator[str]:
        """Neighbours that differ only in the incident, or only in the service, share a loop."""
        recovery = f"{self._recovery}()"
        for _, group in groupby(injections, _loop_of):
            alike = list(group)
            names = [self._prefix + each.incident.name for each in alike]
            arguments = [each.arguments for each in alike]
            if not alike[1:]:
                yield from (f"{names[0]}({arguments[0]})", recovery)
            elif names[0] == names[1]:
                yield f"for {self._service} in [{', '.join(arguments)}] {{"
                yield from (f"{names[0]}({self._service})", recovery, "}")
            else:
                yield f"for {self._incident} in [{', '.join(names)}] {{"
                yield from (f"{self._incident}({arguments[0]})", recovery, "}")

    def _scenario(
        self, title: str, injections: Sequence[_Injection], call: str, idle: Sequence[str] = ()
    ) -> Iterator[Line]:
        """`call` is that of the block with the injections."""
        # The incidents aim the load, so a stress run would only repeat the scenario.
        yield from (f'scenario "{title}" {{', "stress off")
        patience, count = self._patience_seconds(), len(injections)
        if any(each.incident in _AFTER_EACH_WRITE for each in injections):
            count += len(self._facts.writes)
        timeout = _FINAL_SECONDS + 2 * patience + (_SECONDS_PER_INCIDENT + patience) * count
        if timeout > _DEFAULT_TIMEOUT:
            yield f"timeout {math.ceil(timeout / 60)}min"
        if any({"slow", "cut"}.intersection(each.incident.kinds) for each in injections):
            yield 'allow idle-faults "a service may get no request during a fault"'
        yield from [f"{self._set_up}()"] if self._set_up_steps()[1:] else self._set_up_steps()
        yield from (f"{self._recovery}()", *idle)
        if injections and self._load:
            yield f"run {self._load} {{ {call} }}"
        elif injections:
            # A hunt drops the block with its faults, and must still check the recovery.
            yield from (call, f"{self._recovery}()")
        yield from [f"{self._checks}()"] if self._has_checks else ()
        yield from ("}", "")

    # --- the output of `planc init` ---------------------------------------------------------------

    def summary(self) -> list[str]:
        """Return what happens to which service, and then what was left out."""
        targets: dict[AimedIncident, list[str]] = {}
        for incident, services, _ in self._of_services():
            targets.setdefault(incident, []).extend(services)
        for service in self._callers:
            for incident in self._of_dependency(service):
                targets.setdefault(incident, []).append(service)
        by_services: dict[str, list[str]] = {}
        left_out = []
        for fault, some in targets.items():
            if reason := self._lacks(fault):
                left_out.append(f"no {fault.name}, which this engine cannot inject: {reason}")
            else:
                by_services.setdefault(_listed(some), []).append(fault.name)
        if skipped := [e for e in self._callers if e not in targets.get(aimed.DROP_REPLIES, ())]:
            reason = "the plan of the recording loses each of its answers"
            left_out.append(f"no {aimed.DROP_REPLIES.name} of {_listed(skipped)}, because {reason}")
        if skipped := [each for each in self._targets if each not in self._crashed]:
            reason = "a store is crashed only if its SQL tables hold a checked write"
            left_out.append(f"no crash of {_listed(skipped)}, because {reason}")
        if skipped := [each for each in self._services if each not in self._targets]:
            left_out.append(f"no incident of {_listed(skipped)}, to keep the run short; {_ADD}")
        if skipped := self._dependencies[MAX_DEPENDENCIES:]:
            left_out.append(f"no outage of {_listed(skipped)}, to keep the run short; {_ADD}")
        done = [f"incidents of {some}: {', '.join(names)}" for some, names in by_services.items()]
        return done + left_out


_ADD = "the scenarios' lists are yours to extend"


def _loop_of(injection: _Injection) -> object:
    incident = injection.incident
    return incident if incident.parameters == "service" else injection.arguments


def _listed(services: Iterable[str]) -> str:
    return ", ".join(map(plan_name, dict.fromkeys(services)))


def _together(steps: Sequence[Line]) -> list[Line]:
    return ["together {", *steps, "}"] if steps[1:] else list(steps)


def _in_start_order(services: Sequence[str], links: Sequence[tuple[str, str]]) -> list[str]:
    """Put each service after those that it connects to, as far as cycles allow."""
    ordered: list[str] = []
    while rest := [each for each in services if each not in ordered]:
        free = (e for e in rest if not any((e, other) in links for other in rest if other != e))
        ordered.append(next(free, rest[0]))
    return ordered
