"""The steps before an `explore together` that have made its records, and can make fresh ones."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import fields, is_dataclass, replace
from typing import Any

from planc_runtime.plan.expressions.expr import Expr, NamedValue
from planc_runtime.plan.statements.actions import Step

Definition = tuple[Expr, Any]
"""The result of a `call` or a `let`, and the `Step` or the expression that has yielded it."""


def needed_by(block: Sequence[Any], earlier: Sequence[Definition]) -> list[Definition]:
    """Return the steps whose results a block uses, and the calls that use those results too."""
    known = {id(result) for result, _ in earlier}
    needed = known.intersection(_results_in(block))
    while True:
        count = len(needed)
        for result, source in earlier:
            used = known.intersection(_results_in(source))
            if id(result) in needed or (isinstance(source, Step) and used & needed):
                needed |= {id(result), *used}
        if len(needed) == count:
            return [each for each in earlier if id(each[0]) in needed]


def substituted(source: Any, results: Mapping[int, Expr]) -> Any:
    """Replace earlier results, which are keyed by `id` because `==` builds an expression."""
    if id(source) in results:
        return results[id(source)]
    if results.keys().isdisjoint(_results_in(source)):
        return source
    parts = {key: substituted(each, results) for key, each in _parts(source).items()}
    if isinstance(source, list | tuple):
        return type(source)(parts.values())
    return parts if isinstance(source, Mapping) else replace(source, **parts)


def texts_in(source: Any) -> Iterator[str]:
    """Yield the constant texts in the values of a body, such as the title in a recorded form."""
    if isinstance(source, str):
        yield source
    elif isinstance(source, Expr):
        # A text that is a field of the expression itself is a name.
        for part in _parts(source).values():
            if not isinstance(part, str):
                yield from texts_in(part)
    else:
        for part in _parts(source).values():
            yield from texts_in(part)


def _results_in(source: Any) -> Iterator[int]:
    if isinstance(source, NamedValue):
        yield id(source)
    else:
        for part in _parts(source).values():
            yield from _results_in(part)


def _parts(source: Any) -> Mapping[Any, Any]:
    if isinstance(source, Expr | Step) and is_dataclass(source):
        return {each.name: getattr(source, each.name) for each in fields(source) if each.init}
    if isinstance(source, list | tuple):
        return dict(enumerate(source))
    return source if isinstance(source, Mapping) else {}
