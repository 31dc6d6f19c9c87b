"""The functions with which a generated module writes a `for` among actions as a Python loop.

    planc.do_for(planc.crash(n) for n in planc.rounds_of("n", store))

The values are known only when the action runs, so Python's loop is run then, once for each.
"""

from collections.abc import Generator, Iterator
from dataclasses import dataclass
from types import CellType, FunctionType, GeneratorType
from typing import Any, Self

from planc_runtime.plan.expressions.expr import Expr
from planc_runtime.plan.statements.actions import Action, for_each
lazy from planc_runtime.plan.expressions.comprehension_syntax import parts

_ITERATOR = ".0"
"""The name under which a generator expression holds what stands after its `in`."""


@dataclass(frozen=True, eq=False, slots=True)
class _Rounds:
    names: str
    values: Any
    together: bool
    only_checks: bool

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> Any:
        raise TypeError(f"the rounds of `for {self.names}` are known only to `planc.do_for`")


def rounds_of(
    names: str, values: Any, *, together: bool = False, only_checks: bool = False
) -> Iterator[Any]:
    """Stand for the values of a `for`, after the `in` of the generator that `do_for` gets."""
    return _Rounds(names, values, together, only_checks)


def do_for(generator: Generator[Action]) -> Action:
    """Run the actions of a generator expression over `rounds_of` for each value."""
    assert isinstance(generator, GeneratorType)
    frame, code = generator.gi_frame, generator.gi_code
    assert frame is not None
    rounds: _Rounds = frame.f_locals[_ITERATOR]
    outer = tuple(CellType(frame.f_locals[name]) for name in code.co_freevars)
    # The rounds of one generator would share its variable, although they can run at once, and
    # build their blocks later. So each round gets a new generator with the same code.
    new_generator = FunctionType(code, frame.f_globals, closure=outer)

    def body(value: Expr) -> list[Action]:
        target = parts(rounds.names, value) if "," in rounds.names else value
        return list(new_generator(iter([target])))

    return for_each(
        rounds.names, rounds.values, body, together=rounds.together, only_checks=rounds.only_checks
    )
