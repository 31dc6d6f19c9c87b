"""Runner of a `setup` command, which copies a prepared result instead if there is one.

The cache is only an aid: whatever fails here, the command runs as it would without one.
"""

import asyncio
import contextlib
import json
import tempfile
import time
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, replace
from pathlib import Path

from planc_runtime.backends.local.setups import judgement, packed_tree
from planc_runtime.backends.local.setups.configuration import Configuration
from planc_runtime.backends.local.setups.store import Record, Store
from planc_runtime.backends.local.setups.write_back import write_back
from planc_runtime.interfaces.backend import RunningCommand
from planc_runtime.interfaces.node import Launch
from planc_runtime.interfaces.setups import SetupStep
from planc_runtime.linux.syscalls.access_observer import Report
from planc_vocabulary.result_kinds import Routine

LOG = "setups.log"
"""The file in the scenario's directory that says what became of each command."""
_NOT_COPYABLE = "what the earlier commands left cannot be copied"
_FILE_CLOCK_LAG = 0.02
"""The seconds by which the time of a file can be behind the clock."""

Start = Callable[[Path | None], Awaitable[RunningCommand]]
"""Starts the command. With a path, it is observed, and its `Report` is written there."""


@dataclass(frozen=True, slots=True)
class _Finished:
    status: int

    async def wait(self) -> int:
        return self.status

    async def kill(self) -> None:
        return


