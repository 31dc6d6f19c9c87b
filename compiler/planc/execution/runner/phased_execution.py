"""Execution of scenarios in ordered, tag-selected phases, so that a failure in one phase skips the
later phases.

A phase is an expression over tags. It runs the matching scenarios that no earlier phase has run.
Scenarios that match no phase run last. After a phase with a failure, no other phase starts.
"""

import re
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace

from planc.errors import UsageError, suggestion
from planc.execution.runner.report_dir import LOG, as_usage_error
from planc.execution.runner.request import RunRequest
from planc.execution.runner.result import NO_TESTS, RunResult, combine, record_errors
from planc.project.project import Compiled, Project
from planc_host.written_files.listing import announce
from planc_runtime.results.manifest import DID_NOT_RUN, PhaseSummary, read_manifest, record_phases
from planc_runtime.results.progress_messages import OK_VERDICTS
lazy from planc.pipeline.plan_discovery import find_plans
lazy from planc.source.file import SourceFile
lazy from planc.syntax.nodes import Ids
lazy from planc.syntax.parser import parse
lazy from planc.syntax.traversal import walk

_CONTINUING = OK_VERDICTS | {"inconclusive"}
"""The verdicts after which the next phase starts."""
_LAST_PHASE = "all others"
"""The name of the last phase. It is not a valid expression, so no other phase can have it."""
_EMPTY = "empty"
_TAG = re.compile(r"[\w-]+")


def check_phases(phases: Sequence[str], compiled: Compiled, project: Project) -> None:
    """Raise UsageError if a phase is not a valid expression or names an unknown tag."""
    named = [*_tags_in(phase) for phase in phases]
    known = {*plan.tags for plan in compiled.plans}
    known |= {*each.all_tags for plan in compiled.plans for each in plan.scenarios}
    if not known.issuperset(named):
        # A profile's phases also apply to a subset of the plans, so all tags of the project count.
        known.update(_tags_of(project))
    for tag in named:
        if tag not in known:
            tag_list = f"the tags are: {', '.join(sorted(known)) or 'none'}"
            raise UsageError(
                f"a phase names the tag `{tag}`, which no plan has",
                suggestion(tag, sorted(known), tag_list),
            )


def _tags_in(phase: str) -> list[str]:
    tags, depth, after_operand = [], 0, False
    for token in re.findall(r"[()]|[^\s()]+", phase):
        if after_operand != (token in ("and", "or", ")")) or depth < 0:
            break
        depth += (token == "(") - (token == ")")
        after_operand = token not in ("and", "or", "not", "(")
        if after_operand and token != ")":
            tags.append(token)
    else:
        if after_operand and not depth and all(map(_TAG.fullmatch, tags)):
            return tags
    raise UsageError(
        f"the phase `{phase}` is not an expression over tags",
        'join tags by and, or, not and brackets, and phases by commas: "quick, disk and not slow"',
    )


def _tags_of(project: Project) -> Iterator[str]:
    """Yield the tags of all plans of a project, including plans with errors."""
    for path in find_plans(str(project.root), project.config, ())[0]:
        try:
            text = (project.root / path).read_text("utf-8-sig", "replace")
        except OSError:
            continue
        for part in walk(parse(SourceFile(path, text))[0]):
            if isinstance(part, Ids) and part.word == "tags":
                yield from (name.id for name in part.ids)


def expressions(phases: Sequence[str]) -> Iterator[str]:
    """Yield the tag expression of each phase, and finally that of the remaining scenarios."""
    exclusions: list[str] = []
    for phase in phases:
        yield " and ".join((*exclusions, f"({phase})"))
        exclusions.append(f"not ({phase})")
    yield " and ".join(exclusions)


def run_phases(
    request: RunRequest,
    phases: Sequence[str],
    run: Callable[[RunRequest], RunResult],
    log: Callable[[str], None],
) -> RunResult:
    """Run the phases in order, record them in the manifest and return their combined result."""
    results: list[RunResult] = []
    summaries: list[PhaseSummary] = []
    logs, stop_reason = [], ""
    for name, tags in zip((*phases, _LAST_PHASE), expressions(phases), strict=True):
        started_count = sum(each.progress.expected is not None for each in results)
        if started_count and not _remaining(request) and not _ended_abruptly(results[-1]):
            summaries += [PhaseSummary(name=name, verdict=_EMPTY)] if name != _LAST_PHASE else []
        elif stop_reason:
            summaries.append(PhaseSummary(name=name, verdict=DID_NOT_RUN))
        else:
            label = "the last phase" if name == _LAST_PHASE else f"the phase `{name}`"
            log(f"phase: {name}")
            results.append(last := run(replace(request, phase=started_count + 1, phase_tags=tags)))
            with suppress(OSError):
                logs.append((request.reports / LOG).read_bytes())
            verdict, counts = _verdict(last), Counter(each.verdict for each in last.outcomes)
            summaries.append(PhaseSummary(name=name, verdict=verdict, counts=counts))
            if verdict == _EMPTY:
                log("  it has no scenario to run")
            elif reason := _stop_reason(verdict, last, request):
                stop_reason = f"{label} {reason}"
    with suppress(OSError):
        announce(request.reports / LOG)
        (request.reports / LOG).write_bytes(b"".join(logs))
    result = combine(results)
    if result.progress.expected is not None:
        if stop_reason and (remaining_count := _remaining(request)):
            log(
                f"{stop_reason}: {remaining_count} "
                f"scenario{' does' if remaining_count == 1 else 's do'} not run"
            )
        with record_errors(result), as_usage_error():
            record_phases(request.reports, summaries, stop_reason)
    return result


def _remaining(request: RunRequest) -> int:
    """Count the selected scenarios that no phase has run so far."""
    manifest = read_manifest(request.reports)
    return len(manifest.not_reached()) if manifest else 0


def _ended_abruptly(phase: RunResult) -> bool:
    """Return whether a phase ended without recording the scenarios that remain."""
    return phase.status != NO_TESTS and not phase.progress.finished


def _verdict(phase: RunResult) -> str:
    seen = {each.verdict for each in phase.outcomes}
    if phase.interrupted:
        return "interrupted"
    if phase.status == NO_TESTS:
        return _EMPTY
    if seen - _CONTINUING:
        return "failed"
    if not phase.ended_abruptly and (phase.status == 0 or "inconclusive" in seen):
        return next(
            (each for each in ("inconclusive", "passed", "xfailed") if each in seen), "skipped"
        )
    return "error"


def _stop_reason(verdict: str, phase: RunResult, request: RunRequest) -> str:
    """Return the reason for stopping after a phase, or an empty string to continue."""
    if verdict not in _CONTINUING:
        return {"failed": "failed", "interrupted": "was interrupted"}.get(
            verdict, "did not complete"
        )
    # With `-x`, pytest also stops at an inconclusive scenario.
    expected = phase.progress.expected or 0
    cut_short = "-x" in request.pytest_args or len(phase.outcomes) < expected
    return "was inconclusive" if verdict == "inconclusive" and cut_short else ""
