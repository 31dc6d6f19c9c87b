"""The parts of a failure's story that only its run knows: the request, the onset and the logs."""

from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from itertools import takewhile
from math import inf
from typing import Any

from planc_runtime.checkers.log_patterns import WINDOW_MARGIN, Log, lines_of
from planc_runtime.checkers.witnesses import witness_of
from planc_runtime.clients.request_text import SHORTEST_CREDENTIAL
from planc_runtime.engine.clients.factory import ClientFactory
from planc_runtime.engine.explain.accounts import QUOTING_FIELDS
from planc_runtime.engine.explain.outage_recovery import describe_recovery
from planc_runtime.engine.explain.violation_log_lines import line_about
from planc_runtime.engine.nodes.cluster_links import linked_clusters
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.record.recovery import UNRECOVERED
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import MajorityOutage, RunPhases
from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.history.operation_kinds import FLOW, FLOW_PROCESS, kind_of
from planc_runtime.history.verdict import Concern, Result
from planc_runtime.interfaces.exchange import Exchange
from planc_runtime.plan.declarations.entities import Client
from planc_runtime.plan.declarations.requests import Http
from planc_runtime.results.account_rows import without_fault
from planc_runtime.results.fault_summary import FaultSummary
from planc_runtime.results.redaction import Redactor
from planc_runtime.results.story import Story
from planc_runtime.results.story_builder import period_of, story_of
from planc_runtime.results.summary import ExpectationSummary
from planc_vocabulary.result_kinds import NODE, OPERATION, ResultKind

_LOG_LINES, _INNERMOST = 2, 3
_RECENT = 5.0
"""The seconds before a failed step or an exit in which its cause is sought."""
_EXITS = (ResultKind.UNEXPECTED_EXIT, ResultKind.CRASH_LOOP)

Period = tuple[float, float]


