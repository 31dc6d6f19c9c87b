"""The runner and the tools know comprehensions, and Python's other forms of expressions."""

import runpy
from pathlib import Path

import pytest

from planc.cli.main import main
from planc.tools.diff.change import Verdict
from planc.tools.format import format_source
from support.running import ran

from .diff.test_weaker_edits import verdicts

HEAD = """plan "Orders"

service app {
  python "helpers:main"
  ports  http 8000
}

cluster api {
  nodes 1 of app
}

client jobs {
  submit(kind, priority = 0, queue = "main") POST "/" json [kind, priority, queue] returns json
}

"""
LOAD = """
client poll {
  first() GET "/1"
  other() GET "/2"
}

workload load on api {
  client poll
}
"""
HELPERS = """
import asyncio

async def main(node):
    await asyncio.start_server(echo, node.ip, 8000)
    await asyncio.Event().wait()

async def echo(reader, writer):
    request = await reader.read(4096)
    while not request.endswith(b"]"):
        if not (more := await reader.read(4096)):
            return
        request += more
    body = request.partition(b"\\r\\n\\r\\n")[2]
    writer.write(b"HTTP/1.1 200 OK\\r\\nConnection: close\\r\\n")
    writer.write(b"Content-Length: %d\\r\\n\\r\\n%s" % (len(body), body))
    writer.close()

def sign(text):
    return text.upper()

def twice(number):
    return 2 * number
"""
ROWS = 'let rows = [{ id: 1, text: "a", sign: "A" }, { id: 2, text: "b", sign: "x" }]'


def plan(*lines: str) -> str:
    return HEAD + 'scenario "s" {\n' + "".join(f"  {each}\n" for each in (ROWS, *lines)) + "}\n"


@pytest.fixture
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("planc.yaml").touch()
    Path("plans").mkdir()
    Path("plans/helpers.py").write_text(HELPERS)
    return tmp_path


@pytest.fixture
def planc(project, capsys):
    def run(verb, text):
        Path("plans/a.plan").write_text(text)
        main([verb, "plans/a.plan"])
        return " ".join("".join(capsys.readouterr()).split())

    return run


def test_python_gives_a_value_anywhere_in_an_expression(project):
    text = plan(
        'expect rows[0].sign == python "helpers:sign"(rows[0].text)',
        'expect [python "helpers:twice"(r.id) for r in rows] == [2, 4]',
        'expect [r.id for r in rows if python "helpers:twice"(r.id) > 2] == [2]',
        'let zero = python "helpers:twice"(0) + 0',
        'expect zero == 0 and 1 < python "helpers:twice"(1) < 3',
        'expect all(x == none or python "helpers:sign"(x) == "A" for x in [none, "a"])',
        'for x in [python "helpers:twice"(2)] { expect x == 4 }',
        'when python "helpers:twice"(2) == 4 { mark "at {python "helpers:twice"(2)}" }',
        'wait python "helpers:twice"(1) * 1ms',
        'expect call jobs.submit(python "helpers:sign"("a")) has value[0] == "A"',
        'expect call jobs.submit("a") has python "helpers:sign"(value[0]) == "A"',
        'expect http POST "{url(n1)}/" json [python "helpers:twice"(2)] has json == [4]',
        'repeat python "helpers:twice"(1) times { wait 1ms }',
        'over python "helpers:twice"(1) * 1s { at python "helpers:twice"(1) * 1ms mark "late" }',
        'pause [n for n in api if python "helpers:sign"(n.name) == "N1"] for 1ms',
        'eventually within 1s python "helpers:twice"(2) == 4',
    )

    (summary,) = ran(project, text)

    assert summary.verdict.value == "passed", summary.because


def test_a_failed_all_shows_the_item_that_broke_it(project):
    text = plan('expect all(r.sign == python "helpers:sign"(r.text) for r in rows)')

    (summary,) = ran(project, text)

    (check,) = (each for each in summary.expectations if each.result.value == "failed")
    assert 'for 1 of 2 items; for r = {"id": 2, "text": "b", "sign": "x"}' in check.measured
    assert 'was "B"' in check.measured


@pytest.mark.parametrize(
    "value",
    [
        '[large for large in ["x" * 1000000] for i in 1..300]',
        "range(10 ** 12)",
        "[i for i in 1..10 ** 12]",
        '10 ** 12 * "x"',
        '"1".zfill(10 ** 12)',
        "rows[1].id ** 10 ** 9",
    ],
)
def test_values_stay_within_the_limits(project, value):
    (summary,) = ran(project, plan(f"expect {value} != none"))

    assert summary.verdict.value != "passed"
    assert "the limit is" in summary.because


@pytest.mark.process
def test_a_scenario_loops_over_computed_pairs(planc):
    loop = 'scenario "{name} is {size}" for name, size in [[x, len(x)] for x in ["a", "bb"]] {'
    text = HEAD + loop + "\n  expect len(name) == size\n}\n"

    assert "2 passed" in planc("run", text)


def test_named_arguments_reach_their_parameters(planc):
    planc("compile", plan('call jobs.submit(queue = "slow", kind = "noop")'))

    module = Path("generated/test_a.py")
    assert '"noop", 0, "slow"' in module.read_text()
    runpy.run_path(str(module))


@pytest.mark.parametrize(
    ("line", "advice"),
    [
        ("expect sorted(rows, key = lambda r: r.id) == rows", "sorted(rows by price)"),
        ("let more = rows.append(1)", "set rows = rows + [ITEM]"),
        ('expect "%d" % 1 == "1"', "with braces"),
        ("expect not rows", "count(...) > 0"),
        ("let one = { rows[0].text: 1 }", '"{rows[0].text}"'),
        ("wait 1s // let it settle", "a comment starts with `#`"),
        ("wait 1s // settle", "a comment starts with `#`"),
    ],
)
def test_a_refusal_shows_what_works(planc, line, advice):
    assert advice in planc("check", plan(line))


