"""The `allow` lines that accept a bad result of some requests, in the compiler and the runtime.

Only such a line accepts it. A check never does, so that a further check cannot make a scenario
pass.
"""

from dataclasses import dataclass

OUTAGE = "outage"
"""Requests or streams need not work again after the faults."""
STOPPED_FLOWS = "stopped-flows"
"""Some flows may miss a `within` or stop at an error, although no fault is active."""
OF_REQUESTS = (OUTAGE, STOPPED_FLOWS)


@dataclass(frozen=True, slots=True)
class Allowance:
    """`allow RULE of OPERATION on WORKLOAD`. None stands for all operations or workloads."""

    rule: str
    operation: str | None = None
    workload: str | None = None

    def covers(self, other: Allowance) -> bool:
        """Return whether this line accepts everything that another would."""
        return (
            self.rule == other.rule
            and self.operation in (None, other.operation)
            and self.workload in (None, other.workload)
        )

    def __str__(self) -> str:
        of = f" of {self.operation}" if self.operation else ""
        on = f" on {self.workload}" if self.workload else ""
        return f"allow {self.rule}{of}{on}"
