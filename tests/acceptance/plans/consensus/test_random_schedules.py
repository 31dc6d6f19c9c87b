"""The Raft core is safe under random reordering, loss, duplication, crashes and restarts.

`MemoryCluster` checks two invariants after every step: each term has one leader, and no two nodes
apply different entries at one index. Each bug of the core violates one within a few examples.
"""

import random

import pytest
from memory_cluster import Build, MemoryCluster

STEPS = 400


def play(cluster: MemoryCluster, rng: random.Random, steps: int) -> None:
    """Take random steps. Every assertion of the cluster is a safety property."""
    for number in range(steps):
        draw = rng.random()
        if draw < 0.45 and cluster.asks:
            cluster.ask(rng.randrange(min(len(cluster.asks), 6)), keep=rng.random() < 0.1)
        elif draw < 0.75 and cluster.replies:
            cluster.reply(rng.randrange(min(len(cluster.replies), 6)))
        elif draw < 0.80 and cluster.asks:
            cluster.asks.pop(rng.randrange(len(cluster.asks)))
        elif draw < 0.87 and cluster.rafts:
            cluster.tick(rng.choice(sorted(cluster.rafts)))
        elif draw < 0.94:
            leaders = [n for n, raft in sorted(cluster.rafts.items()) if raft.role == "leader"]
            if leaders:
                cluster.propose(rng.choice(leaders), value=number)
        elif draw < 0.96 and len(cluster.rafts) > 1:
            cluster.crash(rng.choice(sorted(cluster.rafts)))
        elif draw < 0.97 and cluster.rafts:
            cluster.snapshot(rng.choice(sorted(cluster.rafts)))
        elif down := sorted(set(cluster.names) - cluster.rafts.keys()):
            cluster.start(rng.choice(down))


@pytest.mark.parametrize("seed", range(12))
def test_healthy_nodes_agree_under_any_schedule(build: Build, seed: int) -> None:
    cluster = build("abcde"[: 3 + 2 * (seed % 2)], seed=seed, batch=1 + seed % 3)
    play(cluster, random.Random(seed), STEPS)
    assert cluster.committed
