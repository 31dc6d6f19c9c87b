"""The errors of a run by their origin, in tables that add up with that of the load."""

from collections.abc import Sequence
from dataclasses import dataclass

from planc_runtime.interfaces.exchange import Exchange, Origin
from planc_runtime.results.summary import ScenarioSummary

_TITLES = {
    Origin.LOAD: "Errors of the load",
    Origin.SUBSCRIBER: "Errors of the subscribers",
    Origin.PLANC: "Errors of planc's own reads and probes",
    None: "Errors that clients got",
}
_WITHOUT_SAMPLE = "still in flight at the end, stopped within a flow, or of a rare kind"
_WITHIN_FLOWS = "counted above for single requests, although their flow counts once or went on"


@dataclass(frozen=True, slots=True)
class ErrorTable:
    title: str
    samples: Sequence[Exchange]
    others: Sequence[tuple[int, str]] = ()
    """The counts that have no sample, each with its reason."""

    @property
    def total(self) -> int:
        return sum(each.count for each in self.samples) + sum(count for count, _ in self.others)


def error_tables(summary: ScenarioSummary) -> list[ErrorTable]:
    """The total of the load's table is the number of its operations that were not ok."""
    tables = []
    for origin, title in _TITLES.items():
        samples = [each for each in summary.errors if each.origin == origin]
        has_origins = all(each.origin for each in summary.errors)
        others = _rest_of_load(summary, samples) if origin is Origin.LOAD and has_origins else []
        if samples or others:
            tables.append(ErrorTable(title, samples, others))
    return tables


def _rest_of_load(summary: ScenarioSummary, samples: Sequence[Exchange]) -> list[tuple[int, str]]:
    unsent = sum(each.unsent for each in summary.workloads)
    not_ok = sum(each.fail + each.unknown for each in summary.workloads)
    rest = not_ok - unsent - sum(each.count for each in samples)
    rows = (
        (unsent, "never sent, because no client was free"),
        (rest, _WITHOUT_SAMPLE if rest > 0 else _WITHIN_FLOWS),
    )
    return [(count, reason) for count, reason in rows if count]
