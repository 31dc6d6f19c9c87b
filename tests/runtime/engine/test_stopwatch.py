"""The division of a run's real time among its kinds of waits and work."""

import asyncio
from unittest.mock import Mock

from planc_runtime.engine.stopwatch import Stopwatch, announce, following_phases, spending, spends
from planc_runtime.races.progress import Progress
from planc_runtime.results.progress_messages import Phase
from planc_runtime.results.time_use import TimeUse


class Clock:
    seconds = 0.0

    def __call__(self):
        return self.seconds


def seconds_of(stopwatch):
    return {each.phase: each.seconds for each in stopwatch.time_use().phases if each.seconds}


def test_each_second_counts_once_and_a_wait_keeps_its_polls():
    stopwatch = Stopwatch(clock := Clock())

    @spends(Phase.TABLES)
    async def read():
        clock.seconds += 1

    with stopwatch.running():
        announce(Phase.TRIALS)
        asyncio.run(read())
        with spending(Phase.WATCH):
            clock.seconds += 4
            asyncio.run(read())
        clock.seconds += 2
    assert seconds_of(stopwatch) == {Phase.TABLES: 1, Phase.WATCH: 5, Phase.TRIALS: 2}


def test_the_progress_names_a_long_wait_while_it_lasts():
    stopwatch, config = Stopwatch(clock := Clock()), Mock()
    config.show_phase.side_effect = lambda phase, _text: announce(phase)
    progress = Progress(config, is_quiet=False)
    with stopwatch.running():
        with following_phases(progress.note_phase):
            progress.show("in order")
            for phase in (Phase.CALLS, Phase.WATCH):
                with spending(phase), spending(Phase.CALLS):
                    clock.seconds += 1
        with spending(Phase.WATCH):
            clock.seconds += 1
    shown = [each.args[1] for each in config.show_phase.call_args_list]
    assert shown == ["in order", "watching for jobs and timers", "in order"]
    assert seconds_of(stopwatch) == {Phase.CALLS: 1, Phase.WATCH: 2}


def test_calls_that_overlap_count_until_the_last_one_ends():
    stopwatch = Stopwatch(clock := Clock())
    first, second = stopwatch.nest(Phase.CALLS), stopwatch.nest(Phase.CALLS)
    for step in (first.__enter__, second.__enter__, lambda: first.__exit__(None, None, None)):
        step()
        clock.seconds += 1
    second.__exit__(None, None, None)
    assert seconds_of(stopwatch) == {Phase.CALLS: 3}


def test_the_timeline_has_the_share_of_each_slice():
    use = TimeUse.of([("starting", 1.5), ("load", 98), ("starting", 0.5)])
    starting, load = use.phases
    assert (starting.seconds, starting.percents) == (2, [100, 50, *[0] * 97, 50])
    assert load.percents == [0, 50, *[100] * 97, 50]
