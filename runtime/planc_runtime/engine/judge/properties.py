"""The verdict on `history is PROPERTY`, with the evidence that each property needs."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import count
from math import inf
from typing import Any

from planc_runtime.checkers import NEED_FINAL_READS, NEED_FINAL_READS_OF_EACH_NODE
from planc_runtime.checkers.durability_coverage_check import Fault
from planc_runtime.checkers.probe_evidence import on_route, probe_histories, unless_keys_dropped
from planc_runtime.checkers.verdicts import vacuous
from planc_runtime.engine.judge.catch_up import keys_behind, with_catch_up, with_probe_lag
from planc_runtime.engine.judge.checker_runner import run_checker
from planc_runtime.engine.judge.fault_evidence import (
    OF_MESSAGES,
    faults_of,
    holds_across,
)
from planc_runtime.engine.judge.needs import (
    Drain,
    OwnModel,
    ReadsOfCalls,
    ReadsOfLoads,
    RepeatedReads,
    SessionsOfClients,
    Survivors,
    require,
)
from planc_runtime.engine.judge.selection import no_mark, shared_history, unless_silent
from planc_runtime.engine.record.claims import Property
from planc_runtime.engine.record.entries import Uncovered
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.history.history import History
from planc_runtime.history.normalize import normalize_operation
from planc_runtime.history.operation import Operation
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import Window
from planc_vocabulary.final_read_properties import NEED_DRAIN, OF_REAL_TIME
from planc_vocabulary.implied_checks import OF_LOCKS
from planc_vocabulary.windowed_properties import (
    OF_SESSIONS,
    SESSION_PROPERTIES,
    WINDOWED_PROPERTIES,
)
lazy from planc_runtime.checkers.sessions.across_restarts import in_sessions
lazy from planc_runtime.checkers.windowed_history import windowed
lazy from planc_runtime.engine.judge.interrupted_takes import unless_interrupted
lazy from planc_runtime.engine.judge.leases import Leases, as_doubt_about_sessions
lazy from planc_runtime.engine.judge.paged_reads import unless_paged
lazy from planc_runtime.engine.judge.shard_evidence import Review, on_held_data
lazy from planc_runtime.engine.judge.survivors import Coverage

LOST = "no-acknowledged-write-lost"
_WINDOW_EDGE_NOTE = (
    "a change from outside the window is shown as a client of its own, and may end later"
)
_PROBE_NOTE = "planc sent some of these requests itself, to see whether the service works again"


@dataclass(frozen=True, slots=True)
class PropertyCheck:
    """One examination of a property. `DurabilityCheck` builds on it."""

    claim: Property
    record: RunRecord
    gathers: bool
    """False to judge the requests that have been sent. Lagging final reads are still repeated."""
    measures_power: bool
    keeps_to_route: bool = False
    """True to leave out the final reads that the plan's client could not have sent."""
    _searches: Iterator[int] = field(default_factory=count)
    """Numbers the searches with the plan's own model."""

    def verdict(self) -> Verdict:
        claim, verdict = self.claim, self._of_property()
        if verdict.result is Result.FAILED and self._has_reads_off_route():
            verdict = replace(self, gathers=False, keeps_to_route=True)._of_property()
        verdict = self.unless_refuted_by_probes(verdict)
        if claim.prop in OF_REAL_TIME:
            verdict = unless_keys_dropped(verdict, self.history())
        if claim.window is None and claim.prop in NEED_FINAL_READS | NEED_FINAL_READS_OF_EACH_NODE:
            verdict = with_probe_lag(verdict, self.record, self.faults, is_about_loss=False)
        verdict = self._review_leases(verdict) if _may_be_leased(claim) else verdict
        if not self.may_rest_on_other_shards(verdict):
            return verdict

        def review(own: Sequence[History], fault: Fault) -> Verdict:
            is_reviewed = not claim.has_own_model and fault.start in covered
            return holds_across(claim.prop, verdict, own[0], [fault]) if is_reviewed else verdict

        coverage = self._coverage()
        covered = {each.start for each in coverage.faults}
        return self.on_held_data(verdict, [coverage.history], review)

    def may_rest_on_other_shards(self, verdict: Verdict) -> bool:
        is_possible = self.record.rules.may_be_sharded and bool(self.record.faults)
        return is_possible and verdict.result is Result.PASSED

    def on_held_data(
        self, verdict: Verdict, histories: Sequence[History], review: Review
    ) -> Verdict:
        number = self.claim.number if self.gathers else None
        return on_held_data(verdict, histories, self.record, review, number)

    def _has_reads_off_route(self) -> bool:
        """Such reads can show that data has survived, but violate nothing if they are stale."""
        if self.claim.prop in NEED_FINAL_READS_OF_EACH_NODE:
            return False
        history = self._operations()
        return len(on_route(self.claim.prop, history)) < len(history)

    def unless_replica_failed(self, verdict: Verdict) -> Verdict:
        """Withdraw a pass if a replica has not answered the final reads that it should have."""
        doubts = self.record.read_back.replica_doubts
        if doubts and verdict.result is Result.PASSED:
            return Verdict(Result.INCONCLUSIVE, doubts[0], verdict.wanted)
        return verdict

    def unless_refuted_by_probes(self, verdict: Verdict) -> Verdict:
        claim = self.claim
        if verdict.result is Result.FAILED or claim.prop in NEED_FINAL_READS_OF_EACH_NODE:
            return verdict
        checks, whole = replace(self, measures_power=False), self.history()
        for history in probe_histories(claim.prop, claim.model, whole):
            if claim.window is None:
                found = checks._as_recorded(history)
            else:
                found = checks._of_window(claim.window, history)
            if found.result is Result.FAILED:
                return replace(found, evidence=[*found.evidence, _PROBE_NOTE])
        return verdict

    def converged(self, check: Callable[[PropertyCheck], Verdict]) -> Verdict:
        """Return the verdict of a check, once final reads that fail it have been repeated."""
        verdict, history = check(self), self.record.history
        repeats = RepeatedReads(
            self.claim.number,
            keys_behind(verdict, history),
            lambda: keys_behind(check(replace(self, measures_power=False)), history),
            round=int(self.keeps_to_route),
        )
        if repeats.keys or repeats.key in self.record.evidence:
            return with_catch_up(verdict, require(self.record, repeats))
        return verdict

    def check(self, history: History, options: Mapping[str, Any]) -> Verdict:
        prop, rules = self.claim.prop, self.record.rules
        return run_checker(prop, history, options, rules, measures_power=self.measures_power)

    def unless_paged(
        self, verdict: Verdict, history: History, options: Mapping[str, Any]
    ) -> Verdict:
        """Review a failure after the last of its reads, because a lagging list looks paged too."""
        if verdict.result is not Result.FAILED or not any(
            isinstance(each.value, list | tuple) for each in history
        ):
            return verdict
        claim, check = self.claim, partial(self.check, options=options)
        return unless_paged(claim.prop, verdict, history, check, self.faults, is_api=claim.asks_api)

    def history(self) -> History:
        """Return the history that the checker examines."""
        history = self._operations()
        if self.keeps_to_route:
            history = on_route(self.claim.prop, history)
        if self.claim.prop not in OF_SESSIONS:
            return history
        sessions = require(self.record, SessionsOfClients(self.claim.number))
        return in_sessions(history, sessions.links)

    @property
    def faults(self) -> list[Fault]:
        lone_nodes = [each.name for each in self.record.nodes if each.is_alone]
        return faults_of(self.record.faults, lone_nodes)

    @property
    def _options(self) -> dict[str, Any]:
        return {} if self.claim.model is None else {"model": self.claim.model}

    def _of_property(self) -> Verdict:
        claim = self.claim
        if self.gathers:
            self._gather_survivors()
        if claim.window is not None:
            verdict = self._of_window(claim.window, self.history())
            if verdict.result is not Result.PASSED or claim.has_own_model:
                return verdict
            covered = self._coverage()
            return holds_across(claim.prop, verdict, covered.history, covered.faults)
        if not claim.has_own_model:
            return self._of_whole_run()
        if self.gathers and claim.prop in NEED_FINAL_READS:
            require(self.record, ReadsOfLoads(claim.number))
        return self._search(self.history())

    def _of_whole_run(self) -> Verdict:
        prop, number, record = self.claim.prop, self.claim.number, self.record
        each_node = prop in NEED_FINAL_READS_OF_EACH_NODE
        reads_finals = each_node or prop in NEED_FINAL_READS
        if reads_finals and self.gathers:
            require(record, ReadsOfLoads(number, each_node))
            require(record, ReadsOfCalls(number, each_node))
        if prop in NEED_DRAIN and self.gathers:
            require(record, Drain(number))
        options = self._options | ({"running": self._undisturbed_nodes()} if each_node else {})

        def check(checks: PropertyCheck) -> Verdict:
            return checks.check(checks.history(), options)

        verdict = self.converged(check) if reads_finals else check(self)
        history, faults = self.history(), self.faults
        if prop in OF_MESSAGES:
            at_steps = [each.start for each in record.faults if each.is_at_step]
            verdict = unless_interrupted(verdict, history, at_steps)
        verdict = self.unless_paged(verdict, history, self._options)
        if reads_finals:
            verdict = self.unless_replica_failed(verdict)
        return holds_across(prop, verdict, history, faults)

    def _gather_survivors(self) -> None:
        """Require the reads that could show the damage of a fault, unless a violation is known."""
        claim, record = self.claim, self.record
        is_gathered = Survivors(claim.number).key in record.evidence
        if is_gathered or not record.faults or claim.prop not in OF_REAL_TIME | SESSION_PROPERTIES:
            return
        has_deleted = any(each.deletes_reserved_keys for each in record.workloads)
        need = self._coverage().survivors(claim, has_deleted=has_deleted)
        # The result of a search with the plan's model is kept, and would not cover the new reads.
        if need and (claim.has_own_model or self._holds_so_far()):
            require(record, need)

    def _holds_so_far(self) -> bool:
        checks, window = replace(self, measures_power=False), self.claim.window
        if window is None:
            return checks.check(self.history(), self._options).result is Result.PASSED
        return checks._of_window(window, self.history()).result is Result.PASSED

    def _coverage(self) -> Coverage:
        return Coverage.of(self.claim.window, self.history(), self.faults, self.record.whole_run())

    def _of_window(self, window: Window, whole: History) -> Verdict:
        prop = self.claim.prop
        if prop not in WINDOWED_PROPERTIES:
            return Verdict(Result.INCONCLUSIVE, f"{prop} needs the whole run", prop)
        # Calls before and after the load belong to a window as well.
        timeline = self.record.whole_run()
        try:
            history = windowed(whole, timeline, window, prop, own_model=self.claim.has_own_model)
        except KeyError as missing:
            return Verdict(Result.INCONCLUSIVE, no_mark(missing), prop)
        if not len(history):
            return vacuous(prop, f"no operation was made {window}")
        verdict = self._as_recorded(history)
        if verdict.result is Result.FAILED:
            verdict = replace(verdict, evidence=[*verdict.evidence, _WINDOW_EDGE_NOTE])
        return unless_silent(verdict, whole, window, timeline)

    def _as_recorded(self, history: History) -> Verdict:
        """Run the checker, without the reads and the evidence that the whole run requires."""
        if self.claim.has_own_model:
            return self._search(history)
        options = {"faults": self.faults} if self.claim.prop == LOST else self._options
        return self.unless_paged(self.check(history, options), history, options)

    def _search(self, history: History) -> Verdict:
        """Ask for a search with the plan's own model, which the judge cannot execute."""
        number, prop, model = self.claim.number, self.claim.prop, self.claim.model or ""
        need = OwnModel(number, prop, model, history, self.measures_power)
        return require(self.record, replace(need, round=next(self._searches)))

    def _review_leases(self, verdict: Verdict) -> Verdict:
        """Check a failure again without the locks of clients that may have ended their session."""
        leases, history = self._leases(), self._covered()
        if verdict.result is Result.FAILED and leases.may_be_ended_by_clients:
            certain = self.check(leases.annotate(history, end_with_clients=True), self._options)
            if certain.result is not Result.FAILED:
                return as_doubt_about_sessions(verdict)
            verdict = certain if self.claim.window is None else verdict
        return leases.explain(verdict, history)

    def _leases(self) -> Leases:
        of_loads = {each.name: each.client for each in self.record.workloads}
        first_fault = min((each.start for each in self.faults), default=inf)
        return Leases(self.claim.leases, of_loads, first_fault)

    def _covered(self) -> History:
        """Return the operations on the claim's keys, without the calls of later statements."""
        history, number = shared_history(self.claim.workload, self.record), self.claim.number
        later = [each for each in self.record.all(Uncovered) if number < each.before]
        indices = {index for each in later for index in range(each.first, each.end)}
        return history.where(lambda o: o.index not in indices) if indices else history

    def _operations(self) -> History:
        """Return the operations that the claim is about."""
        claim, history, whole = self.claim, self._covered(), self.record.history
        if _may_be_leased(claim):
            return self._leases().annotate(history)
        if claim.workload is None or claim.prop not in OF_MESSAGES | {"ordered-per-sender"}:
            return history
        # An unnamed queue belongs to its only producer, so include the dequeues of all consumers.
        own = {id(operation) for operation in history}
        puts = [id(o) in own for o in whole if _is_unnamed(o, "enqueue", 1)]
        if not puts or not all(puts):
            return history
        return whole.where(lambda o: id(o) in own or _is_unnamed(o, "dequeue", 0))

    def _undisturbed_nodes(self) -> set[str]:
        """Return the names of the nodes that run, and that no active fault targets."""
        running = {each.name for each in self.record.nodes if each.is_running}
        return running.difference(*(e.targets for e in self.record.faults if e.end is None))


def _may_be_leased(claim: Property) -> bool:
    return claim.prop in OF_LOCKS and claim.model in (None, "lease")


def _is_unnamed(operation: Operation, verb: str, arguments: int) -> bool:
    normalized = normalize_operation(operation)
    return normalized.f == verb and len(normalized.args) == arguments
