"""Phases of a run: what fails early spares the rest.

A phase is an expression over tags. It runs what it selects and no earlier phase has run; scenarios
that none selects come last. After a phase with a failure nothing else is begun.
"""

from __future__ import annotations

import json
import re
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace

from planc.cli.output.run_summary import assemble
from planc.cli.output.verdicts import not_reached
from planc.errors import UsageError, suggestion
from planc.project.project import Compiled, Project
from planc.runner.report_dir import LOG
from planc.runner.result import RunProgress
from planc.runner.session import RunRequest, RunResult

_GOES_ON = frozenset({"passed", "skipped", "inconclusive"})
"""Verdicts after which the next phase is worth its time."""
_NOTHING = 5
"""pytest's exit status when nothing was selected."""
_REST = "all others"
"""The name of the last phase; it is no expression, so no other has it."""
_EMPTY = "empty"
_TAG = re.compile(r"[\w-]+")


def check_phases(phases: Sequence[str], compiled: Compiled, project: Project) -> None:
    """Raise UsageError for a phase that is no expression, or names a tag that no plan has."""
    named = [tag for phase in phases for tag in _tags_in(phase)]
    known = {tag for plan in compiled.plans for tag in plan.tags}
    known |= {tag for plan in compiled.plans for each in plan.scenarios for tag in each.tags}
    if not known.issuperset(named):
        # The same phases serve a run of some of the plans.
        known.update(_tags_of(project))
    for tag in named:
        if tag not in known:
            there = f"the tags are: {', '.join(sorted(known)) or 'none'}"
            raise UsageError(
                f"a phase names the tag `{tag}`, which no plan has",
                suggestion(tag, sorted(known), there),
            )


def _tags_in(phase: str) -> list[str]:
    tags, depth, whole = [], 0, False
    for word in re.findall(r"[()]|[^\s()]+", phase):
        if whole != (word in ("and", "or", ")")) or depth < 0:
            break
        depth += (word == "(") - (word == ")")
        whole = word not in ("and", "or", "not", "(")
        if whole and word != ")":
            tags.append(word)
    else:
        if whole and not depth and all(map(_TAG.fullmatch, tags)):
            return tags
    raise UsageError(
        f"the phase `{phase}` is no expression over tags",
        'join tags by and, or, not and brackets, and phases by commas: "quick, disk and not slow"',
    )


def _tags_of(project: Project) -> Iterator[str]:
    """Yield the tags of all plans of a project, also of those that have mistakes."""
    from planc.analysis.dependencies import parts
    from planc.pipeline.plan_discovery import find_plans
    from planc.source.file import SourceFile
    from planc.syntax.nodes import Ids
    from planc.syntax.parser import parse

    for path in find_plans(str(project.root), project.config, ())[0]:
        try:
            text = (project.root / path).read_text("utf-8-sig", "replace")
        except OSError:
            continue
        for part in parts(parse(SourceFile(path, text))[0]):
            if isinstance(part, Ids) and part.word == "tags":
                yield from (name.id for name in part.ids)


def expressions(phases: Sequence[str]) -> Iterator[str]:
    """Yield what each phase selects, and at last the rest."""
    before: list[str] = []
    for phase in phases:
        yield " and ".join((*before, f"({phase})"))
        before.append(f"not ({phase})")
    yield " and ".join(before)


def in_phases(
    settings: RunRequest, phases: Sequence[str], run: Callable[[RunRequest], RunResult]
) -> RunResult:
    """Run one phase after the other, and make the reports of all; return them as one run."""
    ended: list[RunResult] = []
    told: list[dict[str, object]] = []
    logs, stopped = [], ""
    for name, tags in zip((*phases, _REST), expressions(phases), strict=True):
        begun = sum(each.progress.expected is not None for each in ended)
        if begun and not not_reached(settings.reports) and not _is_cut_off(ended[-1]):
            told += [{"name": name, "verdict": _EMPTY}] if name != _REST else []
        elif stopped:
            told.append({"name": name, "verdict": "did not run"})
        else:
            label = "the last phase" if name == _REST else f"the phase `{name}`"
            print(f"phase: {name}", flush=True)
            ended.append(last := run(replace(settings, phase=begun + 1, phase_tags=tags)))
            with suppress(OSError):
                logs.append((settings.reports / LOG).read_bytes())
            counts = Counter(each.verdict for each in last.outcomes)
            told.append({"name": name, "verdict": (verdict := _verdict(last)), "counts": counts})
            if verdict == _EMPTY:
                print("  it has no scenario to run")
            elif why := _why_stop(verdict, last, settings):
                stopped = f"{label} {why}"
    with suppress(OSError):
        (settings.reports / LOG).write_bytes(b"".join(logs))
    whole = joined(ended)
    if whole.progress.expected is not None:
        if stopped and (left := len(not_reached(settings.reports))):
            print(f"{stopped}: {left} scenario{' does' if left == 1 else 's do'} not run")
        trouble = assemble(settings, "--phases", json.dumps(told), f"--stopped={stopped}")
        whole.progress.trouble = whole.progress.trouble or trouble.removeprefix("error: ")
    return whole


def _is_cut_off(phase: RunResult) -> bool:
    """Say whether it ended without a word of what is still to be run."""
    return phase.status != _NOTHING and not phase.progress.finished


def _verdict(phase: RunResult) -> str:
    seen = {each.verdict for each in phase.outcomes}
    if phase.interrupted:
        return "interrupted"
    if phase.status == _NOTHING:
        return _EMPTY
    if seen - _GOES_ON:
        return "failed"
    if phase.status == 0 or "inconclusive" in seen:
        return next((each for each in ("inconclusive", "passed") if each in seen), "skipped")
    return "error"


def _why_stop(verdict: str, phase: RunResult, settings: RunRequest) -> str:
    """Return why nothing else is begun after a phase; nothing where the run goes on."""
    if verdict not in _GOES_ON:
        return {"failed": "failed", "interrupted": "was interrupted"}.get(verdict, "could not end")
    # To pytest, which is told to stop at a failure, what proves nothing is one.
    cut_short = "-x" in settings.extra or len(phase.outcomes) < (phase.progress.expected or 0)
    return "was inconclusive" if verdict == "inconclusive" and cut_short else ""


def joined(ended: Sequence[RunResult]) -> RunResult:
    """Return the parts of a run as one."""
    told = [each for each in ended if each.status != _NOTHING] or list(ended)
    expected = [each.progress.expected for each in told if each.progress.expected is not None]
    last = told[-1].progress
    progress = RunProgress(
        expected=sum(expected) if expected else None,
        backend=last.backend,
        seed=last.seed,
        running=last.running,
        outcomes=[outcome for each in told for outcome in each.outcomes],
        trouble=last.trouble,
        help=last.help,
        finished=last.finished,
    )
    # That a part could not run says more than that another one failed.
    status = max((each.status for each in told), key=lambda each: (each not in (0, 1), each))
    wall = sum(each.wall for each in ended)
    return RunResult(status, progress, wall, any(each.interrupted for each in ended))
