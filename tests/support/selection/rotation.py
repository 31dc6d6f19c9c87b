"""A pytest plug-in that takes the nightly tests through CI in turns, so that none goes stale.

`--rotation N` keeps the nightly tests of turn N. A test's turn depends only on its id, so a new
test elsewhere does not change which tests a submission meets.
"""

from collections.abc import Iterable

import pytest

from support.selection.phases import depends_on_the_clock
from support.selection.sampling import function_of, grouped, keep_only, stable_hash

LONG_PERIOD = 40
"""Each nightly case that only computes runs once in this many turns."""
PERIOD = 20
"""A function that also has regular cases runs a nightly one in real time in this many turns."""
SHORT_PERIOD = 10
"""A function that has only nightly cases in real time runs one of them in this many turns."""


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--rotation", type=int, metavar="N", help="add the nightly tests of turn N")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Select before the other plug-ins, so that all phases and shards see the same cases."""
    if (turn := config.option.rotation) is not None:
        functions = grouped(items, function_of).items()
        kept = {item for name, cases in functions for item in _cases_of_turn(name, cases, turn)}
        keep_only(kept, items, config)


def _cases_of_turn(function: str, cases: list[pytest.Item], turn: int) -> Iterable[pytest.Item]:
    regular, computing, waiting = [], [], []
    for case in cases:
        if not case.get_closest_marker("nightly"):
            regular.append(case)
        elif depends_on_the_clock(case) or case.get_closest_marker("system"):
            waiting.append(case)
        else:
            computing.append(case)
    yield from regular
    yield from (case for case in computing if (stable_hash(case.nodeid) + turn) % LONG_PERIOD == 0)
    # These take about half a minute each, so a function runs only its next case in its turn.
    cycle, position = divmod(stable_hash(function) + turn, PERIOD if regular else SHORT_PERIOD)
    if waiting and position == 0:
        yield waiting[cycle % len(waiting)]