class SetupRunner:
    """The runner of one command of one node."""

    def __init__(self, config: Configuration, start: Start, faults: frozenset[str]) -> None:
        self._config, self._start, self._faults = config, start, faults
        self._is_copied = False
        self._before = self._key = ""
        self._times_before: dict[str, int] = {}

    async def run(self, obstacle: str = "") -> RunningCommand:
        """Run the command to its end. An `obstacle` is a reason against reuse."""
        status = await self._run(obstacle)
        if status == 0 and (self._is_copied or self._config.is_asked_for):
            await in_thread(write_back, self._config.data, self._faults)
        return _Finished(status)

    async def _run(self, obstacle: str) -> int:
        if obstacle:
            return await self._run_plainly(obstacle)
        if (store := Store.of_user()) is None:
            return await self._run_plainly("planc's cache is not writable")
        try:
            tree = await in_thread(packed_tree.scan, self._config.data, judgement.MAX_RESULT)
        except OSError, packed_tree.NotCopyable:
            return await self._run_plainly(_NOT_COPYABLE)
        self._before, self._key = tree.digest, self._config.key(tree.digest)
        self._times_before = {each.path: each.modified for each in tree.entries}
        record = await in_thread(self._restore, store)
        if record is None and self._config.is_asked_for:
            async with store.turn(self._key):
                if (record := await in_thread(self._restore, store)) is None:
                    return await self._observe(store)
        if record is None:
            return await self._measure(store)
        if record.objection:
            self._advise(record)
            return await self._run_plainly(f"it {record.objection}")
        if not record.entries:
            return await self._observe(store)
        seconds, age = record.ended - record.started, time.time() - record.ended
        self._log(f"copied the result that took {seconds:.1f} s to prepare {age:.0f} s ago")
        self._config.step.report_copy()
        self._is_copied = True
        return 0

    async def _run_plainly(self, reason: str) -> int:
        self._log(f"ran, because {reason}")
        return await self._finish(None)

    def _restore(self, store: Store) -> Record | None:
        """Return the current record, if any. Its result has then replaced the node's directory."""
        with store.reading(self._key) as found:
            if found is None or not judgement.is_current(found[0], self._config, time.time()):
                return None
            record, pack = found
            if record.entries and not self._replace_directory(self._as_of_now(record), pack):
                return None
            return record

    def _replace_directory(self, entries: list[packed_tree.TreeEntry], pack: int) -> bool:
        """Return False if the node's directory had to stay as it is."""
        data = self._config.data
        try:
            with tempfile.TemporaryDirectory("", ".", data.parent, True) as folder:
                new, old = Path(folder, "new"), Path(folder, "old")
                packed_tree.unpack(entries, pack, new)
                data.rename(old)
                try:
                    new.rename(data)
                except OSError:
                    old.rename(data)
                    raise
        except OSError:
            return False
        return True

    def _as_of_now(self, record: Record) -> list[packed_tree.TreeEntry]:
        """Give the files the times that they would have if the command had just ended."""
        since, age = (record.started - _FILE_CLOCK_LAG) * 1e9, time.time() - record.ended
        return [
            each._replace(modified=each.modified + int(age * 1e9))
            if each.modified >= since
            else each._replace(modified=self._times_before.get(each.path, each.modified))
            for each in record.entries
        ]

    async def _finish(self, report: Path | None) -> int:
        running = await self._start(report)
        try:
            return await running.wait()
        except BaseException:
            await running.kill()
            raise

    async def _measure(self, store: Store) -> int:
        """Run a command unobserved. Most are too fast or change no file, and so stay unobserved."""
        started = time.time()
        if (status := await self._finish(None)) == 0:
            record = Record(started, time.time(), {}, {}, {}, self._config.seed)
            self._log(await in_thread(self._learn, store, record))
        return status

    async def _observe(self, store: Store) -> int:
        with contextlib.ExitStack() as stack:
            data = self._config.data
            try:
                pack = stack.enter_context(tempfile.TemporaryFile(dir=data.parent)).fileno()
                before = await in_thread(packed_tree.scan, data, judgement.MAX_RESULT, (), pack)
            except OSError, packed_tree.NotCopyable:
                return await self._run_plainly(_NOT_COPYABLE)
            started = time.time()
            status, report = await self._run_observed()
            has_failed = status != 0
            if report and judgement.is_distorted(report, status):
                if report["objection"]:
                    self._log("was disturbed by planc's observer, and cannot be repeated")
                elif await in_thread(self._replace_directory, before.entries, pack):
                    self._log("began again, because planc's observer had disturbed it")
                    status = await self._finish(None)
                else:
                    report = None
        if status == 0 and report:
            record = await in_thread(
                judgement.record_of, report, self._config, started, time.time()
            )
            if record and has_failed:
                record = replace(record, objection="fails while planc observes it")
            self._log(await in_thread(self._learn, store, record))
        elif status == 0:
            self._log("ran, and planc could not observe it")
        return status

    async def _run_observed(self) -> tuple[int, Report | None]:
        file = self._config.scenario.absolute() / f".command-{self._key}.json"
        try:
            status = await self._finish(file)
            with contextlib.suppress(OSError, ValueError):
                return status, json.loads(file.read_bytes())
            return status, None
        finally:
            file.unlink(missing_ok=True)

    def _learn(self, store: Store, record: Record | None) -> str:
        """Store what a successful run has shown, and return the sentence for the log."""
        if record is None:
            return "ran, and a file that it read changed meanwhile"
        config = self._config
        try:
            with store.reading(self._key) as found, store.drafting() as draft:
                # An unobserved run has no inputs, and can confirm no result.
                earlier = found[0] if found and found[0].digest and record.inputs else None
                if earlier and not (
                    judgement.is_current(earlier, config, time.time())
                    and judgement.had_same_inputs(earlier, record)
                ):
                    earlier = None
                if not record.objection:
                    record = judgement.with_result(
                        record, earlier, config, self._before, draft.pack
                    )
                if record is not earlier:
                    draft.publish(self._key, record)
        except (OSError, ValueError) as error:
            return f"ran, and its result could not be kept: {error}"
        if record.objection:
            self._advise(record)
            return f"ran, because it {record.objection}"
        if record.entries:
            return "ran, and later runs get a copy of its result"
        return "ran, and its result is kept if a later run leaves the same"

    def _advise(self, record: Record) -> None:
        if record.objection == judgement.VARIES:
            info, seconds = self._config.launch.info, record.ended - record.started
            name = f"{info.cluster}.{info.name}"
            self._config.step.remark(
                Routine(
                    f"setup {self._config.step.number} of {name} takes {seconds:.1f} s in each "
                    f"run, because it {record.objection}"
                )
            )

    def _log(self, sentence: str) -> None:
        log(self._config.scenario, self._config.launch, self._config.step, sentence)


def log(scenario: Path, launch: Launch, step: SetupStep, sentence: str) -> None:
    """Say what became of a command. Probes and checks would find that in the node's own log."""
    info = launch.info
    with contextlib.suppress(OSError), (scenario / LOG).open("a", -1, "utf-8", "replace") as file:
        file.write(f"setup {step.number} of {info.cluster}.{info.name}: {sentence}\n")


async def in_thread[T](function: Callable[..., T], *arguments: object) -> T:
    """Call a function in a thread, which must not write into a scenario that has been closed."""
    task = asyncio.ensure_future(asyncio.to_thread(function, *arguments))
    try:
        return await asyncio.shield(task)
    except asyncio.CancelledError:
        await asyncio.gather(task, return_exceptions=True)
        raise
