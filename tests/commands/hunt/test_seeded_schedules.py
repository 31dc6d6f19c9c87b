"""The faults that a fixed seed generates keep their text."""

from random import Random

import pytest

from planc.hunt.scenarios.fault_model import FaultKinds, FaultModel, infer_tolerated
from planc.hunt.schedules.fault_schedule_strategies import (
    applicable_strategies,
    generate_schedule,
)
from planc.syntax.printer import SyntaxPrinter


@pytest.mark.parametrize(
    ("seed", "expected"),
    [
        (0, (963, 1400, "crash leader(store)")),
        (1, (6525, 170, "crash leader(store)")),
        (2, (5789, 1200, "crash leader(store)")),
        (3, (1480, 2500, "partition leader(store), any 1 of followers(store) | others")),
        (5, (2659, 8, 'crash any 1 of changed(followers(store), "role")')),
        (6, (6890, 110, "partition leader(store) -> others")),
        (14, (5454, 1500, "partition leader(store) | others")),
        (15, (4791, 1800, "partition leader(store) -> others")),
        (18, (6918, 82, "crash n2")),
        (31, (6860, 140, "partition leader(store), any 1 of followers(store) | others")),
    ],
)
def test_a_seed_generates_the_same_schedule_as_in_earlier_releases(seed, expected):
    tolerated = infer_tolerated(FaultKinds(frozenset({"crash", "skew"})))
    model = FaultModel("store", ("n1", "n2", "n3", "n4", "n5"), ("leader",), tolerated)
    random = Random(seed)

    schedule = generate_schedule(
        random, model, random.choice(applicable_strategies(model)), 500, 7000
    )

    last = schedule[-1]
    assert (last.at, last.duration, SyntaxPrinter({}).text(last.statements[0])) == expected
