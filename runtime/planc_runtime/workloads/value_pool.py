"""Pool of previously written values that later operations can refer to.

`remove` and `contains` refer to elements that `add` has added. An operation that the checkers do
not know refers to a value that another operation supplied under the same parameter name, as in
`pay(payment, amount)` and `refund(payment)`, unless the plan gives the parameter a role.
"""

import random
from collections import defaultdict
from dataclasses import dataclass, field
from typing import Any

from planc_runtime.workloads.spec import LoadSpec
from planc_vocabulary.operation_semantics import VALUES, Meaning
from planc_vocabulary.operation_verbs import VERBS

_ELEMENT = "element of a set"
_OF_SETS = frozenset({"remove", "contains"})
_NEW_PROBABILITY, _REUSE_PROBABILITY = 1 / 16, 1 / 16
"""The probabilities of using a new value, and of using a value that was already consumed."""
_MAX_VALUES = 1000
"""Maximum number of values that are remembered per key."""


@dataclass(slots=True)
class KeyValues:
    """The available and the consumed values of one key."""

    available: list[Any] = field(default_factory=list)
    taken: list[Any] = field(default_factory=list)


class ValuePool:
    """Tracks the values that the operations of one workload have supplied."""

    def __init__(self, spec: LoadSpec, rng: random.Random) -> None:
        self._rng = rng
        self._supplies: dict[str, list[tuple[int, str]]] = defaultdict(list)
        """For each operation, the position and group of each argument that others refer to."""
        self._refers: dict[str, dict[int, str]] = defaultdict(dict)
        self._keyless: set[str] = set()
        """Groups that are not partitioned by key, because one of their operations has no key."""
        self._known: dict[tuple[str, Any], KeyValues] = defaultdict(KeyValues)
        self._index_parameters(spec)

    def _index_parameters(self, spec: LoadSpec) -> None:
        uses: dict[str, list[tuple[bool, str, int]]] = defaultdict(list)
        for name, shape in spec.operations.items():
            meaning = shape.meaning
            if name in spec.mix:
                for place, role in enumerate(meaning.roles):
                    if role in VALUES:
                        group = _group_name(meaning, shape.parameters[place])
                        refers = _refers(meaning) and shape.parameters[place] not in shape.unique
                        uses[group].append((refers, name, place))
        for group, found in uses.items():
            # If no operation is known to supply the value, the first one does.
            first = next((one for one in found if not one[0]), found[0])
            if group == _ELEMENT and first[0]:
                continue
            for refers, name, place in found:
                if refers and (name, place) != first[1:]:
                    self._refers[name][place] = group
                elif len(found) > 1:
                    self._supplies[name].append((place, group))
                if spec.operations[name].meaning.key is None:
                    self._keyless.add(group)

    def __bool__(self) -> bool:
        return bool(self._refers)

    def refers(self, name: str) -> bool:
        return name in self._refers

    def draw(self, name: str, meaning: Meaning, args: list[Any]) -> None:
        """Replace new values with earlier ones in the arguments of a referring operation."""
        for place, group in self._refers[name].items():
            known = self._of(group, meaning, args)
            roll = self._rng.random()
            if roll < _NEW_PROBABILITY:
                continue
            if known.taken and (
                roll < _NEW_PROBABILITY + _REUSE_PROBABILITY or not known.available
            ):
                args[place] = self._rng.choice(known.taken)
            elif known.available:
                at = self._rng.randrange(len(known.available))
                args[place] = known.available[at]
                if meaning.verb != "contains":
                    _keep(known.taken, known.available.pop(at))

    def record_success(self, name: str, meaning: Meaning, args: tuple[Any, ...]) -> None:
        """Remember the values that an operation supplied."""
        for place, group in self._supplies.get(name, ()):
            _keep(self._of(group, meaning, args).available, args[place])

    def _of(self, group: str, meaning: Meaning, args: Any) -> KeyValues:
        key = None if group in self._keyless or meaning.key is None else args[meaning.key]
        return self._known[group, key]


def _group_name(meaning: Meaning, parameter: str) -> str:
    return _ELEMENT if meaning.verb in _OF_SETS or meaning.verb == "add" else parameter


def _refers(meaning: Meaning) -> bool:
    """Return whether an operation may reuse a value. Checkers require unique values in writes."""
    return meaning.verb in _OF_SETS or meaning.verb not in VERBS


def _keep(values: list[Any], value: Any) -> None:
    values.append(value)
    if len(values) > _MAX_VALUES:
        del values[0]
