"""The page and the JUnit file that report on a hunt's failure points."""

from collections.abc import Collection, Iterator, Sequence
from pathlib import Path

from junit_xml import TestCase, TestSuite

from planc.hunt.points.coverage import PointCoverage, describe_trial
from planc.hunt.points.sequence_diagram import LEGEND, STYLE, html_text, sequence_diagram
from planc_host.atomic_files import write_atomically
from planc_runtime.results.failure_points import TrialOutcome
from planc_runtime.results.junit_xml_serializer import FILE_NAME, junit_document, suite_element
from planc_vocabulary.phrases import plural

PAGE = "index.html"
_UNDECIDED = frozenset(TrialOutcome) - {TrialOutcome.PASSED, TrialOutcome.FAILED}
_HEAD = f"""<!doctype html>
<html lang="en"><meta charset="utf-8"><title>Failure points</title>
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<style>:root {{ color-scheme: light dark; font: 15px/1.5 system-ui, sans-serif; }}
body {{ margin: 2rem; }} figure, pre {{ margin: 0; overflow-x: auto; }}{STYLE}</style>
"""


def write_reports(folder: Path, subjects: Sequence[PointCoverage], *, is_required: bool) -> None:
    """With `is_required`, a subject whose trials are incomplete fails in JUnit."""
    folder.mkdir(parents=True, exist_ok=True)
    sections = (line for each in subjects for line in _section(each))
    lines = [_HEAD, *_verdict(subjects), f"<p>{LEGEND}</p>", *sections, "</html>\n"]
    write_atomically(folder / PAGE, "\n".join(lines))
    suite = TestSuite("failure points", [_case(each, is_required) for each in subjects])
    write_atomically(folder / FILE_NAME, junit_document([suite_element(suite)]))


def _verdict(subjects: Sequence[PointCoverage]) -> Iterator[str]:
    failed = [(s, e) for s in subjects for e in s.trials if e.outcome is TrialOutcome.FAILED]
    decided = sum(each.decided_trials for each in subjects)
    if failed:
        verdict = f"{len(failed)} of {plural(decided, 'trial')} failed"
    elif decided and all(each.is_complete for each in subjects):
        verdict = f"{plural(decided, 'trial')} passed, and none failed"
    else:
        verdict = f"inconclusive, because gaps remain after {plural(decided, 'trial')}"
    yield f"<h1>Failure points: {verdict}</h1>"
    yield f"<ul>{''.join(f'<li>{html_text(each.statement())}</li>' for each in subjects)}</ul>"
    for subject, trial in failed:
        title = f"{subject.name}: {describe_trial(trial, subject.points[trial.point])}"
        evidence = "\n".join(map(html_text, trial.evidence))
        yield f"<h3>{html_text(title)}</h3><p>{html_text(trial.reason)}</p><pre>{evidence}</pre>"


def _section(coverage: PointCoverage) -> Iterator[str]:
    yield f"<h2>{html_text(coverage.name)}</h2><p>{html_text(coverage.totals())}</p>"
    if coverage.points:
        yield f"<figure>{sequence_diagram(coverage)}</figure>"
    background = coverage.exploration.background if coverage.exploration else []
    for heading, items, state in (
        ("Not covered", [*coverage.gaps()], " open"),
        ("Trials without a verdict", [*_described(coverage, _UNDECIDED)], ""),
        ("Steps of the idle cluster", [*map(str, background)], ""),
    ):
        if rows := "".join(f"<li>{html_text(each)}</li>" for each in items):
            yield f"<details{state}><summary>{heading}</summary><ul>{rows}</ul></details>"


def _described(coverage: PointCoverage, outcomes: Collection[TrialOutcome]) -> Iterator[str]:
    for trial in (each for each in coverage.trials if each.outcome in outcomes):
        parts = (describe_trial(trial, coverage.points[trial.point]), trial.outcome, trial.reason)
        yield ": ".join(filter(None, parts))


def _case(coverage: PointCoverage, is_required: bool) -> TestCase:
    statement = coverage.full_statement()
    details = "\n".join(_described(coverage, {TrialOutcome.FAILED, *_UNDECIDED}))
    case = TestCase(coverage.name, classname="failure points", stdout=statement)
    if any(e.outcome is TrialOutcome.FAILED and not e.is_excused for e in coverage.trials):
        case.add_failure_info(statement, details, "failed")
    elif coverage.undecided_trials or (is_required and not coverage.is_complete):
        case.add_failure_info(statement, details, "inconclusive")
    elif not coverage.is_complete:
        case.add_skipped_info(statement, details)
    return case
