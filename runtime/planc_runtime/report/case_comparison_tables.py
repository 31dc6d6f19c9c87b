"""Builder of tables that compare a parameterized scenario's measurements across its cases.

Each row is a case, and each column is an expectation on a measure. For a case that ran several
times (`--repeat 20`), the row shows the median and the range.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from math import isnan
from statistics import median
from typing import Any

from pydantic import Field

from planc_runtime.history.verdict import Result
from planc_runtime.interfaces.exact_json import json_text
from planc_runtime.interfaces.text_conversion import scalar_text
from planc_runtime.report.model import WORST_FIRST, PlanReport, ScenarioReport
from planc_runtime.results.json_record import Record
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary, ScenarioVerdict
from planc_vocabulary.phrases import plural, shorten
lazy from planc_runtime.interfaces.unit_formatting import show, show_literal
lazy from planc_vocabulary.common_prefix import common_prefix_length

ROWS = 100
"""The maximum number of rows. The other cases appear in the scenarios' own summaries."""
COLUMNS = 10
MAX_LENGTH = 120
"""The maximum length of a value, a title or a column heading."""
_WORST_FIRST = (Result.FAILED, Result.INCONCLUSIVE, Result.PASSED)
_Key = tuple[str, int]
"""The identity of an expectation: its line and its occurrence number."""


class Measure(Record):
    line: str
    """The expectation's location, such as "first.plan:50"."""
    text: str
    """The expectation as the plan states it, such as "p95 latency < 100ms"."""
    unit: str


class Measured(Record):
    """The measurement of one expectation in one case."""

    result: Result
    value: float | None = None
    """The value in the column's unit, or the median of several runs. None if there was too little
    data.
    """
    least: float | None = None
    greatest: float | None = None


class Row(Record):
    params: dict[str, Any]
    verdict: ScenarioVerdict
    """The worst verdict of the case's runs."""
    runs: int = 1
    folder: str
    """The folder under `scenarios/` of the run with the worst verdict."""
    measured: list[Measured | None]
    """One entry per column, which is None if the expectation was not reached."""


class Table(Record):
    title: str
    """The common part of the cases' titles, such as "… nodes elect one leader"."""
    line: str
    """The scenario's location, such as "first.plan:42"."""
    units: dict[str, str] = Field(default_factory=dict)
    """The units of the parameters that are quantities."""
    measures: list[Measure]
    rows: list[Row]
    more_rows: int = 0
    """The number of omitted cases."""
    more_measures: int = 0

    @property
    def names(self) -> Sequence[str]:
        """The parameter names, which are the same in all cases."""
        return list(self.rows[0].params)

    @property
    def lines(self) -> Iterator[Line]:
        """The rows, formatted for display."""
        for row in self.rows:
            yield Line(
                row,
                [_value(value, self.units.get(name, "")) for name, value in row.params.items()],
                [
                    Shown("not reached", "–") if cell is None else _cell(cell, measure.unit)
                    for cell, measure in zip(row.measured, self.measures, strict=True)
                ],
            )

    @property
    def left_out(self) -> str:
        """A description of the omitted rows and columns, or an empty string."""
        found = [(self.more_rows, "case"), (self.more_measures, "measure")]
        more = [plural(n, f"more {noun}") for n, noun in found if n]
        return " and ".join(more)


@dataclass(frozen=True, slots=True)
class Shown:
    state: str
    """A result, or "not reached"."""
    text: str
    around: str = ""
    """The range of the values of several runs."""

    @property
    def bad(self) -> bool:
        return self.state in (Result.FAILED, Result.INCONCLUSIVE)


@dataclass(frozen=True, slots=True)
class Line:
    row: Row
    params: Sequence[str]
    cells: Sequence[Shown]


def tables(plan: PlanReport) -> list[Table]:
    """Return a table for each scenario that ran in several cases and measured something."""
    scenarios: dict[tuple[str, str, tuple[str, ...]], list[ScenarioReport]] = {}
    for each in plan.scenarios:
        if each.summary.params:
            of = (each.summary.line, _function(each.summary), tuple(each.summary.params))
            scenarios.setdefault(of, []).append(each)
    found = [_table(each) for each in scenarios.values()]
    found += [_table(tried) for each in plan.scenarios for tried in _searches(each)]
    return [table for table in found if table is not None]


def _searches(scenario: ScenarioReport) -> Iterator[Sequence[ScenarioReport]]:
    """Yield the values that each `find largest` tried, as the cases of a scenario."""
    for expectation in scenario.summary.expectations:
        data = expectation.data
        if isinstance(tried := data.get("tried"), list):
            unit = data.get("unit")
            yield [
                ScenarioReport(
                    scenario.summary.model_copy(
                        update={
                            "line": expectation.line,
                            "params": {data["name"]: each["value"]},
                            "units": {data["name"]: unit} if unit else {},
                            "verdict": ScenarioVerdict(each["result"]),
                            "expectations": [
                                ExpectationSummary(**nested) for nested in each["expectations"]
                            ],
                        }
                    ),
                    scenario.folder,
                )
                for each in tried
            ]


