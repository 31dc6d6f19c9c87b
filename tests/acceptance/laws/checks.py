"""The checks of a load's requests, grouped by what their plain words rule out."""

from dataclasses import dataclass


@dataclass(frozen=True)
class Limit:
    measure: str
    relation: str
    bound: str

    def __str__(self) -> str:
        return f"{self.measure} {self.relation} {self.bound}"

    def over(self, scope: str) -> Limit:
        """Return the limit for some operations, some nodes or a window."""
        return Limit(f"{self.measure} {scope}".strip(), self.relation, self.bound)


def _limits(*texts: str) -> tuple[Limit, ...]:
    return tuple(Limit(*text.rsplit(maxsplit=2)) for text in texts)


ERRORS = _limits("availability >= 99%", "error rate < 1%", "error rate == 0%")
"""A few errors break these, wherever they are."""
OUTAGES = _limits("downtime < 300ms", "availability over time >= 95%")
DELAYS = _limits("max latency < 200ms")
"""One delayed request breaks these."""
USUAL_DELAYS = _limits("p90 latency < 200ms", "mean latency < 100ms", "p50 latency < 200ms")
RECOVERY = Limit("recovery after each fault", "<", "2s")

NO_ERRORS = (
    *(f"expect {limit}" for limit in ERRORS),
    "always error rate < 1%",
    "never availability < 99%",
    'expect all(r.outcome == "ok" for r in traffic.requests)',
    'expect count([r for r in traffic.requests if r.outcome != "ok"]) == 0',
)
NO_DELAYS = (
    *(f"expect {limit}" for limit in DELAYS),
    "always max latency < 200ms",
    "expect all(r.latency < 200ms for r in traffic.requests)",
)


def volume(rate: int) -> tuple[Limit, ...]:
    """Return the limits that a load meets if nearly all of its requests succeed."""
    return tuple(Limit(name, ">=", f"{rate * 9 // 10}/s") for name in ("throughput", "goodput"))
