"""The handing over of a block's record and results to the engine."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace

from planc_runtime.engine import replay_command
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.scenario_folder import writing
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.statements.overlaps import ExploreTogether
from planc_runtime.races.explain import finding_text
from planc_runtime.races.explain.results import TEXT, broken_call_text, replay_of, results_of
from planc_runtime.races.judge.alarms import Alarm, findings_among
from planc_runtime.races.judge.conclusion import Conclusion, JudgedStack
from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.record.entries import BlockFacts, StackHeading
from planc_runtime.races.record.stored_trials import BlockRecord, StackRecord, append_block
from planc_runtime.races.record.trials import BlockIncident
from planc_runtime.races.search.further_stacks import FurtherStack
from planc_runtime.races.stack.journal import Journal
from planc_runtime.races.study.session import RaceSession

_CALLS = "CALLS"


def block_facts(
    config: ScenarioConfig,
    recorder: Recorder,
    block: ExploreTogether,
    incidents: Sequence[BlockIncident],
) -> BlockFacts:
    options = config.options
    replay = replay_command.command(
        recorder.summary, options.stretch, options.allow_hosts, [_CALLS]
    )
    before, option, after = replay.rpartition(f"calls {_CALLS}")
    return BlockFacts(
        block.location,
        block.rules,
        block.known,
        incidents,
        block.skipped,
        block.is_whole_session,
        selection=options.calls,
        is_hunt=options.overlap_seconds is not None,
        allows_idle_faults=bool(config.declaration.idle_faults),
        replay=(before + option.removesuffix(_CALLS), after),
    )


@dataclass(frozen=True, slots=True)
class BlockResults:
    config: ScenarioConfig
    recorder: Recorder
    block: ExploreTogether
    facts: BlockFacts
    _suspicions: set[str] = field(default_factory=set)

    def announce_broken_calls(self, entries: Iterable[StudiedCall]) -> None:
        for entry in entries:
            self.recorder.announce(entry.location, TEXT, broken_call_text(entry))

    def announce_findings(self, alarms: Sequence[Alarm]) -> None:
        # A later alarm may show that an `xfail` line covers an earlier one.
        failures = [each for each in alarms if not each.is_undecided]
        if not self.block.known:
            for alarm, _ in findings_among(failures, ()):
                self.recorder.announce(alarm.location, TEXT, finding_text.headline(alarm))

    def announce_suspicion(self, text: str) -> None:
        """A block with known harms would print those in each run."""
        if self.recorder.counts_failures and not (self.block.known or text in self._suspicions):
            self._suspicions.add(text)
            self.config.announce(text)

    def record(
        self, journal: Journal, further: Sequence[FurtherStack], session: RaceSession
    ) -> None:
        recorder, first = self.recorder, StackHeading(1)
        headings = {each: recorder.heading_of(each, TEXT) for each in self._locations(session)}
        facts = replace(self.facts, follows_failure=recorder.has_failed, headings=headings)
        if recorder.is_recording:
            stacks = (StackRecord(each.heading, each.lines) for each in further)
            record = BlockRecord(facts, [StackRecord(first, journal.take_lines()), *stacks])
            with writing(self.config.folder):
                append_block(self.config.folder, record)
        judged = (JudgedStack(each.heading, each.judge) for each in further)
        conclusion = Conclusion(facts, [JudgedStack(first, journal.judge), *judged])
        results = list(results_of(conclusion))
        recorder.begin_derived(len(results))
        for location, claim, concern in results:
            recorder.record_at_once(location, TEXT, claim, concern)
        if replay := replay_of(conclusion):
            recorder.description.replay = replay

    def _locations(self, session: RaceSession) -> Iterator[SourceLocation]:
        block = self.block
        yield block.location
        yield from (each.location for each in block.steps)
        yield from (each.location for each in block.known)
        yield from (each.step.location for each in block.invariants)
        for entry in session.entries.values():
            yield from filter(None, entry.call.expectations.values())
