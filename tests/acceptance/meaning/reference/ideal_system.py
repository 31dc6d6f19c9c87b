"""The systems of counters.plan and shop.plan, in which faults and observations take no time."""

from ..system.counter_node import Counter
from ..system.shop_node import Shop

TICK = 100
"""Milliseconds. Every duration is a multiple of it."""


class Unspecified(Exception):
    """The manual allows more than one verdict."""


class Undecided(Exception):
    """A value is absent, such as an unknown field."""


class Down(Undecided):
    """A value is absent because its node is down."""


class Node:
    def __init__(self, name, process):
        self.name, self.process = name, process
        self.running, self.is_paused, self.loses_answers = True, False, False

    @property
    def status(self):
        return self.request("status")[1]

    @property
    def requests(self):
        return self.process.requests

    def request(self, operation, *arguments):
        if not self.running:
            raise Down
        answer = getattr(self.process, operation)(*arguments)
        return (None, None) if self.loses_answers else answer

    def heal(self):
        if not self.running:
            self.process = self.process.restarted()
        elif self.is_paused:
            self.process.wake()
        self.running, self.is_paused, self.loses_answers = True, False, False


class Mock:
    """It keeps its requests when it restarts."""

    is_locked = False

    def __init__(self):
        self.requests = []

    def ping(self):
        self.requests.append("ping")
        return 200, None

    def restarted(self):
        return self


def clusters(defects, clock):
    store = [Node(f"n{index}", Counter(index, defects)) for index in (1, 2)]
    return {"store": store, "site": [Node("web", Shop(clock, defects))]}


def nodes_in(value):
    """Return the nodes of a node or of a list of them, each once, or None for any other value."""
    if not isinstance(value, list):
        return [value] if isinstance(value, Node) else None
    parts = [nodes_in(each) for each in value]
    return None if None in parts else list(dict.fromkeys(n for part in parts for n in part))


def flat(items):
    return nodes_in(items) or items


def some_of(nodes, count, is_share):
    """A plan that depends on the choice has no single verdict, so any choice will do."""
    if is_share:
        count = min(range(1, len(nodes) + 1), key=lambda size: abs(size - count * len(nodes)))
    return nodes[0] if count == 1 and not is_share else nodes[:count]


def running(nodes):
    return [node for node in nodes_in(nodes) if node.running]


def leader(nodes):
    if not running(nodes):
        raise Undecided
    return max(running(nodes), key=lambda node: node.status["term"])
