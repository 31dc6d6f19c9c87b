"""Quality gates: what a whole run must reach, each with what was measured beside what was wanted.

A gate passes, fails, or cannot be told: what was not measured is neither. Rates are shares of the
scenarios that ran; those that were skipped did not.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING

from planc.cli import CLEAN, FINDINGS, INCONCLUSIVE, SKIPPED
from planc.config.catalogue import coverable
from planc.gates import rates
from planc.gates.power import power
from planc.gates.thresholds import Gate, GateVerdict, at_least, percent
from planc.gates.trend import trend
from planc.project.project import Compiled
from planc.runner.result import OK_VERDICTS, ScenarioResult
from planc_runtime.results.line_coverage import LineCoverage, read_line_coverage
from planc_vocabulary.severities import SEVERITIES
from planc_vocabulary.text_sanitizer import sanitize

if TYPE_CHECKING:
    from planc.config.schema import Gates
    from planc.gates.weakening import Weakening


@dataclass(frozen=True, slots=True)
class GateInputs:
    """What gates look at."""

    outcomes: Sequence[ScenarioResult]
    compiled: Compiled
    reports: Path
    catalogue: Iterable[str] | None = None
    """All rows there are; None: those that the plans name."""
    weakening: Callable[[str], Weakening] | None = None
    """Compares the plans with those at a git ref."""
    gone: Callable[[], Mapping[str, str]] = dict
    """Rows that the catalogue had, each with where that was."""
    not_reached: Sequence[Mapping[str, str]] = ()
    """Scenarios that were chosen, and before which the run ended."""


def evaluate(wanted: Gates, measured: GateInputs) -> list[Gate]:
    """Return the gates that were asked for, in a fixed order."""
    ran = [each for each in measured.outcomes if each.verdict != "skipped"]
    gates = []
    for share, rate, each in (
        (wanted.success_rate, rates.success, True),
        (wanted.total_success_rate, rates.success, False),
        (wanted.inconclusive_rate, rates.inconclusive, True),
        (wanted.total_inconclusive_rate, rates.inconclusive, False),
    ):
        if share is not None:
            gates.append(rate(ran, share, each=each))
    gates = [_unless_cut_short(gate, measured.not_reached) for gate in gates]
    for severity in reversed(SEVERITIES):
        if (share := getattr(wanted, severity)) is not None:
            gates.append(_severity(measured, severity, share))
    gates += [
        _unless_cut_short(gate, measured.not_reached) for gate in _measures(wanted, measured, ran)
    ]
    if wanted.weakening is not None and measured.weakening is not None:
        gates.append(_weakening(measured.weakening(wanted.weakening), wanted.weakening))
    if wanted.unavailable_rate is not None:
        gate = unavailable(measured.outcomes, wanted.unavailable_rate)
        # New projects have only this gate. It stays quiet while there is nothing to report.
        if gates or gate.details:
            gates.append(gate)
    return gates


def unavailable(outcomes: Sequence[ScenarioResult], share: float) -> Gate:
    """Judge the skips that no plan declares."""
    due = [each for each in outcomes if each.verdict != "skipped" or each.unavailable]
    missing = [each for each in due if each.unavailable]
    details = dict.fromkeys(
        f"{each.line}  {each.title}: {' '.join(sanitize(each.because).split())}" for each in missing
    )
    help = ["provide what is missing, or declare the skip with `skip on` or `only on`"]
    return Gate(
        "unavailable rate",
        at_least(len(due) - len(missing), len(due), 1 - share),
        f"{len(missing)} of {len(due)} skipped for a missing program or capability",
        f"at most {percent(share)}",
        [*help, *details] if missing else (),
    )


def _measures(wanted: Gates, measured: GateInputs, ran: Sequence[ScenarioResult]) -> list[Gate]:
    """Judge what the scenarios have left besides their verdicts."""
    gates = []
    if wanted.code_coverage is not None:
        # What stands there of a plan that did not run is of another run.
        files = [measured.reports / plan / "coverage.xml" for plan in {each.plan for each in ran}]
        gates.append(_code(read_line_coverage(files), wanted.code_coverage))
    if wanted.plan_coverage is not None:
        gates.append(_rows(measured, wanted.plan_coverage))
    if wanted.power is not None:
        gates.append(power(ran, measured.reports, wanted.power))
    if wanted.trend is not None:
        gates.append(trend(measured.reports, wanted.trend))
    return gates


def _unless_cut_short(gate: Gate, not_reached: Sequence[Mapping[str, str]]) -> Gate:
    """Let no gate pass on a part of what it was to judge."""
    if not not_reached:
        return gate
    reasons = dict.fromkeys(row["because"] for row in not_reached)
    measured = f"{gate.measured}; {len(not_reached)} did not run: {', '.join(reasons)}"
    state = GateVerdict.UNKNOWN if gate.state is GateVerdict.PASSED else gate.state
    return replace(gate, state=state, measured=measured)


def exit_status(
    wanted: Gates,
    gates: Sequence[Gate],
    outcomes: Sequence[ScenarioResult],
    otherwise: int,
    measured: GateInputs | None = None,
) -> int:
    """Return the run's exit status: a rate that is gated is no longer judged one by one."""
    states = {gate.state for gate in gates}
    if GateVerdict.FAILED in states:
        return FINDINGS
    if otherwise == CLEAN and {each.verdict for each in outcomes} == {"skipped"}:
        return SKIPPED
    if otherwise != CLEAN and all(each.green for each in outcomes):
        # Not a scenario failed but what was left of one, or the run itself: no rate excuses that.
        return otherwise
    if measured is not None and measured.not_reached and otherwise != CLEAN:
        # Nor what kept others from running.
        return otherwise
    severities = {} if measured is None else _severities(measured.compiled)
    left = {
        each.verdict
        for each in outcomes
        if not each.green
        and not _is_gated(wanted, each, severities.get((each.plan, each.function)))
    }
    if otherwise != CLEAN:
        otherwise = FINDINGS if left - {"inconclusive"} else INCONCLUSIVE if left else CLEAN
    return INCONCLUSIVE if otherwise == CLEAN and GateVerdict.UNKNOWN in states else otherwise


