"""Printer of a plan that breaks each service and each connection of a stack, under load."""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from planc.format import format_source
from planc.scaffold.api_declarations import ApiDeclarations
from planc.scaffold.plan_syntax import literal, printable
from planc.scaffold.stack_facts import StackFacts, long_running
from planc.scaffold.verdict_gaps import verdict_gaps
from planc.vocabulary import incidents
from planc.vocabulary.faults import FAULTS
from planc.vocabulary.incidents import Blow, duration_text
from planc_vocabulary.compose.stack import Stack, plan_name

MAX_TARGETS, MAX_OUTAGES = 10, 4
"""The most services that a loop breaks, and the most dependencies whose outage is spelt out."""
_MIN_PATIENCE, _UNOBSERVED_PATIENCE, _MAX_PATIENCE = 30, 60, 300
_MIN_OUTAGE, _MAX_OUTAGE = 2, 20
_LEAD, _TAIL = 400, 100
"""The milliseconds of load before a fault, and after it."""
_CUT_AT, _CUT_LENGTH = 600, 1400
_DEFAULT_TIMEOUT = 600
_SECONDS_PER_FAULT = 20
_KEYWORDS = {"all", "any", "each", "false", "if", "none", "not", "others", "true", "zone"}
"""A service with such a name can be a target only after an alias."""
_PARAMETERS = {"id", "m", "n", "result", "found", "shown", "copies", "left"}
"""A service with such a name would hide a variable of the generated lookups."""


class StackNames:
    """The names in a plan that uses a stack."""

    def __init__(self, stack: Stack) -> None:
        self._taken = set(map(plan_name, stack.services))
        self._alias = self.unique("stack") if self._taken & (_KEYWORDS | _PARAMETERS) else ""

    def aliased(self, use: str) -> str:
        return f"{use} as {self._alias}" if self._alias else use

    def group(self, service: str) -> str:
        return f"{self._alias}.{plan_name(service)}".lstrip(".")

    def groups(self, services: Iterable[str]) -> str:
        return ", ".join(map(self.group, services))

    def unique(self, name: str) -> str:
        while name in self._taken:
            name += "_"
        self._taken.add(name)
        return name


