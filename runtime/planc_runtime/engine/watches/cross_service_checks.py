"""The invariants across services, `appears` and `agrees with`: from operations to a claim.

Both watch for the whole bound, because a duplicate or a stale value can follow a good result. Only
`at least once` can end early.
"""

import asyncio
from collections.abc import Awaitable, Callable, Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.cross_service.agreement import Comparison, Difference
from planc_runtime.checkers.cross_service.agreement_verdict import ComparedPart, agreement_verdict
from planc_runtime.checkers.cross_service.appearance_verdict import appearance_verdict
from planc_runtime.checkers.cross_service.appearances import (
    IdentifiedRequest,
    Rule,
    Snapshot,
    check_appearances,
    shown_effects,
)
from planc_runtime.checkers.cross_service.read_back_sample import read_back_sample
from planc_runtime.checkers.cross_service.remarks import Effect, unmet_faults
from planc_runtime.checkers.cross_service.repeats_across_restarts import has_appeared, to_repeat
from planc_runtime.checkers.cross_service.row_values import as_record
from planc_runtime.checkers.durability_coverage_check import Fault
from planc_runtime.engine.calls.dead_nodes import DeadNodes
from planc_runtime.engine.calls.read_pace import ReadPace, pauses_for, retry_pause
from planc_runtime.engine.calls.replica_finder import ReplicaFinder
from planc_runtime.engine.calls.source_reader import SourceReader, Unreadable, errors_in, values_in
from planc_runtime.engine.clients.sent_operations import sent_operations
from planc_runtime.engine.evidence.cross_service_confirmation import Confirmation
from planc_runtime.engine.evidence.cross_service_lookups import Lookups
from planc_runtime.engine.evidence.cross_service_replicas import AnswerRule, with_replicas
from planc_runtime.engine.evidence.cross_service_rounds import Pair, Rounds
from planc_runtime.engine.judge.cross_service import judge_across_services, judge_polls
from planc_runtime.engine.judge.fault_evidence import faults_of
from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.record.claims import AcrossServices, Evidence, Polled
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.state.wait_extender import WaitExtender
from planc_runtime.engine.task_groups import run_concurrently
from planc_runtime.engine.watches.appearance_polls import AppearancePolls
from planc_runtime.engine.watches.cross_service_notes import CrossServiceNotes
from planc_runtime.engine.watches.cross_service_values import (
    bind,
    ids_in,
    is_acknowledged,
    is_lookup,
    joined_rows,
    looks_up_by_result,
    names_of,
    with_id_field,
)
from planc_runtime.engine.watches.selected_fields import FieldEvidence, excluded_fields
from planc_runtime.errors import StepFailed
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.history.verdict import FaultWindow, Result, Verdict
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.reply_class import REFUSED
from planc_runtime.plan.expressions.compound_expr import deep_value
from planc_runtime.plan.expressions.expr import describe
from planc_runtime.plan.statements.actions import Step
from planc_runtime.plan.statements.cross_service import Agrees, Appears, Operations
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.nodeset import NodeSet
from planc_runtime.plan.values.value_formatting import show
from planc_runtime.plan.values.value_range_checks import check_limit
from planc_vocabulary import limits
from planc_vocabulary.faults import CRASHES, HEALING_FAULTS
lazy from planc_runtime.engine.judge.paged_reads import fault_times
lazy from planc_runtime.engine.watches import paged_queries
lazy from planc_runtime.engine.watches.paged_queries import page_of_comparison

_REPEAT_PAUSE = 0.1
_BUSY_PAUSE = 1.0
"""Frequent queries would keep the nodes waiting for a CPU."""
_INTERMITTENT_READS = 6
"""The number of reads that must lack a difference which has come and gone before."""
_REPEAT_SHARE = 0.75
"""The part of a bound in which requests are repeated. A duplicate needs the rest to appear."""


