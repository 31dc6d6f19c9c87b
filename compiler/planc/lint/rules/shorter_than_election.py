"""Lint rule for faults and deadlines that are shorter than the election timeout.

Followers start an election only after their election timeout. If the run, the fault on the leader
or the deadline ends sooner, no election happens and the scenario does not test one.

The timeout is taken from the service: from a parameter whose name contains "election", or from
`--election-timeout` in its command (in milliseconds, as in etcd).
"""

import re
from collections.abc import Iterator

from planc import model as m
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.static_values import number
from planc.lint.timeline import StaticTimeline, TimedFault
from planc.model.fault_targets import is_clients
from planc_vocabulary.faults import PARTITIONS

_OPTION = re.compile(r"--election-timeout[= ](\d+)")
_LEADER_SELECTORS = ("leader", "leaders")
_PARTITION_FAULTS = PARTITIONS - {"bridge"}
"""`crash` is excluded, because a restarted leader is a follower however soon it returns."""


@rule(
    "shorter-than-election",
    "A run, a leader fault or a deadline that is shorter than the election timeout",
    bad="""
    scenario "a new leader is elected" {
      run registers for 10s {
        at 2s  partition leader(store) | others for 300ms
      }
      expect history is linearizable
    }
    """,
    good="""
    scenario "a new leader is elected" {
      run registers for 10s {
        at 2s  partition leader(store) | others for 4s
      }
      expect history is linearizable
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for timeline in plan.timelines:
        timeout = _election_timeout(timeline)
        if timeout is None:
            continue
        for timed_fault in timeline.faults:
            if _isolates_leader(timed_fault):
                yield from _fault(timed_fault, timeout)
        for timed_check in timeline.checks:
            part = timed_check.part
            if isinstance(part, m.Eventually | m.WaitUntil):
                within = number(part.within)
                if within is not None and within < timeout and _mentions_leader(part.condition):
                    yield _finding(part, f"the scenario waits {within:g}s for a leader", timeout)


def _fault(timed_fault: TimedFault, timeout: float) -> Iterator[Finding]:
    length = timed_fault.block.length
    if timed_fault.length is not None and timed_fault.length < timeout:
        yield _finding(
            timed_fault.place, f"the leader is unreachable for {timed_fault.length:g}s", timeout
        )
    elif (
        length is not None
        and timed_fault.start is not None
        and length - timed_fault.start < timeout
    ):
        remaining = length - timed_fault.start
        yield _finding(timed_fault.place, f"the run ends {remaining:g}s after the fault", timeout)


def _finding(part: m.Item, problem: str, timeout: float) -> Finding:
    return Finding(
        part.span,
        f"{problem}, but followers wait {timeout:g}s before they start an election",
        help="make it last several election timeouts, or lower the timeout in the cluster",
    )


def _isolates_leader(timed_fault: TimedFault) -> bool:
    if timed_fault.injection.name not in _PARTITION_FAULTS:
        return False
    if any(map(is_clients, timed_fault.injection.targets)):
        return False
    return any(_mentions_leader(target) for target in timed_fault.injection.targets)


def _mentions_leader(part: m.Condition) -> bool:
    return any(
        isinstance(each, m.Apply) and each.function in _LEADER_SELECTORS for each in m.walk(part)
    )


def _election_timeout(timeline: StaticTimeline) -> float | None:
    """Return the election timeout of a scenario's only cluster, in seconds."""
    clusters = timeline.clusters()
    services = timeline.services()
    if len(clusters) != 1 or not services:
        return None
    params = {name: value for service in services for name, value in service.params}
    params.update(clusters[0].settings)
    for name, value in params.items():
        if "election" in name.lower():
            return number(value) if getattr(value, "type", "") == "duration" else None
    for service in services:
        command = "".join(str(each.value) for each in m.walk(service.command)
                        if isinstance(each, m.Constant))  # fmt: skip
        parts = [each.parts for each in m.walk(service.command) if isinstance(each, m.Template)]
        command += " ".join(each for texts in parts for each in texts if isinstance(each, str))
        if found := _OPTION.search(command):
            return int(found.group(1)) / 1000
    return None
