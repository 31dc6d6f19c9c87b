"""The account of a violation: one operation, the answers about it, and what the replicas hold."""

from dataclasses import dataclass, field
from enum import StrEnum


@dataclass(frozen=True, slots=True)
class Answer:
    text: str
    """The read with its result, its time and its node."""
    at: float
    index: int | None = None
    """Its index in the history, if it is an operation."""


class Holding(StrEnum):
    """What a node's last answer says about an acknowledged write."""

    HAS = "has"
    LACKS = "lacks"
    REPLACED = "replaced"
    """A later write or removal explains the answer."""
    SILENT = "silent"
    """It gave no answer of its own at the end."""


@dataclass(frozen=True, slots=True)
class Replica:
    node: str
    holding: Holding
    value: str = ""
    """The value of its last answer. That of a collection is left out."""
    was_wrong: bool = False
    """Whether any of its answers lacked the write."""
    kept_it: bool = False
    """Whether it gave a right answer while another one was wrong, or returned the write later."""
    answered_at: float | None = None
    """The time of its last answer, if it was silent at the end."""


@dataclass(frozen=True, slots=True)
class Witness:
    """It explains a verdict, and never decides one. Times are on the controller's clock."""

    call: str
    """The operation with its arguments: "place(17)" or "client 1 wrote x = 7"."""
    node: str
    sent: float
    answered: float | None
    outcome: str
    """How it ended: "acknowledged"."""
    found: list[str] = field(default_factory=list)
    """The observations that contradict it, beginning with the first wrong answer."""
    since: float | None = None
    """The time at which the data was last known to be right, if that is not `sent`."""
    until: float | None = None
    """The time by which the harm was probably done, if that is after the response."""
    read_at: float | None = None
    """The start of the first wrong answer, if that is an operation of the history."""
    span: tuple[float, float] | None = None
    """The starts of the first and the last of the operations that were lost in a row with it."""
    is_loss: bool = False
    affected: list[float] = field(default_factory=list)
    """The start times of the operations in the violation, by which two checks recognize one."""
    last_right: Answer | None = None
    """The last right read. Without one, the acknowledgement is the last right answer."""
    replicas: list[Replica] = field(default_factory=list)
    losses: list[tuple[float, float]] = field(default_factory=list)
    """For the lost operations, or a sample of them: when each was sent, and when it was missed."""
    lost: int = 0
    """The number of all lost operations."""
    is_never_read_back: bool = False
    """Whether no read of any key returned what was written, which casts doubt on the client."""
    index: int | None = None
    """The index of the operation in the history, because several can be sent at one time."""
    read_index: int | None = None
    """The same for the first wrong answer."""

    @property
    def right_at(self) -> float:
        """The time from which a fault may have done the harm."""
        return self.sent if self.since is None else self.since

    @property
    def wrong_at(self) -> float:
        """The time by which the harm was certainly done."""
        times = (self.sent, self.until, self.answered if self.read_at is None else self.read_at)
        return max(each for each in times if each is not None)
