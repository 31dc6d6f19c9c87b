"""Property tests of condition comparison.

A weaker condition accepts a value that was rejected before, and rejects none that was accepted.
Each generated expectation has an equivalent Python predicate, which is evaluated on many values.
"""

import random
import re
import tempfile
from collections.abc import Callable, Sequence
from itertools import product
from pathlib import Path
from typing import Any

import pytest

from planc.pipeline.diff_snapshots import snapshot
from planc.tools.diff import Snapshot, compare
from planc.tools.diff.change import combine_verdicts as joined_verdict

Predicate = Callable[[Any], bool]
Made = tuple[str, Predicate]
"""An expectation in plan syntax, with its predicate."""

HEAD = """plan "Made up"

service door {
  command "sleep 9"
  ports   http 80
}

client knock over http on port http {
  read(k) GET "/{k}"
}

cluster house {
  nodes 1 of door
}

workload guests on house {
  client knock
  rate   10/s
}
"""
ORDERS: dict[str, Callable[[Any, Any], bool]] = {
    "<": lambda a, b: a < b, "<=": lambda a, b: a <= b, ">": lambda a, b: a > b,
    ">=": lambda a, b: a >= b, "==": lambda a, b: a == b, "!=": lambda a, b: a != b,
}  # fmt: skip
CODES = [200, 201, 204, 301, 404, 500, 503]
PIECES = [
    "",
    "ok",
    "okay",
    "not ok",
    "OK",
    "fine",
    "error 7",
    "error 42",
    "~",
    "no",
    "\n",
    "7",
    " ",
]
WORDS = ["ok", "okay", "not ok", "OK", "fine", "error 7", "error 42", "", "~", "ok\nfine"]
PATTERNS = [
    "ok",
    "^ok",
    "ok$",
    "^ok$",
    "ok|fine",
    "[a-z]+",
    "error [0-9]+",
    "error \\\\d",
    "^.{{2}}$",
]
LIMITS: dict[str, list[tuple[str, float]]] = {
    "p99 latency": [("50ms", 0.05), ("0.05s", 0.05), ("200000us", 0.2), ("1s", 1.0), ("0s", 0.0)],
    "error rate": [("0%", 0.0), ("0.5%", 0.005), ("50%", 0.5), ("100%", 1.0)],
    "goodput": [("60/min", 1.0), ("1/s", 1.0), ("9/s", 9.0), ("50/s", 50.0)],
}


def around(limits: list[tuple[str, float]]) -> list[float]:
    """Return values on both sides of limits and of their tolerances."""
    steps = (0, 0.5, 0.85, 0.95, 1, 1.05, 1.15, 1.9)
    found = {limit * step for _, limit in limits for step in steps}
    top = max(limit for _, limit in limits)
    return sorted(each for each in found if top != 1.0 or limits[0][0] != "0%" or each <= 1)


def of_number(chance: random.Random, depth: int = 2) -> Made:
    """Generate a condition on the number `reply.status`."""
    kind = chance.choice(["plain", "plain", "in", "not", "and", "or"] if depth else ["plain", "in"])
    if kind == "plain":
        op, limit = chance.choice(list(ORDERS)), chance.choice(CODES)
        if chance.random() < 0.3:
            return f"{limit} {op} reply.status", lambda value: ORDERS[op](limit, value)
        return f"reply.status {op} {limit}", lambda value: ORDERS[op](value, limit)
    if kind == "in":
        some = chance.sample(CODES, chance.randint(1, 4))
        return f"reply.status in {some}", lambda value: value in some
    return joined(kind, of_number, chance, depth)


def of_text(chance: random.Random, depth: int = 2) -> Made:
    """Generate a condition on the string `reply.text`."""
    kinds = ["plain", "matches", "matches", "contains", "in"]
    kind = chance.choice([*kinds, "not", "and", "or"] if depth else kinds)
    word = chance.choice([each for each in WORDS if "\n" not in each])
    if kind == "plain":
        op = chance.choice(["==", "!="])
        return f'reply.text {op} "{word}"', lambda value: ORDERS[op](value, word)
    if kind == "matches":
        pattern = chance.choice(PATTERNS)
        read = re.compile(pattern.replace("\\\\", "\\").replace("{{2}}", "{2}"))
        return f'reply.text matches "{pattern}"', lambda value: read.search(value) is not None
    if kind == "contains":
        return f'reply.text contains "{word}"', lambda value: word in value
    if kind == "in":
        some = chance.sample(["ok", "fine", "no"], 2)
        said = ", ".join(f'"{each}"' for each in some)
        return f"reply.text in [{said}]", lambda value: value in some
    return joined(kind, of_text, chance, depth)


def joined(kind: str, make: Callable[..., Made], chance: random.Random, depth: int) -> Made:
    one, holds = make(chance, depth - 1)
    if kind == "not":
        return f"not ({one})", lambda value: not holds(value)
    other, too = make(chance, depth - 1)
    both = (lambda a, b: a and b) if kind == "and" else (lambda a, b: a or b)
    return f"({one}) {kind} ({other})", lambda value: both(holds(value), too(value))


def of_measure(name: str) -> Callable[[random.Random], Made]:
    limits = LIMITS[name]

    def make(chance: random.Random) -> Made:
        said, limit = chance.choice(limits)
        if chance.random() < 0.25:
            return f"{name} within 10% of {said}", lambda x: abs(x - limit) <= 0.1 * limit
        op = chance.choice(list(ORDERS))
        return f"{name} {op} {said}", lambda value: ORDERS[op](value, limit)

    return make


