"""The last reads of a failed scenario, which show what each replica holds of a missed write.

They follow all checks and stay out of the history, so they change no verdict and no seed's run.
They are stored in a file of their own, in the history's format.
"""

from contextlib import suppress
from dataclasses import dataclass, field, replace
from pathlib import Path

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.engine.evidence.final_reads import FinalReads
from planc_runtime.engine.evidence.key_reader import Arguments, KeyReader
from planc_runtime.engine.record.entries import Holdings
from planc_runtime.engine.scenario_folder import writing
from planc_runtime.engine.task_groups import run_concurrently
from planc_runtime.errors import PlancError
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation
from planc_runtime.history.verdict import Result
from planc_runtime.history.witness import Replica, Witness
lazy from planc_runtime.checkers.account.replicas import find_write, replicas_of

FILE_NAME = "replica-reads.jsonl"
_SURVEYED = 3
"""The number of failures for which the replicas are read."""
_RETRY = 2.0
"""Seconds for a node that the end of the scenario has only just started."""


@dataclass(frozen=True, slots=True)
class ReplicaSurvey:
    final_reads: FinalReads
    reads: list[Operation] = field(default_factory=list)

    async def ask_replicas(self) -> None:
        """Record what the replicas hold, for each failure in which a read has missed a write."""
        run_results = self.final_reads.recorder.run_results
        failed = [each for each in run_results.findings if each.result is Result.FAILED]
        first_of_line = {each.heading.line: each for each in reversed(failed)}
        reported = [e for e in failed if first_of_line[e.heading.line] is e and e.verdict.witness]
        for failure in reported[:_SURVEYED]:
            witness = failure.verdict.witness
            if witness and witness.read_at is not None:
                replicas = await self._replicas(witness, witness.read_at)
                run_results.append(Holdings(failure.number, tuple(replicas)))

    def store(self, folder: Path) -> None:
        if self.reads:
            numbered = [replace(each, index=index) for index, each in enumerate(self.reads)]
            with writing(folder / FILE_NAME):
                History(numbered).write_jsonl(folder / FILE_NAME)

    async def _replicas(self, witness: Witness, since: float) -> list[Replica]:
        oplog = self.final_reads.oplog
        for history in (oplog.history, *(each.history for each in oplog.call_histories.values())):
            if (found := find_write(witness, history)) is None:
                continue
            data, write = found
            wrong = next((each for each in data.reads if each.invoked == since), write)
            if (source := self._reader_of(wrong)) is None:
                break
            reader, arguments = source
            reads = await _ask_each_node(reader, arguments)
            self.reads.extend(reads)
            data, write = find_write(witness, History([*history, *reads])) or found
            nodes = [reader.cluster_tag.display_name(each.node) for each in reader.endpoints]
            return replicas_of(data, write, since, nodes)
        return []

    def _reader_of(self, operation: Operation) -> tuple[KeyReader, Arguments] | None:
        key = canonical(operation.key)
        for reader, written in (*self.final_reads.readers(), *self.final_reads.readers_of_calls()):
            for arguments in written if reader.cluster_tag.name == operation.cluster else ():
                if canonical(arguments[0] if arguments else None) == key:
                    return reader, arguments
        return None


async def _ask_each_node(reader: KeyReader, arguments: Arguments) -> list[Operation]:
    """A node that redirects the read gives no answer of its own."""
    trial = replace(reader, history=History())
    # An error of the client must not replace the failure that these reads only explain.
    with suppress(PlancError):
        await run_concurrently(trial.read([arguments], e, _RETRY) for e in reader.running_nodes)
    return trial.history.operations
