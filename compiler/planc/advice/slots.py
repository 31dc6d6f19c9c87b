"""Filler that puts the targets and amounts of a line into the slots of a form.

Every value must find a slot. A suggestion without one of them would test something else.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from dataclasses import replace

from planc.advice.clues import Clue
from planc.advice.forms import SLOT, Form
from planc.advice.plan_names import PlanNames

AMOUNTS = frozenset({"duration", "percent", "bandwidth", "size", "rate", "number"})
_AMOUNT_MARKS = frozenset(Clue(kind, "").mark for kind in AMOUNTS)
_ROLES = {
    "for": "for", "during": "for", "lasting": "for", "over": "for", "duration": "for",
    "within": "for", "every": "every", "after": "start", "in": "start", "at": "start",
}  # fmt: skip
"""The role of a duration in an action, by the word before it."""
_MARKED = ("from", "outcome")
"""The slots that know their value by the word before it, and so are filled first."""
_MIRRORED = str.maketrans("<>", "><")
_OPTIONAL = re.compile(r"\[([^\]]*)\]")


class Slots:
    """One attempt to fill a form. `invented` lists the values that the line did not supply."""

    def __init__(self, form: Form, values: Sequence[Clue], names: PlanNames) -> None:
        self.form = form
        self.names = names
        self.left = list(values) if form.is_check else _with_roles(values)
        self.invented: list[str] = []
        self.invents_target = False
        self.start = ""
        """The time after which the action starts, as in `kill n1 after 5s`."""

    def fill(self) -> str | None:
        """Return the statement, or None if a slot stays empty or a value is left over."""
        optional = {s[1] for part in _OPTIONAL.findall(self.form.template) for s in SLOT.finditer(part)}  # fmt: skip  # noqa: E501
        found = {}
        for slot in sorted(
            SLOT.finditer(self.form.template), key=lambda each: each[1] not in _MARKED
        ):
            kind, default = slot[1], slot[2]
            value = self._value(kind, required=kind not in optional)
            if value is None and default is not None:
                value = default
                self.invented += [default] * (kind != "compare")
            if value is None and kind not in optional:
                return None
            found[kind] = value or ""
        self.start = self._take("start") or ""
        if any(not self._is_dispensable(each) for each in self.left):
            return None
        text = _OPTIONAL.sub(
            lambda part: part[1] if all(found[s[1]] for s in SLOT.finditer(part[1])) else "",
            self.form.template,
        )
        return SLOT.sub(lambda slot: found[slot[1]], text)

    def _is_dispensable(self, clue: Clue) -> bool:
        """Return whether a check of the whole run, or of all nodes, includes what the clue says."""
        if self.form.is_check:
            is_equality = clue.kind == "compare" and clue.text == "=="
            is_deadline = clue.text in ("<", "<=") and self.form.template.startswith("eventually")
            return clue.is_whole or clue.kind == "window" or is_equality or is_deadline
        return clue.is_whole and "workload" in self.form.slots

    def _take(self, kind: str, fits: Callable[[Clue], bool] = lambda clue: True) -> str | None:
        clue = next((each for each in self.left if each.kind == kind and fits(each)), None)
        if clue is None:
            return None
        self.left.remove(clue)
        self.invented += [clue.text] * clue.is_guess
        return clue.text

    def _value(self, kind: str, *, required: bool) -> str | None:
        match kind:
            case "nodes" | "links" | "sides" | "direction":
                return self._targets(kind, required)
            case "node":
                return self._take("nodes", lambda clue: not clue.is_whole)
            case "cluster":
                named = self._take("nodes", lambda clue: clue.is_whole)
                return named.split()[-1] if named else self._cluster()
            case "from":
                several = sum(each.kind == "nodes" for each in self.left) > 1
                return self._take("nodes", lambda clue: several and clue.before == "from")
            case "outcome":
                return self._take("text", lambda clue: clue.before == "with")
            case "pattern":
                return self._take("text")
            case "escaped":
                text = self._take("text")
                return text and _as_pattern(text)
            case "statistic":
                return self._take(kind) or self._percentile()
            case "for" | "every":
                last = self.left[-1:] if self.form.is_fault else self.left
                return self._take(kind) or self._take(
                    "duration", lambda clue: clue in last and (required or kind == "for")
                )
            case "percent":
                # `errors < 5` is a count, whereas `error rate < 0.01` is a share.
                return self._take(kind) or self._take("number", lambda c: c.text.startswith("0"))
            case "compare":
                # `100ms > latency` has the amount first.
                reverse = self._take(kind, lambda clue: clue.before in _AMOUNT_MARKS)
                return reverse.translate(_MIRRORED) if reverse else self._take(kind)
        if kind in AMOUNTS:
            return self._take(kind) or self._take("variable") or self._bare(kind, required)
        return self._take(kind)

    def _bare(self, kind: str, required: bool) -> str | None:
        """Take a number without a unit. For a check, the compiler proposes the unit."""
        number = self._take("number") if required or kind == "number" else None
        if number and kind == "duration" and self.form.is_fault:
            self.invented.append("ms")
            return f"{number}ms"
        return number

    def _percentile(self) -> str | None:
        """Read `95% of requests within 1s`."""
        share = self._take("percent")
        return share and ("max" if share == "100%" else f"p{share[:-1]}")

    def _cluster(self) -> str | None:
        self.invented += self.names.clusters[:1] * (len(self.names.clusters) > 1)
        self.invents_target = True
        return next(iter(self.names.clusters), None)

    def _targets(self, kind: str, required: bool) -> str | None:
        groups: list[list[Clue]] = []
        for clue in (each for each in self.left if each.kind == "nodes"):
            self.invented += [clue.text] * clue.is_guess
            if groups and _continues(groups, clue, kind):
                groups[-1].append(clue)
            else:
                groups.append([clue])
        self.left = [each for each in self.left if each.kind != "nodes"]
        if not groups and required and kind != "sides" and self.names.nodes:
            # A network fault without a target means the whole network.
            is_whole = kind == "links" and self.names.clusters
            target = f"all of {self.names.clusters[0]}" if is_whole else self.names.nodes[0]
            self.invented.append(target)
            self.invents_target = True
            groups = [[Clue("nodes", target)]]
        sides = [", ".join(clue.text for clue in group) for group in groups]
        is_directed = len(groups) == 2 and groups[1][0].before in ("->", "to")
        if kind == "sides":
            return None if is_directed else self._sides(groups, sides)
        if is_directed:
            prefix = {"links": "links ", "direction": ""}.get(kind)
            return None if prefix is None else f"{prefix}{sides[0]} -> {sides[1]}"
        if kind == "links" and len(sides) == 2:
            return f"links between {sides[0]} and {sides[1]}"
        if len(sides) != 1 or kind == "direction":
            self.left += [clue for group in groups for clue in group]
            return None
        return f"links of {sides[0]}" if kind == "links" else sides[0]

    def _sides(self, groups: list[list[Clue]], sides: list[str]) -> str | None:
        if len(sides) > 1:
            return " | ".join(sides)
        if groups and not groups[0][0].is_whole:
            self.invented.append("others")
            return f"{sides[0]} | others"
        cluster = sides[0].split()[-1] if sides else self._cluster()
        self.invented.append(f"minority({cluster})")
        return cluster and f"minority({cluster}) | others"


def _continues(groups: list[list[Clue]], clue: Clue, slot: str) -> bool:
    """Return whether a target belongs to the group before it. `and` can also separate two sides."""
    if clue.before != "and":
        return clue.before in (",", clue.mark)
    return groups[0][0].before != "between" and (slot == "nodes" or len(groups) > 1)


def _with_roles(values: Sequence[Clue]) -> list[Clue]:
    return [
        replace(each, kind=_ROLES[each.before])
        if each.kind in ("duration", "variable") and each.before in _ROLES
        else each
        for each in values
    ]


def _as_pattern(literal: str) -> str:
    """Return the string literal of the regular expression that matches just the given literal."""
    special, kept = r"\\\\|\{\{|\}\}|[][().*+?^$|]", r"\\.|\{[^{}]*\}"
    return re.sub(f"({special})|{kept}", lambda e: rf"\\{e[1]}" if e[1] else e[0], literal)
