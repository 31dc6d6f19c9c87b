"""Expectations on the history, which gather the missing evidence and then run a checker."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from planc_runtime.checkers import NEED_FINAL_READS, NEED_FINAL_READS_OF_EACH_NODE
from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.durability_evidence import Evidence, Fault
from planc_runtime.checkers.windowed_history import windowed
from planc_runtime.engine.loads.reserved_keys import keeps_evidence
from planc_runtime.engine.usercode.loader import load_reference
from planc_runtime.engine.verdicts.combinators import OPPOSITE, worst
from planc_runtime.engine.verdicts.convergence import converged, retries
from planc_runtime.engine.verdicts.fault_coverage import (
    OF_MESSAGES,
    durable_across,
    faults_of,
    holds_across,
    lacks_survivors,
)
from planc_runtime.engine.verdicts.final_reads import (
    read_called,
    read_finals,
    read_finals_of_calls,
    read_survivors,
)
from planc_runtime.engine.verdicts.load_timeline import no_mark, shared_history
from planc_runtime.engine.verdicts.lock_leases import OF_LOCKS, with_lease_hint, with_leases
from planc_runtime.engine.verdicts.queue_drain import drain
from planc_runtime.engine.verdicts.run_checker import run_checker
from planc_runtime.engine.verdicts.window_checks import unless_silent
from planc_runtime.history.history import History
from planc_runtime.history.normalize import normalize_history, normalize_operation
from planc_runtime.history.operation import Operation
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import Window
from planc_runtime.plan.expectations import AcknowledgedWrites, HistoryIs
from planc_vocabulary.simulator_versions import CURRENT
from planc_vocabulary.windowed_properties import WINDOWED_PROPERTIES

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage

LOST = "no-acknowledged-write-lost"
_STRETCHED = "a change from outside the window is shown as a client of its own, and may end later"
_NEED_EVIDENCE = OF_MESSAGES | {"linearizable", "set-total", "fenced"}
_SURVIVOR_TIMEOUT = 5.0
"""Seconds to wait for a restarted cluster if the property itself requires no final reads."""


async def history_is(wanted: HistoryIs, window: Window | None, stage: Stage) -> Verdict:
    """Evaluate `history is PROPERTY`, over the whole run or a window."""
    if window is not None:
        verdict = await _of_a_window(wanted, window, stage)
    elif _has_own_model(wanted):
        if wanted.prop in NEED_FINAL_READS:
            await read_finals(stage)
        verdict = await _checked(wanted, _history(wanted, stage), stage)
    else:
        with stage.time_limit.suspended():
            verdict = await _of_the_run(wanted, stage)
        if wanted.prop in _NEED_EVIDENCE:
            verdict = _with_seed_hint(verdict, stage)
    if _may_be_leased(wanted):
        verdict = with_lease_hint(verdict, _history(wanted, stage))
    return verdict if wanted.holds else _inverted(verdict, f"not {wanted.prop}")


async def _of_the_run(wanted: HistoryIs, stage: Stage) -> Verdict:
    prop, options = wanted.prop, {} if wanted.model is None else {"model": wanted.model}

    def check() -> Verdict:
        return run_checker(prop, _history(wanted, stage), options, stage)

    faults = _faults(stage)
    each_node = prop in NEED_FINAL_READS_OF_EACH_NODE
    reads_finals = each_node or prop in NEED_FINAL_READS
    if reads_finals:
        await read_finals(stage, each_node=each_node)
        await read_finals_of_calls(stage, each_node=each_node)
    if prop in OF_MESSAGES | {"ordered-per-sender"}:
        await drain(stage)
    verdict = await converged(check, stage) if reads_finals else check()
    passed = prop == "linearizable" and verdict.result is Result.PASSED
    if passed and lacks_survivors(_history(wanted, stage), faults):
        await read_survivors(stage, _SURVIVOR_TIMEOUT)
        await drain(stage)
        verdict = check()
    return holds_across(prop, verdict, _history(wanted, stage), faults)


async def _of_a_window(wanted: HistoryIs, window: Window, stage: Stage) -> Verdict:
    prop, whole = wanted.prop, _history(wanted, stage)
    if prop not in WINDOWED_PROPERTIES:
        return Verdict(Result.INCONCLUSIVE, f"{prop} needs the whole run", prop)
    # Calls before and after the load belong to a window as well.
    timeline = replace(stage.timeline(), start=0.0, end=stage.world.now())
    try:
        history = windowed(whole, timeline, window, prop, own_model=_has_own_model(wanted))
    except KeyError as missing:
        return Verdict(Result.INCONCLUSIVE, no_mark(missing), prop)
    if not len(history):
        return Verdict(Result.INCONCLUSIVE, f"no operation was made {window}", prop)
    verdict = await _checked(wanted, history, stage)
    if verdict.result is Result.FAILED:
        verdict = replace(verdict, evidence=[*verdict.evidence, _STRETCHED])
    return unless_silent(verdict, whole, window, stage)


def _history(wanted: HistoryIs, stage: Stage) -> History:
    """Return the operations that an expectation is about."""
    history = shared_history(wanted.workload, stage)
    if _may_be_leased(wanted):
        return with_leases(history, stage)
    if wanted.workload is None or wanted.prop not in OF_MESSAGES | {"ordered-per-sender"}:
        return history
    # A queue without a name belongs to its only producer, whoever has taken its messages out.
    own = {id(operation) for operation in history}
    puts = [id(o) in own for o in stage.history if _is_unnamed(o, "enqueue", 1)]
    if not puts or not all(puts):
        return history
    return stage.history.where(lambda o: id(o) in own or _is_unnamed(o, "dequeue", 0))


def _may_be_leased(wanted: HistoryIs) -> bool:
    return wanted.prop in OF_LOCKS and wanted.model in (None, "lease")


def _is_unnamed(operation: Operation, verb: str, arguments: int) -> bool:
    judged = normalize_operation(operation)
    return judged.f == verb and len(judged.args) == arguments


def _faults(stage: Stage) -> list[Fault]:
    return faults_of([each.record for each in stage.ledger.troubles], len(stage.patients()))


def _has_own_model(wanted: HistoryIs) -> bool:
    return ":" in (wanted.model or "")


async def _checked(wanted: HistoryIs, history: History, stage: Stage) -> Verdict:
    """Run a checker. A user-defined model (`module:function`) runs wherever user code runs."""
    prop, model = wanted.prop, wanted.model
    if model is None or not _has_own_model(wanted):
        return run_checker(prop, history, {} if model is None else {"model": model}, stage)
    verdict = await stage.authors.judge(prop, history, model, stage.folders())
    if verdict is not None:
        return verdict
    return run_checker(prop, history, {"model": load_reference(model, stage.folders())}, stage)


def _with_seed_hint(verdict: Verdict, stage: Stage) -> Verdict:
    """Add a hint if a pinned seed kept the load from gathering the evidence that a verdict
    lacks.
    """
    if verdict.result is not Result.INCONCLUSIVE or not stage.workloads or keeps_evidence(stage):
        return verdict
    hint = (
        f"add `simulator {CURRENT}` next to the seed, and the load keeps this evidence "
        "automatically"
    )
    return replace(verdict, measured=f"{verdict.measured}; {hint}")


def _inverted(verdict: Verdict, wanted: str) -> Verdict:
    """Invert a verdict, for a known weakness that the run is expected to show."""
    return replace(verdict, result=OPPOSITE[verdict.result], wanted=wanted)


async def acknowledged_writes(wanted: AcknowledgedWrites, stage: Stage) -> Verdict:
    """Evaluate `no acknowledged write is lost`, or that some is."""
    with stage.time_limit.suspended():
        verdict = _with_seed_hint(await _durability(wanted, stage), stage)
    return _inverted(verdict, wanted.describe()) if wanted.lost else verdict


async def _durability(wanted: AcknowledgedWrites, stage: Stage) -> Verdict:
    unavailable = await read_finals(stage)
    called = [] if unavailable and stage.workloads else await read_called(stage)
    if unavailable is not None and not called:
        return Verdict(Result.INCONCLUSIVE, unavailable, wanted.describe())
    verdicts = [_of_calls(each, stage) for each in called]
    if any(verdict.result is Result.FAILED for verdict in verdicts):
        async for _ in retries(stage):
            called = await read_called(stage)
            verdicts = [_of_calls(each, stage) for each in called]
            if all(verdict.result is not Result.FAILED for verdict in verdicts):
                break
    keys = {canonical(operation.key) for each in called for operation in each}

    def of_loads() -> History:
        if not keys:
            return stage.history
        return stage.history.where(
            lambda o: bool(o.workload) or o.f == "final_read" or canonical(o.key) not in keys
        )

    if stage.workloads:
        options = {"faults": _faults(stage)}
        verdicts.insert(
            0, await converged(lambda: run_checker(LOST, of_loads(), options, stage), stage)
        )
    histories = [of_loads(), *called]
    verdict = durable_across(worst(*verdicts), histories, _faults(stage))
    return _durable_in_each_cluster(verdict, histories, stage)


def _durable_in_each_cluster(verdict: Verdict, histories: list[History], stage: Stage) -> Verdict:
    """Where clients write to a cluster directly, only its own data is evidence for its restarts."""
    clusters = dict.fromkeys([*(each.on.name for each in stage.workloads), *stage.called])
    began = min((o.invoked for history in histories for o in history), default=0.0)
    for cluster in clusters if len(clusters) > 1 else ():
        nodes = {node.name for node in stage.nodes_of(cluster)}
        own = [History([o for o in history if o.node in nodes]) for history in histories]
        restarts = [
            fault
            for fault in _faults(stage)
            if fault.restarts and fault.start > began and nodes.issuperset(fault.targets)
        ]
        if Evidence(map(normalize_history, own)).changes:
            verdict = durable_across(verdict, own, restarts)
    return verdict


def _of_calls(history: History, stage: Stage) -> Verdict:
    """Check the durability of calls. They are not in the main history, so their indices are
    dropped.
    """
    verdict = run_checker(LOST, history, {"faults": _faults(stage)}, stage)
    data = {k: v for k, v in verdict.data.items() if k not in ("operations", "evidence")}
    return replace(verdict, measured=f"of what calls wrote: {verdict.measured}", data=data)
