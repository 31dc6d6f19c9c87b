"""The result of a hunt's opening: a matrix of incidents by clusters, with the recovery times."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from planc.hunt.excuses import Excuse, excuse_for
from planc.hunt.findings.finding_store import Finding
from planc.hunt.findings.standing import Standing
from planc.hunt.incidents.opening_rounds import EpisodeOutcome, Round
from planc.hunt.markdown_text import as_text
from planc.hunt.trials.trial import Episode, Trial
from planc.vocabulary.incident_definition import Incident
from planc.vocabulary.incidents import LONG_INCIDENTS, OPENING

_CORNER = "recovery time after a service ..."
_WIDTH = 120
_CHECK_SECONDS = 2.0
"""An estimate of what an episode takes besides its load."""
_CLOSING_SECONDS = 10.0
"""The same for the changes of leader after it."""


@dataclass(eq=False)
class Cell:
    trial: Trial
    episode: Episode
    result: Round = field(default_factory=lambda: Round(EpisodeOutcome.NOT_TRIED))
    attempts: int = 0
    passed_earlier: bool = False
    """Whether it passed when a hunt of the corpus last tried it."""
    was_host_busy: bool = False
    """Whether a busy host may explain that it is inconclusive."""
    is_in_plan: bool = False
    """Whether it only repeats what a scenario of the plan does."""
    has_missed_turn: bool = False
    """Whether it did not fit into the time of the cluster that was to have it."""
    repetition: int = 0
    """The number of episodes before it that have its incident, at other nodes or other loads."""

    @property
    def is_new_kind(self) -> bool:
        """Whether neither the plan, the corpus nor an earlier episode has such an incident."""
        is_known = self.repetition or self.is_in_plan or self.passed_earlier
        return not (is_known or self.episode.incident.is_variation)

    @property
    def is_earlier(self) -> bool:
        """Whether it counts as done because of an earlier hunt."""
        return self.passed_earlier and self.result.outcome is EpisodeOutcome.NOT_TRIED

    @property
    def excuse(self) -> Excuse | None:
        """Why the hunt can pass although this episode is inconclusive."""
        if self.result.outcome is not EpisodeOutcome.INCONCLUSIVE:
            return None
        return excuse_for([self.trial], was_host_busy=self.was_host_busy)

    @property
    def is_undecided(self) -> bool:
        return self.result.outcome is EpisodeOutcome.INCONCLUSIVE and self.excuse is None

    def explanations(self, entries: Sequence[Finding]) -> set[Standing]:
        """Return the standing of each saved failure that this episode has shown."""
        own = self.episode.incident.name, self.episode.victim
        return {
            Standing.of(entry)
            for entry in entries
            if any((each.incident.name, each.victim) == own for each in entry.episodes)
        }

    @property
    def planned_seconds(self) -> float:
        once = (self.trial.load_duration or 0) / 1000 + _CHECK_SECONDS
        return self.episode.repeats * once + _CLOSING_SECONDS * bool(self.episode.closing)


@dataclass
class Matrix:
    cells: list[Cell] = field(default_factory=list)
    pace: float = 1.0
    """The wall-clock time that the episodes took for each planned second."""

    def missing(self, *, late: bool = False) -> list[Cell]:
        """Return the episodes that have not run, of the opening or of those after it."""
        untried = (each for each in self.cells if each.result.outcome is EpisodeOutcome.NOT_TRIED)
        return [each for each in untried if each.episode.is_late == late and not each.is_earlier]

    def unexplained(self, entries: Sequence[Finding]) -> list[Cell]:
        """Return the episodes that have failed, and that none of the saved failures names."""
        failed = (each for each in self.cells if each.result.outcome is EpisodeOutcome.FAILED)
        return [each for each in failed if not each.explanations(entries)]

    @property
    def has_judged(self) -> bool:
        """Whether this hunt itself has a verdict on an incident that took effect."""
        return any(
            each.result.outcome in (EpisodeOutcome.PASSED, EpisodeOutcome.FAILED)
            for each in self.cells
        )

    @property
    def seconds_needed(self) -> float:
        return self.pace * sum(each.planned_seconds for each in self.missing())

    def terminal_lines(self, entries: Sequence[Finding] = ()) -> Iterator[str]:
        """Yield the matrix, with as many clusters as fit and those that did not pass among them."""
        tried = [e for e in self.cells if e.result.outcome is not EpisodeOutcome.NOT_TRIED]
        incidents = {each.episode.incident for each in tried}
        incidents.update(e.episode.incident for e in self.cells if not e.episode.is_late)
        if not (rows := self._rows(incidents, entries)):
            return
        first, *columns = zip(*rows, strict=True)
        bad = {
            each.episode.victim
            for each in self.cells
            if each.result.outcome is EpisodeOutcome.FAILED
        }
        shown = [first, *sorted(columns, key=lambda each: each[0] not in bad)]
        widths = [max(map(len, each)) + 2 for each in shown]
        while sum(widths) > _WIDTH and len(shown) > 2:
            del widths[-1], shown[-1]
        for row in zip(*shown, strict=True):
            yield "".join(map(str.ljust, row, widths, strict=False)).rstrip()
        if hidden := len(columns) + 1 - len(shown):
            yield f"the report has {hidden} more of these columns"

    def markdown_lines(self, entries: Sequence[Finding] = ()) -> Iterator[str]:
        if rows := self._rows({each.episode.incident for each in self.cells}, entries):
            rule = ["---", *["---:"] * (len(rows[0]) - 1)]
            header = [*map(as_text, rows[0])]
            yield from (f"| {' | '.join(row)} |" for row in (header, rule, *rows[1:]))

    def _rows(self, shown: set[Incident], entries: Sequence[Finding]) -> list[list[str]]:
        impossible = EpisodeOutcome.NO_TARGET, EpisodeOutcome.UNSUPPORTED
        cells = [each for each in self.cells if each.result.outcome not in impossible]
        cells.sort(key=lambda each: each.episode.is_late)
        victims = [*dict.fromkeys(each.episode.victim for each in cells)]
        rows = [[_CORNER, *victims]]
        early = {each.episode.incident for each in cells if not each.episode.is_late}
        order = dict.fromkeys((*OPENING, *LONG_INCIDENTS, *(e.episode.incident for e in cells)))
        listed = (each for each in order if each in shown)
        for incident in sorted(listed, key=lambda each: each not in early):
            if own := [each for each in cells if each.episode.incident == incident]:
                texts = (_text([e for e in own if e.episode.victim == v], entries) for v in victims)
                rows.append([incident.name, *texts])
        return rows if cells else []


def _text(cells: Sequence[Cell], entries: Sequence[Finding]) -> str:
    """Describe the worst result of a cluster's nodes and base scenarios."""
    results = [each.result for each in cells if not each.is_earlier]
    if cells and not results:
        return "earlier"
    outcomes = {each.outcome for each in results}
    worst = next((each for each in EpisodeOutcome if each in outcomes), EpisodeOutcome.NO_TARGET)
    if worst is EpisodeOutcome.PASSED:
        return f"{max(each.recovery for each in results):.1f} s"
    if worst is not EpisodeOutcome.FAILED:
        return str(worst.value)
    standings = set().union(*(each.explanations(entries) for each in cells))
    standing = next((each for each in Standing if each in standings), Standing.FINDING)
    return str(worst.value) + ("" if standing is Standing.FINDING else f" ({standing.value})")
