"""A message shows an expression as the plan has written it."""

import json
import re
import runpy
from pathlib import Path
from random import Random

import pytest

from planc.cli.main import main
from planc.source.load import from_text
from planc.syntax import parse
from planc_runtime.plan.expressions.expr import describe

from .compiled import HEADER, Project
from .python_expressions import FORMS, NAMES, expression

pytestmark = pytest.mark.process

SCENARIO = 'scenario "case" { expect ready(n1) }\n'
WRITTEN = (
    "len(n1.log)",
    "len(log(n1))",
    "len(leader(store).url)",
    "n1.open_files",
    "len([x for x in xs if 0 < x])",
    "len([x for x in xs if x > 0])",
    "len([x for x in xs if none != x])",
    "len(xs + (1..3))",
    "len([x for x in xs if 0s < x * 1s < 200ms if x not in [2 * 3]])",
    "len((set(xs) | set(xs)) & set(xs))",
    'len("{xs[0]:>{xs[1]}}")',
)


def test_the_evidence_quotes_each_expression(project: Project) -> None:
    lines = "".join(f"expect {each} != -1\n" for each in WRITTEN)

    (observed,) = project.run([f'{HEADER}scenario "case" {{\nlet xs = [1, 2]\n{lines}}}\n'])

    evidence = "\n".join(observed.messages)
    assert [each for each in WRITTEN if f": {each} was " not in evidence] == [], evidence


WITH_UNITS = (
    "three * 1s < 200ms",
    "1.5min >= three * 1s > 0s",
    "three * 1KiB not in [1KiB, 2MB]",
    "three * 1s in 100ms..2 * limit",
    "three * 1s not in 80ms +/- 20ms",
    "max(three * 1%, 50%) if yes else -limit / 1s",
    "if yes then { it: 5/s }.it else 1/min",
    "three * (1 + 2) - (-3) ** three",
    "1 < 2 < three",
    "len(words) < word.find(empty)",
    "word.split(maxsplit = 1) == sorted(prices, reverse = yes)",
)


def test_any_expression_is_shown_as_it_is_written(project: Project) -> None:
    random = Random(1)
    drawn = [expression(random, kind, 3) for kind in FORMS for _ in range(12)]
    # A record that is written out after `**` is shown as its fields.
    drawn = [each for each in drawn if "**({" not in each]
    # The compiler refuses a division by a constant 0.
    written = [*WITH_UNITS, *(re.sub(r"(//|%) ", r"\1 three * ", each) for each in drawn)]
    values = {name: value for each in NAMES.values() for name, value in each.items()}
    lets = "".join(f"let {name} = {json.dumps(value)}\n" for name, value in values.items())
    # A flow keeps its expressions in the module, where they can be read without a run.
    lines = "".join(f"let it{at} = list([yes, {each}])\n" for at, each in enumerate(written))
    flow = f"job() flow {{\n{lets}{lines}call total()\n}}"
    client = f'client work over http on port http {{\ntotal() GET "/total"\n{flow}\n}}\n'
    (observed,) = project.run([f"{HEADER}let limit = 1s\n{client}{SCENARIO}"])
    assert not observed.errors, observed.messages

    (module,) = project.root.glob("generated/test_case*.py")
    steps = runpy.run_path(str(module))["work"].operations["job"].action.steps[len(values) : -1]
    shown = [describe(each.value).removeprefix("list([yes, ")[:-2] for each in steps]

    pairs = zip(written, shown, strict=True)
    assert [pair for pair in pairs if structure(pair[0]) != structure(pair[1])] == []


def structure(text: str) -> object:
    """Return the syntax tree, which has no spaces, needless parentheses or kinds of brackets."""
    file, problems = parse(from_text(f'plan "p"\nlet it = {text}\n'))
    return text if problems else file.declarations[0].value


def test_explain_has_one_sentence_for_a_set(project: Project, monkeypatch, capsys) -> None:
    sentences = {
        "set a, b = b, a": "Set `a, b` to b, a.",
        'set m["k"] = a + 1': 'Set `m["k"]` to a + 1.',
        "set m.k = call api.total() on n1": "Set `m.k` to the result of `api.total` on n1.",
        "set a = (2)": "Set `a` to 2.",
    }
    body = "\n".join(("let a, b = 1, 2", "let m = {}", *sentences, "expect m.k == a + b"))
    monkeypatch.chdir(project.root)
    Path("plans/sets.plan").write_text(f'{HEADER}scenario "case" {{\n{body}\n}}\n')

    assert main(["explain", "plans/sets.plan"]) == 0

    prose = " ".join(capsys.readouterr().out.split())
    assert " ".join(sentences.values()) in prose
