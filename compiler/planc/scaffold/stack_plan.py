"""Printer of a plan that restarts each service of a stack, and cuts and slows each dependency."""

from __future__ import annotations

import math
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from planc.format import format_source
from planc.scaffold.api_declarations import ApiDeclarations, printable
from planc.scaffold.api_discovery import discover_apis
from planc_vocabulary.compose.service_links import service_links
from planc_vocabulary.compose.stack import Stack, StackService, plan_name

_MIN_PATIENCE, _MAX_PATIENCE = 60, 600
_DEFAULT_TIMEOUT = 600
_SECONDS_PER_FAULT = 30
_KEYWORDS = {"all", "any", "each", "false", "if", "none", "not", "others", "true", "zone"}
"""A service with such a name can be a target only after an alias."""
_ONE_SHOT_WORDS = re.compile(
    r"migrat\w*|seed(er|s)?|init(db)?|setup|bootstrap|flyway|liquibase|alembic|create\w*|schema"
    r"|fixtures?|loaddata|collectstatic|psql|chown"
)
_LASTING_WORDS = re.compile(
    r"worker|(run)?server|serve|api|daemon|consumer|registry|watch|sleep|tail|exec|while|start"
)
_NOT_AN_ACTION = re.compile(r"(?<!\S)(\S*://\S*|--?(bootstrap|schema)\S*|\S*/)")
"""URLs, folders, and options such as `--bootstrap-server`."""


@dataclass
class StackPlan:
    text: str = ""
    summary: str = ""
    notes: list[str] = field(default_factory=list)
    """What the user should know about guesses and omissions."""


def stack_plan(root: Path, use: str, stack: Stack) -> StackPlan:
    """Return the first plan for a stack. `use` is its `use` statement, without an alias."""
    plan = StackPlan()
    printer = _Printer(root, stack, plan.notes)
    plan.text = format_source("\n".join(printer.lines(use)))
    counts = {
        "services": len(printer.services),
        "dependencies": len(printer.links),
        "API operations": sum(len(each.api.requests) for each in printer.apis),
    }
    plan.summary = ", ".join(f"{what}: {count}" for what, count in counts.items() if count)
    return plan


