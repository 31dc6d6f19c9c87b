"""Printer of a learned load, with its probes and its checks."""

from collections.abc import Iterator
from typing import NamedTuple

from planc.init.binding.steps import BoundRequests, Step
from planc.init.learning.learned_load import LearnedLoad
from planc.init.learning.stack_facts import StackFacts
from planc.init.printing.check_printer import CheckPrinter, Readers
from planc.init.printing.draft import Check, Draft, Probe, Workload
from planc.init.printing.probe_printer import ProbePrinter
from planc.init.printing.session_printer import SessionPrinter
from planc.init.recording.exchanges import EntryPoint
from planc.init.recording.survey.request_templates import HEALTH
from planc.init.starting.stack_names import StackNames
from planc_formats.compose.stack import plan_name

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


def add_load(draft: Draft, facts: StackFacts, names: StackNames, readers: Readers) -> None:
    learned_load, has_worker, is_guessed = (
        facts.learned_load,
        bool(facts.workers),
        bool(facts.entries),
    )
    bound, reads = learned_load.bound, list(_reads(learned_load))
    session = SessionPrinter(learned_load, reads, names, draft)
    loads: dict[tuple[EntryPoint, bool], list[_Share]] = {}
    late = {each.step.index for each in learned_load.writes if each.is_late}
    for write in learned_load.writes:
        step, checks = write.step, CheckPrinter(session, write, readers, has_worker=has_worker)
        draft.checks += checks.checks()
        probes = ProbePrinter(session, write, checks)
        name, _ = probes.load_flow()
        is_slow = learned_load.job_seconds > _SLOW_JOB and bool(
            late & {*bound.closure([step.index])}
        )
        share = _Share(name, 3 if bound.subject(step) is None else 1, _clients(bound, step))
        loads.setdefault((step.entry_point, is_slow), []).append(share)
        draft.listed += () if write.failed else probes.listed()
        for probe in probes.probes(is_guessed=is_guessed):
            draft.checks.append(probe) if isinstance(probe, Check) else draft.probes.append(probe)
    for step in reads:
        name = session.operation(step)
        loads.setdefault((step.entry_point, False), []).append(_Share(name, 1, _CLIENTS))
        rows = " has count(json) > 0" if step.index in learned_load.filled else ""
        draft.probes.append(
            Probe(session.client(step.entry_point).call(name) + rows, learned_load, step.index)
        )
    for (entry_point, is_slow), shares in loads.items():
        clients, think = max(each.clients for each in shares), THINK_SECONDS
        if is_slow:
            # More jobs than a worker can do would pile up, and look like lost ones.
            clients = min(clients, _CLIENTS_WITH_FORMS)
            think = _WORKER_RESERVE * clients * learned_load.job_seconds
        owner = plan_name(entry_point.service)
        name = names.unique(f"{owner}_{'jobs' if is_slow else 'traffic'}")
        weights = {each.operation: each.weight for each in shares}
        draft.workloads.append(Workload(name, session.client(entry_point), weights, clients, think))


def _clients(bound: BoundRequests, write: Step) -> int:
    steps = [bound.steps[each] for each in bound.prerequisites(write)]
    if any(not each.is_read for each in steps):
        return _CLIENTS_WITH_CHANGES
    return _CLIENTS_WITH_FORMS if steps else _CLIENTS


def _reads(learned_load: LearnedLoad) -> Iterator[Step]:
    """Yield the plain reads that test more of the system than the writes do."""
    steps = learned_load.bound.steps
    reached = {*each.reaches for each in learned_load.writes}
    entry_points = {each.step.entry_point for each in learned_load.writes}
    ranked = sorted(
        learned_load.reads,
        key=lambda e: (-len(learned_load.reads[e]), bool(HEALTH.search(steps[e].route))),
    )
    for position, index in enumerate(ranked):
        if learned_load.reads[index] - reached or (
            position < _MAX_READS and steps[index].entry_point not in entry_points
        ):
            reached |= learned_load.reads[index]
            yield steps[index]
