"""Static test of whether a condition on a response can hold for a server error or no answer."""

import operator
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from planc.tools.diff.conditions.boundary_values import UNKNOWN, constant_of
from planc.tools.diff.conditions.strictness import field
from planc.tools.diff.normalization.canonical_form import Form
from planc_vocabulary.grpc_statuses import REJECTIONS

_CODES = ("code", "status", "exit")
_ERROR_TEXTS = ("error", "errors", "details")
_USUAL_CODES = (500, 503, 599)
_NOT_IMPLEMENTED = 501
_SOME_TEXT = sentinel("_SOME_TEXT")
"""An error message, of which only its presence is known."""
_COMPARISONS: dict[str, Callable[[Any, Any], bool]] = {
    "==": operator.eq,
    "!=": operator.ne,
    "<": operator.lt,
    "<=": operator.le,
    "in": lambda item, items: item in items,
}

Response = Mapping[str, Any]


def accepts_error(condition: Form, reply: Form = None) -> bool:
    """Return whether a condition may hold for a failed request.

    The condition follows `has`, or reads the fields of the local name `reply`. One that reads
    neither the status nor the error needs the content of a successful response.
    """
    fields = {_field_name(each, reply) for each in subforms(condition)}
    if fields.isdisjoint({*_CODES, *_ERROR_TEXTS, "outcome"}):
        return False
    return any(_value(condition, reply, each) is not False for each in _failures(condition))


def _failures(condition: Form) -> Iterator[Response]:
    """Yield failed responses, including those whose codes the condition names."""
    constants = (constant_of(each) for each in subforms(condition) if each[:1] == ("=",))
    for code in (*_USUAL_CODES, *filter(_is_server_error, constants)):
        for outcome in ("fail", "unknown"):
            texts = dict.fromkeys(_ERROR_TEXTS, _SOME_TEXT)
            yield {**dict.fromkeys(_CODES, code), **texts, "exit": UNKNOWN, "outcome": outcome}


def _is_server_error(code: object) -> bool:
    if isinstance(code, str):
        return code != "OK" and code not in REJECTIONS
    return isinstance(code, int) and code >= min(_USUAL_CODES) and code != _NOT_IMPLEMENTED


def subforms(form: Form) -> Iterator[Form]:
    if type(form) is tuple:
        yield form
        for each in form:
            yield from subforms(each)


def _field_name(form: Form, reply: Form) -> str | None:
    match form:
        case ("name", str() as name) if reply is None:
            return name
        case ("Member", *_) if reply is not None and field(form, "value") == reply:
            return str(field(form, "field"))
    return None


def _value(form: Form, reply: Form, response: Response) -> Any:
    """Evaluate a form in three-valued logic, in which UNKNOWN is the third value."""
    if name := _field_name(form, reply):
        return response.get(name, UNKNOWN)
    match form:
        case ("not", inner):
            value = _value(inner, reply, response)
            return not value if isinstance(value, bool) else UNKNOWN
        case ("and" | "or" as word, *operands):
            values, decisive = [_value(each, reply, response) for each in operands], word == "or"
            if any(each is decisive for each in values):
                return decisive
            return not decisive if all(isinstance(each, bool) for each in values) else UNKNOWN
        case (str() as symbol, left, right) if symbol in _COMPARISONS:
            return _compare(symbol, _value(left, reply, response), _value(right, reply, response))
    return constant_of(form)


def _compare(symbol: str, left: Any, right: Any) -> Any:
    if any(each is UNKNOWN for each in (left, right)):
        return UNKNOWN
    if _SOME_TEXT in (left, right) and None not in (left, right):
        return UNKNOWN
    try:
        return _COMPARISONS[symbol](left, right)
    except TypeError:
        # The response has the code of another protocol than the one that the condition expects.
        return False
