"""Inference of what a client operation does (such as read or write) and which parameter is its key
or value.

Explicit roles take precedence, followed by unambiguous parameter names. Then the client as a whole
decides: the only parameter of its `read`, or a parameter in the paths of several operations, is the
key. The remaining parameters fill the verb's remaining roles in order.

If the name of an operation does not say what it does, the generated module records the result, as
in `means="write(key, value)"`. Workloads use it to generate arguments, and checkers to normalize
the history.
"""

from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field

from planc.analysis.protocols.base import ParameterPositions
from planc.syntax import nodes as n
from planc_vocabulary.operation_semantics import VALUES, Meaning
from planc_vocabulary.operation_verbs import VERBS, canonical_verb
from planc_vocabulary.parameter_roles import CERTAIN_KEYS, implied_role

_NUMERIC_ROLES = frozenset({"amount", "sequence"})
_OPTIONAL_ROLES = frozenset({"client", "sequence", "ttl", "token", "other"})
"""The roles that an operation may have in addition to its required ones."""


@dataclass(slots=True)
class OperationShape:
    """The facts about one operation from which its semantics are inferred."""

    verb: str
    parameters: tuple[str, ...]
    explicit_roles: tuple[str | None, ...]
    """The explicit role of each parameter, or None."""
    address: frozenset[str] = frozenset()
    """The parameters that select the data, such as those in a URL path."""
    content: frozenset[str] = frozenset()
    """The parameters elsewhere in the request."""
    roles: dict[str, str] = field(default_factory=dict)

    @property
    def needs(self) -> tuple[str, ...]:
        verb = VERBS.get(self.verb)
        return verb.roles if verb is not None else ()

    @property
    def open(self) -> list[str]:
        """The parameters that have no role yet."""
        return [name for name in self.parameters if name not in self.roles]


def shape(line: n.Operation, positions: ParameterPositions) -> OperationShape:
    """Collect an operation's explicit roles and the positions of its parameters in the request."""
    return OperationShape(
        canonical_verb(line.name.id if line.verb is None else line.verb.id),
        tuple(each.id for each in line.parameters),
        tuple(each.id if each is not None else None for each in line.roles),
        positions.address,
        positions.content,
    )


def infer_semantics(shapes: Sequence[OperationShape]) -> list[Meaning]:
    """Infer the semantics of all operations of one client."""
    for each in shapes:
        pairs = zip(each.parameters, each.explicit_roles, strict=True)
        each.roles = {name: role for name, role in pairs if role is not None}
    tiers = _key_candidates(shapes)
    for each in shapes:
        _assign_key_role(each, tiers)
    known_key_names = {
        name for each in shapes for name, role in each.roles.items() if role == "key"
    }
    for each in shapes:
        _assign_key_role(each, [frozenset(known_key_names)])
        _assign_other_roles(each)
    return [Meaning(s.verb, tuple(s.roles[name] for name in s.parameters)) for s in shapes]


def unique_parameters(
    line: n.Operation, meaning: Meaning, client: Sequence[n.Operation]
) -> tuple[str, ...]:
    """Return the parameters that only their written role keeps from being linked by name.

    A workload passes the `payment` of `pay` on to `refund`, but `number n` promises a new value.
    """
    shared = {each.id for other in client if other is not line for each in other.parameters}
    return tuple(
        name.id
        for name, role in zip(line.parameters, line.roles, strict=True)
        if meaning.verb not in VERBS and role and role.id in VALUES and name.id in shared
    )


# --- the key ------------------------------------------------------------------------------------


def _key_candidates(shapes: Sequence[OperationShape]) -> list[frozenset[str]]:
    """Return sets of parameter names that are candidates for the key, the most certain first."""
    explicit = {name for each in shapes for name, role in each.roles.items() if role == "key"}
    only = {
        each.parameters[0]
        for each in shapes
        if each.verb in ("read", "delete") and len(each.parameters) == 1 and not each.roles
    }
    common = Counter(name for each in shapes for name in each.address)
    shared = {name for name, times in common.items() if times > 1 and _may_be_key(name)}
    named = {name for each in shapes for name in each.parameters if implied_role(name) == "key"}
    return [frozenset(names) for names in (explicit, CERTAIN_KEYS, only, shared, named)]


def _may_be_key(name: str) -> bool:
    return implied_role(name) in (None, "key")


def _among(names: Iterable[str], wanted: frozenset[str]) -> list[str]:
    return [name for name in names if name in wanted]


def _assign_key_role(shape: OperationShape, tiers: Iterable[frozenset[str]]) -> None:
    if "key" in shape.roles.values() or (shape.verb in VERBS and "key" not in shape.needs):
        return
    found = next((each for names in tiers if (each := _among(shape.open, names))), [])
    if len(found) == 1 or (found and shape.verb in VERBS):
        # Several candidates form one address. Enough parameters are left for the other roles.
        parts = found[: len(shape.open) - len(shape.needs) + 1]
        shape.roles.update(dict.fromkeys(parts, "part"))
        shape.roles[found[0]] = "key"
        return
    named = [name for name in shape.open if implied_role(name) == "key"]
    if len(shape.open) < 2 or (len(shape.needs) < 2 and not named):
        return
    in_path = [name for name in shape.open if name in shape.address - shape.content]
    possible_keys = [name for name in shape.open if _may_be_key(name)] if shape.needs else named
    likely = in_path if len(in_path) == 1 else possible_keys
    if likely:
        shape.roles[likely[0]] = "key"


# --- other roles --------------------------------------------------------------------------------


def _assign_other_roles(shape: OperationShape) -> None:
    needed = [role for role in shape.needs if role != "key" and role not in shape.roles.values()]
    for name in shape.open:
        if (role := implied_role(name)) in needed and role is not None:
            shape.roles[name] = role
            needed.remove(role)
    non_optional = [name for name in shape.open if implied_role(name) not in _OPTIONAL_ROLES]
    if needed and needed[0] in VALUES and not non_optional:
        non_optional = shape.open[:1]
    for name in non_optional:
        if needed:
            role = needed.pop(0)
            number = role == "value" and implied_role(name) in _NUMERIC_ROLES
            shape.roles[name] = "number" if number else role
    for name in shape.open:
        role = implied_role(name)
        shape.roles[name] = "value" if role in (None, "key") else str(role)
