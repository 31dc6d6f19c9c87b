"""Benchmark of the cost of measuring power, relative to the check itself.

    python tests/benchmarks/power.py [--operations 100000]

It alternates between checking valid histories and checking them with injected anomalies, and
compares the median CPU times. Quote the shares, because the times depend on the host.
"""

import argparse
import os
import random
import sys
import time
from collections.abc import Callable
from pathlib import Path
from statistics import median
from typing import Any

sys.path.insert(0, str(Path(__file__).parents[1]))

from benchmarks.checkers import made
from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.detection_power import power_of, with_power
from planc_runtime.history import History

TURNS = 5
MIXED = ("read",) * 5 + ("write",) * 3 + ("cas",) * 2


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--operations", type=int, default=100_000)
    size = parser.parse_args().operations
    rng = random.Random(1)
    print("| property | history | check, ms | power, ms | share | detected |")
    print("| --- | --- | ---: | ---: | ---: | ---: |")
    keys = made(rng, size, keys=100)
    show("linearizable", "100 keys", keys)
    show("linearizable", "1 key", made(rng, size))
    show(
        "linearizable",
        "100 keys, 5 values, 20 % cas",
        made(rng, size, keys=100, values=5, kinds=MIXED),
    )
    show(
        "linearizable",
        "100 queues",
        made(rng, size, "queue", keys=100, kinds=("enqueue", "dequeue")),
    )
    show("linearizable", "100 sets", made(
        rng, size, "set", keys=100, values=10, kinds=("add", "remove", "contains")
    ))  # fmt: skip
    show("read-your-writes", "100 keys", keys)
    show("monotonic-writes", "100 keys", keys)
    show("counter-total", "1 counter", made(rng, size, "counter", kinds=("increment", "read")))


def show(name: str, what: str, history: History, **options: Any) -> None:
    def judge() -> Any:
        return HISTORY_CHECKS[name](history, options=options, budget=Budget())

    verdict = judge()

    def ask() -> Any:
        return with_power(name, verdict, history, options=options, rng=random.Random(1))

    power = power_of(ask().data)
    assert power is not None
    both = [(timed(judge), timed(ask)) for _ in range(TURNS)]
    judged, asked = (median(column) * 1000 for column in zip(*both, strict=True))
    detected = f"{power.detected} of {power.injected}"
    print(f"| {name} | {what} | {judged:,.0f} | {asked:,.0f} | {asked / judged:.0%} | {detected} |")


def timed(action: Callable[[], Any]) -> float:
    began = time.process_time()
    action()
    return time.process_time() - began


if __name__ == "__main__":
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)  # Users have bytecode caches.
    main()
