"""Whatever the printer writes parses back to the same node, and has the same value in a run."""

import json
import math
import os
import struct
from pathlib import Path
from random import Random

import pytest

from planc.source.load import from_text
from planc.syntax import nodes as n
from planc.syntax import parse
from planc.syntax.lexer import LITERALS
from planc.syntax.printer import SyntaxPrinter, comment, literal, printed
from planc.syntax.printer.generated_nodes import (
    GENERATED,
    Unprintable,
    member,
    name,
    text,
    value_node,
)
from planc.syntax.traversal import substitute, walk, with_fields
from planc.tools.format import format_source
from planc_vocabulary.measures import WORD_MEASURES
from support import launch

HERE = Path(__file__).parent
ROOT = HERE.parents[2]
SEED = 72
NUMBERS = [0, -1, 2**63, -(2**63), 2**63 + 1, 14695981039346656037, -(10**400), 0.0, -0.0, 1e16]
NUMBERS += [1e-7, 1.2345678901234567e-20, 5e-324, 2.0**63, 1e19, math.inf, -math.inf, math.nan]
PIECES = [*"{}\"'\\:;#\n\r\t\0 an", "{{", "}}", '"""', "{n}", "\\u", "\ud83d", "\ude00", "\u3164"]
KEYS = [*filter(str.isalpha, LITERALS), "", "_a", "p99", "p99x", "1", "a-b", "é", "keys", "class"]


def random_text(random: Random) -> str:
    pieces = (
        random.choice([*PIECES, chr(random.randrange(0x110000)), chr(random.randrange(0x300))])
        for _ in range(random.randrange(8))
    )
    return "".join(pieces)


def random_value(random: Random, depth: int = 3) -> object:
    size = range(random.randrange(4))
    match random.randrange(7 if depth else 5):
        case 0:
            return random.choice([None, True, False, *NUMBERS])
        case 1:
            return random.choice((1, -1)) * random.getrandbits(random.randrange(130))
        case 2:
            bits = struct.unpack("d", random.randbytes(8))[0]
            return random.choice((bits, random.uniform(-1, 1) * 10 ** random.randint(-25, 25)))
        case 3 | 4:
            return random_text(random)
        case 5:
            return [random_value(random, depth - 1) for _ in size]
    keys = (random.choice((random.choice(KEYS), random_text(random))) for _ in size)
    return {each: random_value(random, depth - 1) for each in keys}


def nested(value: object, depth: int) -> object:
    for level in range(depth):
        value = {"a": value} if level % 2 else [value]
    return value


def values(count: int) -> list[object]:
    random = Random(SEED)
    fixed = [NUMBERS, PIECES, dict.fromkeys(KEYS, 1), '{"a": 1}\n' * 5000]
    deep = [nested(2**64, depth) for depth in (27, 28, 29, 200)]
    return [*fixed, *deep, *(random_value(random) for _ in range(count))]


def parsed(source: str) -> n.File:
    tree, errors = parse(from_text(source, "a.plan"))
    assert not errors, source[:500]
    return tree


def statement(line: str) -> n.Node:
    return parsed(f'plan "p"\nscenario "s" {{\n  {line}\n}}\n').declarations[0].body[0]


def expression(source: str) -> n.Node:
    return statement(f"let x = {source}").value


def test_a_value_parses_back_to_its_node() -> None:
    for value in values(1500):
        assert expression(literal(value)) == value_node(value)


def test_every_character_parses_back() -> None:
    # The planes in between are unassigned, so the printer treats them as it does the last one.
    codes = [*range(0x20000), *range(0xE0000, 0xE0200), *range(0x10FF00, 0x110000)]
    for start in range(0, len(codes), 0x4000):
        characters = "".join(map(chr, codes[start : start + 0x4000]))
        assert expression(literal(characters)) == text(characters)
        assert not parsed(f'plan "p"\n{comment(characters)}\n').declarations


def test_an_interpolation_parses_back() -> None:
    random = Random(SEED)
    for _ in range(1000):
        inner = value_node(random_value(random, 1))
        node = text(random_text(random), inner, random_text(random), member(name("x"), KEYS[:1]))
        assert expression(printed(node)) == node


@pytest.mark.parametrize(
    "path", ["/a", "/a?$top=", "/:id/", "//a/", "/%d0%b0", "/<id>", "/{n}", "/a?b=$", "/#", "/1%"]
)
def test_an_operation_parses_back_even_if_its_path_looks_like_a_mistake(path: str) -> None:
    headers = ((text("A b"), text("{", name("n"))),)
    request = n.HttpCall(GENERATED, "PUT", text(path, name("n")), headers, value_node(-1))
    parameters, roles = (name("id"), name("n")), (None, name("other"))
    node = n.Operation(GENERATED, name("put"), parameters, request, roles, returns=name("json"))

    source = format_source(f'plan "p"\nclient c over http {{\n  {printed(node)}\n}}\n')

    assert parsed(source).declarations[0].body == (node,)


def is_same(found: object, index: int) -> bool:
    """The plan below calls it. The JSON tells 1 from 1.0 and 0.0 from -0.0, and NaN equals NaN."""
    wanted = values(150)[index]
    return json.dumps(found) == json.dumps(wanted) and (type(wanted) is not str or found == wanted)


