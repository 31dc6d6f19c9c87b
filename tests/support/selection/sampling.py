"""A pytest plug-in that selects deterministic samples of tests.

The mark `sampled(N)` keeps N cases of a grid in `.ci/run`, and marks the others `nightly`. Each
turn of the rotation keeps other cases.

`--sample N` reduces a whole session to N tests of each file.
"""

import hashlib
from collections import Counter, defaultdict
from collections.abc import Callable, Hashable, Iterable

import pytest


def sample(items: Iterable[pytest.Item], size: int, seed: int = 0) -> list[pytest.Item]:
    """Choose tests that repeat as few functions and values of parameters as possible.

    A hash of the id breaks ties, so that all workers agree and a new case displaces few others.
    """
    ordered = sorted(items, key=lambda item: stable_hash(f"{seed}{item.nodeid}"))
    left = {item: _traits(item) for item in ordered}
    seen: Counter[Hashable] = Counter()
    chosen: list[pytest.Item] = []
    while left and len(chosen) < size:
        chosen.append(min(left, key=lambda item: sum(seen[each] for each in left[item])))
        seen.update(left.pop(chosen[-1]))
    return chosen


def _traits(item: pytest.Item) -> list[Hashable]:
    values = item.callspec.params if hasattr(item, "callspec") else {}
    return [
        function_of(item.nodeid),
        *((name, v if isinstance(v, str | int | float) else id(v)) for name, v in values.items()),
    ]


def stable_hash(text: str) -> int:
    return int.from_bytes(hashlib.sha256(text.encode()).digest())


def file_of(test: str) -> str:
    return test.partition("::")[0]


def function_of(test: str) -> str:
    return test.partition("[")[0]


def grouped(
    items: Iterable[pytest.Item], key: Callable[[str], str]
) -> dict[str, list[pytest.Item]]:
    groups = defaultdict(list)
    for item in items:
        groups[key(item.nodeid)].append(item)
    return groups


def keep_only(kept: set[pytest.Item], items: list[pytest.Item], config: pytest.Config) -> None:
    config.hook.pytest_deselected(items=[item for item in items if item not in kept])
    items[:] = [item for item in items if item in kept]


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--sample", type=int, metavar="N", help="run at most N tests of each file")
    parser.addoption("--sample-seed", type=int, default=0, help="choose another `--sample`")


@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(
    config: pytest.Config, items: list[pytest.Item]
) -> Iterable[None]:
    """Mark the rest of each grid before `-m` selects, and sample the session afterwards."""
    candidates = (
        item
        for item in items
        if item.get_closest_marker("sampled") and not item.get_closest_marker("nightly")
    )
    for grid in grouped(candidates, function_of).values():
        (size,) = grid[0].get_closest_marker("sampled").args
        for item in set(grid).difference(sample(grid, size, config.option.rotation or 0)):
            item.add_marker(pytest.mark.nightly)
    yield
    if size := config.option.sample:
        files = grouped(items, file_of).values()
        kept = {item for file in files for item in sample(file, size, config.option.sample_seed)}
        keep_only(kept, items, config)
