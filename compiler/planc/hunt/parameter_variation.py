"""A start with other amounts: of nodes, clients, keys, operations, and parameters of services."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from planc.errors import UsageError, suggestion
from planc.hunt.base_scenario import Load, Start
from planc_vocabulary import limits
from planc_vocabulary.units import UNITS

NODES = "nodes"
_AMOUNT = r"\s*(\d+(?:\.\d+)?)([A-Za-z%/]*)\s*"


def scaled(start: Start, word: str, change: Callable[[int], float]) -> Start:
    """Change a setting of all workloads, where it is a plain number."""
    pattern = re.compile(rf"((?:^|{{)\s*{word}\s+)(\d+)(?=/s\b|\s|}})", re.MULTILINE)
    return _edited(
        start,
        "workload ",
        lambda text: pattern.sub(lambda old: f"{old[1]}{max(1, int(change(int(old[2]))))}", text),
    )


def with_setting(start: Start, name: str, value: str) -> Start:
    """Set a parameter in each cluster whose services have it."""

    def edit(text: str) -> str:
        rest = re.sub(rf"^\s*set\s+{re.escape(name)}\s*=[^\n}}]*", "", text, flags=re.MULTILINE)
        return f"{rest.rstrip().removesuffix('}').rstrip()}\nset {name} = {value}\n}}"

    for arena in start.arenas:
        if name in arena.params:
            start = _edited(start, f"cluster {arena.name} ", edit)
    return start


def with_nodes(start: Start, count: int) -> Start:
    """Resize the one cluster of a start, where its nodes are alike and none is named."""
    arena, names = start.arenas[0], tuple(f"n{each + 1}" for each in range(count))
    lines = re.findall(r"\b(?:nodes|spare)\s+\S+\s+of\b", "\n".join(start.clusters))
    steps = (" ".join(each.checks) if isinstance(each, Load) else each for each in start.steps)
    named = set(re.findall(r"\w+", " ".join((*steps, *start.declarations))))
    gone = set(arena.nodes) - set(names)
    if len(start.arenas) > 1 or len(lines) != 1 or arena.nodes[:1] != ("n1",) or named & gone:
        return start
    start = _edited(start, "cluster ", lambda text: text.replace(lines[0], f"nodes {count} of"))
    own = tuple(each for each in start.own if not gone.intersection(re.findall(r"\w+", each.words)))
    return replace(start, arenas=(replace(arena, nodes=names),), own=own)


def _edited(start: Start, head: str, edit: Callable[[str], str]) -> Start:
    def each_of(texts: Sequence[str]) -> tuple[str, ...]:
        return tuple(edit(each) if each.startswith(head) else each for each in texts)

    return replace(
        start, declarations=each_of(start.declarations), settings=each_of(start.settings)
    )


@dataclass(frozen=True)
class Range:
    """What `hunt.vary` of planc.yaml says of one name: both ends, and their geometric mean."""

    name: str
    values: tuple[str, ...]

    def applied(self, start: Start, value: str) -> Start:
        if self.name == NODES:
            return with_nodes(start, int(value))
        return with_setting(start, self.name, value)


def ranges(said: Mapping[str, str], starts: Sequence[Start]) -> Iterator[Range]:
    """Yield what a project lets hunts vary; raises UsageError."""
    known = sorted({NODES}.union(*(each.known_params for each in starts)))
    for name, text in said.items():
        if name not in known:
            raise UsageError(
                f"planc.yaml: `hunt.vary`: no service has the parameter `{name}`",
                suggestion(name, known, f"there are {', '.join(known)}"),
            )
        values = _values(text)
        if not values or (
            name == NODES and not all(each.isdigit() and int(each) for each in values)
        ):
            raise UsageError(
                f"planc.yaml: `hunt.vary`: `{text}` is no range for `{name}`",
                "write the least and the most, as in `3..5` or `100ms..2s`",
            )
        if name == NODES and (message := limits.NODES.violation(float(values[-1]))):
            raise UsageError(f"planc.yaml: `hunt.vary`: {message}", limits.NODES.fix)
        yield Range(name, values)


def _values(text: str) -> tuple[str, ...]:
    if (found := re.fullmatch(rf"{_AMOUNT}\.\.{_AMOUNT}", text)) is None:
        return ()
    low, unit, high, other = float(found[1]), found[2], float(found[3]), found[4]
    if unit or other:
        if unit not in UNITS or other not in UNITS or UNITS[unit].type != UNITS[other].type:
            return ()
        high *= UNITS[other].factor / UNITS[unit].factor
    middle = (low * high) ** 0.5 or high / 2
    said = f"{middle:.3f}" if "." in found[1] + found[3] else str(round(middle))
    return (found[1] + unit, said + unit, found[3] + other) if low <= high else ()
