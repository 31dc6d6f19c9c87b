"""Each difference from CPython is one that a row of the manual's table names.

The operands of each form are drawn without regard to their types, so the differences do occur.
"""

import re
from itertools import product
from random import Random

import pytest

from support.documents.blocks import ROOT

from .test_python_expressions import RAISES, VALUES, literal, results

pytestmark = pytest.mark.process

NAMES = {**VALUES, "true": True, "false": False, "none": None}
OPERANDS = (
    "three", "zero", "0.1", "word", "empty", "yes", "false", 'prices.get("z")', "numbers",
    "nothing", "prices", "(1, 2)", "set(numbers)", "prices.keys()",
)  # fmt: skip
COMPARISONS = ("A == B", "A != B", "A < B", "A <= B", "A in B")
LOGIC = ("A and B", "A or B")
WITH_CONDITION = ("(A if B else 1)", "[x for x in [A] if B]", "not B")
TEXTS = ("str(A)", '"{A}"', '"{A:>5}"', '"{A:03}"', '"{A:.2f}"', '"{A:,}"', '"{A:>{three}}"')
OTHERS = ("A + B", "A - B", "A * B", "max(A, B)", "{ **A, **B }", "len(A)", "sorted(A)", "bool(A)")
OF_SETS = ("A | B", "A & B", "A ^ B")
FORMS = (*COMPARISONS, *LOGIC, *WITH_CONDITION, *TEXTS, *OTHERS, *OF_SETS)
VIEW = type({}.keys())


def python_value(text: str) -> object:
    try:
        return eval(re.sub(r'^"', 'f"', text), dict(NAMES))
    except TypeError, ValueError:
        return RAISES


def written(value: object) -> str:
    match value:
        case set():
            return f"set({literal(sorted(value, key=repr))})"
        case list() | tuple() | VIEW():
            return f"[{', '.join(map(written, value))}]"
    return literal(value)


def explaining_rows(form: str, a: object, b: object) -> list[str]:
    """Return the start of each row that can explain a difference for a form and its operands."""
    used = [value for name, value in (("A", a), ("B", b)) if name in form]
    types = {int if type(each) is float else type(each) for each in used}
    # `in` compares its left side with the items of its right side.
    items = {*map(type, b)} if form == "A in B" and isinstance(b, list | set | dict) else set()
    compared = items | {type(a)} if items else types
    applies = {
        "The constants": form in TEXTS and not types <= {int, str},
        "A tuple": not types.isdisjoint({tuple, VIEW}),
        "`x or y`": form in LOGIC and types != {bool},
        "[Unlike types": form in COMPARISONS and len(compared) > 1,
        "[A condition": (form in WITH_CONDITION and not isinstance(b, bool | None))
        or (form in OTHERS and bool in types),
        "`\\|`, `&`": form in OF_SETS and types <= {int, bool},
        "[Decimals": form in OTHERS and float in map(type, used),
    }
    return [row for row, holds in applies.items() if holds]


def test_the_rows_are_those_of_the_manual() -> None:
    page = (ROOT / "docs/reference/expressions.md").read_text("utf-8")
    table = page.partition("## Differences from Python")[2].partition("\n#")[0]
    cells = product(FORMS, OPERANDS, OPERANDS)

    rows = {*explaining_rows(f, python_value(a), python_value(b)) for f, a, b in cells}

    assert [row for row in rows if f"\n| {row}" not in table] == []


@pytest.mark.parametrize(
    "seed", [0, *(pytest.param(seed, marks=pytest.mark.nightly) for seed in range(1, 9))]
)
def test_a_row_explains_each_difference(project, seed: int) -> None:
    rows = {}
    for form, a, b in Random(seed).sample([*product(FORMS, OPERANDS, OPERANDS)], 700):
        text = re.sub("[AB]", lambda found, a=a, b=b: a if found[0] == "A" else b, form)
        if (value := python_value(text)) is not RAISES:
            same = f"[{text}] == [{written(value)}]"
            rows[same] = explaining_rows(form, python_value(a), python_value(b))

    found = results(project, list(rows), hides_types=True)

    differences = [each for each, result in found.items() if result != "passed"]
    assert [each for each in differences if not rows[each]] == []
    assert min(len(differences), len(found) - len(differences)) > 50
