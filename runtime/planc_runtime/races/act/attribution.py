"""The call that has sent each statement of an overlap.

A connection stays with the call that has used it last, for as long as that call runs. So when both
calls go on at once, as after a lock, the moment of a statement says nothing. A call only gets a
connection that no other call can be using.
"""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from math import inf

from planc_runtime.interfaces.sql_statements import SqlStatement


@dataclass(slots=True)
class Course:
    """The times of one call."""

    sent: float
    answered: float = inf
    stopped: float = inf
    """From then on, it is held or waits for planc's lock."""
    released: float = inf
    held: SqlStatement | None = None

    def is_running(self, at: float) -> bool:
        return self.sent <= at <= self.answered

    def is_stopped(self, at: float) -> bool:
        return self.stopped < at < self.released

    def keeps_connections(self, at: float) -> bool:
        """A job that was held goes on after the answer. A held connection sends nothing."""
        if self.held is None:
            return self.is_running(at)
        return not self.is_stopped(at) and (self.is_running(at) or self.answered < self.released)


def senders_of(
    statements: Iterable[SqlStatement],
    courses: Mapping[int, Course],
    needs_no_call: Callable[[SqlStatement], bool],
) -> list[int | None]:
    """Return the index of each statement's call, or None. `courses` are in the order of sending."""
    owners = _Owners(courses)
    senders = []
    for statement in statements:
        index = owners.known_sender(statement)
        if index is None and not (statement.sql and needs_no_call(statement)):
            index = owners.only_possible_sender(statement)
        if index is not None:
            owners.give(statement, index)
        senders.append(index)
    return senders


@dataclass(slots=True)
class _Owners:
    courses: Mapping[int, Course]
    _last_user: dict[str, int] = field(default_factory=dict)
    _latest: dict[tuple[int, str], str] = field(default_factory=dict)
    """The connection that each call has used last on each node. It has returned the others."""

    def give(self, statement: SqlStatement, index: int) -> None:
        self._last_user[statement.connection] = index
        self._latest[index, statement.sender] = statement.connection

    def known_sender(self, statement: SqlStatement) -> int | None:
        for index, course in self.courses.items():
            if course.held is statement:
                return index
        user = self._last_user.get(statement.connection)
        if user is None or self._latest[user, statement.sender] != statement.connection:
            return None
        return user if self.courses[user].keeps_connections(statement.time) else None

    def only_possible_sender(self, statement: SqlStatement) -> int | None:
        at, user = statement.time, self._last_user.get(statement.connection)
        free = {i: e for i, e in self.courses.items() if e.sent <= at and not e.is_stopped(at)}
        # What comes after the answers is a late commit or a job.
        possible = [index for index, each in free.items() if each.is_running(at)] or list(free)
        if len(possible) == 1 or user in possible:
            return user if user in possible else possible[0]
        # A lock is granted to the call that has waited longest.
        return next(
            (each for each in possible if (each, statement.sender) not in self._latest), None
        )