KINDS: dict[str, tuple[Callable[[random.Random], Made], Sequence[Any]]] = {
    "number": (of_number, [*range(195, 210), 250, *range(299, 304), *range(400, 410), 499, 500,
                           501, 502, 503, 504, 600]),
    "text": (of_text, ["".join(each) for each in product(PIECES, repeat=3)]),
    **{name: (of_measure(name), around(limits)) for name, limits in LIMITS.items()},
}  # fmt: skip


def resolved(expectations: Sequence[str]) -> Snapshot:
    """Resolve a plan with a scenario for each expectation."""
    scenes = [
        f'scenario "{i}" {{\n  run guests for 5s\n  let reply = http GET "http://x/"\n'
        f"  expect {each}\n}}\n"
        for i, each in enumerate(expectations)
    ]
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "made.plan").write_text(HEAD + "\n".join(scenes), "utf-8")
        found = snapshot(folder, ["made.plan"])
    assert not found.broken, [each.message for held in found.broken.values() for each in held]
    return found


def diff_verdicts(old: Sequence[str], new: Sequence[str]) -> list[str]:
    """Return the verdict of changing each expectation to its successor."""
    changes = compare(resolved(old), resolved(new)).changes
    return [
        str(joined_verdict(each.verdict for each in changes if each.scenario == str(i)))
        for i in range(len(old))
    ]


def expected(old: Predicate, new: Predicate, values: Sequence[Any]) -> str:
    more = any(new(value) and not old(value) for value in values)
    fewer = any(old(value) and not new(value) for value in values)
    return {(True, False): "weaker", (False, True): "stronger", (True, True): "different"}.get(
        (more, fewer), "neutral"
    )


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("seed", range(3))
def test_a_weaker_condition_accepts_more_values(kind: str, seed: int) -> None:
    make, values = KINDS[kind]
    chance = random.Random(f"{kind} {seed}")
    old, new = ([make(chance) for _ in range(40)] for _ in range(2))

    verdicts = diff_verdicts([text for text, _ in old], [text for text, _ in new])
    wrong = [
        (one[0], other[0], verdict, wanted)
        for one, other, verdict in zip(old, new, verdicts, strict=True)
        if (wanted := expected(one[1], other[1], values)) != verdict
    ]

    assert not wrong


@pytest.mark.parametrize(
    ("old", "new", "verdict"),
    [
        ("reply.json.ready == true", "reply.json.ready != false", "weaker"),
        ("reply.json.id != none", "reply.json.id == 7", "stronger"),
        ("count(running(house)) == 1", "count(running(house)) >= 1", "weaker"),
        ("count(running(house)) >= 1", "count(running(house)) > 0", "neutral"),
        ("reply.json.a < reply.json.b", "reply.json.a != reply.json.b", "weaker"),
        ("reply.json.a == reply.json.b", "reply.json.b > reply.json.a", "different"),
        ("reply.json.items contains 3", "count(reply.json.items) > 0", "different"),
        ("reply.status in [200, 204]", "reply.status < 300", "weaker"),
        ("availability == 100%", "availability >= 100%", "neutral"),
        ("downtime < 2s", "downtime within 50% of 1s", "stronger"),
        ('no log line matches "panic|race"', 'no log line matches "panic"', "weaker"),
        ('no log line matches "lost [a-z]+"', 'no log line matches "lost"', "stronger"),
        ('reply.json matches schema { type: "object", required: ["id"] }',
         'reply.json matches schema { type: "object" }', "weaker"),
        ('reply.json matches schema { type: "string", anyOf: [{ minLength: 1 }] }',
         'reply.json matches schema { type: "string", anyOf: [{ minLength: 0 }] }', "different"),
        ('reply.json matches schema { type: "string" }',
         'reply.json matches schema { type: "string", nullable: true }', "weaker"),
        ("reply.json matches schema { const: 5 }", 'reply.json matches schema "integer"', "weaker"),
        ("reply.json matches schema { n: { minimum: 3 } }",
         "reply.json matches schema { n: { minimum: 4 } }", "stronger"),
        ('reply.json matches schema { type: "string" }',
         'reply.json matches schema { type: "number" }', "different"),
        ('reply.json matches schema { properties: { a: "string" }, additionalProperties: false }',
         'reply.json matches schema { properties: { a: "string" } }', "weaker"),
    ],
)  # fmt: skip
def test_conditions_are_compared_by_accepted_values_not_by_syntax(
    old: str, new: str, verdict: str
) -> None:
    mirrored = {"weaker": "stronger", "stronger": "weaker"}.get(verdict, verdict)

    assert diff_verdicts([old], [new]) == [verdict]
    assert diff_verdicts([new], [old]) == [mirrored]


def test_an_expensive_pattern_is_not_evaluated() -> None:
    slow = "(a+)+(a+)+(a+)+(a+)+$"

    assert diff_verdicts([f'reply.text matches "{slow}"'], ['reply.text matches "b"']) == [
        "different"
    ]


def test_large_conditions_are_compared_by_their_unshared_operands() -> None:
    parts = [f"reply.json.f{i} < {i}" for i in range(14)]
    looser = [*parts[:-1], "reply.json.f13 < 99"]

    assert diff_verdicts([" and ".join(parts)], [" and ".join(looser)]) == ["weaker"]
    assert diff_verdicts([" or ".join(parts[:-1])], [" or ".join(parts)]) == ["weaker"]