def _is_gated(wanted: Gates, outcome: ScenarioResult, severity: str | None) -> bool:
    """Say whether a rate is asked for in which this outcome counts."""
    shares = [wanted.success_rate, wanted.total_success_rate, getattr(wanted, severity or "", None)]
    if outcome.verdict == "inconclusive":
        shares += [wanted.inconclusive_rate, wanted.total_inconclusive_rate]
    return any(share is not None for share in shares)


def _severities(compiled: Compiled) -> dict[tuple[str, str], str]:
    """Return the severity of each scenario, by its plan and its test."""
    return {(plan.key, each.test): each.severity
            for plan in compiled.plans for each in plan.scenarios}  # fmt: skip


def _severity(measured: GateInputs, severity: str, share: float) -> Gate:
    """Judge the scenarios of one severity; where none was to run, there is nothing to miss."""
    known = _severities(measured.compiled)
    asked = [each for each in measured.outcomes
             if known.get((each.plan, each.function)) == severity]  # fmt: skip
    missed = [row for row in measured.not_reached if row["severity"] == severity]
    name = f"success rate, {severity}"
    if not asked and not missed:
        there = sum(each == severity for each in known.values())
        why = f"{there or 'none'} of the scenarios of these plans {'are' if there > 1 else 'is'}"
        why += f" of severity {severity}{', and not chosen' if there else ''}"
        return Gate(
            name, GateVerdict.PASSED, "none was to run", f"at least {percent(share)}", [why]
        )
    gate = rates.success([each for each in asked if each.verdict != "skipped"], share)
    skipped = dict.fromkeys(
        f"{each.line}  {each.title}: skipped" for each in asked if each.verdict == "skipped"
    )
    gate = replace(
        gate,
        name=name,
        measured=gate.measured + (f"; {len(skipped)} skipped" if skipped else ""),
        details=[
            *gate.details,
            *(f"{row['line']}  {row['title']}: did not run" for row in missed),
            *skipped,
        ],
    )
    return _unless_cut_short(gate, missed)


def _code(covered: LineCoverage, share: float) -> Gate:
    wanted = f"at least {percent(share)} of lines"
    if not covered.lines:
        return Gate("code coverage", GateVerdict.UNKNOWN, "no line was measured", wanted)
    measured = f"{percent(covered.hit / covered.lines)} of {covered.lines:,} lines"
    state = at_least(covered.hit, covered.lines, share)
    worst = [
        f"{os.path.relpath(name)}: {hit} of {lines} lines" for name, hit, lines in covered.worst
    ]
    return Gate("code coverage", state, measured, wanted, _if_failed(state, worst))


def _rows(measured: GateInputs, share: float) -> Gate:
    wanted = f"at least {percent(share)} of rows"
    named = {row for plan in measured.compiled.plans for each in plan.scenarios
             for row in each.covers}  # fmt: skip
    gone = {} if measured.catalogue is None else measured.gone()
    rows = named if measured.catalogue is None else {*measured.catalogue, *gone}
    if not rows:
        return Gate("plan coverage", GateVerdict.UNKNOWN, "no plan says what it covers", wanted)
    ran = _rows_of(measured, lambda verdict: verdict != "skipped")
    proven = _rows_of(measured, lambda verdict: verdict == "passed") - _rows_of(
        measured, lambda verdict: verdict not in OK_VERDICTS
    )
    proven = proven & rows - set(gone)
    state = at_least(len(proven), len(rows), share)
    text = f"{percent(len(proven) / len(rows))}, {len(proven)} of {len(rows)} rows"

    def missing(row: str) -> str:
        if row in gone:
            return f"it stood in {gone[row]}"
        if row in named:
            return "not passed" if row in ran else "did not run"
        return "no scenario covers it" if coverable(row) else \
            "no scenario can name it: letters, digits, `_` and single `-` do"  # fmt: skip

    details = [f"{row}: {missing(row)}" for row in sorted(rows - proven)]
    return Gate("plan coverage", state, text, wanted, _if_failed(state, details))


def _rows_of(measured: GateInputs, wanted: Callable[[str], bool]) -> set[str]:
    """Return the rows of the scenarios that ended so."""
    covers = {(plan.key, each.test): each.covers
              for plan in measured.compiled.plans for each in plan.scenarios}  # fmt: skip
    return {row for each in measured.outcomes if wanted(each.verdict)
            for row in covers.get((each.plan, each.function), ())}  # fmt: skip


def _weakening(found: Weakening, ref: str) -> Gate:
    wanted = f"nothing weaker than at {ref}"
    if found.trouble:
        return Gate("weakening", GateVerdict.UNKNOWN, found.trouble, wanted, found.help)
    count = len(found.weaker)
    state = GateVerdict.FAILED if count else GateVerdict.PASSED
    text = f"{count or 'no'} change{'' if count == 1 else 's'} for the weaker"
    if found.allowed:
        text += f", {found.allowed} allowed in the plans"
    return Gate("weakening", state, text, wanted, found.weaker)


def _if_failed(state: GateVerdict, details: Iterable[str]) -> Sequence[str]:
    return list(details) if state is GateVerdict.FAILED else ()
