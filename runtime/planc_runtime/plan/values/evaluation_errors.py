"""The errors that the evaluation of an expression can raise."""

from collections.abc import Sequence

from planc_runtime.errors import Inconclusive, PlancError


class Missing(PlancError, LookupError):
    """A value, such as a field, status or leader, does not exist (yet). `or none` catches this."""


class NodeDown(Missing):
    """A value depends on nodes that are crashed, stopped, paused or still starting."""

    def __init__(self, message: str, *, nodes: Sequence[str] = ()) -> None:
        super().__init__(message)
        self.nodes = nodes
        """Their display names."""


class NotObserved(Missing):
    """A node did not report a value about itself, so its absence is inconclusive."""


class StatusUnavailable(NotObserved):
    """A running node does not report its status. Even `or none` does not make this conclusive.

    `responded_before` is true if the node has ever reported it.
    """

    def __init__(self, message: str, *, responded_before: bool = False) -> None:
        super().__init__(message)
        self.responded_before = responded_before


class Undecided(NotObserved, Inconclusive):
    """A measure is too uncertain for a comparison or a number. `or none` does not hide this.

    `is_measured` is false if it has no value at all, as before a load has sent enough requests.
    """

    def __init__(self, message: str, *, is_measured: bool = False) -> None:
        super().__init__(message)
        self.is_measured = is_measured


class NoColumn(Missing):
    """A query result has no such column. This is a plan error, which `or none` does not hide."""


class BodyUndecodable(Missing):
    """An expression used a body that cannot be decoded. `or none` does not hide this."""


class BodyTruncated(BodyUndecodable):
    """A body may be incomplete, which any crash can cause."""


class BodyCut(BodyTruncated):
    """A fault may have cut a body short."""


class WrongItems(Missing):
    """A function is not defined for the items of a list, as `sorted` is not for records.

    No state of the system would give it a value, so it is an error of the plan.
    """

    @property
    def as_error_of_plan(self) -> str:
        return f"the plan has a mistake: {self.message}"


class NotNodes(WrongItems):
    """A value stands where nodes belong, but it is no node and names none."""


class Incomparable(Missing):
    """A comparison or condition is neither true nor false. `or none` does not hide this."""


class WrongType(Incomparable):
    """The plan has given its values the wrong types, so waiting does not help."""


class WrongData(Incomparable):
    """The system has sent a value of the wrong type, which satisfies no check."""
