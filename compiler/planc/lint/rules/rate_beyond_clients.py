"""Lint rule for rates that the workload's clients cannot sustain.

`links` delays messages between nodes, but not those of clients. However, a replicated operation
waits for a round trip between nodes, and each client has one operation in flight at a time. With a
round trip of 40 ms, a client completes at most 25 operations per second, so four clients cannot
offer 200/s. Operations then queue for a free client, and their latency measures the load generator.
"""

from collections.abc import Iterator

from planc import model as m
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.static_values import number
from planc.lint.timeline import Load


@rule(
    "rate-beyond-clients",
    "A rate that too few clients cannot sustain over slow links",
    bad="""
    cluster far {
      nodes 3 of kv
      links 20ms
    }

    workload busy on far {
      client  kv_client
      clients 4
      rate    200/s
      mix     read 50%, write 50%
    }

    scenario "far away" {
      run busy for 10s
      expect history is linearizable
    }
    """,
    good="""
    cluster far {
      nodes 3 of kv
      links 20ms
    }

    workload busy on far {
      client  kv_client
      clients 16
      rate    200/s
      mix     read 50%, write 50%
    }

    scenario "far away" {
      run busy for 10s
      expect history is linearizable
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for timeline in plan.timelines:
        for load in timeline.loads:
            cluster = timeline.known.get(load.workload.cluster.key)
            if not isinstance(cluster, m.Cluster):
                continue
            max_rate = _max_rate(load, cluster)
            if max_rate is not None and load.rate is not None and load.rate > max_rate:
                run_rate = load.block.part.rate if isinstance(load.block.part, m.Run) else None
                part = run_rate or load.workload.rate or load.workload
                yield Finding(
                    part.span,
                    f"{_clients(load, cluster):g} clients cannot sustain {load.rate:g}/s if each "
                    f"operation waits for another node: these links allow at most {max_rate:g}/s",
                    help="give the workload more clients",
                )


def _clients(load: Load, cluster: m.Cluster) -> float | None:
    configured = load.workload.clients
    return load.workload.default_clients(cluster) if configured is None else number(configured)


def _max_rate(load: Load, cluster: m.Cluster) -> float | None:
    """Return the highest rate that the clients can offer, at one operation per round trip."""
    clients = _clients(load, cluster)
    if clients is None or cluster.links is None or len(cluster.node_names) == 1:
        return None
    round_trip = 2 * (cluster.links.delay - cluster.links.jitter)
    return clients / round_trip if round_trip > 0 else None
