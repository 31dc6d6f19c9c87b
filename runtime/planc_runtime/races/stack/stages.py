"""The states from which the calls of a block are sent."""

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from planc_runtime.databases.contents import Contents
from planc_runtime.plan.expressions.expr import Expr
from planc_runtime.races.record.calls import Start, StudiedCall
from planc_runtime.races.record.changes import Place
from planc_runtime.races.record.runs import Run
from planc_runtime.races.stack.sender import Call, User
from planc_runtime.races.stack.table_comparison import RowNames


class State(NamedTuple):
    contents: Contents
    checkpoint: Sequence[Callable[[], None]]
    """The functions that bring back the cookies, the logins and the requests of the mocks."""


@dataclass(slots=True)
class Stage:
    """A start that has been prepared."""

    start: Start
    contents: Contents
    results: Mapping[str, Expr]
    """The values of the block's names."""
    sent: Counter[Place]
    fresh: RowNames | None = None
    calls: dict[StudiedCall, tuple[Call, Call]] = field(default_factory=dict)
    """Each call with the values of this stage, and its variant."""
    renewed: Mapping[int, Expr] = field(default_factory=dict)
    """The replacements for the results of steps before the block."""
    with_cookies: frozenset[User] = frozenset()
    keys: Counter[Place] = field(default_factory=Counter)
    """The number of idempotency keys that each route of a mock has got by then."""

    def call_of(self, entry: StudiedCall, *, is_variant: bool = False) -> Call:
        return self.calls[entry][is_variant]


@dataclass(frozen=True, eq=False, slots=True)
class StagedRun(Run):
    """A run with the means to go on from it, or to return to its end."""

    stage: Stage
    end: State


def staged(run: Run) -> StagedRun:
    """Return a run that the judge has handed back. Only a stored one has lost its stage."""
    assert isinstance(run, StagedRun)
    return run
