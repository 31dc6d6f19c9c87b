"""The functions of lists, strings and numbers."""

from planc.vocabulary.functions.definition import FunctionDefinition

DEFINITIONS = (
    FunctionDefinition(
        "count(x)",
        ("any",),
        "number",
        "Returns the number of nodes, items or characters. `count(leaders(C) by term)` is the most"
        " nodes that have led in one term, even at different times.",
        """
        expect count(["a", "b"]) == 2
        expect count(leaders(store) by term) == 1
        """,
        by=True,
    ),
    FunctionDefinition(
        "len(x)",
        ("any",),
        "number",
        "Returns the number of nodes, items or characters, as `count` does.",
        'expect len("pen") == 3',
    ),
    FunctionDefinition(
        "sum(x)",
        ("list",),
        "any",
        "Returns the sum of a list.",
        "expect sum([1, 2, 3]) == 6",
    ),
    FunctionDefinition(
        "min(x, ...)",
        ("any",),
        "any",
        "Returns the smallest item of a list, or the smallest argument.",
        """
        expect min([3, 1, 2]) == 1
        expect min(5, 4) == 4
        """,
        variadic=True,
    ),
    FunctionDefinition(
        "max(x, ...)",
        ("any",),
        "any",
        "Returns the largest item of a list, or the largest argument.",
        """
        expect max([3, 1, 2]) == 3
        expect max(5, 4) == 5
        """,
        variadic=True,
    ),
    FunctionDefinition(
        "any(x)",
        ("list",),
        "bool",
        "Returns whether at least one item of a list is true.",
        "expect any([false, true])",
    ),
    FunctionDefinition(
        "all(x)",
        ("list",),
        "bool",
        "Returns whether every item of a list is true.",
        "expect all(nodes(store).running)",
    ),
    FunctionDefinition(
        "sorted(x, reverse)",
        ("list", "bool"),
        "list",
        "Returns a list in ascending order, unless `reverse` is true."
        " Records need a field to sort by.",
        """
        expect sorted([2, 1]) == [1, 2]
        expect sorted([1, 2], reverse = true) == [2, 1]
        let orders = [{ price: 9 }, { price: 4 }]
        expect sorted(orders by price).price == [4, 9]
        """,
        by=True,
        optional=1,
    ),
    FunctionDefinition(
        "reversed(x)",
        ("list",),
        "list",
        "Returns the items of a list from the last to the first.",
        "expect reversed([1, 2]) == [2, 1]",
    ),
    FunctionDefinition(
        "enumerate(x, start)",
        ("list", "number"),
        "list",
        "Returns a pair of its position and the item for each item. It counts"
        " from `start`, or from 0.",
        'expect enumerate(["a", "b"]) == [[0, "a"], [1, "b"]]',
        optional=1,
    ),
    FunctionDefinition(
        "zip(x, ...)",
        ("list",),
        "list",
        "Returns the first items of some lists, then their second items, until the shortest ends.",
        'expect zip([1, 2], ["a", "b"]) == [[1, "a"], [2, "b"]]',
        variadic=True,
    ),
    FunctionDefinition(
        "range(start, stop, step)",
        ("number", "number", "number"),
        "list",
        "Returns the whole numbers from `start` up to `stop`, which is left out."
        " `range(stop)` starts at 0.",
        "expect range(3) == [0, 1, 2] and range(5, 0, -2) == [5, 3, 1]",
        optional=2,
    ),
    FunctionDefinition(
        "list(x)",
        ("any",),
        "list",
        "Returns the numbers of a range, the characters of a string, or the names of a record.",
        'expect list(1..3) == [1, 2, 3] and list("ab") == ["a", "b"]',
    ),
    FunctionDefinition(
        "set(x)",
        ("any",),
        "any",
        "Returns the [set](expressions.md#sets) of the items of a list. `set()` is the empty set.",
        "expect set([2, 1, 2]) == { 1, 2 }",
        optional=1,
    ),
    FunctionDefinition(
        "dict(x)",
        ("any",),
        "record",
        "Returns the record of some pairs of a name and a value.",
        'expect dict(zip(["a"], [1])) == { a: 1 }',
    ),
    FunctionDefinition(
        "abs(x)",
        ("any",),
        "any",
        "Returns a number or a quantity without its sign.",
        "expect abs(1s - 3s) == 2s",
    ),
    FunctionDefinition(
        "round(x, ndigits)",
        ("any", "number"),
        "any",
        "Returns the nearest whole number, or one with `ndigits` decimals."
        " A half goes to the even side.",
        "expect round(2.5) == 2 and round(1.26, 1) == 1.3",
        optional=1,
    ),
    FunctionDefinition(
        "bool(x)",
        ("any",),
        "bool",
        "Returns whether a value is other than `none`, `false`, 0 and empty.",
        'expect bool("a") and not bool([])',
    ),
    FunctionDefinition(
        "first(x)",
        ("list",),
        "any",
        "Returns the first item of a list.",
        'expect first(["a", "b"]) == "a"',
    ),
    FunctionDefinition(
        "last(x)",
        ("list",),
        "any",
        "Returns the last item of a list.",
        'expect last(["a", "b"]) == "b"',
    ),
    FunctionDefinition(
        "same(x, ...)",
        ("any",),
        "bool",
        "Returns whether all items of a list, or all arguments, are equal.",
        "eventually within 5s same(running(store).status.term)",
        variadic=True,
    ),
    FunctionDefinition(
        "distinct(x)",
        ("list",),
        "list",
        "Returns a list without its duplicates.",
        "expect distinct([1, 2, 1]) == [1, 2]",
    ),
    FunctionDefinition(
        'without(x, "FIELD", ...)',
        ("any", "text"),
        "any",
        "Returns a record, or each record of a list, without these fields.",
        'expect without({ id: 7, name: "pen" }, "id") == { name: "pen" }',
        variadic=True,
    ),
    FunctionDefinition(
        "items_with(x, TEXT)",
        ("list", "text"),
        "list",
        "Returns the items that have the text in one of their strings.",
        """
        expect items_with([{ name: "red pen" }, { name: "cup" }], "pen") == [{ name: "red pen" }]
        """,
    ),
    FunctionDefinition(
        "str(x)",
        ("any",),
        "text",
        "Returns a value as a string.",
        'expect str(42) == "42"',
    ),
    FunctionDefinition(
        "text(x)",
        ("any",),
        "text",
        "Returns a value as a string, as it would be inserted into one.",
        'expect text(true) == "true"',
    ),
    FunctionDefinition(
        "int(x)",
        ("any",),
        "number",
        "Returns a whole number, parsed from a string or rounded towards zero.",
        """
        expect int("42") == 42
        expect int(2.7) == 2
        """,
    ),
    FunctionDefinition(
        "float(x)",
        ("any",),
        "number",
        "Returns a number, parsed from a string.",
        'expect float("2.5") == 2.5',
    ),
    FunctionDefinition(
        "json(x)",
        ("text",),
        "any",
        "Returns the value that a string of JSON describes.",
        'expect json("[1, 2]") == [1, 2]',
    ),
    FunctionDefinition(
        "lower(x)",
        ("text",),
        "text",
        "Returns a string in lower case.",
        'expect lower("Pen") == "pen"',
    ),
    FunctionDefinition(
        "upper(x)",
        ("text",),
        "text",
        "Returns a string in upper case.",
        'expect upper("Pen") == "PEN"',
    ),
    FunctionDefinition(
        "captures(x, PATTERN)",
        ("any", "text"),
        "list",
        "Returns all matches of a regular expression, or their first groups if it has any.",
        'expect captures("a=1 b=2", "=(.)") == ["1", "2"]',
    ),
    FunctionDefinition(
        "schema_file(PATH)",
        ("text",),
        "record",
        "Returns the [schema](expressions.md#schemas) in a file of the project.",
        'expect { id: 7 } matches schema schema_file("order.json")',
        variadic=True,
    ),
)
