"""The Operation record: a client's request, its result and its timestamps."""

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from planc_runtime.history.spilled_values import STAND_INS, loaded, loaded_arguments, spilled
from planc_runtime.interfaces.operation_outcome import Outcome as Outcome
from planc_runtime.interfaces.reply_class import SERVED, SUCCEEDED, ReplyClass, default_class
from planc_vocabulary.cluster_tag import ClusterTag
from planc_vocabulary.operation_semantics import Meaning

READS = frozenset({"read", "final_read"})
"""The normalized names of operations that return an object's whole value."""


@dataclass(slots=True)
class Operation:
    index: int
    """The position in order of invocation, without gaps, over all workloads of the scenario."""
    process: int
    """The logical client. It has at most one operation in flight, and ends with its first unknown
    outcome.
    """
    f: str
    """The client's name for the operation or, once normalized, a standard verb such as "read" or
    "cas".
    """
    args: tuple[Any, ...]
    """The arguments as the client declares them, such as (key,), (key, value) or (key, old,
    new).
    """
    intended: float
    """The scheduled start in an open-loop workload, in seconds since the scenario began."""
    invoked: float
    completed: float | None = None
    """None while the operation is in flight, and permanently if no response arrived."""
    outcome: Outcome = Outcome.UNKNOWN
    value: Any = None
    """The result of an ok operation."""
    error: str | None = None
    workload: str = ""
    node: str | None = None
    """The node that the request was sent to. Its name is unique only within its `cluster`."""
    extra: dict[str, Any] = field(default_factory=dict)
    began: int = -1
    """The ordinal of the invocation among all events of the history, or -1 if it was not
    recorded.
    """
    ended: int = -1
    """The ordinal of the completion. Several events can have the same virtual time, and only their
    ordinals order them.
    """
    means: Meaning | None = None
    """The declared meaning of `f` and `args`, if it differs from the default for that name."""
    own: Operation | None = field(default=None, repr=False, compare=False)
    """For a normalized operation, the operation as it was recorded."""
    error_class: ReplyClass | None = None
    """Why the outcome is not ok. Whoever changes `error` sets it too. Read `reply_class`."""
    cluster: str | None = None
    """The cluster that the request was sent to. A file states it only if there are several."""
    displays_cluster: bool = False
    """See `ClusterTag.is_displayed`."""
    code: int | str | None = field(default=None, repr=False, compare=False)
    """The `code` of the response to a request of a load, if it has one. Files do not store it."""

    @property
    def cluster_tag(self) -> ClusterTag:
        return ClusterTag(self.cluster, self.displays_cluster)

    @cluster_tag.setter
    def cluster_tag(self, tag: ClusterTag) -> None:
        self.cluster, self.displays_cluster = tag

    @property
    def display_node(self) -> str | None:
        """The `display_name` of its node, which is unique in the scenario."""
        if self.displays_cluster and self.node:
            return self.cluster_tag.display_name(self.node)
        return self.node

    @property
    def reply_class(self) -> ReplyClass:
        if self.outcome is Outcome.OK:
            return ReplyClass.OK
        return self.error_class or default_class(self.outcome, has_error=self.error is not None)

    @property
    def key(self) -> Any:
        position = None if self.means is None else self.means.key
        if position is not None:
            return self.args[position]
        return self.args[0] if self.args else None

    @property
    def called(self) -> str:
        """The client's name for the operation, which `of NAME` in a plan refers to."""
        return self.f if self.own is None else self.own.f

    @property
    def latency(self) -> float | None:
        """The seconds from the intended start to completion, which avoids coordinated omission."""
        return None if self.completed is None else self.completed - self.intended

    @property
    def succeeded(self) -> bool:
        """Whether the response reported success: the outcome is ok, or the status is 202 or 304."""
        return self.outcome is Outcome.OK or self.reply_class in SUCCEEDED

    @property
    def served(self) -> bool:
        """Whether the system processed the request: it succeeded or was deliberately rejected.

        A mismatched cas was served. A refused connection or a 503 was not. Apply `with_absences`
        first, because it decides which 404 responses were served.
        """
        return self.outcome is Outcome.OK or self.reply_class in SERVED

    def keep(self, value: Any) -> None:
        """Set the result. A large one leaves the memory, and `value` reads it when it is used."""
        self.value = value = spilled(value)
        if type(value) in STAND_INS:
            self.__class__ = SpilledOperation


_VALUE_SLOT, _ARGS_SLOT = vars(Operation)["value"], vars(Operation)["args"]
stored_value: Callable[[Operation], Any] = _VALUE_SLOT.__get__
"""Returns what an operation holds as its value, from which `type(operation)` can build another."""
stored_args: Callable[[Operation], tuple[Any, ...]] = _ARGS_SLOT.__get__


class SpilledOperation(Operation):
    """An operation that may hold stand-ins for large values. The others need no properties."""

    __slots__ = ()
    value = property(lambda self: loaded(stored_value(self)), _VALUE_SLOT.__set__)
    args = property(lambda self: loaded_arguments(stored_args(self)), _ARGS_SLOT.__set__)

    def __eq__(self, other: object) -> bool:
        return Operation(*(getattr(self, name) for name in Operation.__slots__)) == other
