"""Printer of a plan that breaks each service and each connection of a stack, under load."""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Sequence

from planc.format import format_source
from planc.scaffold.api_declarations import ApiDeclarations, printable
from planc.scaffold.stack_facts import StackFacts, long_running
from planc.vocabulary import incidents
from planc.vocabulary.incidents import Blow, duration_text
from planc_vocabulary.compose.stack import Stack, plan_name

MAX_TARGETS, MAX_OUTAGES = 10, 4
"""The most services that a loop breaks, and the most dependencies whose outage is spelt out."""
_MIN_PATIENCE, _UNOBSERVED_PATIENCE, _MAX_PATIENCE = 30, 60, 300
_MIN_OUTAGE, _MAX_OUTAGE = incidents.START_ALONE.blows[0].length // 1000, 20
_DEFAULT_TIMEOUT = 600
_SECONDS_PER_FAULT = 20
_KEYWORDS = {"all", "any", "each", "false", "if", "none", "not", "others", "true", "zone"}
"""A service with such a name can be a target only after an alias."""
_PARAMETERS = {"id", "n", "result"}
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
        self.apis = [
            ApiDeclarations(e, names.group(e.service), names.unique) for e in facts.entries
        ]
        self.apis = [each for each in self.apis if each.workloads]
        self._load = ", ".join(name for each in self.apis for name in each.workloads)
        self._patience, self._recovery = names.unique("patience"), names.unique("recovery")
        self._variable = names.unique("target")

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
            yield f"# {printable(name)} seems to be meant to exit."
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
        yield from ("}", "", 'scenario "the stack comes up" {', "only on docker", "")
        yield from (*self._beginning(), self._under_load(2))
        yield from (f"eventually within {patience} {each}" for each in conditions)
        yield from (*self._final_checks(), "}", "")
        yield from self._fault_scenarios()

    def _fault_scenarios(self) -> Iterator[str]:
        target = self._variable
        restart = self._outage(target, incidents.RESTART.blows[0])
        yield from self._loop("each service is restarted", self.restarted, restart)
        # Without traffic, the isolation before the reset would have no effect.
        cut = self._timeline(target, incidents.RESET.blows[0 if self._busy else 1 :])
        yield from self._loop("the connections to each dependency are cut", self.cut, [cut])
        delays = []
        for incident in (incidents.STALL, incidents.SLOW):
            delays += [self._timeline(target, incident.blows), f"{self._recovery}()"]
        delays += self._outage(target, incidents.LONG_OUTAGE.blows[0])
        yield from self._loop(
            "each dependency stalls, is slow and stays away", self.delayed, delays
        )
        steps = []
        for server, clients in self.outages.items():
            group, seconds = self._names.group(server), self._outage_seconds(clients)
            steps += ["", f"stop {group}", f"restart {self._names.groups(clients)}"]
            steps += [self._under_load(seconds), f"start {group}", f"{self._recovery}()"]
        title = "services start while their dependency is down"
        yield from self._scenario(title, [self._under_load(1), *steps], len(self.outages))
        replace = [
            self._under_load(1),
            "# A changed variable gives it a new container, which keeps only its volumes.",
            f'upgrade {target} with env PLANC_REPLACED = "1"',
        ]
        yield from self._loop("containers are replaced", self.replaced, replace)

    def _under_load(self, seconds: int) -> str:
        return f"run {self._load} for {seconds}s" if self._load else f"wait {seconds}s"

    def _outage(self, target: str, blow: Blow) -> list[str]:
        """A service may need its whole grace period to stop, so no block limits the outage."""
        away = self._under_load(math.ceil(blow.length / 1000))
        return [self._under_load(1), f"stop {target}", away, f"start {target}"]

    def _timeline(self, target: str, blows: Sequence[Blow]) -> str:
        """Return a block with some faults, and a second of load on either side of them."""
        head = f"run {self._load} for" if self._load else "over"
        length = duration_text(max(each.at + each.length for each in blows) + 2000)
        faults = (f"at {duration_text(e.at + 1000)} {e.statement(target)}" for e in blows)
        return "\n".join([f"{head} {length} {{", *faults, "}"])

    def _loop(self, title: str, services: Sequence[str], body: Sequence[str]) -> Iterator[str]:
        head = f"for {self._variable} in [{self._names.groups(services)}] {{"
        return self._scenario(title, [head, *body, f"{self._recovery}()", "}"], len(services))

    def _scenario(self, title: str, body: Sequence[str], faults: int) -> Iterator[str]:
        if not faults:
            return
        yield from (f'scenario "the stack recovers after {title}" {{', "only on docker")
        patience = self._patience_seconds()
        timeout = 2 * patience + (_SECONDS_PER_FAULT + patience // 2) * faults
        if timeout > _DEFAULT_TIMEOUT:
            yield f"timeout {math.ceil(timeout / 60)}min"
        yield from ("", *self._beginning(), *body, *self._final_checks(), "}", "")

    def _beginning(self) -> list[str]:
        steps = [line for each in self.apis for line in each.set_up(self._patience)]
        return [*steps, f"{self._recovery}()"]

    def _final_checks(self) -> list[str]:
        # The runtime counts a redirect or a conflict as a success, and cannot judge no load at all.
        entries = [each.entry for each in self.apis]
        statuses = [status for each in entries for _, status in each.rejected]
        is_served = any(0 < status < 400 or status in (409, 412) for status in statuses)
        if not any(each.operations for each in entries) and (is_served or not entries):
            comment = "# Keeps the run inconclusive. Delete it once a request succeeds."
            return [comment, 'expect reached "a successful request"']
        return [line for each in self.apis for line in each.durability()]

    def _outage_seconds(self, clients: Sequence[str]) -> int:
        """Return a time in which restarted services get far enough to need their dependency."""
        longest = max(self.facts.start_seconds.get(each, 0) for each in clients)
        return min(max(_MIN_OUTAGE, math.ceil(longest)), _MAX_OUTAGE)

    def _patience_seconds(self) -> int:
        """Return twice the longest start that was seen or that a healthcheck announces."""
        checks = [self.stack.services[e].settings.get("healthcheck", {}) for e in self.services]
        starts = [each.get("start_period", 0) for each in checks]
        bounds = [each.bound for each in self.apis]
        longest = max([0, *starts, *bounds, *self.facts.start_seconds.values()])
        least = _MIN_PATIENCE if self.facts.is_observed else _UNOBSERVED_PATIENCE
        return min(max(least, 10 * math.ceil(longest / 5)), _MAX_PATIENCE)
