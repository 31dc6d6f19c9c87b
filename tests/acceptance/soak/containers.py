"""Soak test that compares the container checkers with a brute-force oracle.

    python -m tests.acceptance.soak.containers [--seconds 600] [--seed 1]

It generates millions of small histories of queues, stacks, sets and lists, with lost operations,
empty results and invented values. It compares the near-linear algorithms, their evidence and the
fast paths with the oracle, and prints the first history on which they differ.
"""

import argparse
import random
import sys
import time
from collections import Counter
from collections.abc import Callable, Sequence
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[2]))

from planc_runtime.checkers.linearizable import MODELS, Model
from planc_runtime.checkers.linearizable.call_record import Call
from planc_runtime.checkers.linearizable.container_models import Element
from planc_runtime.checkers.linearizable.fastpath.check import run_fast_path
from planc_runtime.checkers.linearizable.result import Linearizable, Violation
from planc_runtime.checkers.linearizable.unique_values.dispatch import check_without_search
from planc_runtime.history import Operation
from support.histories import history
from support.oracle import (
    calls_of,
    can_be_ordered,
    scribbled,
    scribbled_element,
    scribbled_reads,
)

KINDS: dict[str, tuple[Model, Callable[[random.Random], list[Operation]]]] = {
    "queue": (MODELS["queue"], lambda rng: scribbled(rng, ["enqueue"], ["dequeue"], _most(rng))),
    "stack": (MODELS["stack"], lambda rng: scribbled(rng, ["push"], ["pop"], _most(rng))),
    "element": (Element(), scribbled_element),
    "set": (MODELS["set"], lambda rng: scribbled_reads(rng, "add")),
    "list": (MODELS["list"], lambda rng: scribbled_reads(rng, "append")),
}


def _most(rng: random.Random) -> int:
    return rng.choice((4, 6, 8, 9))


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="python -m tests.acceptance.soak.containers", description=__doc__
    )
    parser.add_argument("--seconds", type=float, default=600)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    until = time.monotonic() + options.seconds
    tally: Counter[tuple[str, str, bool]] = Counter()
    seed = options.seed
    while time.monotonic() < until:
        seed += 1
        for kind, (model, scribble) in KINDS.items():
            operations = scribble(random.Random(seed))
            calls = calls_of(model, operations)
            if not calls:
                continue
            wrong, answer, valid = differs(kind, model, operations, calls)
            tally[kind, answer, valid] += 1
            if wrong:
                print(f"{kind}, seed {seed}: {wrong}; it was {answer}, the oracle says {valid}")
                print(*operations, sep="\n")
                return 1
    for (kind, answer, valid), count in sorted(tally.items()):
        print(f"{kind:8} {answer:10} {'valid' if valid else 'invalid':9} {count:12,}")
    return 0


def differs(
    kind: str, model: Model, operations: Sequence[Operation], calls: list[Call]
) -> tuple[str, str, bool]:
    """Return the discrepancy if there is one, the result, and whether the history is valid."""
    answer = check_without_search(model, calls)
    valid = can_be_ordered(model, calls)
    wrong = ""
    if answer is not None and isinstance(answer, Linearizable) != valid:
        wrong = "the answer is wrong"
    elif isinstance(answer, Violation) and can_be_ordered(model, answer.calls):
        wrong = "the evidence is not a violation"
    elif kind in ("queue", "stack", "element"):
        quick = bool(run_fast_path(history(*operations), {}).counts)
        wrong = "" if quick == isinstance(answer, Linearizable) else "the quick pass says otherwise"
    return wrong, "open" if answer is None else type(answer).__name__, valid


if __name__ == "__main__":
    sys.exit(main())
