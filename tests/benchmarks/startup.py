"""Benchmark of the start-up of real three-node clusters, compared with starting them by hand.

    python tests/benchmarks/startup.py [--rounds 5] [--docker]

The sides alternate, and medians are compared.
`--docker` adds containers if an engine is running.
"""

import argparse
import os
import statistics
import tempfile
from collections.abc import Callable
from pathlib import Path

from servers import by_hand, by_planc

TITLE = "## Start-up of real clusters"
WORDS = """
*By hand* starts the same programs with the same settings on 127.0.77.N, and waits for the same
conditions. *Whole scenario* includes the network, the supervisor and the tear-down. The time of
etcd varies on both sides, because a split vote costs a second. For Redis, a scenario first runs
six set-up commands.
""".strip()
HANDS: dict[str, Callable[[Path], float]] = {
    "etcd": by_hand.etcd,
    "redis": by_hand.redis,
    "nats": by_hand.nats,
}
LABELS = {
    "etcd": "etcd: three healthy members, one leader",
    "redis": "Redis: a primary, two replicas, three sentinels that know them",
    "nats": "NATS JetStream: three servers, one leader",
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--docker", action="store_true")
    options = parser.parse_args()
    backends = ["local", *(["docker"] if options.docker else [])]
    text = "\n\n".join(
        [
            TITLE,
            "`python tests/benchmarks/startup.py --docker`: seconds.",
            "\n".join(table(options.rounds, backends)),
            WORDS,
        ]
    )
    print(text)


def table(rounds: int, backends: list[str]) -> list[str]:
    lines = [
        "| cluster | by hand | on | serves after | relative to by hand | whole scenario |",
        "| --- | ---: | --- | ---: | ---: | ---: |",
    ]
    for name, hand in HANDS.items():
        bare: list[float] = []
        took: dict[str, list[by_planc.Took]] = {backend: [] for backend in backends}
        for _ in range(rounds):
            bare.append(_apart(hand))
            for backend in backends:
                took[backend].append(
                    _apart(lambda folder, b=backend, n=name: by_planc.bring_up(n, b, folder))
                )
        middle = statistics.median(bare)
        for backend, all_of_them in took.items():
            up = statistics.median(each.up for each in all_of_them)
            whole = statistics.median(each.whole for each in all_of_them)
            lines.append(
                f"| {LABELS[name]} | {middle:.2f} | {backend} | {up:.2f} | {up / middle:.2f} |"
                f" {whole:.2f} |"
            )
    return lines


def _apart[T](what: Callable[[Path], T]) -> T:
    with tempfile.TemporaryDirectory(prefix="planc-startup-") as folder:
        return what(Path(folder))


if __name__ == "__main__":
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)  # Users have bytecode caches.
    main()
