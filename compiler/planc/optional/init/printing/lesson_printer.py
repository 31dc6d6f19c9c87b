"""Printer of the load, the probes and the checks of a lesson."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from planc.optional.init.binding.steps import Script, Step
from planc.optional.init.learning.lessons import Lesson
from planc.optional.init.learning.stack_facts import StackFacts
from planc.optional.init.printing.check_printer import CheckPrinter, Readers
from planc.optional.init.printing.draft import Check, Draft, Probe, Workload
from planc.optional.init.printing.probe_printer import ProbePrinter
from planc.optional.init.printing.session_printer import SessionPrinter
from planc.optional.init.recording.exchanges import Door
from planc.optional.init.recording.survey.request_templates import HEALTH
from planc.optional.init.starting.stack_names import StackNames
from planc_formats.optional.compose.stack import plan_name

THINK_SECONDS = 0.1
"""It is short, because a commit that is merely deferred shows only right after a response."""
_CLIENTS, _CLIENTS_WITH_FORMS, _CLIENTS_WITH_CHANGES = 2, 4, 7
"""A flow occupies its client while it waits."""
_MAX_READS = 4
_SLOW_JOB, _WORKER_RESERVE = 0.05, 1.5


class _Share(NamedTuple):
    operation: str
    weight: int
    clients: int


def add_lesson(draft: Draft, facts: StackFacts, names: StackNames, readers: Readers) -> None:
    lesson, has_worker, is_guessed = facts.lesson, bool(facts.workers), bool(facts.entries)
    script, reads = lesson.script, list(_reads(lesson))
    session = SessionPrinter(lesson, reads, names, draft)
    loads: dict[tuple[Door, bool], list[_Share]] = {}
    late = {each.step.index for each in lesson.writes if each.is_late}
    for write in lesson.writes:
        step, checks = write.step, CheckPrinter(session, write, readers, has_worker=has_worker)
        draft.checks += checks.checks()
        probes = ProbePrinter(session, write, checks)
        name, _ = probes.load_flow()
        is_slow = lesson.job_seconds > _SLOW_JOB and bool(late & {*script.closure([step.index])})
        share = _Share(name, 3 if script.subject(step) is None else 1, _clients(script, step))
        loads.setdefault((step.door, is_slow), []).append(share)
        draft.listed += () if write.failed else probes.listed()
        for probe in probes.probes(is_guessed=is_guessed):
            draft.checks.append(probe) if isinstance(probe, Check) else draft.probes.append(probe)
    for step in reads:
        name = session.operation(step)
        loads.setdefault((step.door, False), []).append(_Share(name, 1, _CLIENTS))
        rows = " has count(json) > 0" if step.index in lesson.filled else ""
        draft.probes.append(Probe(session.client(step.door).call(name) + rows, lesson, step.index))
    for (door, is_slow), shares in loads.items():
        clients, think = max(each.clients for each in shares), THINK_SECONDS
        if is_slow:
            # More jobs than a worker can do would pile up, and look like lost ones.
            clients = min(clients, _CLIENTS_WITH_FORMS)
            think = _WORKER_RESERVE * clients * lesson.job_seconds
        owner = plan_name(door.service)
        name = names.unique(f"{owner}_{'jobs' if is_slow else 'traffic'}")
        weights = {each.operation: each.weight for each in shares}
        draft.workloads.append(Workload(name, session.client(door), weights, clients, think))


def _clients(script: Script, write: Step) -> int:
    steps = [script.steps[each] for each in script.prerequisites(write)]
    if any(not each.is_read for each in steps):
        return _CLIENTS_WITH_CHANGES
    return _CLIENTS_WITH_FORMS if steps else _CLIENTS


def _reads(lesson: Lesson) -> Iterator[Step]:
    """Yield the plain reads that test more of the system than the writes do."""
    steps = lesson.script.steps
    reached = {name for each in lesson.writes for name in each.reaches}
    doors = {each.step.door for each in lesson.writes}
    ranked = sorted(
        lesson.reads, key=lambda e: (-len(lesson.reads[e]), bool(HEALTH.search(steps[e].route)))
    )
    for position, index in enumerate(ranked):
        if lesson.reads[index] - reached or (
            position < _MAX_READS and steps[index].door not in doors
        ):
            reached |= lesson.reads[index]
            yield steps[index]