def test_python_is_refused_where_nothing_can_wait_for_it(planc):
    text = plan().replace("returns json", 'returns python "helpers:sign"(text)')

    assert "only to a statement" in planc("check", text)


def test_the_formatter_keeps_each_form(planc):
    lines = [
        "expect [r.id % 2 for r in rows if r.id not in (1, 2)][1:] == rows[::-1][:-1]",
        'expect { k: v ** 2 // -3 for k, v in rows[0].items() }["id"] > 1 if true else false',
        'expect "ab"[1:] starts with "b" and 1 < 2 <= 3',
        'call jobs.submit("noop", priority = -1)',
        "expect [a in [i, b] for i, (a, b) in enumerate([[1, 2]])] == [false]",
    ]
    text = plan(*lines)
    planc(
        "fmt", text.replace(" = -1", "=-1").replace("[1:]", "[ 1 : ]").replace("s with", "s  with")
    )

    assert [each for each in lines if each not in Path("plans/a.plan").read_text()] == []


def test_show_and_lint_read_a_comprehension(planc):
    text = plan("expect all(a < b for a, b in zip(rows.id, rows.id[1:]))", "call jobs.submit(1)")

    assert "all(a < b for a, b in zip(rows.id, rows.id[1:]))" in planc("show", text)
    assert "unused-variable" not in planc("lint", text)


ALL = "expect all(r.id > 0 for r in rows if r.id != 7)"
PAIRS = "for a, b in zip(rows.id, rows.text) { expect a != none }"
FORMS = """let low, high = rows.id
  let seen = { **rows[0], size: 1 }
  set seen.tags["a"] = low
  set high = 3
  expect { seen.size, high } <= { x for x in rows.id } and "{low:03}" == "001"
  expect count(any (high - 1) // 2 of api) == 1 and ready(api)
  run load for 5s
  for op in ["first", "other"] { expect p95 latency of op after (rows[0].id * 1s) < 1s }"""
EDITS_OF_FORMS = (
    ("low, high", "high, low"), ("**rows[0]", "**rows[1]"), ('["a"]', '["b"]'),
    ("set high", "set low"), ("size, high }", "size }"), (":03", ":04"), ("// 2", "// 3"),
    (', "other"]', "]"), ("(rows[0]", "(rows[1]"),
)  # fmt: skip


@pytest.mark.parametrize(
    ("old", "new"),
    [
        (ALL, ALL.replace("> 0", "> -1")),
        (ALL, ALL.replace("!= 7", "== 7")),
        (ALL, ALL.replace("!= 7", "> -7")),
        (ALL, ALL.replace("in rows", "in rows[1:]")),
        (ALL, ALL.replace("all", "any")),
        (PAIRS, PAIRS.replace("a, b", "b, a")),
        (
            "expect [a for a in rows for b in [1]] != []",
            "expect [b for a in rows for b in [1]] != []",
        ),
        ("expect sorted(rows.id) == [1]", "expect sorted(rows.id, reverse = true) == [1]"),
        ('expect rows[0].text starts with "ab"', 'expect rows[0].text starts with "a"'),
        ("expect rows.id == 1..3", "expect rows.id == 1..2"),
        ("expect rows.id == 1..3", "expect rows.id in [1, 3]"),
    ],
)
def test_diff_never_takes_a_changed_expression_for_harmless(tmp_path, old, new):
    found = verdicts(tmp_path, plan(old), plan(new))

    assert found
    assert found <= {Verdict.WEAKER, Verdict.DIFFERENT}


@pytest.mark.parametrize("middle", ["rows[0].id", 'python "helpers:twice"(1)'])
def test_diff_ranks_the_limits_of_a_chain(tmp_path, middle):
    old, new = (plan(f"expect 1 <= {middle} <= {most}") for most in (3, 4))

    assert verdicts(tmp_path, old, new) == {Verdict.WEAKER}


@pytest.mark.parametrize(
    ("old", "new"),
    [
        (ALL, ALL.replace("r.id", "row.id").replace("for r ", "for row ")),
        (PAIRS, PAIRS.replace("a, b", "id, b").replace("a !=", "id !=")),
        ('call jobs.submit("a", 1)', 'call jobs.submit(priority = 1, kind = "a")'),
    ],
)
def test_diff_ignores_names_of_items_and_of_arguments(tmp_path, old, new):
    assert verdicts(tmp_path, plan(old), plan(new)) <= {Verdict.NEUTRAL}


@pytest.mark.parametrize(("old", "new"), EDITS_OF_FORMS)
def test_diff_sees_an_edit_of_each_form(tmp_path, old, new):
    found = verdicts(tmp_path, plan(FORMS) + LOAD, plan(FORMS.replace(old, new)) + LOAD)

    assert not found <= {Verdict.NEUTRAL, Verdict.STRONGER}


@pytest.mark.process
def test_the_tools_read_sets_formats_and_several_names(planc):
    text = plan(FORMS).replace("scenario", "let first_id, _ = 1, 2\n\nscenario", 1)
    text = text.replace("set high = 3", "set high = first_id") + LOAD
    unformatted = text.replace("**rows", "** rows").replace(
        "{ seen.size, high }", "{seen.size,high}"
    )

    assert format_source(unformatted) == format_source(text)
    assert all(line.strip() in format_source(text) for line in FORMS.splitlines()[:3])
    assert planc("lint", text).count("unused") == 1  # The client `jobs`.
    assert "{low:03}" in planc("show", text)
