"""The functions with which a generated module writes a comprehension as a generator expression.

    planc.collect(b - a for a, b in planc.items_of("a, b", pairs) if planc.where(a > 0))

Python runs that generator once, with an expression for each name, and so builds the same tree as
`comprehension`. No value is computed before a scenario evaluates the tree.
"""

from collections.abc import Iterable, Iterator
from contextvars import ContextVar
from typing import Any

from planc_runtime.plan.expressions.comprehensions import Item, Loop, Unpacked, comprehension, loop
from planc_runtime.plan.expressions.expr import Expr
from planc_runtime.plan.expressions.loop_items import require_step_parts
from planc_vocabulary.name_patterns import Pattern, parse_pattern, pattern_text

_LOOPS: ContextVar[list[Loop]] = ContextVar("planc_loops")
"""The loops of the generator that is running."""


def _run(generator: Iterable[Any]) -> tuple[Any, list[Loop]]:
    loops: list[Loop] = []
    with _LOOPS.set(loops):
        (item,) = generator
    return item, loops


def collect(generator: Iterable[Any]) -> Expr:
    """Build a list from a generator expression over `items_of`."""
    item, loops = _run(generator)
    return comprehension(item, *loops)


def collect_fields(generator: Iterable[tuple[Any, Any]]) -> Expr:
    """Build a record from a generator expression of names and values."""
    (name, item), loops = _run(generator)
    return comprehension(item, *loops, key=name)


def items_of(names: str, values: Any) -> Iterator[Any]:
    """Stand for the items of a list, after the `in` of such a generator."""
    _LOOPS.get().append(loop(names, values))
    yield _parts(parse_pattern(names), Item(names))


def where(condition: Any) -> bool:
    """Filter the items of the last `items_of`, after the `if` of such a generator."""
    loops = _LOOPS.get()
    loops[-1] = loops[-1]._replace(conditions=(*loops[-1].conditions, condition))
    return True


def parts(names: str, whole: Any) -> Any:
    """Take a list apart: `a, b = planc.parts("a, b", pair)`. Raises as `require_step_parts`."""
    require_step_parts(names, whole)
    return _parts(parse_pattern(names), whole)


def _parts(pattern: Pattern, whole: Any) -> Any:
    if isinstance(pattern, str):
        return whole
    return tuple(
        _parts(each, Unpacked(pattern_text(each), whole, position, len(pattern)))
        for position, each in enumerate(pattern)
    )