class StackPlan:
    """The faults of the first plan for a stack, and its text."""

    def __init__(self, stack: Stack, facts: StackFacts) -> None:
        self.stack, self.facts = stack, facts
        self.services = long_running(stack, facts.jobs)
        servers = {server for _, server in facts.links}
        linked = servers | {client for client, _ in facts.links}
        ranked = sorted(self.services, key=lambda e: (e not in facts.reached, e not in linked))
        self.restarted = [each for each in self.services if each in ranked[:MAX_TARGETS]]
        # Only traffic or an open connection gives a fault of the network something to break.
        self._busy = servers & facts.reached
        self.cut = [each for each in self.restarted if each in self._busy | facts.lasting]
        # Without traffic, the isolation before the reset would have no effect.
        isolation, reset = incidents.RESET.blows
        held = self._possible([isolation] if self._busy else [])
        # On a busy host, a cut can take a second, and must still end within its block.
        reset = replace(reset, at=_CUT_AT)
        self._reset = [*held, reset] if self._possible([reset]) else []
        self.cut = [e for e in self.cut if self._reset and (held or e in facts.lasting)]
        self.slow = self._possible(incidents.SLOW.blows)
        after = sum(each.length for each in self.slow)
        self.stall = self._possible([replace(each, at=after) for each in incidents.STALL.blows])
        self.delayed = [each for each in self.restarted if each in self._busy][:MAX_OUTAGES]
        self.outages = {
            server: [client for client, other in facts.links if other == server]
            for server in sorted(
                (each for each in self.restarted if each in servers),
                key=lambda each: (each not in facts.lasting, each not in facts.reached),
            )[:MAX_OUTAGES]
        }
        # A service may hold data if it needs no other, has a volume, or takes part in a write.
        writing = {
            name
            for entry in facts.entries
            for each in entry.operations
            for name in (each.reaches if each.read_back else ())
        }
        clients = {client for client, _ in facts.links}
        self.replaced = [
            each
            for each in self.restarted
            if each in facts.reached | servers
            and (each not in clients or each in writing or self._has_volume(each))
            and facts.is_observed
        ]
        self._names = names = StackNames(stack)
        self.gaps = verdict_gaps(facts)
        lead = _LEAD if self.cut else None
        self.apis = [
            ApiDeclarations(e, names.group(e.service), names.unique, lead) for e in facts.entries
        ]
        self.apis = [each for each in self.apis if each.workloads]
        self._jobs = [each for api in self.apis for each in api.records if each.has_long_job]
        self.crashed = [each for each in self.restarted if each in facts.workers and self._jobs]
        self._load = ", ".join(name for each in self.apis for name in each.workloads)
        self._patience, self._recovery = names.unique("patience"), names.unique("recovery")
        self._variable, self._renewal = names.unique("target"), names.unique("new_container")

    def _possible(self, blows: Iterable[Blow]) -> list[Blow]:
        """Return the blows that the engine can inject, each with only the kinds that it can."""
        found = []
        for blow in blows:
            kinds = tuple(e for e in blow.kinds if FAULTS[e].capability not in self.facts.missing)
            found += [replace(blow, kinds=kinds)] if kinds else []
        return found

    def _has_volume(self, service: str) -> bool:
        mounts = self.stack.services[service].settings.get("volumes", ())
        return any(each["type"] == "volume" and each.get("source") for each in mounts)

    def text(self, use: str) -> str:
        """`use` is the plan's `use` statement, without an alias."""
        return format_source("\n".join(self._lines(use)))

    def _lines(self, use: str) -> Iterator[str]:
        names, patience = self._names, self._patience
        yield from ('plan "The stack recovers from faults"', "", names.aliased(use), "")
        for name in self.facts.jobs:
            yield f"# Delete this if {printable(name)} is not meant to exit."
            yield from (f"extend {names.group(name)} {{", "job", "}", "")
        for each in self.apis:
            yield from each.lines()
        yield "# The time in which the stack must recover from a fault."
        yield from (f"let {patience} = {self._patience_seconds()}s", "")
        conditions = [
            " and ".join(f"ready({names.group(each)})" for each in self.services[at : at + 8])
            for at in range(0, len(self.services), 8)
        ]
        conditions += [check for each in self.apis for check in each.checks()]
        yield "# Whatever works before a fault must work after it. `ready` runs the healthcheck."
        yield f"fault {self._recovery} {{"
        yield from (f"wait until {each} within {patience}" for each in conditions)
        yield from ("}", "")
        if self.replaced:
            yield "# A changed variable makes a new container, which keeps only the volumes."
            yield f"fault {self._renewal}({self._variable}) {{"
            yield from (
                f'upgrade {self._variable} with env PLANC_REPLACED = "1" all at once',
                "}",
                "",
            )
        yield from self._scenario(conditions)

    def _scenario(self, conditions: Sequence[str]) -> Iterator[str]:
        """Yield one scenario with all faults, because each start and each final check is slow."""
        entries, records = self.facts.entries, [e for each in self.apis for e in each.records]
        count = f"{sum(len(e.exercised) for e in entries)} of {sum(e.known for e in entries)}"
        yield f'scenario "{count} known operations work after faults" {{'
        yield "only on docker"
        faults = sum(
            map(len, (self.restarted, self.replaced, self.cut, 2 * self.delayed, self.outages))
        )
        patience = self._patience_seconds()
        timeout = 2 * patience + (_SECONDS_PER_FAULT + patience // 2) * faults
        if timeout > _DEFAULT_TIMEOUT:
            yield f"timeout {math.ceil(timeout / 60)}min"
        yield from ("", "# The stack works without a fault.")
        yield from (line for each in self.apis for line in each.set_up(self._patience))
        yield f"{self._recovery}()"
        yield from (f"wait until {e} within {self._patience}" for r in records for e in r.initial)
        yield from self._faults()
        yield from ("", "# `planc hunt` makes the following checks after its own faults.")
        yield from (f"eventually within {self._patience} {each}" for each in conditions)
        if final := [line for each in records for line in each.final]:
            yield from ("", "# Nothing that was acknowledged is lost, repeated or undone.")
            yield from _together(final)
        # Many stacks fail this, which must not hide the result of the checks above.
        for server, clients in self.outages.items():
            group, seconds = self._names.group(server), self._outage_seconds(clients)
            yield from ("", f"# Services start while {group} is down.", f"stop {group}")
            yield from (f"restart {self._names.groups(clients)}", self._under_load(1000 * seconds))
            yield from (f"start {group}", f"{self._recovery}()")
        if self.gaps:
            yield from ("", "# `planc init` did not see the following, so a run is inconclusive.")
            yield "# Fix the stack and generate the plan again, or delete a line to accept its gap."
            advice = "not seen by planc init: fix that and generate the plan again"
            states = (f"{printable(each)} ({advice})" for each in self.gaps)
            yield from (f"expect reached {literal(each)}" for each in states)
        yield "}"

    def _faults(self) -> Iterator[str]:
        lead = self._under_load(_LEAD)
        # A long outage restarts a service too. No work piles up while an entry point is away, so
        # its new container and its start without a dependency are enough.
        callers = {name for each in self.outages.values() for name in each} & {*self.replaced}
        covered = {*self.delayed, *({each.service for each in self.facts.entries} & callers)}
        others = [each for each in self.restarted if each not in covered]
        restart = [lead, *self._outage(incidents.RESTART.blows[0])]
        yield from self._loop("Services are restarted.", others, restart)
        # A worker that is asked to stop finishes its job first.
        for job in self._jobs:
            crash = job.interrupted_job([f"crash {self._variable}", f"start {self._variable}"])
            yield from self._loop("Workers crash during a job.", self.crashed, crash)
        cut = self._timeline(self._reset, _LEAD, [e.changes for e in self.apis if e.changes])
        yield from self._loop("The connections to each dependency are cut.", self.cut, cut)
        delays = self._timeline([*self.slow, *self.stall], 0)
        delays += [f"{self._recovery}()"] if delays else []
        delays += self._outage(incidents.LONG_OUTAGE.blows[0])
        yield from self._loop(
            "Each dependency is slow, stalls and stays away.", self.delayed, delays
        )
        yield from ("", "# Containers are replaced.") if self.replaced else ()
        for layer in self._layers(self.replaced):
            steps = [f"{self._renewal}({self._names.group(each)})" for each in layer]
            yield from (lead, *_together(steps), f"{self._recovery}()")

    def _layers(self, services: Sequence[str]) -> list[list[str]]:
        """Group services that are not connected, so that none starts without its dependency."""
        links = {frozenset(each) for each in self.facts.links}
        layers: list[list[str]] = []
        for name in services:
            free = (e for e in layers if not any(frozenset((name, other)) in links for other in e))
            if layer := next(free, None):
                layer.append(name)
            else:
                layers.append([name])
        return layers

    def _under_load(self, milliseconds: int) -> str:
        length = duration_text(milliseconds)
        return f"run {self._load} for {length}" if self._load else f"wait {length}"

    def _outage(self, blow: Blow) -> list[str]:
        """A service may need its whole grace period to stop, so no block limits the outage."""
        away = self._under_load(max(blow.length, _LEAD))
        return [f"stop {self._variable}", away, f"start {self._variable}"]

    def _timeline(self, blows: Sequence[Blow], lead: int, more: Sequence[str] = ()) -> list[str]:
        """Return a block that ends with its last fault."""
        if not blows:
            return []
        load = ", ".join([self._load, *more, *(e.late_writes for e in self.apis if e.late_writes)])
        length = duration_text(lead + max(e.at + (e.length or _CUT_LENGTH) for e in blows) + _TAIL)
        faults = (f"at {duration_text(lead + e.at)} {e.statement(self._variable)}" for e in blows)
        return [f"run {load} for {length} {{" if load else f"over {length} {{", *faults, "}"]

    def _loop(self, comment: str, services: Sequence[str], body: Sequence[str]) -> Iterator[str]:
        if services:
            head = f"for {self._variable} in [{self._names.groups(services)}] {{"
            yield from ("", f"# {comment}", head, *body, f"{self._recovery}()", "}")

    def _outage_seconds(self, clients: Sequence[str]) -> int:
        """Return a time in which restarted services get far enough to need their dependency."""
        longest = max(self.facts.start_work.get(each, 0) for each in clients)
        return min(max(_MIN_OUTAGE, math.ceil(1.5 * longest)), _MAX_OUTAGE)

    def _patience_seconds(self) -> int:
        """Return twice the longest start that was seen or that a healthcheck announces."""
        checks = [self.stack.services[e].settings.get("healthcheck", {}) for e in self.services]
        starts = [each.get("start_period", 0) for each in checks]
        bounds = [each.bound for each in self.apis]
        longest = max([0, *starts, *bounds, *self.facts.start_seconds.values()])
        least = _MIN_PATIENCE if self.facts.is_observed else _UNOBSERVED_PATIENCE
        return min(max(least, 10 * math.ceil(longest / 5)), _MAX_PATIENCE)


def _together(steps: list[str]) -> list[str]:
    return ["together {", *steps, "}"] if steps[1:] else steps
