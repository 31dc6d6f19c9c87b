"""The functions that observe the running system."""

from planc.vocabulary.functions.definition import FunctionDefinition

DEFINITIONS = (
    FunctionDefinition(
        "role(T)",
        ("nodes",),
        "text",
        "Returns the role of the node.",
        'expect role(leader(store)) == "leader"',
        needs="world",
    ),
    FunctionDefinition(
        "status(T)",
        ("nodes",),
        "any",
        "Returns the status of the node, as `T.status` does.",
        "expect status(leader(store)).term >= 1",
        needs="world",
    ),
    FunctionDefinition(
        "log(T)",
        ("nodes",),
        "text",
        "Returns the output of the node so far.",
        'expect log(shop) contains "listening"',
        needs="world",
    ),
    FunctionDefinition(
        "ready(T)",
        ("nodes",),
        "bool",
        "Returns whether all the nodes run and pass their `ready` probe.",
        """
        restart store.n3
        eventually within 5s ready(store.n3)
        """,
        needs="world",
        fetches=True,
    ),
    FunctionDefinition(
        "endpoint(T, PORT)",
        ("nodes", "any"),
        "text",
        "Returns `host:port`. The port is optional if the node has only one.",
        'expect endpoint(shop, http) == "{shop.ip}:8000"',
        needs="world",
        optional=1,
    ),
    FunctionDefinition(
        "url(T, PORT)",
        ("nodes", "any"),
        "text",
        "Returns `scheme://host:port`, with"
        " [the port's scheme](expressions.md#hosts-ports-and-urls). The port"
        " is optional if the node has only one.",
        'expect http GET "{url(shop)}/health" has code == 200',
        needs="world",
        optional=1,
    ),
    FunctionDefinition(
        "file(T, PATH)",
        ("nodes", "text"),
        "text",
        "Returns the text of a file in the node's data directory. To upload a file of the project,"
        ' write `multipart { NAME: { file: "PATH" } }`.',
        'expect file(shop, "stock.txt") == "3 pens"',
        needs="world",
    ),
    FunctionDefinition(
        "file_size(T, PATH)",
        ("nodes", "text"),
        "number",
        "Returns the number of bytes of a file in the node's data directory.",
        'expect file_size(shop, "stock.txt") == 6',
        needs="world",
    ),
    FunctionDefinition(
        "files(T, PATTERN)",
        ("nodes", "text"),
        "list",
        "Returns the paths in the node's data directory that match a pattern.",
        'expect files(shop, "*.txt") == ["stock.txt"]',
        needs="world",
    ),
    FunctionDefinition(
        "metric(T, NAME)",
        ("nodes", "text"),
        "number",
        "Returns the current value of a Prometheus metric.",
        'expect metric(shop, "pens_in_stock") == 3',
        needs="world",
        fetches=True,
    ),
    FunctionDefinition(
        "memory(T)",
        ("nodes",),
        "size",
        "Returns the memory that the node's processes use.",
        "expect memory(shop) < 500MB",
        needs="world",
        fetches=True,
    ),
    FunctionDefinition(
        "cpu(T)",
        ("nodes",),
        "percent",
        "Returns the share of one core that the node's processes use in the next half second.",
        "expect cpu(shop) < 200%",
        needs="world",
        fetches=True,
    ),
    FunctionDefinition(
        "leader_changes(T)",
        ("nodes",),
        "number",
        "Returns how often one of the nodes has been seen to take over from another leader.",
        "expect leader_changes(store) <= 2",
        needs="world",
        fetches=True,
    ),
    FunctionDefinition(
        "open_files(T)",
        ("nodes",),
        "number",
        "Returns the number of files that the node has open.",
        "expect open_files(shop) < 100",
        needs="world",
        fetches=True,
    ),
    FunctionDefinition(
        "connections(T)",
        ("nodes",),
        "number",
        "Returns the number of the node's TCP connections.",
        "expect connections(shop) < 100",
        needs="world",
        fetches=True,
    ),
    FunctionDefinition(
        "children(T)",
        ("nodes",),
        "number",
        "Returns the number of the node's child processes.",
        "expect children(shop) == 0",
        needs="world",
        fetches=True,
    ),
    FunctionDefinition(
        "errors_in_stop(T)",
        ("nodes",),
        "number",
        "Returns how many requests of the loads the node has answered with 500 during its last "
        "`stop` or `restart`. An operation that got 500 just before the signal is left out.",
        """
        restart shop
        expect errors_in_stop(shop) == 0
        """,
        needs="world",
        fetches=True,
    ),
    FunctionDefinition(
        "failed_over(C)",
        ("nodes",),
        "bool",
        "Returns whether, since the last fault began, another node has become leader and a change "
        "has then been acknowledged.",
        """
        run traffic for 4s {
          at 1s {
            crash leader(store)
            eventually within 3s failed_over(store)
          }
        }
        """,
        needs="world",
        fetches=True,
    ),
    FunctionDefinition(
        "majority_serves(C, D)",
        ("nodes", "duration"),
        "bool",
        "Returns whether [the loss of a minority](passes.md#the-majority-serves) has never stopped"
        " all changes for the time D.",
        """
        always majority_serves(store, 2s)
        run traffic for 5s { at 1s crash leader(store) for 3s }
        """,
        needs="world",
        fetches=True,
    ),
    FunctionDefinition(
        "failed()",
        (),
        "bool",
        "Returns whether a check has failed since the last fault.",
        """
        crash store.n3 for 1s
        expect not failed()
        """,
        needs="world",
    ),
)