@dataclass(frozen=True, slots=True)
class StoryDetails:
    config: ScenarioConfig
    topology: Topology
    oplog: OperationLog
    phases: RunPhases
    clients: ClientFactory
    faults: Sequence[FaultSummary]
    logs: Sequence[Log]
    logged_errors: Callable[[Sequence[Log], Period], list[str]]

    def onset(self, failure: ExpectationSummary) -> list[float]:
        """Return the times of the first request in an outage that a failure reports, if any."""
        name = _operation_of(failure)
        outage = self._last_failures(lambda each: each.called == name) if name else []
        return [outage[0].invoked, outage[0].completed or outage[0].invoked] if outage else []

    def story(self, failure: ExpectationSummary) -> Story:
        name, samples = _operation_of(failure), self.config.errors
        # The first error of a kind may be from an earlier outage, from which the service recovered.
        is_outage = failure.kind is ResultKind.NOT_SERVING
        quote = samples.latest if is_outage else partial(samples.ranked, 0.0)
        errors = quote(lambda kind: kind.operation == name) or quote(lambda kind: True)
        story = story_of(failure, self.faults, errors)
        if failure.kind is ResultKind.RACE:
            return story  # The errors in the logs are those of all the other trials.
        if failure.kind is ResultKind.UNEXPECTED_EXIT and (last := self._unanswered(failure)):
            story.witness = witness_of(last)
        if story.witness and (sent := self._sent_at(story.witness.sent, story.witness.answered)):
            if request := self._request(*sent):
                story.exchanges = [Exchange(request, story.witness.outcome, story.witness.node)]
            read = self._sent_at(story.witness.read_at)
            for _, each in filter(None, (sent, read)):
                line = line_about(each, self._logs_on_path({each.display_node or ""}))
                story.logs += [line] if line and line not in story.logs else []
            if read and without_fault(story, story.witness):
                story.notes += self._role_of(read[1].display_node)
        for reason, stopped in self.phases.majority_outages.items():
            if reason in failure.evidence:
                self._add_outage(story, stopped)
        is_located = story.witness or story.exchanges or period_of(failure)
        if failure.result is Result.INCONCLUSIVE and not is_located:
            return story  # No operation and no time connects a log line with it.
        if failure.kind in _EXITS:
            story.found = self._end_of_log(failure)
        if failure.kind in _EXITS or "lines" in failure.data:
            story.logs = []  # Its evidence is a part of the log.
        else:
            asked = {story.witness.node} if story.witness else {e.node for e in story.exchanges}
            logged = self.logged_errors(self._logs_on_path(asked), self.period(failure, story))
            said = "\n".join([story.measured, *story.found, *story.logs])
            new = [each for each in logged if each.partition(": ")[2] not in said]
            # Beside an error, there is room only for the line about the wrong answer.
            quoted = story.logs[-1:] if new else story.logs
            story.logs = [*new[:1], *quoted, *new[1:]][:_LOG_LINES]
        return story

    def _add_outage(self, story: Story, outage: MajorityOutage) -> None:
        """Add what the majority answered, and whether it served again after the fault."""
        if (failed := outage.last_failure) is not None:
            samples = self.config.errors.of_operations([failed], 0.0)
            response = samples[0].response if samples else failed.error or ""
            sent = (self._request(client, e) for client, e in self._operations() if e is failed)
            request = next(sent, "") or f"{failed.f}(...)"
            story.exchanges = [Exchange(request, response, failed.display_node or "")]
        if recovery := describe_recovery(outage, self.oplog.history, self.faults):
            story.found = [*story.found, recovery]

    def credentials(self, failures: Sequence[ExpectationSummary]) -> Redactor:
        """Checkers quote arguments and results without their names, which `excerpt` needs."""
        text = str([each.model_dump(include=QUOTING_FIELDS) for each in failures])
        # A quotation may be cut short, so the start of a value stands for it.
        starts = {text[at : at + SHORTEST_CREDENTIAL] for at in range(len(text))}
        quoted: dict[tuple[Client, str], dict[str, Sequence[Any]]] = defaultdict(dict)
        for client, operation in self._operations():
            for value in operation.args:
                if isinstance(value, str) and value[:SHORTEST_CREDENTIAL] in starts:
                    quoted[client, operation.f][value] = operation.args
        redactor = Redactor()
        for (client, name), calls in quoted.items():
            # All keys of a load begin alike, and building each of their requests would be slow.
            likely = (e for value, e in calls.items() if value[: 2 * SHORTEST_CREDENTIAL] in text)
            redactor.add(self.clients.credentials(client, name, likely))
        return redactor

    def period(self, failure: ExpectationSummary, story: Story) -> Period:
        """Return the time in which a log line or an exit may concern a failure."""
        end = self.phases.now() if failure.at is None else failure.at
        if witness := story.witness:
            start, end = witness.sent, witness.answered or witness.sent
        elif failure.concern is Concern.LIVENESS or failure.kind in _EXITS:
            start = min((each.start for each in story.faults), default=0.0)
        else:
            start, end = period_of(failure) or (end - _RECENT, end)
        # The lines after the last poll have no time, so a period at the end stays open.
        end += WINDOW_MARGIN
        return start, inf if end >= self.phases.now() else end

    def _end_of_log(self, exited: ExpectationSummary) -> list[str]:
        """Return the end of a log without old lines, and without a traceback's outer frames."""
        lines = exited.evidence[1:]
        since, is_old = (exited.at or 0.0) - _RECENT, {}
        for log in (each for each in self.logs if each.node == exited.data[NODE]):
            with suppress(OSError):
                quoted = (each for each in lines_of(log) if each.text in lines)
                is_old = {e.text: e.moment is not None and e.moment < since for e in quoted}
        lines = [each for each in lines if not is_old.get(each)]
        if lines and lines[-1].strip() in exited.measured:
            lines = lines[-_INNERMOST:]
        return [f"the log of {exited.data[NODE]} ends with:", *lines] if lines else []

    def _role_of(self, name: str | None) -> list[str]:
        """Without a fault, a read from a follower is the usual cause of an old value."""
        nodes = (each for each in self.topology.nodes() if each.display_name == name)
        return [f"{name} was last seen as {each.last_role}" for each in nodes if each.last_role]

    def _logs_on_path(self, names: set[str]) -> list[Log]:
        """Return the logs of the node that was asked, and of the other services linked to it."""
        nodes = self.topology.nodes()
        asked = {each.cluster for each in nodes if each.display_name in names}
        others = linked_clusters(self.topology, asked) - asked
        names = names | {each.display_name for each in nodes if each.cluster in others}
        return [each for each in self.logs if each.node in names or not asked]

    def _operations(self) -> Iterator[tuple[Client, Operation]]:
        return self.oplog.with_clients(self.phases.workloads)

    def _sent_at(
        self, moment: float | None, end: float | None = None
    ) -> tuple[Client, Operation] | None:
        """Return the operation that began at a time, unless several different ones did."""
        # The history's record of a `call` has no client, and encloses the records that have one.
        calls = [e for e in self.oplog.history if e.invoked == moment and not e.workload]
        found = [
            (client, each)
            for client, each in self._operations()
            if (each.invoked == moment and end in (None, each.completed))
            or any(_is_recorded_as(each, call) for call in calls)
        ]
        found = [each for each in found if kind_of(each[1]) == FLOW] or found
        return found[0] if len({(o.f, repr(o.args)) for _, o in found}) == 1 else None

    def _request(self, client: Client, operation: Operation) -> str:
        """Return the text of a request. Of a flow, that is the last one that is no GET."""
        if kind_of(operation) == FLOW:
            steps = [
                each
                for each in self.oplog.history
                if each.extra.get(FLOW_PROCESS) == operation.process
                and operation.began < each.began < operation.ended
                and each.f in client.operations
                and isinstance(action := client.operations[each.f].action, Http)
                and action.method != "GET"
            ]
            operation = steps[-1] if steps else operation
        return self.clients.request_text(client, operation.f, operation.args)

    def _last_failures(self, concerns: Callable[[Operation], bool]) -> list[Operation]:
        """Return those of some operations that were sent after the last one that was served."""
        chosen = sorted((o for _, o in self._operations() if concerns(o)), key=lambda o: -o.invoked)
        return list(takewhile(lambda each: not each.served, chosen))[::-1]

    def _unanswered(self, exited: ExpectationSummary) -> Operation | None:
        """Return the first request that a node received and did not answer before its exit."""
        node, at = exited.data[NODE], exited.at or 0.0
        failed = self._last_failures(
            lambda each: each.display_node == node and at - _RECENT <= each.invoked <= at
        )
        # A request that an injected fault has interrupted says nothing about the exit.
        since = max((each.start for each in self.faults if each.start <= at), default=0.0)
        return next((o for o in failed if o.outcome is Outcome.UNKNOWN and o.invoked > since), None)


def _is_recorded_as(operation: Operation, call: Operation) -> bool:
    is_same = (operation.f, operation.args) == (call.f, call.args)
    return is_same and call.invoked <= operation.invoked <= (call.completed or inf)


def _operation_of(failure: ExpectationSummary) -> str | None:
    name: str | None = failure.data.get(UNRECOVERED, [failure.data.get(OPERATION)])[-1]
    return name
