"""The functions that choose nodes."""

from planc.vocabulary.functions.definition import FunctionDefinition

DEFINITIONS = (
    FunctionDefinition(
        "leader(C)",
        ("nodes",),
        "nodes",
        "Returns the leader among the nodes. Of several, the one with the highest `status.term`.",
        'expect leader(store).status.role == "leader"',
        needs="world",
    ),
    FunctionDefinition(
        "leaders(C)",
        ("nodes",),
        "nodes",
        "Returns those of the nodes that run, and were last seen as leaders.",
        "expect count(leaders(store)) == 1",
        needs="world",
    ),
    FunctionDefinition(
        "followers(C)",
        ("nodes",),
        "nodes",
        "Returns those of the nodes that run, and were last seen as followers.",
        "eventually within 5s count(followers(store)) == 2",
        needs="world",
    ),
    FunctionDefinition(
        "owners(C, KEY)",
        ("nodes", "any"),
        "nodes",
        "Returns the nodes of [a key's shard](shards.md): its primary and its replicas.",
        """
        let primary = leader(owners(store, "a"))
        expect primary not in store - owners(store, "a")
        """,
        needs="world",
        fetches=True,
    ),
    FunctionDefinition(
        "minority(C)",
        ("nodes",),
        "nodes",
        "Returns the largest minority of the nodes, chosen at random.",
        "expect count(minority(store)) == 1",
        needs="world",
    ),
    FunctionDefinition(
        "majority(C)",
        ("nodes",),
        "nodes",
        "Returns the smallest majority of the nodes, chosen at random.",
        "expect count(majority(store)) == 2",
        needs="world",
    ),
    FunctionDefinition(
        "running(C)",
        ("nodes",),
        "nodes",
        "Returns the nodes that are running.",
        """
        crash store.n3
        expect count(running(store)) == 2
        """,
        needs="world",
    ),
    FunctionDefinition(
        "nodes(C)",
        ("nodes",),
        "nodes",
        "Returns all nodes, whether or not they are running.",
        """
        crash store.n3
        expect count(nodes(store)) == 3
        """,
    ),
    FunctionDefinition(
        "node(NAME)",
        ("text",),
        "nodes",
        'Returns the node that has a name, such as `"w1"` or `"workers.w1"`. A name of no node is a'
        " mistake of the plan.",
        """
        let name = leader(store).name
        crash node(name)
        expect count(running(store)) == 2
        """,
        needs="world",
    ),
    FunctionDefinition(
        "spares(C)",
        ("nodes",),
        "nodes",
        "Returns the spare nodes, which do not start with their cluster.",
        """
        start spares(pool)
        expect count(running(pool)) == 2
        """,
    ),
    FunctionDefinition(
        'changed(T, "FIELD")',
        ("nodes", "text"),
        "nodes",
        'Returns the nodes whose `"role"` or status field has changed since the statement began.',
        'stays for 1s count(changed(store, "term")) == 0',
        needs="world",
    ),
)