def _function(summary: ScenarioSummary) -> str:
    return summary.test.partition("[")[0]


def _table(scenarios: Sequence[ScenarioReport]) -> Table | None:
    cases: dict[str, list[ScenarioReport]] = {}
    for each in scenarios:
        cases.setdefault(json_text(each.summary.params, default=str), []).append(each)
    measures: dict[_Key, Measure] = {}
    for each in scenarios:
        for key, expectation in _numbered(each.summary.expectations):
            if key not in measures and (unit := _unit(expectation)) is not None:
                measures[key] = Measure(
                    line=expectation.line, text=_head(expectation, key[1]), unit=unit
                )
    if len(cases) < 2 or not measures:
        return None
    shown = dict(list(measures.items())[:COLUMNS])
    rows = sorted(cases.values(), key=lambda runs: _order(runs[0].summary))
    first = scenarios[0].summary
    return Table(
        title=_shared([each.summary.title for each in scenarios]),
        line=first.line,
        units=first.units,
        measures=list(shown.values()),
        rows=[_row(runs, list(shown)) for runs in rows[:ROWS]],
        more_rows=max(0, len(rows) - ROWS),
        more_measures=len(measures) - len(shown),
    )


def _row(runs: Sequence[ScenarioReport], measures: Iterable[_Key]) -> Row:
    worst = min(runs, key=lambda each: WORST_FIRST.index(each.summary.verdict))
    found = [dict(_numbered(each.summary.expectations)) for each in runs]
    return Row(
        params=worst.summary.params,
        verdict=worst.summary.verdict,
        runs=len(runs),
        folder=worst.name,
        measured=[_measured([each[key] for each in found if key in each]) for key in measures],
    )


def _measured(expectations: Sequence[ExpectationSummary]) -> Measured | None:
    if not expectations:
        return None
    result = min((each.result for each in expectations), key=_WORST_FIRST.index)
    found = [value for each in expectations if (value := _number(each)) is not None]
    if not found:
        return Measured(result=result)
    return Measured(result=result, value=median(found), least=min(found), greatest=max(found))


def _numbered(
    expectations: Iterable[ExpectationSummary],
) -> Iterator[tuple[_Key, ExpectationSummary]]:
    """Key each expectation by its line and occurrence number, because it may be in a loop."""
    seen: Counter[str] = Counter()
    for each in expectations:
        place = each.line or each.text
        seen[place] += 1
        yield (place, seen[place]), each


def _head(expectation: ExpectationSummary, time: int) -> str:
    text = shorten(" ".join(expectation.text.split()).removeprefix("expect "), MAX_LENGTH)
    return text if time == 1 else f"{text} ({time})"


def _unit(expectation: ExpectationSummary) -> str | None:
    """Return the unit of the measured value, or None for an expectation without one."""
    unit = expectation.data.get("unit")
    return unit if isinstance(unit, str) and "value" in expectation.data else None


def _number(expectation: ExpectationSummary) -> float | None:
    value = expectation.data.get("value")
    if isinstance(value, bool) or not isinstance(value, int | float) or isnan(value):
        return None
    return float(value)


def _order(summary: ScenarioSummary) -> list[tuple[bool, float, str]]:
    """Return a sort key that orders numbers by value and before strings: 3, 20, "all"."""
    return [
        (False, float(value), "")
        if isinstance(value, int | float)
        else (True, 0.0, _value(value, ""))
        for value in summary.params.values()
    ]


# --- formatting ---


def _shared(titles: Sequence[str]) -> str:
    """Return the words that all titles start and end with, or the first title if they share
    none.
    """
    texts = list(dict.fromkeys(titles))
    if len(texts) == 1:
        return shorten(texts[0], MAX_LENGTH)
    words = [text.split() for text in texts]
    start = _common_prefix(words)
    end = _common_prefix([each[len(start) :][::-1] for each in words])[::-1]
    return shorten(" ".join([*start, "…", *end]) if start or end else texts[0], MAX_LENGTH)


def _common_prefix(texts: Sequence[Sequence[str]]) -> list[str]:
    """Return the words that all texts begin with."""
    return list(texts[0][: min(common_prefix_length(texts[0], each) for each in texts)])


def _value(value: Any, unit: str) -> str:
    match value:
        case str():
            return shorten(value, MAX_LENGTH)
        case bool() | int() | float():
            amount = unit and not isinstance(value, bool)
            return show_literal(value, unit) if amount else scalar_text(value)
        case _:
            return shorten(json_text(value, ensure_ascii=False, default=str), MAX_LENGTH)


def _cell(cell: Measured, unit: str) -> Shown:
    if cell.value is None:
        return Shown(cell.result, "–")
    around = ""
    if cell.least is not None and cell.greatest is not None and cell.least < cell.greatest:
        around = f"{show(cell.least, unit)} to {show(cell.greatest, unit)}"
    return Shown(cell.result, show(cell.value, unit), around)
