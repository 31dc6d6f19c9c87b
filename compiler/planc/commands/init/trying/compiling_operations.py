"""The search for the operations without which a learned plan compiles.

One request that a plan cannot express must not cost the whole recording. An error may be far from
its cause, as when the file gets too large, so the operations are added to an empty plan one by one.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace

from planc.commands.init.binding.steps import Step
from planc.commands.init.learning.stack_facts import StackFacts
from planc.commands.init.recording.survey.request_templates import Request

_Operation = Step | Request


def without_broken_operations(
    facts: StackFacts, error_of: Callable[[StackFacts], str]
) -> StackFacts:
    """Return the facts without each operation that causes an error, and with the reason instead.

    `error_of` returns the first error of a plan, or "". If even the plan without any operation has
    one, as for an invalid Compose file, the facts stay as they are.
    """
    if error_of(_with_only(facts, [])):
        return facts
    operations: list[_Operation] = [each.step for each in facts.writes]
    operations += (facts.lesson.script.steps[index] for index in facts.lesson.reads)
    operations += (request for each in facts.assumed for request, _ in each.requests)
    kept: list[_Operation] = []
    broken = []
    for each in operations:
        if error := error_of(_with_only(facts, [*kept, each])):
            broken.append((each, f"a plan cannot express it: {error}"))
        else:
            kept.append(each)
    found = _with_only(facts, kept)
    for each, reason in broken:
        if isinstance(each, Step):
            found.lesson.left_out = [*found.lesson.left_out, (each.label, reason)]
        else:
            found.notes = [*found.notes, f"{each.label} is left out, because {reason}"]
    return found


def _with_only(facts: StackFacts, kept: Sequence[_Operation]) -> StackFacts:
    lesson = replace(facts.lesson, writes=[write for write in facts.writes if write.step in kept])
    lesson.reads = {
        at: each for at, each in lesson.reads.items() if lesson.script.steps[at] in kept
    }
    apis = (replace(e, requests=[r for r in e.requests if r[0] in kept]) for e in facts.assumed)
    return replace(facts, lesson=lesson, assumed=[each for each in apis if each.requests])
