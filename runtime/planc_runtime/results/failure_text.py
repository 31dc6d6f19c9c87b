"""The stories of a scenario as labelled rows for the HTML report, and as lines for all the rest."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import Literal, NamedTuple

from planc_host.text_sanitizer import sanitize
from planc_runtime.interfaces.exchange import Exchange, Origin
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.results.reported_stories import ReportedStory, failures_of, stories_of
from planc_runtime.results.story import WITHOUT_SERVICE, Story
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary, ScenarioVerdict
from planc_vocabulary.phrases import shorten
from planc_vocabulary.result_kinds import ResultKind
lazy from planc_host.text_wrapping import wrapped
lazy from planc_runtime.results.account_rows import account_rows, fault_text, replica_rows
lazy from planc_runtime.results.fault_selection import described, disturbances
lazy from planc_runtime.results.findings import Finding, findings_of, list_heading

WHOLE_LISTS = "`-v` and the report have the rest of each list that ends with a count"
_IN_FULL, LISTED = 3, 6
"""The number of failures that are reported in full, and at all."""
_QUOTED = 120
"""The characters of a request or a statement that fit into two lines of a terminal."""
_BRIEF = 48
"""The longest statement or result that is quoted for a check without a story of its own."""
_MIN_REPEAT = 6
"""A shorter text may occur in another one by coincidence."""
_ACCEPT = "accept"
"""The label of the rows that users copy into a plan."""
_AFTER_FAULTS = "none was active then, so the symptom may need no fault; before it came:"
_OTHER_FINDINGS = (
    "`-v` and the report have each finding in full, and `planc accept` marks them as known bugs"
)

Role = Literal["heading", "detail", "command"]


class Row(NamedTuple):
    label: str
    text: str


class Line(NamedTuple):
    text: str
    role: Role


# --- rows ---


def reported_rows(reported: ReportedStory) -> list[Row]:
    """Return the rows of a story, and then those of the other checks that have seen it."""
    rows, others = story_rows(reported.story), [each.story for each in reported.also]
    if reported.rounds[0].kind is ResultKind.RACE:
        return _rows_of_race(reported.story, others)
    for each in others[:_IN_FULL]:
        promise = f"  {each.promise}\n" if len(each.promise) <= _BRIEF else " "
        measured = f": {each.measured}" if len(each.measured) <= _BRIEF else ""
        rows.append(Row("also", f"{each.line}{promise}fails with it{measured}"))
        # Only this check may have seen whether the data is lost, or stale on some nodes.
        extent = [Row(*row) for row in replica_rows(each.witness)[:1]]
        rows += (Row("also", row.text) for row in extent if row not in rows)
    if more := others[_IN_FULL:]:
        rows.append(Row("also", f"and {', '.join(each.line for each in more)}"))
    return rows


def _rows_of_race(story: Story, others: Sequence[Story]) -> list[Row]:
    """A known bug needs the `xfail` line of each call that shows it."""
    xfails = dict.fromkeys(line for each in (story, *others) for line in each.xfails)
    rows = story_rows(story.model_copy(update={"xfails": list(xfails)}))
    also = [Row("also", f"{each.line}: {each.measured}") for each in others]
    return sorted([*rows, *also], key=lambda row: row.label == _ACCEPT)


def story_rows(story: Story) -> list[Row]:
    rows = [Row("measured", story.measured), Row("wanted", story.wanted)]
    return [*_with_text(rows), *evidence_rows(story)]


def evidence_rows(story: Story) -> list[Row]:
    if story.witness:
        requests = (shorten(each.request, _QUOTED) for each in story.exchanges)
        rows = [Row(*each) for each in account_rows(story, story.witness, requests)]
    else:
        exchanges = (row for e in story.exchanges for row in exchange_rows(e, story.measured))
        rows = list(_race_rows(story) if story.replay else exchanges)
        rows += [Row("fault", _AFTER_FAULTS)] if story.is_after_faults else []
        rows += (Row("fault", fault_text(each)) for each in story.faults)
        rows += (Row("found", each) for each in story.found)
    rows += (Row("log", each) for each in story.logs)
    if story.xfails:
        rows.append(Row(_ACCEPT, "to make it a known bug, add to `explore together`:"))
        rows += (Row(_ACCEPT, f"  {each}") for each in story.xfails)
    return _with_text(rows)


def _with_text(rows: Iterable[Row]) -> list[Row]:
    return [row for row in rows if row.text]


def _race_rows(story: Story) -> Iterator[Row]:
    def lettered(label: str, texts: list[str]) -> Iterator[Row]:
        letters = ("A: ", "B: ") if len(set(texts)) > 1 else ("A and B: " if texts[1:] else "",)
        return (Row(label, shorten(a + b, _QUOTED)) for a, b in zip(letters, texts, strict=False))

    yield from lettered("request", [each.request for each in story.exchanges])
    yield from (Row("order", shorten(each, _QUOTED)) for each in story.order)
    yield from lettered("response", [each.response for each in story.exchanges])


def exchange_rows(exchange: Exchange, measured: str = "") -> Iterator[Row]:
    node = f"  (to {exchange.node})" if exchange.node else ""
    times = "" if exchange.first is None else f"  (at {exchange.first:.1f} s)"
    if exchange.count > 1:
        period = f"from {exchange.first:.1f} to {exchange.last:.1f} s"
        times = f"  ({exchange.count:,} times in the run, {period})"
    if exchange.request:
        yield Row("request", exchange.request + node)
    # The error of a Redis or SQL call, or a timeout, is already its whole response.
    words = exchange.response.split(" ", 2)[-1]
    if times or len(words) <= _MIN_REPEAT or words not in measured:
        yield Row("response", exchange.response + times)


def reason_rows(summary: ScenarioSummary) -> list[Row]:
    """Return the error that explains why a load got no service, if no story can."""
    if failures_of(summary) or not {each.kind for each in summary.reasons} & WITHOUT_SERVICE:
        return []
    errors = (row for each in summary.errors[:1] for row in exchange_rows(each))
    return [*errors, *(Row("log", each) for each in summary.logged_with_error[:2])]


def cited_rows(summary: ScenarioSummary) -> list[Row]:
    """Return the requests that the failures cite, which need not be errors."""
    examples = dict.fromkeys(example for each in failures_of(summary) for example in each.examples)
    return _whole_exchanges(each for each in examples if each not in summary.errors)


def _whole_exchanges(exchanges: Iterable[Exchange]) -> list[Row]:
    rows: list[Row] = []
    for each in exchanges:
        sender = "  (sent by planc)" if each.origin is Origin.PLANC else ""
        shown = exchange_rows(replace(each, response=each.response + sender))
        rows += (*shown, Row("output", each.output))
    return _with_text(rows)


def background_rows(summary: ScenarioSummary) -> list[Row]:
    """Return the errors of the whole run, whether or not they concern a failure."""
    rows = [*(Row("log", each) for each in summary.logged), *_whole_exchanges(summary.errors)]
    for ended in summary.exits:
        rows.append(Row("exit", f"{ended.node} at {ended.at:.3f} s: {ended.reason or ended.cause}"))
    notes = (*summary.describe_rollbacks(), *summary.advise_on_first_start())
    rows += (Row("note", each) for each in notes)
    return [row for row in rows if row.text]


# --- lines ---


def failure_lines(
    summary: ScenarioSummary, width: int | None = None, *, verbose: bool = False
) -> list[Line]:
    """Return why a scenario did not pass, and its replay command, for a terminal of some width."""
    page = _Page(width, margin="  ")
    page.scenario(summary, verbose=verbose, only_worst=not verbose)
    if summary.replay:
        page.add("replay: ", summary.replay, "command")
    return page.lines


def failure_text(summary: ScenarioSummary, separator: str = "  ") -> str:
    """Return such lines unwrapped and without the command. `separator` follows a location.

    Its reader cannot ask for more, so it tells several findings.
    """
    page = _Page(separator=separator)
    page.scenario(summary, verbose=False, only_worst=False)
    return "\n".join(each.text for each in page.lines)


def finding_text(finding: Finding) -> str:
    """Return one finding in full, without a command."""
    page, reported = _Page(), finding.reported
    page.heading(reported.story.line, reported.heading)
    page.rows(reported_rows(reported))
    for note in reported.story.notes:
        page.add("note: ", note)
    return "\n".join(each.text for each in page.lines)


def row_lines(rows: Iterable[Row], width: int | None = None) -> list[str]:
    page = _Page(width)
    page.rows(rows)
    return [each.text for each in page.lines]


@dataclass(slots=True)
class _Page:
    width: int | None = None
    margin: str = ""
    separator: str = "  "
    lines: list[Line] = field(default_factory=list)

    def scenario(self, summary: ScenarioSummary, *, verbose: bool, only_worst: bool) -> None:
        reported, findings, context = stories_of(summary), findings_of(summary), ""
        if findings[1:]:
            self._list(findings)
        if has_left_out := only_worst and bool(findings[1:]):
            del reported[1 : len(findings)]
        if stated := next(
            (e for e in failures_of(summary) if states_failure(summary.because, e)), None
        ):
            context = summary.because.partition(stated.measured)[2].partition("\n")[2]
        elif summary.because:
            self.add("", f"{summary.verdict}: {summary.because}".replace("\n", "\n  "), "heading")
        self.rows(reason_rows(summary))
        # A scenario that planc has cut short must always say so.
        listed = reported[:LISTED] + [
            e for e in reported[LISTED:] if verbose or e.rounds[0].kind is ResultKind.KNOWN_SYMPTOM
        ]
        self._stories(listed, summary.replay, verbose=verbose)
        if len(reported) > len(listed):
            self.add("", f"... and {len(reported) - len(listed)} more, which are in the report")
        if has_left_out:
            self.add("note: ", _OTHER_FINDINGS)
        for line in summary.stacks:
            self.add("    ", line)
        notes = (note for each in reported[:_IN_FULL] for note in each.story.notes)
        advice = summary.advise_on_first_start()
        for note in dict.fromkeys(filter(None, (context, *notes, *advice, *_caveats(summary)))):
            self.add("note: ", note)
        if summary.not_reached:
            omitted, *rest = summary.not_reached
            more = f", nor the {len(rest)} after it" if rest else ""
            self.heading(omitted.line, f"{omitted.text}  (not reached{more})")
        for text in summary.describe_clean_up():
            self.add("", text, "heading")
        if verbose:
            self._everything_else(summary)
        elif self._has_cut_list(summary):
            self.add("note: ", WHOLE_LISTS)

    def _list(self, findings: Sequence[Finding]) -> None:
        self.add("", f"{list_heading(len(findings))}:", "heading")
        digits = len(str(len(findings)))
        for number, each in enumerate(findings, 1):
            label = f"    {number:>{digits}}. {each.id}  "
            self.add(label, f"{each.damage} at {each.line}: {each.headline}")

    def _has_cut_list(self, summary: ScenarioSummary) -> bool:
        # Lines may be wrapped.
        shown = " ".join(word for each in self.lines for word in each.text.split())
        return any(" ".join(short.split()) in shown for short, _ in summary.whole_lists)

    def _stories(self, reported: Sequence[ReportedStory], replay: str, *, verbose: bool) -> None:
        said: set[Row] = set()
        for place, each in enumerate(reported):
            story, rows = each.story, reported_rows(each)
            if not (verbose or story.replay):
                rows = _shortened(rows, story, said, is_brief=place >= _IN_FULL)
            said.update(rows)
            self.heading(story.line, each.heading)
            self.rows(rows)
            if story.replay not in ("", replay):
                self.add("    replay: ", story.replay, "command")

    def _everything_else(self, summary: ScenarioSummary) -> None:
        for each in failures_of(summary):
            self.heading(each.line, f"all evidence of `{each.text}`")
            for line in (each.measured, *each.evidence, *each.log_lines):
                self.add("    ", line)
        rows = [*cited_rows(summary), *background_rows(summary)]
        if any(each.story.other_faults for each in stories_of(summary)):
            rows += (Row("fault", fault_text(described(e))) for e in disturbances(summary.faults))
        if rows:
            self.add("", "in the whole run:", "heading")
            self.rows(rows)
        if lists := [e for _, e in summary.whole_lists if not any(e in row.text for row in rows)]:
            self.add("", "whole lists:", "heading")
            self.rows(Row("list", each) for each in lists)

    def heading(self, location: str, text: str) -> None:
        self.add("", f"{location}{self.separator}{text}", "heading")

    def rows(self, rows: Iterable[Row]) -> None:
        previous = ""
        for label, text in rows:
            role: Role = "command" if label == _ACCEPT else "detail"
            self.add(f"    {'' if label == previous else label + ':':<10}", text, role)
            previous = label

    def add(self, label: str, text: str, role: Role = "detail") -> None:
        """Add a text with a hanging indent. A command is never wrapped, so it can be copied."""
        indent = self.margin + " " * len(label)
        for place, part in enumerate(sanitize(text).split("\n")):
            line = (indent if place else self.margin + label) + part
            if self.width is not None and role != "command":
                hanging = 4 if part.startswith(" ") or not label else 0
                line = wrapped(line, self.width, len(indent) + hanging)
            self.lines += (Line(each, role) for each in sanitize(line).split("\n"))


def _shortened(rows: list[Row], story: Story, said: set[Row], *, is_brief: bool) -> list[Row]:
    """Leave out each part of a story that an earlier story has reported completely."""
    parts = [{"log"}] if story.witness else [{"request", "response"}, {"fault"}, {"found"}, {"log"}]
    if is_brief:
        rows = [row for row in rows if row.label not in ("found", "log")]
    for labels in parts:
        if all(row in said for row in rows if row.label in labels):
            rows = [row for row in rows if row.label not in labels]
    return rows


def states_failure(because: str, failure: ExpectationSummary) -> bool:
    """Return whether the reason of a verdict begins with a result."""
    line, measured = failure.line, failure.measured
    starts = (f"{line}: {failure.text}: {measured}", f"{line}: {measured}")
    return bool(measured) and because.startswith(starts)


def _caveats(summary: ScenarioSummary) -> Iterator[str]:
    for fault in summary.faults:
        if fault.hold is not InjectionStatus.INSTALLED:
            yield f"fault {fault.hold.value}: {fault.line}: {fault.name}: {fault.proof}"
    yield from summary.describe_cut_replies()
    if summary.verdict is ScenarioVerdict.FAILED:
        # The failure has replaced these reasons, but they still keep the other parts from passing.
        doubts = (each for part in summary.parts for each in part.doubts)
        yield from (f"this keeps a part from passing: {each}" for each in doubts)
