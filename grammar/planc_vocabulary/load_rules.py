"""Table of the rules by which a load keeps damage visible until a check has looked at it.

No rule adds a request. No condition here reads a measure, or asks that a fact be absent, so an
added expectation never switches a rule off. A rule stays only while its removal loses a bug.
"""

from collections.abc import Callable
from dataclasses import dataclass

from planc_vocabulary.faults import HEALED_BY_START
from planc_vocabulary.scenario_facts import Facts, Feature
from planc_vocabulary.scenario_runs import Run
from planc_vocabulary.windowed_properties import SESSION_PROPERTIES


@dataclass(frozen=True, slots=True)
class LoadRule:
    name: str
    description: str
    is_wanted: Callable[[Facts], bool]
    is_evidence: bool = False
    """True if a check cannot pass without it, so that the declared run has it too."""


def _checks(facts: Facts, *properties: str) -> bool:
    return not facts.properties.isdisjoint(properties)


def _restarts(facts: Facts) -> bool:
    return not HEALED_BY_START.isdisjoint(facts.faults)


RESERVED_KEYS = LoadRule(
    "reserved keys",
    "some writes go to extra keys that are not written again",
    lambda f: Feature.DURABILITY in f.features or (bool(f.faults) and _checks(f, "replicas-equal")),
    is_evidence=True,
)
FIRST_WRITE = LoadRule(
    "first write",
    "the first write goes to an extra key that is not written again",
    lambda f: _restarts(f) and _checks(f, "linearizable", "set-total", *SESSION_PROPERTIES),
    is_evidence=True,
)
BACKLOG = LoadRule(
    "backlog",
    "enqueues come before dequeues, so that a restart finds two messages in a queue",
    lambda f: (
        _restarts(f) and _checks(f, "linearizable", "at-least-once", "exactly-once", "queue-total")
    ),
    is_evidence=True,
)
KEPT_DELETES = LoadRule(
    "kept deletes",
    "deletes go to every second reserved key, which must not return",
    lambda f: _restarts(f) and (RESERVED_KEYS.is_wanted(f) or FIRST_WRITE.is_wanted(f)),
)
UNREAD_CHANGES = LoadRule(
    "unread changes",
    "when a fault begins or ends, the keys that changed last are read before they change again",
    lambda f: bool(f.faults) and _checks(f, "linearizable", "sequential", *SESSION_PROPERTIES),
)
LATE_WRITES = LoadRule(
    "late writes",
    "the key of a late or unknown write is read, overwritten and then left alone",
    lambda f: bool(f.faults) and _checks(f, "linearizable"),
)
FROZEN_KEYS = LoadRule(
    "frozen keys",
    "up to half of the keys are not written again after they have changed during a fault",
    lambda f: bool(f.faults) and Feature.AGREES in f.features,
)
ROUND_AMOUNTS = LoadRule(
    "round amounts",
    "the changes of a counter that a fault may interrupt have the same amount",
    lambda f: bool(f.faults) and _checks(f, "counter-total"),
)
SPARED_COUNTERS = LoadRule(
    "spared counters",
    "a fault interrupts the changes of one counter only, so that the others stay exact",
    lambda f: bool(f.faults) and _checks(f, "counter-total"),
)
HELD_LOCK = LoadRule(
    "held lock",
    "the first lock is released only after other clients have asked for it across a restart",
    lambda f: bool(f.faults) and _checks(f, "mutually-exclusive", "linearizable"),
)
LONG_SESSIONS = LoadRule(
    "long sessions",
    "a few clients send most operations, and read the key that they have just used",
    lambda f: _checks(f, "ordered-per-sender", *SESSION_PROPERTIES),
)
RULES = (
    RESERVED_KEYS,
    FIRST_WRITE,
    BACKLOG,
    KEPT_DELETES,
    LONG_SESSIONS,
    UNREAD_CHANGES,
    LATE_WRITES,
    FROZEN_KEYS,
    ROUND_AMOUNTS,
    SPARED_COUNTERS,
    HELD_LOCK,
)


def rules_for(facts: Facts, run: Run) -> tuple[LoadRule, ...]:
    """Return the rules of a run. Each acts only on the loads that have its operations."""
    return tuple(e for e in RULES if e.is_wanted(facts) and (e.is_evidence or run is Run.STRESS))
