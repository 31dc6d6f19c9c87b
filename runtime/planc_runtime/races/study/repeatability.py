"""The check that a write behaves as before after a restore, which reaches no cache and no file."""

from contextlib import suppress
from decimal import Decimal

from planc_runtime.races.record.answers import is_throttled
from planc_runtime.races.record.calls import Start, StudiedCall, Write, cached_reads
from planc_runtime.races.record.cells import is_reference
from planc_runtime.races.record.changes import Aspect, Change, Facts
from planc_runtime.races.record.facts import EqualRuns
from planc_runtime.races.record.trials import NoFreshRecords
from planc_runtime.races.stack.stages import StagedRun
from planc_runtime.races.study.serial_runs import Runner


async def repeatable_run(runner: Runner, entry: StudiedCall) -> StagedRun | None:
    """Run a write again where it has worked, and decide whether it needs fresh records."""
    relevance, restored = runner.observer.relevance, None
    # After a restore, an invariant would find the data of another run in the cache.
    reads_cache = runner.invariants.checks and cached_reads(runner.session.reads, entry)
    if reads_cache and (run := await _on_fresh_records(runner, entry)):
        entry.needs_fresh_records = True
        return run
    if runner.session.may_restore and not entry.needs_fresh_records:
        restored = await _after_restore(runner, entry)
    missing = _columns(relevance.of(entry.change))
    if restored is not None:
        entry.repeated_tables = frozenset(restored.change.tables)
        missing -= _columns(relevance.of(restored.change))
        if missing <= runner.only_in_first_run[entry]:
            return restored
    session, fresh = runner.session, await _on_fresh_records(runner, entry)
    is_whole = fresh and missing <= _columns(relevance.of(fresh.change))
    if not (is_whole or restored) and session.may_start_over():
        # A recorded request may spell out a small id, or take an equal one from another record.
        session.with_first_ids ^= {entry.works_at}
        if other := await _on_fresh_records(runner, entry):
            fresh = other
        else:
            session.with_first_ids ^= {entry.works_at}
    # The first run of all may have done more than any later one, such as filling a table on demand.
    if fresh is None or (restored and missing.isdisjoint(_columns(relevance.of(fresh.change)))):
        runner.only_in_first_run[entry] |= missing if restored and fresh else set()
        return restored
    entry.needs_fresh_records = True
    if session.may_start_over() and not restored:
        wanted = frozenset(table for _, table, _ in missing)
        entry.unrepeated_tables = (wanted & (entry.repeated_tables or wanted)) - fresh.change.tables
    return fresh


async def turns_to_fresh_records(runner: Runner, entry: StudiedCall) -> bool:
    """A trial may fill a cache, such as that of a balance, after which no restore suffices."""
    session = runner.session
    is_decided = entry.needs_fresh_records or entry.was_refused_later
    if is_decided or entry not in session.writes or not session.may_start_over():
        return False
    run = await runner.alone(Start(entry.works_at, is_fresh=False), Write(entry))
    if not (runner.known.has_worked(run) or is_throttled(run.replies[0])):
        entry.was_refused_later = await repeatable_run(runner, entry) is None
    return entry.needs_fresh_records


async def _after_restore(runner: Runner, entry: StudiedCall) -> StagedRun | None:
    relevance, start = runner.observer.relevance, Start(entry.works_at, is_fresh=False)
    run = await runner.alone(start, Write(entry))
    if not runner.known.has_worked(run):
        return None
    first, second = relevance.of(entry.change), relevance.of(run.change)
    if any(e.aspect is Aspect.CELL and first[e] != second.get(e, first[e]) for e in first):
        run = await runner.alone(start, Write(entry))
        if not runner.known.has_worked(run) or _remembers(first, second, run.change):
            return None
    runner.observer.learn(EqualRuns(entry.change, run.change))
    return run


def _remembers(first: Facts, second: Facts, third: Change) -> bool:
    """Return whether a cell goes on from where the last run left it. A random value does not."""
    for place in first.keys() & second.keys() & third.facts.keys():
        a, b, c = first[place], second[place], third.facts[place]
        if isinstance(a, Decimal) and isinstance(b, Decimal) and isinstance(c, Decimal):
            # A reference to the newest row grows too, because sequences are not restored.
            is_key = any(str(third.value_at(place)) in ids for ids in third.new_ids.values())
            is_id = is_key and is_reference(place.column)
            if a != b and c - b == a and not is_id:
                return True
        elif isinstance(b, str) and isinstance(c, str) and b != c and b[1:-1] in c:
            return a != b
    return False


async def _on_fresh_records(runner: Runner, entry: StudiedCall) -> StagedRun | None:
    start = Start(entry.works_at, is_fresh=True)
    with suppress(NoFreshRecords):
        one, other = [await runner.alone(start, Write(entry)) for _ in range(2)]
        if runner.known.has_worked(one) and runner.known.has_worked(other):
            runner.observer.learn(EqualRuns(one.change, other.change))
            return other
    return None


def _columns(facts: Facts) -> set[tuple[Aspect, str, str]]:
    return {(e.aspect, e.table, e.column) for e in facts if e.aspect is not Aspect.VALUES}
