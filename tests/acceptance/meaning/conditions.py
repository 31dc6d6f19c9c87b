"""Generators of conditions on nodes and on values of every type."""

from random import Random

VALUES = {
    "number": ("@.balance", "@.balance + 1", "0", "2"),
    "string": ("@.owner.name", "@.open", '"ann"', '"balance"', '"0"'),
    "truth": ("@.owner.admin", "true", "false"),
    "numbers": ("[@.balance]", "[0, 2]", "[1, @.balance]"),
    "truths": ("@.flags", "[false]", "[true, false]"),
    "record": (
        "@.owner",
        "@",
        "{ admin: true }",
        '{ admin: true, name: "ann" }',
        "{ owner: { admin: false } }",
        '{ balance: 0, owner: { name: "ann" } }',
    ),
    "records": ("[@.owner]", "[@, @.owner]"),
    "range": ("0..1", "1..3", "0..@.balance"),
    "none": ("none",),
}
"""Expressions by type. `@` is a result of `api.account()`, whose type the compiler cannot see."""
SYMBOLS = ("==", "!=", "<", ">=", "in", "not in", "contains")
VALID = (
    *((kind, "==", kind) for kind in ("number", "string", "truth", "numbers", "truths", "record")),
    ("record", "!=", "none"),
    ("number", "!=", "number"),
    ("number", "<", "number"),
    ("string", ">=", "string"),
    ("number", "in", "range"),
    ("number", "in", "numbers"),
    ("number", "not in", "range"),
    ("number", "not in", "numbers"),
    ("range", "contains", "number"),
    ("string", "contains", "string"),
    ("record", "contains", "string"),
    ("record", "contains", "record"),
    ("records", "contains", "record"),
)
INVALID = (
    *(("number", symbol, "range") for symbol in ("==", "!=", "<")),
    *(("number", symbol, "string") for symbol in ("==", "!=", ">=")),
    ("truth", "!=", "number"),
    ("record", "!=", "records"),
    ("numbers", "!=", "number"),
    ("string", "in", "range"),
    ("string", "in", "numbers"),
    ("string", "not in", "numbers"),
    ("number", "contains", "number"),
    ("truths", "contains", "number"),
    ("truths", "and", "truth"),
    ("numbers", "or", "truth"),
)


def comparison(random: Random, account: str, *, is_valid: bool) -> str:
    text = _written(random, account, *random.choice(VALID if is_valid else INVALID))
    if random.randrange(4) == 3:
        text = f"({text}) {random.choice(('and', 'or'))} "
        text += f"({_written(random, account, *random.choice(VALID))})"
    return text


def any_comparison(random: Random, account: str) -> str:
    """Return a comparison without regard to its types."""
    left, right = random.choice(list(VALUES)), random.choice(list(VALUES))
    return _written(random, account, left, random.choice(SYMBOLS), right)


def _written(random: Random, account: str, left: str, symbol: str, right: str) -> str:
    text = f"({random.choice(VALUES[left])}) {symbol} ({random.choice(VALUES[right])})"
    return text.replace("@", account)


def about_rows(random: Random, rows: str) -> str:
    """Return a value that is computed from a result of `api.rows()`, which may be empty."""
    rows = random.choice((rows, rows, f"{rows}.value"))
    condition = random.choice(('@.name == "red"', "@.id > 0", 'not (@.id == 1 or @.name != "red")'))
    values = ("@.name", "sum(@.id)", *(f"{each}({condition})" for each in ("all", "any", "count")))
    explicit = condition.replace("@", "row")
    values += (
        f"{random.choice(('all', 'any'))}({explicit} for row in @)",
        f"[row.id % 2 for row in @ if {explicit}]",
        "[a * b for a, b in [[row.id, 2] for row in @]][1:]",
        '(0 < len(@) <= 2 if any(row.name starts with "r" for row in @) else none)',
    )
    return random.choice(values).replace("@", rows)


def about_nodes(random: Random, victim: str) -> str:
    """Return a condition that the absence of a node may affect."""
    nodes = random.choice(("running(store)", "nodes(store)", "[n2, n1]"))
    return random.choice(
        (
            f"{victim}.running",
            f"{victim}.status.healthy",
            "leader(store) == n1",
            f"n1.status.healthy {random.choice(('and', 'or'))} n2.status.count > 0",
            f"count({nodes}) == 2",
            f"all({nodes}.running)",
            f"all({nodes}.status.healthy)",
            f"any({nodes}.status.healthy)",
            f"all(each.status.healthy for each in {nodes})",
            f"any(each.status.count >= 0 for each in {nodes} if each.running)",
            f"same({nodes}.status.count)",
            f"{random.choice(('sum', 'min', 'max'))}({nodes}.status.count) >= 1",
        )
    )
