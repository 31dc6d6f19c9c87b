"""The audit of a folder of reports, which applies the rules to each pass in it."""

import re
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from . import conditions, histories, measures, scenarios
from .outcomes import CannotAudit, Pass, printed_excuses
from .record import Record

_RULES = {
    measures.MEASURE: measures.measure,
    measures.INCREASE: measures.increase,
    histories.PROPERTY: histories.history_property,
    histories.NO_LOST_WRITE: histories.no_lost_write,
    conditions.STATUS: conditions.status,
    conditions.HAS_LEADER: conditions.has_leader,
    conditions.EVENTUALLY: conditions.eventually,
    conditions.ONE_LEADER_PER_TERM: conditions.one_leader_per_term,
    conditions.MAJORITY_SERVES: conditions.majority_serves,
    conditions.NO_LOG_LINE: conditions.no_log_line,
}
"""The rule for each form of a line. The first that matches gets the groups of its pattern."""


class AuditEntry(NamedTuple):
    folder: Path
    line: str
    text: str
    remark: str = ""

    def __str__(self):
        return f"{self.line}  {self.text}: {self.remark}\n    in {self.folder}"


@dataclass
class Audit:
    """The passes of some runs. A passed scenario counts as one more line."""

    runs: int = 0
    confirmed: list[AuditEntry] = field(default_factory=list)
    excused: list[AuditEntry] = field(default_factory=list)
    contradicted: list[AuditEntry] = field(default_factory=list)
    not_audited: list[AuditEntry] = field(default_factory=list)

    def __str__(self):
        return (
            f"{self.runs} runs: {len(self.contradicted)} passes contradicted, "
            f"{len(self.excused)} excused, {len(self.confirmed)} without a contradiction, "
            f"{len(self.not_audited)} not audited"
        )

    def add(self, entry, contradictions, printed):
        if unexcused := [each for each in contradictions if printed.isdisjoint(each.excuses)]:
            more = f" (and {len(unexcused) - 1} more)" if unexcused[1:] else ""
            self.contradicted.append(entry._replace(remark=unexcused[0].text + more))
        elif contradictions:
            self.excused.append(entry._replace(remark=contradictions[0].text))
        else:
            self.confirmed.append(entry)


def audit(*folders: Path) -> Audit:
    """Audit each run below some folders, including the passed lines of a scenario that failed."""
    found = Audit()
    for folder in folders:
        for path in sorted(folder.rglob("source.plan")):
            if (path.parent / "summary.json").exists():
                _audit_run(Record(path.parent), found)
    return found


def require_no_contradiction(folder: Path) -> None:
    contradicted = audit(folder).contradicted
    assert not contradicted, "\n".join(["a pass contradicts its record:", *map(str, contradicted)])


def _audit_run(record, found):
    summary = record.summary
    has_no_results = summary["verdict"] in ("skipped", "error", "interrupted")
    if has_no_results or summary.get("skip") or summary["control"]:
        return  # The results of a control are those of a defect that is not in the record.
    found.runs += 1
    for result, event in _passes(record):
        entry = AuditEntry(record.folder, result["line"], " ".join(result["text"].split()))
        try:
            found.add(entry, _contradictions(Pass(record, result, event)), printed_excuses(result))
        except CannotAudit as reason:
            found.not_audited.append(entry._replace(remark=str(reason)))
    if summary["verdict"] == "passed":
        entry = AuditEntry(record.folder, summary["line"], f'scenario "{summary["title"]}"')
        contradictions = [each for rule in scenarios.RULES for each in rule(record)]
        found.add(entry, contradictions, printed_excuses(summary, *summary["expectations"]))


def _passes(record):
    """Yield each passed result of this run with its event, if that can be identified."""
    # The results of the scenario's other run are audited in that run's folder.
    results = [each for each in record.summary["expectations"] if not each["run"]]
    counts, seen = Counter(each["line"] for each in results), Counter()
    for result in results:
        line = result["line"]
        events = record.events_of("expectation", line=line)
        # A result that later requests have revised has a second event.
        is_certain = len(events) == counts[line] or (events and counts[line] == 1)
        if result["result"] == "passed":
            yield result, events[seen[line]] if is_certain else None
        seen[line] += 1


def _contradictions(passed):
    for pattern, rule in _RULES.items():
        if found := re.fullmatch(pattern, passed.text):
            if passed.event is None:
                raise CannotAudit("the events do not say when it was decided")
            return list(rule(passed, **found.groupdict()))
    raise CannotAudit("no rule reads this form")
