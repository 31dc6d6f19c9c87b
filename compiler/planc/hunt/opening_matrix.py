"""The result of a hunt's opening: a matrix of incidents by clusters, with the recovery times."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from planc.hunt.opening_rounds import Outcome, Round
from planc.hunt.trial import Episode, Trial
from planc.vocabulary.incidents import LONG_INCIDENTS, OPENING, Incident

_CORNER = "recovery time after a service ..."
_WIDTH = 120
_CHECK_SECONDS = 2.0
"""An estimate of what an episode takes besides its load."""


@dataclass(eq=False)
class Cell:
    trial: Trial
    episode: Episode
    result: Round = field(default_factory=lambda: Round(Outcome.NOT_TRIED))
    attempts: int = 0
    passed_earlier: bool = False
    """Whether it passed when a hunt of the corpus last tried it."""

    @property
    def planned_seconds(self) -> float:
        return self.episode.repeats * ((self.trial.load_duration or 0) / 1000 + _CHECK_SECONDS)


@dataclass
class Matrix:
    cells: list[Cell] = field(default_factory=list)
    pace: float = 1.0
    """The wall-clock time that the episodes took for each planned second."""

    def missing(self, *, late: bool = False) -> list[Cell]:
        """Return the episodes that have not run, of the opening or of those after it."""
        untried = (each for each in self.cells if each.result.outcome is Outcome.NOT_TRIED)
        return [each for each in untried if each.episode.is_late == late]

    @property
    def is_clean(self) -> bool:
        bad = (Outcome.FAILED, Outcome.INCONCLUSIVE)
        return not (self.missing() or any(each.result.outcome in bad for each in self.cells))

    @property
    def seconds_needed(self) -> float:
        return self.pace * sum(each.planned_seconds for each in self.missing())

    def terminal_lines(self) -> Iterator[str]:
        """Yield the matrix, with as many clusters as fit and those that did not pass among them."""
        tried = [e for e in self.cells if e.result.outcome is not Outcome.NOT_TRIED]
        if not (rows := self._rows({*OPENING, *(each.episode.incident for each in tried)})):
            return
        first, *columns = zip(*rows, strict=True)
        bad = {each.episode.victim for each in self.cells if each.result.outcome is Outcome.FAILED}
        shown = [first, *sorted(columns, key=lambda each: each[0] not in bad)]
        widths = [max(map(len, each)) + 2 for each in shown]
        while sum(widths) > _WIDTH and len(shown) > 2:
            del widths[-1], shown[-1]
        for row in zip(*shown, strict=True):
            yield "".join(map(str.ljust, row, widths)).rstrip()
        if hidden := len(columns) + 1 - len(shown):
            yield f"the report has {hidden} more of these columns"

    def markdown_lines(self) -> Iterator[str]:
        if rows := self._rows({*OPENING, *LONG_INCIDENTS}):
            rule = ["---", *["---:"] * (len(rows[0]) - 1)]
            yield from (f"| {' | '.join(row)} |" for row in (rows[0], rule, *rows[1:]))

    def _rows(self, shown: set[Incident]) -> list[list[str]]:
        impossible = Outcome.NO_TARGET, Outcome.UNSUPPORTED
        cells = [each for each in self.cells if each.result.outcome not in impossible]
        victims = [*dict.fromkeys(each.episode.victim for each in cells)]
        rows = [[_CORNER, *victims]]
        for incident in (each for each in (*OPENING, *LONG_INCIDENTS) if each in shown):
            if own := [each for each in cells if each.episode.incident is incident]:
                texts = (_text([e.result for e in own if e.episode.victim == v]) for v in victims)
                rows.append([incident.name, *texts])
        return rows if cells else []


def _text(results: Sequence[Round]) -> str:
    """Describe the worst result of a cluster's nodes and base scenarios."""
    outcomes = {each.outcome for each in results}
    worst = next((each for each in Outcome if each in outcomes), Outcome.NO_TARGET)
    if worst is Outcome.PASSED:
        return f"{max(each.recovery for each in results):.1f} s"
    return str(worst.value)
