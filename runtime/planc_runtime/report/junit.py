"""Renderer of a plan's results and of a run's gates as JUnit XML for build servers.

The schema allows properties only on a suite. A scenario's properties are therefore prefixed with
its name ("test_x.line"), and are repeated in its system-out, which build servers display.
`inconclusive` is a failure of its own type, because it must never let a build pass.
A known bug is a skip of the type `xfailed`. A scenario with titled parts has a case for each part,
and one of its own only for a result that no part has, so that each failure is counted once.

Where one case would hide a new finding behind an old one, each finding also has a case in a second
suite. The case of its scenario stays, so that its history on the build server has no gap.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, count
from pathlib import Path
from xml.etree.ElementTree import Element, SubElement

from junit_xml import TestCase, TestSuite

from planc_host.atomic_files import write_atomically
from planc_host.text_sanitizer import sanitize
from planc_runtime.history.verdict import Concern
from planc_runtime.report.model import PlanReport, ScenarioReport
from planc_runtime.report.plain_text import describe, idle_faults, in_short
from planc_runtime.results.detection_power import power_of
from planc_runtime.results.failure_text import finding_text
from planc_runtime.results.junit_xml_serializer import junit_document, suite_element
from planc_runtime.results.manifest import DID_NOT_RUN, GATES_JUNIT
from planc_runtime.results.part_verdicts import has_result_of_its_own, part_results
from planc_runtime.results.quality_gate_results import Gate, GateResults, GateVerdict
from planc_runtime.results.reported_stories import stories_of
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
lazy from planc_runtime.results.account_rows import faults_in_brief
lazy from planc_runtime.results.findings import Finding


def render(plan: PlanReport) -> str:
    """Return the XML text for a plan."""
    named = _with_parts(plan.scenarios)
    cases = [_case(plan, summary, name) for name, summary in named]
    cases += _not_reached(plan, {case.name for case in cases})
    suite = TestSuite(plan.title, cases, package=plan.key, properties=_properties(plan))
    element = suite_element(suite)
    for case, (_, summary) in zip(element.iter("testcase"), named, strict=False):
        if summary.skip != "declared" and (skipped := case.find("skipped")) is not None:
            skipped.set("type", summary.skip or summary.verdict.value)
        if summary.verdict is ScenarioVerdict.PASSED:
            case[:0] = map(_flaky_mark, summary.earlier_attempts)
    suites = [element]
    if findings := list(_finding_cases(plan)):
        title = f"{plan.title}: findings"
        suites.append(suite_element(TestSuite(title, findings, package=plan.key)))
    return junit_document(suites)


def _finding_cases(plan: PlanReport) -> Iterator[TestCase]:
    """A race always has a case, so that its name remains when the others are fixed."""
    for name, scenario in zip(_names(plan.scenarios), plan.scenarios, strict=True):
        in_part = Counter(each.reported.rounds[0].part for each in scenario.findings)
        for each in scenario.findings:
            if each.is_race or in_part[each.reported.rounds[0].part] > 1:
                yield _finding_case(plan, scenario.summary, each, f"{name} / finding {each.id}")


def _finding_case(
    plan: PlanReport, summary: ScenarioSummary, finding: Finding, name: str
) -> TestCase:
    case = TestCase(
        name,
        classname=f"{_class_name(plan)}.findings",
        file=plan.path_in_repository,
        line=_line_number(finding.line, plan),
        stdout=f"report: {finding.link(plan.key)}",
    )
    replay = sanitize(f"replay: {finding.reported.story.replay or summary.replay}")
    message = sanitize(f"{finding.damage}: {finding.headline}")
    case.add_failure_info(message, f"{finding_text(finding)}\n\n{replay}", "finding")
    return case


def _flaky_mark(failure: str) -> Element:
    """Return Surefire's mark for a test that passed only when it was repeated.

    Its schema requires `stackTrace`. A reader that does not know the mark sees a pass.
    """
    mark = Element("flakyFailure", type="flaky", message=failure)
    SubElement(mark, "stackTrace").text = failure
    return mark


def write_gates(reports: Path, gates: GateResults | None) -> None:
    """Write a test case for each gate, because a gate can fail a run in which all scenarios pass.

    Raises OSError.
    """
    if gates is not None and gates.gates:
        suite = TestSuite("gates", list(map(_gate_case, gates.gates)))
        (reports / GATES_JUNIT).parent.mkdir(exist_ok=True)
        write_atomically(reports / GATES_JUNIT, junit_document([suite_element(suite)]))


def _gate_case(gate: Gate) -> TestCase:
    outcome = f"{gate.measured}; wanted {gate.wanted}"
    case = TestCase(gate.name, classname="gates", file="planc.yaml", stdout=outcome)
    if gate.verdict is not GateVerdict.PASSED:
        case.add_failure_info(outcome, "\n".join([outcome, *gate.details]), gate.verdict.label)
    return case


def _names(scenarios: Sequence[ScenarioReport]) -> list[str]:
    """Return a unique name for each scenario: its title, plus its seed if it ran several times.

    Build servers keep only one of several test cases with the same name.
    """
    titles = Counter(each.summary.title for each in scenarios)
    seeds = Counter((each.summary.title, each.summary.seed) for each in scenarios)
    names = []
    for each in scenarios:
        title, seed = each.summary.title, each.summary.seed
        suffix = f"seed {seed}" if seeds[title, seed] == 1 else each.name
        names.append(title if titles[title] == 1 else f"{title} ({suffix})")
    return names


def _with_parts(scenarios: Sequence[ScenarioReport]) -> list[tuple[str, ScenarioSummary]]:
    """Return the unique name and the result of each scenario and of each of its parts."""
    names = _names(scenarios)
    taken, found = set(names), []
    for name, scenario in zip(names, scenarios, strict=True):
        whole, parts = scenario.summary, part_results(scenario.summary)
        if has_result_of_its_own(whole, parts):
            found.append((name, whole))
        else:
            _represent_scenario(parts[0].summary, whole)
        for part, has_run in parts:
            title = f"{name} / {part.title}"
            while title in taken:
                title += " (part)"
            taken.add(title)
            if not has_run:
                part.because = f"{DID_NOT_RUN}: {part.because}"
            found.append((title, part))
    return found


def _represent_scenario(first_part: ScenarioSummary, whole: ScenarioSummary) -> None:
    """Give a part what the case of its scenario would have shown."""
    first_part.wall += whole.wall - sum(each.wall for each in whole.parts)
    first_part.excuses = whole.excuses
    first_part.earlier_attempts = whole.earlier_attempts


def _case(plan: PlanReport, summary: ScenarioSummary, name: str) -> TestCase:
    case = TestCase(
        name,
        classname=_class_name(plan),
        file=plan.path_in_repository,
        line=_line_number(summary.line, plan),
        # Build servers add up the times of all cases.
        elapsed_sec=summary.wall - sum(each.wall for each in summary.parts),
        stdout=_system_out(summary),
    )
    reason = in_short(summary) or summary.verdict.value
    match summary.verdict:
        case ScenarioVerdict.PASSED:
            pass
        case ScenarioVerdict.SKIPPED:
            case.add_skipped_info(reason)
        case ScenarioVerdict.XFAILED:
            case.add_skipped_info(f"known bug: {summary.known_bug}", describe(summary))
        case ScenarioVerdict.ERROR | ScenarioVerdict.INTERRUPTED:
            case.add_error_info(reason, describe(summary), summary.verdict.value)
        case ScenarioVerdict.FAILED | ScenarioVerdict.INCONCLUSIVE:
            message = "; ".join(filter(None, (reason, _faults_of_violation(summary))))
            case.add_failure_info(message, describe(summary), summary.verdict.value)
    return case


def _faults_of_violation(summary: ScenarioSummary) -> str:
    """Many build servers show only the message, so it names the faults of wrong data too."""
    if summary.verdict is ScenarioVerdict.FAILED:
        for first in stories_of(summary)[:1]:
            if first.story.witness or first.rounds[0].concern is Concern.SAFETY:
                return sanitize(faults_in_brief(first.story))
    return ""


def _not_reached(plan: PlanReport, taken: set[str]) -> Iterator[TestCase]:
    """Yield the selected scenarios that did not run as skipped, so that they are not overlooked."""
    for row in plan.not_reached:
        others = (f"{row.title} ({DID_NOT_RUN}, {number})" for number in count(1))
        name = next(name for name in chain([row.title], others) if name not in taken)
        taken.add(name)
        case = TestCase(
            name,
            classname=_class_name(plan),
            file=plan.path_in_repository,
            line=_line_number(row.line, plan),
        )
        case.add_skipped_info(f"{DID_NOT_RUN}: {row.because}")
        yield case


def _line_number(place: str, plan: PlanReport) -> str | None:
    """Return the number in `first.plan:12`. Without its plan, a place is in the module instead."""
    file, _, number = place.rpartition(":")
    return number if file and plan.source.endswith(file) else None


def _class_name(plan: PlanReport) -> str:
    return plan.key.replace("/", ".")


def _properties(plan: PlanReport) -> dict[str, str]:
    properties = {
        "plan": plan.source,
        "owner": plan.owner,
        "covers": ", ".join(plan.covers),
        "seed": _joined(str(each.summary.seed) for each in plan.scenarios),
        "backend": _joined(each.summary.backend for each in plan.scenarios),
        "severity": _joined(each.summary.severity for each in plan.scenarios),
    }
    for scenario in plan.scenarios:
        for name, value in _scenario_properties(scenario.summary).items():
            properties[f"{scenario.name}.{name}"] = value
    return properties


def _scenario_properties(summary: ScenarioSummary) -> dict[str, str]:
    return {
        "line": summary.line,
        "seed": str(summary.seed),
        "backend": summary.backend,
        "owner": summary.owner,
        "severity": summary.severity,
        "covers": ", ".join(summary.covers),
        "power": ", ".join(_powers(summary)),
        **({"added": summary.added_line()} if summary.added else {}),
        **({"idle faults": idle_faults(summary)} if summary.idle_faults else {}),
    }


def _powers(summary: ScenarioSummary) -> Iterator[str]:
    """Yield the number of injected anomalies that each expectation detected."""
    for expectation in summary.expectations:
        if power := power_of(expectation.data):
            yield f"{expectation.line} {power.detected} of {power.injected}"


def _system_out(summary: ScenarioSummary) -> str:
    lines = [f"{name}: {value}" for name, value in _scenario_properties(summary).items() if value]
    lines += summary.caveats
    if summary.replay:
        lines.append(f"replay: {summary.replay}")
    return "\n".join(lines)


def _joined(values: Iterable[str]) -> str:
    return ", ".join(dict.fromkeys(value for value in values if value))