@dataclass(frozen=True, slots=True)
class CrossServiceChecks:
    context: EvalContext
    oplog: OperationLog
    phases: RunPhases
    faults: ActiveFaults
    extender: WaitExtender
    reader: SourceReader
    replicas: ReplicaFinder
    pace: ReadPace
    notes: CrossServiceNotes
    dead_nodes: DeadNodes
    is_hurried: bool = False
    """True to end a check at its first certain violation, and `at least once` when it holds."""
    is_as_written: bool = True
    """False for the additional check of a single node."""
    as_written: asyncio.Future[Polled] | None = None
    """For such a check, what the calls as written have shown."""
    needs_each_node: bool = True
    """False if only a violation matters, so that no silent node is awaited."""
    sample: Sequence[Operation] | None = None
    """The operations to which a check is limited."""

    def dead_source(self, wanted: Appears | Agrees) -> str:
        """Return why a call of a check can never be answered again, or ""."""
        calls = (wanted.query,) if isinstance(wanted, Appears) else (wanted.first, wanted.second)
        return next(filter(None, map(self.dead_nodes.of_call, calls)), "")

    async def check_now(self, wanted: Appears | Agrees) -> Verdict:
        """Check the present state, however long it takes to read."""
        return await self.check(replace(wanted, within=0.0), is_timed=False)

    async def check(self, wanted: Appears | Agrees, *, is_timed: bool = True) -> Verdict:
        """Return the verdict without a claim, for a caller that acts on it."""
        checks = replace(self, needs_each_node=False)
        return judge_across_services(await checks.watch(wanted, is_timed=is_timed))

    async def watch(self, wanted: Appears | Agrees, *, is_timed: bool = True) -> AcrossServices:
        within = check_limit(limits.TIME_BOUND, number(wanted.within, self.context.scope()))
        since = self.context.now()
        selection = wanted.operations if isinstance(wanted, Appears) else wanted.each
        if isinstance(selection, Operations) and self._workloads(selection) & self.oplog.forked:
            reason = "the operations of a workload with `processes` are known only after its run"
            verdict = Verdict(Result.INCONCLUSIVE, f"{reason}; move the check after the block")
            return AcrossServices(Polled(verdict))
        sample, share = self._sample(wanted, selection)
        claim = await replace(self, sample=sample)._on_all_nodes(wanted, since, within, is_timed)
        claim = replace(claim, sample=share)
        result = judge_across_services(claim).result
        if result is Result.INCONCLUSIVE:
            return replace(claim, dead_nodes=self.dead_source(wanted))
        if isinstance(selection, Operations) and result is Result.PASSED and is_timed:
            sent, name = self._operations(selection), selection.label
            remark = unmet_faults(name, sent, self.oplog.history, self._faults())
            self.notes.remark(("unmet faults", name), remark)
        return claim

    def _sample(
        self, wanted: Appears | Agrees, selection: Any
    ) -> tuple[list[Operation], tuple[int, int]] | tuple[None, None]:
        """Limit a check that reads once for each operation. Also return the sample's share."""
        needs_all = isinstance(wanted, Appears) and (
            not is_lookup(wanted) or wanted.shared_ids or wanted.nothing_else
        )
        is_after_aim = self.pace.is_sparing and self.phases.load_since is None
        if needs_all or not is_after_aim or not isinstance(selection, Operations):
            return None, None
        sent = self._operations(selection)
        if len(sample := read_back_sample(sent, self._faults())) == len(sent):
            return None, None
        return sample, (len(sample), len(sent))

    async def _on_all_nodes(
        self, wanted: Appears | Agrees, since: float, within: float, is_timed: bool
    ) -> AcrossServices:
        main: asyncio.Future[Polled] = asyncio.get_running_loop().create_future()

        async def check(
            variant: Appears | Agrees, reader: SourceReader, node: str, start: float
        ) -> Polled:
            pace = self.pace.of_node(node)
            checks = replace(self, reader=reader, pace=pace, is_as_written=not node)
            checks = replace(checks, as_written=main) if node else checks
            if isinstance(variant, Appears):
                polled = await checks._appears(variant, start, within, is_timed)
            else:
                polled = await checks._agrees(variant, start, within, is_timed)
            if not node:
                main.set_result(polled)
            return polled

        def has_failed(polled: Polled) -> bool:
            return judge_polls(polled).result is Result.FAILED

        finder = self.replicas
        answer_rule = AnswerRule(finder, self.oplog, self.phases) if self.needs_each_node else None
        return await with_replicas(
            wanted, check, self.reader, finder, since, within, has_failed, answer_rule
        )

    def _confirmation(self, within: float) -> Confirmation:
        is_under_load = self.phases.load_since is not None
        return Confirmation(self.reader.untracked(), self.pace, within, is_under_load)

    async def _extended(
        self,
        verdict: Verdict,
        since: float,
        within: float,
        recount: Callable[[list[object]], Awaitable[int | None]],
        selection: object,
    ) -> Polled:
        """Look again at data that was missing at the bound, until a busy host has caught up.

        `recount` returns how much of it is still missing, or None if it cannot be read. It adds
        what it has read to a list.
        """
        counts: list[int] = []
        read: list[object] = []

        async def attempt() -> Evidence:
            read.clear()
            if (count := await recount(read)) is None:
                return Evidence.SLOW
            # A backlog that still shrinks is slow, and not lost.
            is_shrinking = bool(counts) and count < counts[-1]
            counts.append(count)
            if not count:
                return Evidence.HOLDS
            return Evidence.SLOW if is_shrinking else Evidence.WRONG

        pause = min(_BUSY_PAUSE, within / 2)
        sees_load = isinstance(selection, Operations) and bool(self._workloads(selection))
        extension = await self.extender.extend(
            since, within, attempt, pause, read.copy, sees_load=sees_load
        )
        return Polled(verdict, extension, counts[-1] if counts else 0)

    async def _unless_complete_elsewhere(self, verdict: Verdict, reviewed: Verdict) -> Verdict:
        """Keep the failure of one node if another has shown that the list has no limit."""
        if self.as_written is None or reviewed.result is verdict.result:
            return reviewed
        is_complete = judge_polls(await asyncio.shield(self.as_written)).result is Result.PASSED
        return verdict if is_complete else reviewed

    # --- appears --------------------------------------------------------------------------------

    async def _appears(
        self, wanted: Appears, since: float, within: float, is_timed: bool
    ) -> Polled:
        rule = Rule(
            since,
            within,
            wanted.at_least_once,
            wanted.at_most_once,
            wanted.shared_ids,
            wanted.nothing_else,
            wanted.ids_from_results,
            wanted.never,
        )
        polls = self._polls(wanted, rule)
        snapshots = polls.snapshots
        if self.is_as_written and (repeats := self._to_repeat(wanted)):
            repeating = self._repeat(wanted, repeats, snapshots, since + within * _REPEAT_SHARE)
            await run_concurrently([polls.run(), repeating])
        else:
            await polls.run()
        error = polls.error
        if not is_timed:
            rule = replace(rule, within=self.context.now() - since)
        # Operations that were in flight may have completed during the polls.
        requests = self._requests(wanted)
        restarts = self._restarts(requests[0].operation.invoked if requests else since)
        samples = self._samples(wanted) if wanted.never else ()
        verdict = appearance_verdict(
            requests, snapshots, rule, self._faults(), error, restarts, samples
        )
        if self.is_as_written and is_timed:
            self._note_effects(wanted, requests, snapshots, rule)
        if verdict.result is Result.FAILED and rule.nothing_else and self.oplog.is_shared:
            lenient = replace(rule, nothing_else=False)
            rest = appearance_verdict(requests, snapshots, lenient, self._faults(), error)
            if rest.result is not Result.FAILED:
                reason = "inconclusive: the system may have held these before the run"
                measured = f"{reason}: {verdict.measured}"
                return Polled(replace(verdict, result=Result.INCONCLUSIVE, measured=measured))
        kinds = {kind for kind, count in verdict.data.get("violations", {}).items() if count}
        may_have_pages = wanted.query.kind != "list" and not is_lookup(wanted)
        if may_have_pages and (verdict.result is Result.PASSED or "missing" in kinds):
            reviewed = self._unless_paged(wanted, verdict, requests, snapshots, rule)
            verdict = await self._unless_complete_elsewhere(verdict, reviewed)
            if verdict.result is Result.INCONCLUSIVE:
                return Polled(verdict)
        # No other violation can be the result of a service that was short of CPU time.
        if is_timed and kinds in ({"missing"}, {"still present"}):
            recount = partial(self._still_missing, wanted, requests, rule)
            return await self._extended(verdict, since, within, recount, wanted.operations)
        return Polled(verdict)

    def _unless_paged(
        self,
        wanted: Appears,
        verdict: Verdict,
        requests: Sequence[IdentifiedRequest],
        snapshots: Sequence[Snapshot],
        rule: Rule,
    ) -> Verdict:
        """Review a verdict that rests on the rows which a list lacks."""
        if verdict.result is Result.PASSED and rule.at_least_once and not rule.never:
            return verdict
        query, faults = wanted.query, self._faults()
        source = f"`{query.describe_request()}`"
        if rule.never:
            page = paged_queries.page_of_survivors(query, requests, snapshots[-1], self._sent())
            return verdict if page is None else page.applied_to(verdict, source)
        seen = [*self._earlier_snapshots(wanted, rule), *snapshots]
        page = paged_queries.page_of_appearances(query, requests, seen, rule, fault_times(faults))
        if page is None:
            return verdict
        if verdict.result is Result.PASSED:
            # `at most once` is the check for a list that is known to be incomplete.
            remark = f"{source} may have pages of {page.size:,} rows, which could hide a duplicate"
            return replace(verdict, remarks=[*verdict.remarks, remark])
        if not page.objection:
            rest = appearance_verdict(
                requests, snapshots, replace(rule, at_least_once=False), faults
            )
            if rest.result is Result.FAILED:
                return rest
        return page.applied_to(verdict, source)

    def _earlier_snapshots(self, wanted: Appears, rule: Rule) -> Iterator[Snapshot]:
        """Yield what the query has returned to loads and calls before the check."""
        query, are_records = wanted.query, self._are_records(wanted)
        if query.kind != "call" or query.arguments[2:] or self.oplog.is_shared:
            return
        client, name = query.arguments
        sent = sent_operations(self.oplog, self.phases)
        reads = (o for own, o in sent if own is client and o.f == name and o.outcome is Outcome.OK)
        for read in sorted(reads, key=lambda each: each.invoked):
            if read.value is None or read.completed is None or read.completed > rule.since:
                continue
            ids = ids_in(read.value, wanted.id, are_records=are_records)
            if not isinstance(ids, Unreadable):
                yield Snapshot(read.invoked, read.completed, ids)

    def _sent(self) -> list[Operation]:
        """Return the operations of loads and calls that may have had an effect, in order."""
        sent = (o for _, o in sent_operations(self.oplog, self.phases))
        return sorted((o for o in sent if o.outcome is not Outcome.FAIL), key=lambda o: o.invoked)

    async def _still_missing(
        self, wanted: Appears, requests: Sequence[IdentifiedRequest], rule: Rule, read: list[object]
    ) -> int | None:
        """Return the number of violations if the bound ended now, or None without a result."""
        polls = self._polls(wanted, replace(rule, within=self.context.now() - rule.since))
        await polls.run()
        if polls.error:
            return None
        read += ((each.node, each.ids) for each in polls.snapshots)
        return len(check_appearances(requests, polls.snapshots, polls.rule).violations)

    def _to_repeat(self, wanted: Appears) -> list[Operation]:
        """Return the requests that planc sends again, which `per` declares to be harmless.

        A new session or a new id from the response would make each a different request.
        """
        client = wanted.operations.client
        if not (wanted.shared_ids and wanted.at_most_once) or wanted.ids_from_results:
            return []
        requests = self._requests(wanted)
        if not requests or (client.cookies and client.token is None):
            return []
        return to_repeat(requests, self._restarts(requests[0].operation.invoked))

    async def _repeat(
        self,
        wanted: Appears,
        operations: list[Operation],
        snapshots: list[Snapshot],
        deadline: float,
    ) -> None:
        """Send operations again once they have appeared, each until the service processes it."""
        for each in operations:
            while self.context.now() < deadline:
                if not has_appeared(self._request(wanted, each).id, snapshots):
                    await asyncio.sleep(_REPEAT_PAUSE)
                    continue
                reply = await self.reader.executor.repeat(wanted.operations.client, each)
                if reply.succeeded or reply.reply_class in REFUSED:
                    break
                await asyncio.sleep(_REPEAT_PAUSE)

    def _polls(self, wanted: Appears, rule: Rule) -> AppearancePolls:
        are_records = self._are_records(wanted)
        seeks_field = not are_records and looks_up_by_result(wanted)
        seen = self.notes.rows.setdefault(_source(wanted), {})

        def ids_of_this_run(rows: Any) -> list[Any] | Unreadable:
            if rows and isinstance(rows, list | tuple):
                seen[wanted.describe()] = rows
            if seeks_field:
                rows = with_id_field(rows, wanted.id, [e.id for e in self._requests(wanted)])
            ids = ids_in(rows, wanted.id, are_records=are_records)
            if isinstance(ids, Unreadable) or not self.oplog.is_shared:
                return ids
            return [each for each in ids if not self.oplog.is_earlier_value(each)]

        def is_disturbed() -> bool:
            ends = (each.end for each in self.faults.windows())
            is_faulty = any(end is None or end > rule.since for end in ends)
            return is_faulty or self.phases.load_since is not None

        return AppearancePolls(
            wanted,
            rule,
            self.context,
            Lookups(self.reader, self.pace, rule.since + rule.within),
            partial(self._requests, wanted),
            ids_of_this_run,
            is_disturbed,
            self._confirmation,
            partial(self.dead_source, wanted),
            self.is_hurried,
        )

    def _are_records(self, wanted: Appears) -> bool:
        known = (self._request(wanted, each).id for each in self._operations(wanted.operations))
        return isinstance(next((each for each in known if each is not None), None), Mapping)

    def _samples(self, wanted: Appears) -> list[Any]:
        """Return the ids that the query has returned to other checks, to calls and to flows."""
        query, values = wanted.query, list[Any](self.notes.rows.get(_source(wanted), {}).values())
        if query.kind == "call" and (is_lookup(wanted) or not query.arguments[2:]):
            values += [
                each.value
                for client, each in sent_operations(self.oplog, self.phases)
                if client is query.arguments[0] and each.f == query.arguments[1]
            ]
        are_records = self._are_records(wanted)
        found = (
            ids_in(joined_rows([{"": each}])[""], wanted.id, are_records=are_records)
            for each in values
        )
        return [*ids for ids in found if not isinstance(ids, Unreadable)]

    def _note_effects(
        self,
        wanted: Appears,
        requests: Sequence[IdentifiedRequest],
        seen: Sequence[Snapshot],
        rule: Rule,
    ) -> None:
        query, selection = wanted.query, wanted.operations
        source = query.describe_request()
        place = source, describe(query.options.get("on")), describe(wanted.id), wanted.never
        effects = (Effect(*each, source) for each in shown_effects(requests, seen, rule))
        name = f"{selection.client.name}.{selection.name}"
        self.notes.add_effects(name, place, effects, self._faults())

    def _requests(self, wanted: Appears) -> list[IdentifiedRequest]:
        return [self._request(wanted, each) for each in self._operations(wanted.operations)]

    def _request(self, wanted: Appears, operation: Operation) -> IdentifiedRequest:
        scope = self.context.scope(names=names_of(operation, wanted.operations))
        try:
            found = as_record(deep_value(wanted.id, scope))
        except Missing:
            found = None
        return IdentifiedRequest(
            operation, is_acknowledged(operation, wanted.operations.client), found
        )

    # --- agrees ---------------------------------------------------------------------------------

    async def _agrees(self, wanted: Agrees, since: float, within: float, is_timed: bool) -> Polled:
        calls: dict[Hashable, tuple[Step, Step, Operation | None]] = {}
        skipped = 0
        for names, operation in self._bindings(wanted):
            scope, used = self.context.scope(names=names), list[Any]()
            try:
                first, second = (bind(e, names, scope, used) for e in (wanted.first, wanted.second))
            except Missing as missing:
                if operation is not None and not operation.succeeded:
                    skipped += 1  # It has no result, so there is nothing to look up.
                    continue
                reason = f"the arguments of the calls are not known: {missing.message}"
                return Polled(Verdict(Result.INCONCLUSIVE, reason))
            calls[canonical([show(e) if isinstance(e, NodeSet) else e for e in used])] = (
                first,
                second,
                operation,
            )
        columns: dict[str, None] = {}
        fields = FieldEvidence(partial(sent_operations, self.oplog, self.phases))
        keyed, subjects, compared = wanted.each is not None, list[ComparedPart](), list[Pair]()
        for first, second, last in calls.values():
            is_shared = partial(fields.is_shared, first, second)
            comparison = Comparison(since, within, columns, is_shared)
            subjects.append(ComparedPart(_names(first, second), comparison, last))
            compared.append(Pair(first, second, comparison))
        # A cache is most likely stale after an unknown outcome, and its entries expire.
        places = sorted(range(len(subjects)), key=lambda at: not _is_unknown(subjects[at]))
        compared = [compared[at] for at in places]
        rounds = Rounds(self.reader, self.pace, since, within, keyed)
        pending, pauses = compared, pauses_for(within)
        while pending:
            every = self.pace.polls_all(len(subjects)) or self.context.now() >= since + within
            await rounds.read([e for e in pending if every or _is_unsettled(e.comparison)])
            if self.dead_source(wanted):
                for pair in pending:
                    pair.comparison.give_up()
            pending = [each for each in pending if each.comparison.state == "open"]
            if pending:
                left = min(each.comparison.due for each in pending) - self.context.now()
                pause = min(next(pauses), left) if left > 0 else 0.0
                await asyncio.sleep(max(pause, retry_pause(within) / 4))
        for each in subjects:
            if not is_timed and each.comparison.state == "late":
                each.comparison.state = "agreed"
        if within and all(e.comparison.state == "agreed" for e in subjects):
            await self._confirmation(within).compare(compared)
        left_out = {name for each in subjects for name in each.comparison.ignored}
        # A field that some keys have is not left out on purpose.
        required = left_out.intersection(columns)
        required |= left_out - excluded_fields(wanted.second)
        verdict = agreement_verdict(
            subjects, within, self._faults(), keyed=keyed, required=required, skipped=skipped
        )
        failed = [each for each in compared if each.comparison.state == "differs"]
        if failed:
            reviewed = self._unless_one_side_is_paged(verdict, failed)
            verdict = await self._unless_complete_elsewhere(verdict, reviewed)
        if is_timed and verdict.result is Result.FAILED:
            recount = partial(self._still_different, failed, keyed=keyed)
            return await self._extended(verdict, since, within, recount, wanted.each)
        return Polled(verdict)

    def _unless_one_side_is_paged(self, failure: Verdict, failed: Sequence[Pair]) -> Verdict:
        sent, times, verdict = self._sent(), fault_times(self._faults()), failure
        for first, second, comparison in failed:
            if (found := page_of_comparison((first, second), comparison, sent, times)) is None:
                return failure
            side, page = found
            verdict = page.applied_to(failure, f"`{_names(first, second)[side]}`")
            if page.objection:
                break
        return verdict

    async def _still_different(
        self, failed: Sequence[Pair], read: list[object], *, keyed: bool
    ) -> int | None:
        """Return the number of keys or rows whose difference remains, or None without a result.

        New differences do not count, because they may be the lag of a load that still runs.
        """
        count = 0
        for first, second, comparison in failed:
            remaining: list[Difference] = []
            for _ in range(_INTERMITTENT_READS if comparison.is_intermittent else 1):
                sides = [await self.reader.read(first), await self.reader.read(second)]
                if any(map(errors_in, sides)):
                    return None
                read += (values := [*map(values_in, sides)])
                if remaining := comparison.remaining(*values):
                    break
            count += bool(remaining) if keyed else len(remaining)
        return count

    def _bindings(self, wanted: Agrees) -> Iterator[tuple[Mapping[str, Any], Operation | None]]:
        """Yield the variables of each comparison, with the operation that they come from."""
        if wanted.each is None:
            yield {}, None
        elif isinstance(wanted.each, Operations):
            for each in self._operations(wanted.each):
                if not wanted.each.acknowledged or is_acknowledged(each, wanted.each.client):
                    yield names_of(each, wanted.each), each
        else:
            yield from (({wanted.name: value}, None) for value in self._values(wanted.each))

    def _values(self, expression: Any) -> list[Any]:
        found = deep_value(expression, self.context.scope())
        if isinstance(found, NodeSet):
            return list(found.one_by_one())
        if not isinstance(found, list | tuple):
            raise StepFailed(f"`for each` needs a list or nodes, but got {show(found)}")
        return list(found)

    # --- the run --------------------------------------------------------------------------------

    def _workloads(self, selection: Operations) -> set[str]:
        return {
            each.name
            for each in self.phases.workloads
            if each.client is selection.client and selection.workload in (None, each)
        }

    def _operations(self, selection: Operations) -> list[Operation]:
        """Return the selected operations of workloads and calls, in order of invocation."""
        if self.sample is not None:
            return list(self.sample)
        names = self._workloads(selection)
        found = [o for o in self.oplog.history if o.workload in names and o.f == selection.name]
        # A repeat of a workload's operation is a call that has the workload's name.
        calls = self.oplog.calls.get((selection.client, selection.name), ())
        found += [o for o in calls if selection.workload is None or o.workload in names]
        return sorted(found, key=lambda each: each.invoked)

    def _restarts(self, first_invoked: float) -> list[Fault]:
        """Return the restarts, except the orderly ones that only set the scenario up."""
        records = [
            each
            for each in (fault.record for fault in self.faults.all)
            if each.kind in CRASHES or each.end is None or each.end > first_invoked
        ]
        return [each for each in faults_of(records) if each.restarts]

    def _faults(self) -> list[FaultWindow]:
        """Return the faults that were applied, including those without a duration."""
        windows = {(each.name, each.start, each.end): each for each in self.faults.windows()}
        records = (each.record for each in self.faults.all if each.kind not in HEALING_FAULTS)
        return [
            windows.get(
                (each.name, each.start, each.end), FaultWindow(each.name, each.start, each.start)
            )
            for each in records
            if each.hold is not InjectionStatus.SKIPPED
        ]


def _source(wanted: Appears) -> Hashable:
    """Return what queries have in common if the rows of one show what the other can return."""
    query = wanted.query
    return query.arguments[:2] if query.kind == "call" and is_lookup(wanted) else query.describe()


def _is_unknown(subject: ComparedPart) -> bool:
    return subject.operation is not None and subject.operation.outcome is Outcome.UNKNOWN


def _is_unsettled(comparison: Comparison) -> bool:
    return comparison.read_at is None or bool(comparison.differences)


def _names(first: Step, second: Step) -> tuple[str, str]:
    """Describe two calls, with their targets if nothing else distinguishes them."""

    def name(step: Step) -> str:
        text, on = step.describe_request(), step.options.get("on")
        is_ambiguous = on is not None and first.describe() == second.describe()
        return f"{text} on {describe(on)}" if is_ambiguous else text

    return name(first), name(second)
