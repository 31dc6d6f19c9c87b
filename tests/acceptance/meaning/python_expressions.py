"""Generator of expressions that are valid both in a plan and in Python.

It avoids the differences that docs/reference/expressions.md lists. So `and` and `or` get only
conditions, `str` gets only whole numbers, and a divisor gives an exact result.
"""

import re
from random import Random

NAMES = {
    "int": {"three": 3, "minus": -7, "zero": 0},
    "text": {"word": "a-b-c", "spaced": " Pen 12 ", "empty": ""},
    "bool": {"yes": True},
    "ints": {"numbers": [3, 1, 2, 1], "nothing": []},
    "texts": {"words": ["b", "a", "ab"]},
    "pairs": {"pairs": [["a", 1], ["b", 2]]},
    "record": {"prices": {"a": 1, "b": 5}},
}
LITERALS = {
    "int": ("0", "1", "2", "5", "-3"),
    "text": ('"a"', '"-"', '"b c"', '"12"', '""'),
    "bool": ("true", "false"),
    "ints": ("[1, 2]", "[]", "[5]"),
    "texts": ('["a"]', '["c", "a"]'),
    "pairs": ('[["z", 0]]',),
    "record": ('{ "a": 2 }', "{}"),
}
FORMS = {
    "int": """
        <int> + <int>; <int> - <int>; <int> * <int>; <int> // <int>; <int> % <int>; -<int>
        (<int>) ** 2; -2 ** 2; 2 ** 2 ** 0; 2 ** (abs(<int>) % 4); abs(<int>); round((<int>) / 2)
        round(<int>, -1); int((<int>) / 4); len(<text>); len(<ints>); len(<record>); sum(<ints>)
        min(<ints>); max(<int>, <int>); (<ints>)[<int>]; (<record>)["a"]; (<text>).find(<text>)
        (<record>).get(<text>, <int>); (<ints>).count(<int>); (<texts>).index(<text>)
        (<text>).count(<text>); sum(<bool+i> for i in <ints>); sum(<int+i> for i in <ints>)
        (<int> if <bool> else <int>); (<int> if <bool> else <int> if <bool> else <int>)
        """,
    "text": """
        <text> + <text>; (<text>) * (<int>); (<int>) * (<text>); (<text>)[<int>]
        (<text>)[<int>:]; (<text>)[::-1]; (<text>)[<int>:<int>]; (<text>).upper(); (<text>).strip()
        (<text>).lstrip(<text>); (<text>).title(); (<text>).replace(<text>, <text>); max(<texts>)
        (<text>).join(<texts>); (<text>).join(<text+t> for t in <texts>); (<text>).zfill(<int>)
        (<text>).removeprefix(<text>); (<texts>)[-1]; str(len(<text>) - 2)
        """,
    "bool": """
        (<int> < <int>); (<int> <= <int> < <int>); (<int> == <int> != <int>); (<text> >= <text>)
        (<int> < <int> not in <ints>); (<ints> == <ints>); (<record> == <record>); (not <bool>)
        (<int> in <ints>); (<text> not in <texts>); (<text> in <text>); (<text> in <record>)
        (<bool> and <bool>); (<bool> or <bool> and not <bool>); (<int> in (1, 2)); bool(<ints>)
        all(<bool+i> for i in <ints>); any(<bool+i> for i in <ints> if <bool+i>); (<text>).isdigit()
        any(<bool+t+i> for t, i in <pairs>); (<text>).startswith(<text>); ((<int>) / 4 > 0.5)
        (<text>).endswith(("c", "2")); (set(<ints>) == set(<ints>)); (set(<ints>) <= { <int>, 1 })
        (<int> in { <int+i> for i in <ints> }); (set(<ints>) > set(<ints>))
        set(<ints>).isdisjoint(<ints>); set(<texts>).issubset(<texts>)
        ((<record>).keys() == (<record>).keys()); ((<record>).items() != (<record>).items())
        """,
    "ints": """
        <ints> + <ints>; (<ints>) * 2; (<ints>)[<int>:<int>]; (<ints>)[:<int>]; (<ints>)[::<int>]
        sorted(<ints>); sorted(<ints>, reverse = <bool>); list(reversed(<ints>)); [<int>, <int>]
        list(range((<int>) % 9)); list(range((<int>) % 9, 9, <int>)); list((<record>).values())
        [<int+i> for i in <ints>]; [<int+i> for i in <ints> if <bool+i> if <bool+i>]
        [<int+i+j> for i in <ints> for j in <ints+i>]; [<int+i+j> for i, j in zip(<ints>, <ints>)]
        [<int+j+i> for j, (t, i) in enumerate(<pairs>, start = <int>)]
        sorted(set(<ints>) - { <int> }); sorted(set(<ints>).union(<ints>))
        sorted(set(<ints>).intersection(<ints>)); sorted(set(<ints>).symmetric_difference(<ints>))
        """,
    "texts": """
        (<text>).split(); (<text>).split(<text>); (<text>).rsplit("-", maxsplit = 1); list(<text>)
        list((<text>).partition(<text>)); sorted(<record>); list((<record>).keys()); sorted(<texts>)
        [<text+t> for t in <texts>]; [t for t in <record> if <bool+t>]
        """,
    "pairs": """
        list((<record>).items()); list(zip(<texts>, <ints>)); sorted(<pairs>)
        [(<text+t>, <int+i>) for t, i in <pairs>]
        """,
    "record": """
        { t: <int+t> for t in <texts> }; { t.upper(): i for t, i in <pairs> if <bool+i> }
        dict(<pairs>); { **(<record>), "a": <int> }; { "b": <int>, **(<record>), **(<record>) }
        """,
}
"""The forms by the type of their result. `<int+i>` is a number that may use the loop's name `i`."""
_ITEM_TYPES = {"i": "int", "j": "int", "t": "text"}


def expression(
    random: Random, kind: str, depth: int, items: frozenset[str] = frozenset(), wrong: float = 0
) -> str:
    """Return an expression of a type. `wrong` is the share of operands that get any type."""
    if depth == 0 or random.random() < 0.1:
        own = [name for name in sorted(items) if _ITEM_TYPES[name] == kind]
        return random.choice([*LITERALS[kind], *NAMES[kind], *own * 6])

    def operand(slot: re.Match[str]) -> str:
        wanted, *names = slot[1].split("+")
        if wanted != "bool" and random.random() < wrong:
            wanted = random.choice(list(FORMS))
        return expression(random, wanted, depth - 1, items.union(names), wrong)

    forms = re.split(r"; |\n +", FORMS[kind].strip())
    return re.sub(r"<(\w[\w+]*)>", operand, random.choice(forms))
