"""Lint rule that flags inter-node network settings (`links`) in a single-node cluster, where they
have no effect.

`links` describes the network between the nodes of one cluster. It does not slow clients down, so it
has no effect in a cluster of one node. The fault `slow links of` affects clients as well.
"""

from collections.abc import Iterator

from planc import model as m
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject


@rule(
    "links-without-peers",
    "`links` in a cluster of one node, where it has no effect",
    bad="""
    cluster far {
      nodes 1 of kv
      links 100ms
    }

    scenario "far away" {
      eventually within 5s  count(leaders(far)) == 1
    }
    """,
    good="""
    cluster far {
      nodes 3 of kv
      links 100ms
    }

    scenario "far away" {
      eventually within 5s  count(leaders(far)) == 1
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for cluster in m.walk(plan.plan):
        if not isinstance(cluster, m.Cluster) or cluster.links is None:
            continue
        if cluster.counted and len(cluster.node_names) == 1:
            yield Finding(
                cluster.links.span,
                "`links` is between nodes, and this cluster has only one; clients are not slowed",
                help=f"to slow clients, write `slow links of {cluster.name} by ...` in a scenario",
            )
