"""Phases of a run: what fails early spares the rest.

A phase is an expression over tags. It runs what it selects and no earlier phase has run; scenarios
that none selects come last. After a phase with a failure nothing else is begun.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace

from planc.cli.errors import UsageError, suggestion
from planc.cli.project import Compiled, Project
from planc.cli.running.events import Progress
from planc.cli.running.session import Ended, Settings

_GOES_ON = frozenset({"passed", "skipped", "inconclusive"})
"""Verdicts after which the next phase is worth its time."""
_NOTHING = 5
"""pytest's exit status when nothing was selected."""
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
    from planc.analysis.usage import parts
    from planc.pipeline.discover import find_plans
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


def expressions(phases: Sequence[str], tags: str | None) -> Iterator[str]:
    """Yield what each phase selects, and at last the rest; `tags` holds for all of them."""
    before = f"({tags})" if tags else ""
    for phase in phases:
        yield " and ".join(filter(None, (before, f"({phase})")))
        before = " and ".join(filter(None, (before, f"not ({phase})")))
    yield before


def in_phases(
    settings: Settings, phases: Sequence[str], tags: str | None, run: Callable[[Settings], Ended]
) -> Ended:
    """Run one phase after the other; return them as one run."""
    ended: list[Ended] = []
    for expression in expressions(phases, tags):
        number = 1 + sum(each.progress.expected is not None for each in ended)
        ended.append(
            run(replace(settings, phase=number, extra=[*settings.extra, "-m", expression]))
        )
        last = ended[-1]
        failed = any(each.verdict not in _GOES_ON for each in last.outcomes)
        if failed or last.interrupted or last.status not in (0, 1, _NOTHING):
            break
    return joined(ended)


def joined(ended: Sequence[Ended]) -> Ended:
    """Return the parts of a run as one."""
    told = [each for each in ended if each.status != _NOTHING] or list(ended)
    expected = [each.progress.expected for each in told if each.progress.expected is not None]
    last = told[-1].progress
    progress = Progress(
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
    return Ended(status, progress, wall, any(each.interrupted for each in ended))
