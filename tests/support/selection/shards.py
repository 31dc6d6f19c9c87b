"""A pytest plug-in that divides the test files among several hosts, by their recorded durations."""

from argparse import ArgumentTypeError
from collections.abc import Mapping
from typing import NamedTuple

import pytest

from support.selection.durations import Durations
from support.selection.sampling import file_of, grouped, keep_only, stable_hash


class Shard(NamedTuple):
    number: int
    total: int


def parse_shard(text: str) -> Shard:
    number, _, total = text.partition("/")
    if not (number.isdecimal() and total.isdecimal() and 1 <= int(number) <= int(total)):
        raise ArgumentTypeError(f"'{text}' is not a shard; write 2/3 for the second of three")
    return Shard(int(number), int(total))


def balanced(seconds: Mapping[str, float], total: int) -> dict[str, int]:
    """Give each file, the longest first, to the shard that has the least work so far."""
    work = dict.fromkeys(range(1, total + 1), 0.0)
    shards = {}
    for file in sorted(seconds, key=lambda file: (-seconds[file], file)):
        shards[file] = min(work, key=work.__getitem__)
        work[shards[file]] += seconds[file]
    return shards


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--shard", type=parse_shard, metavar="I/N", help="run one of N parts")


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Decide from the record alone, so that hosts agree even if they collect different tests."""
    if (shard := config.option.shard) is None:
        return
    seconds = Durations.read(config.rootpath).files.get(config.option.phase, {})
    recorded = balanced(seconds, shard.total)
    kept: set[pytest.Item] = set()
    for file, tests in grouped(items, file_of).items():
        if recorded.get(file, 1 + stable_hash(file) % shard.total) == shard.number:
            kept.update(tests)
    keep_only(kept, items, config)
