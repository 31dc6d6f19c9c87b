"""The story of one failure, which the terminal, pytest, JUnit and the reports all render."""

from pydantic import Field

from planc_runtime.history.witness import Witness
from planc_runtime.interfaces.exchange import Exchange
from planc_runtime.results.json_record import Record
from planc_vocabulary.result_kinds import ResultKind

EVIDENCE_LINES = 12
"""The maximum number of lines of evidence in a story. The report has all of them."""
WITHOUT_SERVICE = frozenset(
    {
        ResultKind.FLOWS_STOPPED,
        ResultKind.KEY_NEVER_FOUND,
        ResultKind.NOT_SERVING,
        ResultKind.WORKLOAD_REJECTED,
        ResultKind.WORKLOAD_UNANSWERED,
    }
)
"""The results that an error of the load can explain, even a routine one such as a timeout."""


class StoryFault(Record):
    text: str
    """The fault with the nodes that it hit: "partition n2 | n1, n3"."""
    start: float
    end: float | None = None
    """None if it was never healed."""
    count: int = 1
    """How often it was injected between `start` and `end`."""
    leaders: list[str] = Field(default_factory=list)
    destroys: bool = False
    """Whether it can destroy data, as a crash can and a pause cannot."""


class Story(Record):
    line: str
    promise: str
    """The statement of the plan, or a promise that every scenario makes."""
    measured: str
    wanted: str = ""
    """What the promise means, unless it says so itself."""
    witness: Witness | None = None
    exchanges: list[Exchange] = Field(default_factory=list)
    """The request and its response. There are two if the failure is between two requests."""
    order: list[str] = Field(default_factory=list)
    """The database statements of overlapping requests."""
    faults: list[StoryFault] = Field(default_factory=list)
    other_faults: int = 0
    """The number of further faults between the last right answer and the first wrong one."""
    unharmed_losses: int = 0
    """The number of the witness's `losses` in whose period no fault was active."""
    is_after_faults: bool = False
    """True if the failure has a period, and `faults` had all ended well before it."""
    found: list[str] = Field(default_factory=list)
    logs: list[str] = Field(default_factory=list)
    notes: list[str] = Field(default_factory=list)
    xfails: list[str] = Field(default_factory=list)
    """The lines that would make a race a known bug."""
    replay: str = ""
    """The command that repeats this failure alone, if there is one."""

    def has_cause_of(self, other: Story) -> bool:
        """Return whether both concern one operation, or the same faults did the same to both."""
        own, others = self.witness, other.witness
        if own is None and others is None and self.faults and self.exchanges:
            responses = [[each.response for each in story.exchanges] for story in (self, other)]
            is_alike = (self.faults, self.measured) == (other.faults, other.measured)
            return is_alike and responses[0] == responses[1]
        if own is None or others is None:
            return False
        if own.sent in others.affected or others.sent in own.affected:
            return True
        faults = [[each.start for each in story.faults if each.destroys] for story in (self, other)]
        return own.is_loss and others.is_loss and not set(faults[0]).isdisjoint(faults[1])
