"""Queries about whether an expression can have another value each time that it is evaluated."""

from planc import model as m
from planc.vocabulary.functions import FUNCTIONS
from planc_vocabulary.port_selection import ADDRESS_FIELDS

_UNIQUE = "unique_number"
_CHOICES = ("leader", "any_of", "minority", "majority")
_WITHOUT_STATE = (_UNIQUE, "unique_key", "node", "url", "endpoint")
"""The functions that need a running system, but read nothing of it that changes."""
_FIXED_FIELDS = ("name", "index", "zone", "ip", "ip6", *ADDRESS_FIELDS)


def is_choice(value: m.Expression) -> bool:
    """Return whether an expression chooses nodes, as `leader(store)` and `any 1 of store` do."""
    if isinstance(value, m.Reference):
        return value.has_choice and value.type == "nodes"
    match value:
        case m.ListOf(items=parts) | m.Apply(function="joined" | "leaving_out", arguments=parts):
            return value.type == "nodes" and any(map(is_choice, parts))
    return isinstance(value, m.Apply) and value.function in _CHOICES


def makes_unique_value(value: m.Expression) -> bool:
    return any(isinstance(each, m.Apply) and each.function == _UNIQUE for each in m.walk(value))


def is_fetched(value: m.Expression) -> bool:
    """Return whether an expression has a part to wait for, such as a metric or a Python call."""
    functions = (FUNCTIONS.get(e.function) for e in m.walk(value) if isinstance(e, m.Apply))
    is_awaited = any(isinstance(each, m.PythonValue | m.Measure) for each in m.walk(value))
    return is_awaited or any(each.fetches for each in functions if each)


def is_repeatable(value: m.Expression) -> bool:
    """Return whether two evaluations at the same moment surely give the same value."""
    functions = {each.function for each in m.walk(value) if isinstance(each, m.Apply)}
    return not is_fetched(value) and functions.isdisjoint({_UNIQUE, *_CHOICES})


def has_choice(value: m.Expression) -> bool:
    """Return whether a file's `let` of this value has a part that a scenario takes only once."""
    names = (each for each in m.walk(value) if isinstance(each, m.Reference))
    return is_choice(value) or makes_unique_value(value) or any(e.has_choice for e in names)


def reads_system(value: m.Expression, *, surely: bool = False, ignoring: str = "") -> bool:
    """Return whether an expression may read the state of the running system.

    A name of unknown type may be a node, so its fields count, except with `surely` and for the
    name `ignoring`.
    """
    for part in m.walk(value):
        match part:
            case m.Apply(function="requests_of") | m.Measure():
                return True
            case m.Apply(function=name) if name not in _WITHOUT_STATE:
                if name in _CHOICES or (name in FUNCTIONS and FUNCTIONS[name].needs):
                    return True
            case m.Reference(reads_system=True) | m.PythonValue():
                return True
            case m.Member(field=field) if field in _FIXED_FIELDS:
                continue
            case m.Member(value=owner) if owner.type in ("nodes", "cluster", "mock"):
                return True
            case m.Member(value=owner) | m.Element(value=owner) if not surely:
                if not isinstance(owner, m.Member) and not _is_name(owner, ignoring):
                    return True
    return False


def _is_name(value: m.Expression, name: str) -> bool:
    return isinstance(value, m.Reference) and value.name == name
