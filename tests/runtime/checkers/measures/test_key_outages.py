"""An outage belongs to keys: a dead shard is one, and errors that hit any key are none."""

from dataclasses import replace
from random import Random

import pytest

from planc_runtime.checkers.measures import measure
from planc_runtime.checkers.measures.key_outages import key_outages
from planc_runtime.checkers.shards import Shards
from planc_runtime.history import FaultWindow, Outcome, Timeline
from planc_runtime.history.windows import Load
from support.histories import history, op

START, HEAL, END = 4.0, 12.0, 20.0
TIMELINE = Timeline(
    0.0, END, [FaultWindow("crash n1", START, HEAL)], workloads={"load": Load("kv", "store", END)}
)


def requests(fails, *, keys=30, rate=50, seed=0, proxy=None):
    rng, sent = Random(seed), []
    for number in range(int(END * rate)):
        at, key = number / rate, rng.randrange(keys)
        error = "500" if fails(at, key, rng) else None
        outcome = Outcome.UNKNOWN if error else Outcome.OK
        times, node = (at, at + 0.002), proxy or f"n{key % 3 + 1}"
        sent.append(op(0, "read", f"k{key}", at=times, outcome=outcome, error=error, node=node))
    return sent


def dead_shard(at, key, _):
    return START <= at < HEAL and key % 3 == 0


@pytest.mark.parametrize("keys", [3, 30, 300])
@pytest.mark.parametrize("noise", [0, 0.03])
@pytest.mark.parametrize("name", ["recovery", "downtime"])
def test_a_dead_shard_is_an_outage_of_its_length(name, noise, keys):
    def fails(at, key, rng):
        return dead_shard(at, key, rng) or (START <= at < HEAL and rng.random() < noise)

    for seed in range(5):
        found = measure(name, history(*requests(fails, keys=keys, seed=seed)), TIMELINE)

        assert found.interval.low > 5
        assert found.value == pytest.approx(HEAL - START, abs=1.5)


def test_the_outage_names_its_keys_and_their_node():
    (outage,) = key_outages(requests(dead_shard, keys=3), START, END)

    assert outage.kind == "read of k0 on n1"


def test_a_shard_that_never_returns_has_no_upper_bound():
    sent = requests(lambda at, key, _: at >= START and key % 3 == 0)

    assert measure("recovery", history(*sent), TIMELINE).interval.high == float("inf")


def test_two_outages_do_not_include_the_time_between_them():
    sent = requests(lambda at, key, _: (4 <= at < 8 or 14 <= at < 18) and key % 3 == 0)

    assert [round(each.length) for each in key_outages(sent, START, END)] == [4, 4]


@pytest.mark.parametrize("keys", [2, 30, 1000])
@pytest.mark.parametrize("share", [0.05, 0.33, 0.66, 1])
def test_errors_that_hit_any_key_are_no_outage_of_keys(share, keys):
    def fails(at, _, rng):
        return (START <= at < 8 or 10 <= at < HEAL) and rng.random() < share

    for seed in range(10):
        found = key_outages(requests(fails, keys=keys, seed=seed), START, END)

        assert [each for each in found if each.certain or each.length > 1] == []


def test_a_key_that_has_never_worked_has_no_outage():
    assert key_outages(requests(lambda _, key, rng: key == 0, keys=5), START, END) == []


def recovery_of(fails, timeline=TIMELINE, *, shards=None, **load):
    sent = history(*requests(fails, **{"keys": 100_000, "proxy": "n2"} | load))
    return measure("recovery", sent, timeline, shards=shards, most_shards=3)


def three_shards():
    shards = Shards()
    for number in range(3):
        shards.add("store", (f"n{number + 1}",), (f"k{e}" for e in range(number, 100_000, 3)))
    return shards


def any_third(at, _, rng):
    return START <= at < HEAL and rng.random() < 1 / 3


def test_a_known_shard_needs_no_repeats():
    found = recovery_of(dead_shard, shards=three_shards())

    assert found.interval.low > 7
    assert "the shard on n1" in found.evidence[0]


def test_errors_that_hit_each_known_shard_are_no_outage():
    assert recovery_of(any_third, shards=three_shards()).interval.high < 2


def test_a_dead_shard_that_cannot_be_excluded_is_a_possible_outage():
    for seed in range(5):
        found = recovery_of(dead_shard, seed=seed)

        assert found.interval.low < 1 < 7 < found.interval.high
        assert "as with a dead shard" in found.reason


def test_the_owners_at_the_end_do_not_excuse_a_shard_whose_keys_have_moved():
    shards, fault = three_shards(), FaultWindow("crash n1", START, HEAL, ("n1",))
    shards.add("store", ("n2",), (f"k{number}" for number in range(0, 100_000, 3)))

    assert (
        recovery_of(dead_shard, replace(TIMELINE, faults=[fault]), shards=shards).interval.high > 7
    )


LOSS = replace(TIMELINE, faults=[FaultWindow("drop 30%", START, HEAL, may_stop_shard=False)])
UNLIKE_A_SHARD = {
    "the repeats succeed": (any_third, TIMELINE, {"keys": 30}),
    "few requests fail": (lambda at, _, rng: at > START and rng.random() < 0.02, TIMELINE, {}),
    "they have always failed": (lambda at, _, rng: rng.random() < 1 / 3, TIMELINE, {}),
    "one node fails them all": (dead_shard, TIMELINE, {"proxy": None}),
    "the fault hits at random": (any_third, LOSS, {}),
}


@pytest.mark.parametrize(("fails", "timeline", "load"), UNLIKE_A_SHARD.values(), ids=UNLIKE_A_SHARD)
def test_other_errors_raise_no_suspicion(fails, timeline, load):
    for seed in range(5):
        assert recovery_of(fails, timeline, seed=seed, **load).interval.high < 2