class _Printer:
    def __init__(self, root: Path, stack: Stack, notes: list[str]) -> None:
        self.stack = stack
        self.taken = set(map(plan_name, stack.services))
        self.alias = self.unique("stack") if self.taken & _KEYWORDS else ""
        running = [e for e in stack.services.values() if e.replicas and not stack.is_job(e.name)]
        self.jobs = [each.name for each in running if _looks_like_job(stack, each)]
        self.services = [each.name for each in running if each.name not in self.jobs]
        self.links = [
            (self.group(client), self.group(server))
            for client, servers in service_links(stack).items()
            for server in servers
            if client in self.services and server in self.services
        ]
        # Both faults on a link affect both directions.
        self.links = [e for at, e in enumerate(self.links) if e[::-1] not in self.links[:at]]
        self.apis = [
            ApiDeclarations(
                api,
                self.group(api.service),
                self.unique(f"{plan_name(api.service)}_client"),
                self.unique(f"{plan_name(api.service)}_traffic"),
            )
            for api in discover_apis(root, stack, self.services, notes)
        ]
        self.workloads = ", ".join(each.workload for each in self.apis if each.load)
        self.patience, self.recovery = self.unique("patience"), self.unique("recovery")
        self.conditions = [f"ready({self.group(name)})" for name in self.services]
        self.conditions += [check for each in self.apis for check in each.checks()]
        unchecked = [e for e in self.services if "healthcheck" not in stack.services[e].settings]
        if names := ", ".join(unchecked):
            notes.append(f"without a `healthcheck`, a broken service may count as ready: {names}")

    def group(self, service: str) -> str:
        return f"{self.alias}.{plan_name(service)}".lstrip(".")

    def unique(self, name: str) -> str:
        while name in self.taken:
            name += "_"
        self.taken.add(name)
        return name

    def lines(self, use: str) -> Iterator[str]:
        yield from ('plan "The stack recovers from faults"', "")
        yield from (f"{use}{self.alias and f' as {self.alias}'}", "")
        for name in self.jobs:
            yield f"# The name or the command of {printable(name)} suggests that it exits."
            yield from (f"extend {self.group(name)} {{", "job", "}", "")
        for each in self.apis:
            yield from each.lines()
        yield "# The time in which the stack must recover from a fault."
        yield from (f"let {self.patience} = {self.patience_seconds()}s", "")
        yield "# Follows each fault. `ready` runs the service's healthcheck again."
        yield f"fault {self.recovery} {{"
        yield from (f"wait until {each} within {self.patience}" for each in self.conditions)
        yield from ("}", "", 'scenario "the stack comes up" {', "only on docker", "")
        yield f"run {self.workloads} for 3s" if self.workloads else "wait 3s"
        yield from (f"eventually within {self.patience} {each}" for each in self.conditions)
        yield from ("}", "")
        # A service may need its whole grace period to stop, so no block limits a restart.
        warm_up = f"run {self.workloads} for 1s\n" if self.workloads else ""
        restarts = [f"{warm_up}restart {self.group(name)} for 1s" for name in self.services]
        yield from self.scenario("each service is restarted", restarts, idle=False)
        cuts = [self.lasting(f"partition {a} | {b}", 3) for a, b in self.links]
        yield from self.scenario("each dependency is cut", cuts, idle=True)
        delays = [
            self.lasting(f"slow links between {a} and {b} by 500ms", 2) for a, b in self.links
        ]
        yield from self.scenario("each dependency is slowed", delays, idle=True)

    def lasting(self, fault: str, seconds: int) -> str:
        """Return a fault with a duration, under load if there is a workload."""
        if not self.workloads:
            return f"{fault} for {seconds}s"
        return f"run {self.workloads} for {seconds}s {{\n{fault}\n}}"

    def scenario(self, title: str, faults: Sequence[str], *, idle: bool) -> Iterator[str]:
        if not faults:
            return
        yield from (f'scenario "the stack recovers after {title}" {{', "only on docker")
        timeout = 2 * self.patience_seconds() + _SECONDS_PER_FAULT * len(faults)
        if timeout > _DEFAULT_TIMEOUT:
            yield f"timeout {math.ceil(timeout / 60)}min"
        if idle:
            yield 'allow idle-faults "a link may carry no traffic during its fault"'
        for fault in faults:
            yield from ("", fault, f"{self.recovery}()")
        yield from ("}", "")

    def patience_seconds(self) -> int:
        """Return twice the longest start-up time that a healthcheck announces, within limits."""
        checks = [self.stack.services[e].settings.get("healthcheck", {}) for e in self.services]
        longest = max((each.get("start_period", 0) for each in checks), default=0)
        return min(max(_MIN_PATIENCE, math.ceil(2 * longest)), _MAX_PATIENCE)


def _last_command(arguments: Sequence[str]) -> list[str]:
    """Return the words of the last command in a chain, which decides whether a service stays up."""
    last = re.split(r"&&|;|\n", " ".join(arguments).strip("; \n"))[-1]
    return re.findall("[a-z]+", _NOT_AN_ACTION.sub(" ", last.lower()))


def _looks_like_job(stack: Stack, service: StackService) -> bool:
    """Return whether a service that nothing waits for is probably meant to exit."""
    settings = service.settings
    name = re.findall("[a-z]+", service.name.lower())
    # The last word of a name is its noun: `api-migrations` exits, and `migration-api` does not.
    words = name[-1:] if any(map(_ONE_SHOT_WORDS.fullmatch, name[-1:])) else name
    last = _last_command(settings.get("command") or settings.get("entrypoint", ()))
    words += last
    return (
        (last == ["exit"] or any(map(_ONE_SHOT_WORDS.fullmatch, words)))
        and not any(map(_LASTING_WORDS.fullmatch, words))
        and settings.get("restart", "no") not in ("always", "unless-stopped")
        and not {"ports", "expose", "healthcheck"} & settings.keys()
        and not any(
            each.dependencies.get(service.name, {}).get("condition") == "service_healthy"
            for each in stack.services.values()
        )
    )