@pytest.mark.process
def test_a_run_gets_the_same_values(tmp_path: Path) -> None:
    lines = [
        f'expect python "test_printer:is_same"({literal(each)}, {index})'
        for index, each in enumerate(values(150))
    ]
    lines.append(f"let record = json({literal(json.dumps(dict(zip(KEYS, KEYS, strict=True))))})")
    lines += (f"expect {printed(member(name('record'), [e]))} == {literal(e)}" for e in KEYS)
    plan = "\n".join(['plan "p"', 'scenario "s" {', *lines, "}"])
    (tmp_path / "values.plan").write_text(format_source(plan), encoding="utf-8")
    (tmp_path / "planc.yaml").write_text("backend: sim\npytest: isolated\n")
    env = {**os.environ, "PYTHONPATH": f"{HERE}{os.pathsep}{HERE.parents[1]}"}
    done = launch.planc("run", "values.plan", cwd=tmp_path, env=env)
    assert done.returncode == 0, (done.stdout + done.stderr)[-3000:]


@pytest.mark.parametrize(
    ("value", "reason"),
    [(nested(name("n"), 40), "nested more than 28 levels"), ([b"a"], "the type `bytes`")],
)
def test_a_value_without_an_expression_is_refused(value: object, reason: str) -> None:
    with pytest.raises(Unprintable, match=reason):
        literal(value)


def without_source(node: n.Node) -> n.Node:
    """Commands generate no measure, `peers` or triple quotes, so those stay as they were parsed."""
    if isinstance(node, n.Measure | n.PeersText) or getattr(node, "triple", False):
        return node
    return with_fields(substitute(node, without_source), span=GENERATED)


def as_in_let(node: n.Node) -> n.Node:
    """A measure of one word parses as a name except right after `expect`. The resolver reads it."""
    if isinstance(node, n.Measure) and node == n.Measure(GENERATED, node.name):
        return name(node.name) if node.name in WORD_MEASURES else node
    return substitute(node, as_in_let)


def stands_alone(node: n.Expr) -> bool:
    """A named argument is printed with its call, and `python "a:b"` is part of a declaration."""
    is_reference = isinstance(node, n.PythonCall) and node.arguments is None
    return not is_reference and not isinstance(node, n.NamedArgument)


@pytest.mark.process
def test_the_expressions_and_faults_of_all_plans_parse_back() -> None:
    folders = (ROOT / each for each in ("plans", "runtime", "compiler", "docs", "tests"))
    paths = [*HERE.glob("*.plan.txt"), *(e for each in folders for e in each.rglob("*.plan"))]
    seen: set[n.Node] = set()
    for path in sorted(filter(Path.is_file, paths)):
        source = from_text(path.read_text("utf-8", "replace"), "a.plan")
        tree, errors = parse(source)
        printer = SyntaxPrinter({"a.plan": source.text})
        for node in walk(None if errors else tree):
            if node in seen or isinstance(node, n.Name | n.Measure | n.PeersText):
                continue
            if isinstance(node, n.Fault) and node.kind not in ("upgrade", "roll_back"):
                assert statement(printer.text(with_fields(node, span=GENERATED))) == node
                seen.add(node)
            elif isinstance(node, n.Expr) and stands_alone(node):
                assert expression(printer.text(without_source(node))) == as_in_let(node), path
                seen.add(node)
    assert len({each.kind for each in seen if isinstance(each, n.Fault)}) > 30
    assert len(seen) > 3000


@pytest.mark.parametrize(
    "outer", ["x * 2", "2 - x", "-x", "not x", "x.a", "x == 1", "x..9", "(x) * 2", "all of x"]
)
def test_a_replaced_operand_keeps_its_meaning(outer: str) -> None:
    for inner in ("1 + 2", "-1", "a or b", "not a", "a < b", "if a then 1 else 2", "any 1 of a"):
        source = f'plan "p"\nlet a = {outer}\nlet b = {inner}\n'
        first, second = parsed(source).declarations
        edited = substitute(first, lambda e, new=second.value: new if e == name("x") else None)
        for node in (edited.value, without_source(edited.value)):
            assert expression(SyntaxPrinter({"a.plan": source}).text(node)) == node


def test_an_edit_keeps_the_comments_around_it() -> None:
    source = 'plan "p"\ncluster c {\n  nodes 5 of s  # size\n  set a = 1  # old\n  # end\n}\n'
    [cluster] = parsed(source).declarations
    setting = n.Setting(GENERATED, "set", (name("a"), value_node(0.00005)))
    edited = with_fields(cluster, body=(with_fields(cluster.body[0], count=value_node(3)), setting))

    found = SyntaxPrinter({"a.plan": source}).text(edited)

    assert " ".join(found.split()) == "cluster c { nodes 3 of s # size # end set a = 0.00005 }"


@pytest.mark.parametrize(
    "source",
    [
        "[a + b for a, (b, c) in (x if y else z) if a if (b if c else d) for d in b]",
        "{ k: v for k, v in x.items() }",
        '{ "a{k}": 1 for k in x }',
        "all(each > 0 for each in x)",
        "1 < (a < b) not in x",
        "(a + b)[1:] + a[:2] + a[::-1]",
        "sorted(x, reverse = true)",
        'python "a:b"(1) + python "a:c"()',
        "not (a starts with b)",
    ],
)
def test_a_generated_form_of_python_parses_back(source: str) -> None:
    node = expression(source)

    assert expression(printed(without_source(node))) == node
