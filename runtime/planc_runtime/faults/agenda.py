"""What a block still has to do: where it ends first, its green would not be that of the plan."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from planc_runtime.plan.actions import Action, Fault, Heal, Step
from planc_runtime.plan.spot import Spot

_NEEDLESS = frozenset({"start", "resume", "wait", "mark"})
"""What the end of a block does by itself, or what asks nothing of the system."""
_ANSWERED_AT_THEIR_END = frozenset({"expect", "eventually", "stays", "wait_until"})


class Agenda:
    """Once is enough for a statement: the last round of `repeat every` is cut short by nature."""

    def __init__(self) -> None:
        self._done: dict[tuple[Spot | None, str], bool] = {}

    def plan(self, actions: Iterable[Action]) -> None:
        for action in actions:
            if not isinstance(action, Heal) and _kind(action) not in _NEEDLESS:
                self._done.setdefault((action.spot, action.describe()), False)

    def begin(self, action: Action) -> None:
        if _kind(action) in _ANSWERED_AT_THEIR_END:
            self.plan([action])
        else:
            self.end(action)

    def end(self, action: Action) -> None:
        self._done[action.spot, action.describe()] = True

    def left(self) -> Iterator[tuple[Spot | None, str]]:
        """Yield the place and the words of each statement that has not had its turn."""
        return (statement for statement, done in self._done.items() if not done)


def _kind(action: Action) -> str:
    return action.kind if isinstance(action, Fault | Step) else ""
