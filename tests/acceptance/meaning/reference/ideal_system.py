"""The system of counters.plan, in which requests, faults and observations take no time."""

from __future__ import annotations

from ..system.counter_node import Counter


class Undecided(Exception):
    """A value is absent, such as an unknown field."""


class Down(Undecided):
    """A value is absent because its node is down."""


class Node:
    def __init__(self, index, defects):
        self.name, self.index, self.running = f"n{index}", index, True
        self.process = Counter(index, defects)

    @property
    def status(self):
        return self.request("status")[1]

    def request(self, operation, *arguments):
        if not self.running:
            raise Down
        return getattr(self.process, operation)(*arguments)

    def start(self):
        if not self.running:
            self.process = Counter(self.index, self.process.defects, self.process.count)
            self.running = True


def running(nodes):
    return [node for node in nodes if node.running]


def leader(nodes):
    if not running(nodes):
        raise Undecided
    return max(running(nodes), key=lambda node: node.status["term"])


AVAILABILITY = {"calm": 1.0, "rough": 0.5}
"""The share of each workload's requests that is served."""
RATE = 40
