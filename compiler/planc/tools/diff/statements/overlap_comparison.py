"""Comparison of two versions of an `explore together`."""

from collections import defaultdict
from dataclasses import replace

from planc import model as m
from planc.tools.diff.change import NEUTRAL, STRONGER, WEAKER, by_size
from planc.tools.diff.change_collector import Differ, PendingChange, Scope
from planc.tools.diff.normalization.canonical_form import Form
from planc.tools.diff.revisions.revision_snapshot import Revision
from planc.tools.diff.statements.block_comparison import compare_blocks
from planc.tools.diff.statements.known_bug_comparison import compare_known_bugs
from planc_vocabulary.overlaps import ADVISORY, JOB

_CHECKS = (ADVISORY, JOB)
"""The lines that ask for more, unlike those that accept a finding."""


def compare_overlaps(
    differ: Differ, old: m.ExploreTogether, new: m.ExploreTogether, scope: Scope
) -> None:
    verdict, texts = by_size(old.limit, new.limit, STRONGER), (f"{old.limit:g}s", f"{new.limit:g}s")
    differ.add(verdict, "load", "the time for trials", texts=texts, lines=(old.span, new.span))
    _compare_steps(differ, old, new, scope)
    compare_blocks(differ, old.incidents, new.incidents, scope)
    before, after = _accepted(differ.old, old), _accepted(differ.new, new)
    for key, mark in (before | after).items():
        other = before if key in after else after
        # A mark without a table includes those with one.
        is_included = (key[0], None) in other
        added, removed = (STRONGER, WEAKER) if mark.harm in _CHECKS else (WEAKER, STRONGER)
        subject = "a known bug" if mark.xfail else "a rule for one call"
        if key in other:
            compare_known_bugs(differ, before[key], after[key])
            _compare_job_times(differ, before[key], after[key])
        elif key in after:
            differ.add(NEUTRAL if is_included else added, "xfail", subject, None, mark)
        else:
            differ.add(NEUTRAL if is_included else removed, "xfail", subject, mark)


def _compare_job_times(differ: Differ, old: m.KnownHarm, new: m.KnownHarm) -> None:
    if old.seconds is not None and new.seconds is not None:
        verdict = by_size(old.seconds, new.seconds, WEAKER)
        texts = f"{old.seconds:g}s", f"{new.seconds:g}s"
        differ.add(
            verdict, "timeout", "the time for a job", texts=texts, lines=(old.span, new.span)
        )


def _compare_steps(
    differ: Differ, old: m.ExploreTogether, new: m.ExploreTogether, scope: Scope
) -> None:
    """Compare the blocks as usual, except that each call is also a check."""
    steps = differ.part()
    compare_blocks(steps, old.body, new.body, scope)
    before, after = _calls(differ.old, old), _calls(differ.new, new)
    lost = {
        e.span for name, calls in before.items() if len(calls) > len(after[name]) for e in calls
    }
    for each in steps.found:
        place = each.change.old_span
        is_lost = place is not None and any(e.start <= place.start < e.end for e in lost)
        if is_lost and each.change.kind != "order":
            differ.found.append(PendingChange(replace(each.change, verdict=WEAKER), each.let, None))
        else:
            differ.found.append(each)


def _calls(side: Revision, block: m.ExploreTogether) -> dict[Form, list[m.Statement]]:
    found: dict[Form, list[m.Statement]] = defaultdict(list)
    for step in block.steps:
        if isinstance(step.call, m.ClientCall):
            found[_operation(side, step.call)].append(step)
    return found


def _accepted(
    side: Revision, block: m.ExploreTogether
) -> dict[tuple[object, str | None], m.KnownHarm]:
    return {
        ((each.harm, bool(each.xfail), _operation(side, each)), each.table): each
        for each in block.known
    }


def _operation(side: Revision, part: m.ClientCall | m.KnownHarm) -> Form:
    return side.identity(part.client.key), part.operation
