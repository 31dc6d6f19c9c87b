"""The cells of the matrix: a valid line in which one value is replaced."""

import tomllib
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from planc.syntax import nodes as n
from planc.syntax.traversal import walk

from ..compiled import HEADER
from .positions import LITERALS, Occurrence, Position, occurrences

SAMPLES = tomllib.loads(Path(__file__).with_name("samples.toml").read_text("utf-8"))
TYPES = {
    "string": '"/status"',
    "count": "2",
    "duration": "200ms",
    "size": "1KiB",
    "rate": "20/s",
    "bandwidth": "1Mbit/s",
    "percentage": "50%",
    "condition": "true",
    "none": "none",
    "list": "[1]",
    "record": '{ a: "string" }',
    "range of counts": "(1..2)",
    "range of durations": "(100ms..200ms)",
    "node": "n1",
    "nodes": "(any 2 of store)",
}
"""A value of each type."""
MEASURES = {"measured share": "(availability)", "measured duration": "(max latency)"}
"""These need a load before them, so no `let` of the plan can name them."""
KNOWN_ONLY_IN_THE_RUN = "known only in the run"
FORMS = ("name", "field", "conditional", "operator", "function", KNOWN_ONLY_IN_THE_RUN)
"""The kinds of expressions that take the place of a value."""
_GLOBAL_NAMES = {"n1", "n2", "store"}


@dataclass(frozen=True)
class Slot:
    """One value of a valid plan."""

    group: str
    plan: str
    at: Occurrence

    def __str__(self) -> str:
        return f"{self.group}: {self.position}"

    @property
    def position(self) -> Position:
        return self.at.position

    @property
    def value(self) -> str:
        return self.plan[self.at.start : self.at.end]

    @property
    def is_measured(self) -> bool:
        return any(isinstance(each, n.Measure) for each in walk(self.at.value))

    def has(self, setting: str) -> bool:
        return SAMPLES["groups"][self.group].get(setting, False)

    def filled(self, value: str, declaration: str = "") -> str:
        """Return the plan with another value.

        A declaration goes last, so that no line moves. That of a measure must follow its load, so
        it goes before the line.
        """
        before, after = self.plan[: self.at.start], self.plan[self.at.end :]
        if self.is_measured:
            earlier, _, line = before.rpartition("\n")
            return f"{earlier}\n{declaration}\n{line}{value}{after}"
        return f"{before}{value}{after}{declaration}\n"

    def same_values(self) -> dict[str, str]:
        """Return a plan for each kind of expression that has the slot's own value."""
        value, node = self.value, self.at.value
        plans = {
            "conditional": self.filled(f"({value} if 1 < 2 else {value})"),
            KNOWN_ONLY_IN_THE_RUN: self.filled(f'({value} if env.PATH != "" else {value})'),
        }
        if value in _GLOBAL_NAMES or not any(isinstance(each, n.Name) for each in walk(node)):
            plans["name"] = self.filled("given", f"let given = {value}")
            plans["field"] = self.filled("given.it", f"let given = {{ it: {value} }}")
        if isinstance(node, n.Number | n.Quantity):
            plans["operator"] = self.filled(f"1 * {value}")
            plans["function"] = self.filled(f"max({value}, {value})")
        elif isinstance(node, n.Text):
            plans["operator"] = self.filled(f'"" + {value}')
        if self.position.symbol == "mark_name":
            # `x between 1 and 5` is a comparison, so a computed mark needs parentheses.
            plans = {each: plans[each] for each in plans if each not in ("field", "operator")}
        return plans

    def with_type(self, name: str) -> str:
        if name in MEASURES:
            start = 'scenario "case" {\n'
            return self.filled(MEASURES[name]).replace(start, f"{start}run calm for 200ms\n")
        return self.filled("given", f"let given = {TYPES[name]}")


def _slots_of(group: str, line: str) -> Iterator[Slot]:
    settings = SAMPLES["groups"][group]
    before, after = (settings.get("header", HEADER) + settings["around"]).split("LINE")
    line = line.replace("; ", "\n")
    plan = before + line + after
    for each in occurrences(plan):
        is_in_line = len(before) <= each.start < len(before) + len(line)
        if is_in_line and each.position.symbol not in LITERALS:
            yield Slot(group, plan, each)


@cache
def slots() -> list[Slot]:
    """Return the first value at each position of each group."""
    found: dict[str, Slot] = {}
    for name, group in SAMPLES["groups"].items():
        for line in group["lines"]:
            for slot in _slots_of(name, line):
                found.setdefault(str(slot), slot)
    return list(found.values())
