"""The list with which the results of a hunt begin: saved failures and races, worst first."""

import os
from collections.abc import Iterator

from planc.hunt.findings.finding_store import Finding
from planc.hunt.findings.listed_entry import ListedEntry
from planc.hunt.findings.standing import Standing
from planc.hunt.stats import HuntStats


def listed_entries(stats: HuntStats, standing: Standing) -> list[ListedEntry]:
    saved = (_listed(each, stats) for each in stats.entries(standing))
    return sorted([*saved, *stats.overlaps.entries(standing)], key=lambda each: each.damage.rank)


def _listed(entry: Finding, stats: HuntStats) -> ListedEntry:
    occasions = f" {', or '.join(entry.occasions)}" if entry.occasions else ""
    path = f": {entry.plan.path}" if entry.plan.path else ""
    earlier = " (found before)" if entry.is_earlier else ""
    return ListedEntry(
        Standing.of(entry),
        entry.violation.damage,
        f"`{entry.violation.text}` does not hold{occasions}{path}{earlier}",
        list(_advice_on(entry, stats)),
        entry.id,
        os.path.relpath(entry.report) if entry.report and entry.report.exists() else "",
    )


def _advice_on(entry: Finding, stats: HuntStats) -> Iterator[str]:
    if entry.known_bug:
        yield f"its reason: {entry.known_bug}"
    elif advisory := entry.advisory:
        reason = f"; its reason: {advisory.accepted}" if advisory.accepted else ""
        yield f"{advisory.name}: {advisory.description}{reason}"
        if not advisory.accepted and (twin := _finding_like(entry, stats)) is not None:
            yield f"{twin.plan.path} has the same symptom, so fix that before you accept this"
        else:
            yield from advisory.advice()
    elif entry.replay:
        yield f"replay: {entry.replay}"


def _finding_like(advisory: Finding, stats: HuntStats) -> Finding | None:
    """Return a broken promise that may be all that an advisory shows."""
    findings = stats.entries(Standing.FINDING, Standing.KNOWN_BUG)
    return next((each for each in findings if each.symptom == advisory.symptom), None)
