"""A further scenario starts only if the loads of all would get their CPU time."""

import pytest

from planc_host.host_load import Reading
from planc_runtime.pytest_plugin.load_demand import Activity, LoadDemand
from planc_runtime.results.progress_messages import Phase

FURTHER = Activity("a", "", True)


class Host:
    def __init__(self):
        self.time = self.busy = 0.0
        self.demand = LoadDemand(lambda: Reading(self.time, self.busy, 1e12), cores=2)

    def spend(self, seconds, share, running):
        for _ in range(seconds * 4):
            self.time, self.busy = self.time + 0.25, self.busy + share / 4
            self.demand.observe(running)


def runs(count, phase=Phase.LOAD, plan="a", has_load=True):
    return [Activity(plan, phase, has_load)] * count


def test_one_scenario_for_each_core_starts_before_a_load_is_known():
    host = Host()
    host.spend(5, 0.0, runs(2, Phase.START))
    assert host.demand.has_room(runs(1, Phase.START), FURTHER)
    assert not host.demand.has_room(runs(2, Phase.START), FURTHER)
    assert host.demand.has_room(runs(2, Phase.CHECK, has_load=False), FURTHER)


@pytest.mark.parametrize(("share", "most"), [(0.18, 6), (0.28, 4), (0.5, 2), (0.7, 2), (1.0, 1)])
def test_the_load_decides_and_not_the_start(share, most):
    host = Host()
    host.spend(3, 1.0, runs(2, Phase.START))
    host.spend(2, share, runs(2))
    assert host.demand.has_room(runs(most - 1), FURTHER)
    assert not host.demand.has_room(runs(most), FURTHER)


@pytest.mark.parametrize(("share", "fits"), [(0.2, True), (0.6, True), (0.7, False)])
def test_a_fourth_stack_fits_if_three_have_mostly_waited(share, fits):
    host, stacks = Host(), runs(3, Phase.INCIDENTS, has_load=False)
    host.spend(20, share, stacks)
    assert host.demand.fits_like_the_others(stacks) == fits


@pytest.mark.parametrize(("seconds", "fits"), [(6, True), (18, False)])
def test_a_fourth_stack_fits_right_after_three_have_started_quickly(seconds, fits):
    host, stacks = Host(), runs(3, Phase.START, has_load=False)
    host.spend(seconds, 1.0, stacks)
    assert host.demand.fits_like_the_others(stacks) == fits


def test_a_pause_of_busy_stacks_makes_no_room():
    host, stacks = Host(), runs(3, Phase.TRIALS, has_load=False)
    host.spend(20, 1.0, stacks)
    host.spend(3, 0.0, stacks)
    assert not host.demand.fits_like_the_others(stacks)


def test_only_lasting_loads_exceed_the_host():
    host = Host()
    host.spend(9, 1.0, runs(2, Phase.START))
    host.spend(1, 1.0, runs(2))
    assert not host.demand.is_exceeded
    host.spend(2, 1.0, runs(2))
    assert host.demand.is_exceeded
    host.spend(1, 1.0, runs(2, Phase.STOP))
    assert not host.demand.is_exceeded


def test_each_plan_is_measured():
    host = Host()
    host.spend(2, 0.1, runs(2))
    assert host.demand.has_room(runs(2), Activity("b", "", True))
    assert not host.demand.has_room(runs(2, Phase.START, "b"), Activity("b", "", True))


def test_scenarios_that_read_every_key_start_apart():
    demand, reader = Host().demand, Activity("a", Phase.LOAD, True, reads_every_key=True)
    assert not demand.has_room([reader._replace(seconds=29)], reader)
    assert demand.has_room([reader._replace(seconds=31)], reader)
    assert demand.has_room([reader], FURTHER)


def test_a_waiting_neighbour_does_not_make_a_load_look_light():
    host = Host()
    host.spend(5, 0.3, [*runs(1), *runs(1, Phase.CHECK)])
    assert host.demand.has_room(runs(1), FURTHER)
    assert not host.demand.has_room(runs(2), FURTHER)


def test_a_past_burst_of_other_work_does_not_keep_scenarios_in_sequence():
    host = Host()
    host.spend(15, 1.0, runs(1))
    host.spend(8, 0.2, runs(1))
    assert host.demand.has_room(runs(1), FURTHER)
    assert not host.demand.has_room(runs(2), FURTHER)


def test_the_next_scenario_starts_while_coverage_is_converted():
    host = Host()
    host.spend(2, 1.0, runs(1))
    assert not host.demand.has_room(runs(1, Phase.STOP), FURTHER)
    assert host.demand.has_room(runs(1, Phase.CONVERT), FURTHER)
