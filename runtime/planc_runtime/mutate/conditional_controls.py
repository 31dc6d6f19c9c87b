"""Derivation of the conditional defects that an expectation must detect, from its plain ones.

A condition concerns a scenario only if the scenario sets it up, with several clients that write or
with a restart under load. The counts are those of the verdict (`engine.judge.exposure`).
"""

from collections import Counter
from collections.abc import Mapping
from dataclasses import replace

from planc_runtime.history.operation_kinds import CONNECT, is_stream_event, kind_of
from planc_runtime.interfaces.targets import shares_data
from planc_runtime.mutate.condition_gate import ANSWERS
from planc_runtime.mutate.detection_requirement_types import Requirements
from planc_runtime.mutate.run_interface import Run, injected_faults
from planc_runtime.plan.declarations.entities import Ramp, Workload
from planc_runtime.plan.expressions.expr import value_of
from planc_vocabulary import scenario_runs
from planc_vocabulary.controls.conditions import CONDITIONS, OVERLAP, RESTART, RETRY, SOMETIMES
from planc_vocabulary.faults import HEALED_BY_START
from planc_vocabulary.operation_verbs import READING_VERBS


def with_conditions(requirements: Requirements, provoked: Mapping[str, bool]) -> Requirements:
    """Add one requirement for each condition that concerns both the expectation and the run."""
    usable = {e.control: e for e in requirements.items if e.relevant and not e.obstacle}
    items = [each for each in requirements.items if not each.only_conditional]
    for when in requirements.conditions:
        found = next((usable[name] for name in CONDITIONS[when].controls if name in usable), None)
        if found is not None and when in provoked:
            settings = replace(found.settings, when=when)
            items.append(replace(found, settings=settings, shared=True, provoked=provoked[when]))
    return replace(requirements, items=tuple(items))


def provoked_conditions(run: Run) -> dict[str, bool]:
    """Return the conditions that concern a finished run, and whether it has produced each."""
    counts = Counter[str]()
    for each in run.summary.reach:
        counts[each.condition] += each.count
    found = {SOMETIMES: True}
    if counts["overlap"] or ("overlap" in counts and any(_races(w, run) for w in run.workloads)):
        found[OVERLAP] = counts["overlap"] > 0 or _has_other_stress_run(run)
    if counts["restarted"] or ("restarted" in counts and _restarts_under_load(run)):
        found[RESTART] = counts["restarted"] > 0
    if _has_retries(run):
        found[RETRY] = True
    return found


def _has_other_stress_run(run: Run) -> bool:
    """Return whether the defects that need an overlap are tried in a stress run, unlike this."""
    declaration = run.declaration
    stress = not shares_data(run.world) if declaration.stress is None else declaration.stress
    runs = scenario_runs.runs_for(declaration.facts, stress=stress)
    return run.summary.run is scenario_runs.Run.DECLARED and scenario_runs.Run.STRESS in runs


def _races(workload: Workload, run: Run) -> bool:
    verbs = {each.meaning.verb for each in workload.sent.values()}
    return _fewest_clients(workload, run) > 1 and not verbs <= READING_VERBS


def _fewest_clients(workload: Workload, run: Run) -> int:
    if isinstance(ramp := workload.clients, Ramp):
        return max(int(value_of(each, run.scope())) for each in (ramp.start, ramp.end))
    if workload.clients is not None:
        return int(value_of(workload.clients, run.scope()))
    facts, is_counted = run.declaration.facts, workload.operations is not None
    if shares_data(run.world):
        return scenario_runs.default_clients_of_running_system(
            facts, run.summary.run or scenario_runs.Run.DECLARED, is_counted=is_counted
        )
    return scenario_runs.default_clients(1, is_counted=is_counted)


def _restarts_under_load(run: Run) -> bool:
    load, faults = run.timeline(), injected_faults(run)
    return any(
        e.kind in HEALED_BY_START and load.start <= e.record.start < load.end for e in faults
    )


def _has_retries(run: Run) -> bool:
    operations = [each for each in run.history if each.workload]
    connections = Counter(o.process for o in operations if kind_of(o) == CONNECT and o.succeeded)
    return max(connections.values(), default=0) > 1 or any(
        each.reply_class not in ANSWERS for each in operations if not is_stream_event(each)
    )
