"""A fault in a scenario's `summary.json`: what it hit, and the evidence of its effect."""

from pydantic import Field

from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.results.json_record import Record
from planc_vocabulary.rolled_back import RolledBack, describe_changes


class FaultSummary(Record):
    name: str
    """The source text of the fault: "crash leader(store) for 5s"."""
    kind: str = ""
    """The kind of fault without its targets: "crash", "partition", "slow_disk"."""
    line: str = ""
    targets: list[str] = Field(default_factory=list)
    start: float
    """Seconds on the controller's clock."""
    end: float | None = None
    hold: InjectionStatus
    proof: str = ""
    """The evidence that the fault was applied: "pid 4711 gone after 3 ms"."""
    healed: str = ""
    """The evidence that the fault was healed. It is empty until then."""
    met: int | None = None
    """The number of times that it had an effect. It is None if uncountable or still active."""
    effect: str = ""
    """The effect, or the reason why there was none: "packets cut off: 31"."""
    rolled_back: list[RolledBack] = Field(default_factory=list)
    """The changes that a power cut undid, by node and path."""
    unflushed_clusters: list[str] = Field(default_factory=list)
    """The clusters in which it hit a node that the plan had never synced."""
    shortfall: str = ""
    """What the statement asks for and the fault did not do, such as tearing a write."""
    spared: list[str] = Field(default_factory=list)
    """The installed code and the caches that a disk fault left intact."""
    applied: str = ""
    """The fault with the nodes that it hit, and without its duration: "crash n2"."""
    leaders: list[str] = Field(default_factory=list)
    """The targets that were leaders when it began."""
    incident: tuple[str, int] | None = None
    """The `fault` block that injected it, and the number of faults before that block."""

    @property
    def label(self) -> str:
        """The fault with its nodes, or its statement if it was not applied."""
        return self.applied or self.name

    def describe_rollback(self, *, is_whole: bool = False) -> list[str]:
        """Return one sentence for each node on which a power cut undid changes."""
        return [
            f"{self.line}: the power cut of {node} at {self.start:.3f} s rolled back "
            + describe_changes(
                [each for each in self.rolled_back if each.node == node], is_whole=is_whole
            )
            for node in dict.fromkeys(each.node for each in self.rolled_back)
        ]
