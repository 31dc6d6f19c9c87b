"""A line with one meaning is read as its standard form, and a line that needs a guess is not."""

import pytest

from planc.lint.fixes import apply
from planc.pipeline import check
from planc.source.load import from_text
from planc.syntax import parse
from planc.tools.format import format_source, join_chunks
from planc.tools.lsp.parsed_chunks import Chunk
from support.running import ran

SERVER = """
import asyncio, json

async def answer(reader, writer):
    head = (await reader.readuntil(b"\\r\\n\\r\\n")).decode()
    fields = dict(each.lower().split(": ") for each in head.splitlines()[1:-1])
    body = (await reader.readexactly(int(fields.get("content-length", 0)))).decode()
    print("served a.b", flush=True)
    reply = json.dumps({"n": 1, "body": body, "auth": fields.get("authorization")})
    await asyncio.sleep(0.1)
    writer.write(
        f"HTTP/1.1 {head.split()[1][1:]} X\\r\\nX-Cache: hit\\r\\nConnection: close\\r\\n"
        f"Content-Length: {len(reply)}\\r\\n\\r\\n{reply}".encode()
    )
    writer.close()

async def main():
    await (await asyncio.start_server(answer, "0.0.0.0", 8000)).serve_forever()
"""
HEAD = """plan "x"
service app {
  python "spelled_server:main"
  ports http 8000
}
cluster web { nodes 1 of app }
client api {
  auth basic "a" "b"
  get(status) GET "/{status}" returns json.n
  put(data) PUT "/200" body data returns json
}
"""
SCENARIO = 'scenario "s{}" {{\n  let r = call api.get(200)\n  let x = 1\n  {}\n}}\n'
RACE = "let old = x\n%s 1s\nset x = old + 1\n}\nexpect x == ?"
"""The rounds overwrite each other only if they overlap, which needs both spellings."""
CHECKS = [
    # The line as written, its standard form, and what stands for `?` in a true and a false case.
    ("expect call api.get(?) succeeds", "expect call api.get(?)", "200", "404"),
    ("call api.get(?) on n1 succeeds", "expect call api.get(?) on n1", "200", "500"),
    ("call api.get(?) fails with 401", "call api.get(?) has code == 401", "401", "403"),
    ("expect call api.get(200) == ?", "expect call api.get(200) has value == ?", "1", "2"),
    ("expect call api.get(?) returns x", "expect call api.get(?) has value == x", "200", "500"),
    ("let l = ?\nexpect l is empty", "let l = ?\nexpect count(l) == 0", "[]", "[0]"),
    ("let l = ?\nexpect l is not empty", "let l = ?\nexpect count(l) > 0", '"a"', '""'),
    ("expect r + ? between 1 and 2", "expect r + ? in 1..2", "1", "1.5"),
    ("expect r + ? is between 1 and 2", "expect r + ? in 1..2", "0.5", "-0.5"),
    ("call api.get(?) has code is 4xx", "call api.get(?) has code in 400..499", "499", "500"),
    ('expect r.text does not contain "?"', 'expect r.text not contains "?"', "z#", "body"),
    ('expect r.headers has "?"', 'expect r.headers contains "?"', "X-Cache", "X-Other"),
    ("set x += 2\nexpect x == ?", "set x = x + 2\nexpect x == ?", "3", "2"),
    ("x -= r\nexpect x == ?", "set x = x - r\nexpect x == ?", "0", "1"),
    ("kill n1\nexpect n1.running == ?", "crash n1\nexpect n1.running == ?", "false", "true"),
    (
        "repeat 3 times in parallel {\n" + RACE % "sleep",
        "repeat 3 times together {\n" + RACE % "wait",
        "2",
        "4",
    ),
]
IN_THE_CLIENT = [
    ('expect call api.put("?") has value.body == "a"', "a", "b"),
    ('expect call api.put("a") has value.auth == "basic ?"', "ytpi", "other"),
]


def plan_with(*lines):
    return HEAD + "".join(SCENARIO.format(*each) for each in enumerate(lines))


@pytest.mark.only_on("Linux", "macOS")
def test_each_spelling_passes_when_true_and_fails_when_false(tmp_path, monkeypatch):
    (tmp_path / "plans").mkdir()
    (tmp_path / "planc.yaml").write_text("")
    (tmp_path / "spelled_server.py").write_text(SERVER)
    monkeypatch.chdir(tmp_path)
    monkeypatch.syspath_prepend(tmp_path)
    cases = [
        (line.replace("?", value), outcome)
        for line, *_, true, false in CHECKS + IN_THE_CLIENT
        for value, outcome in ((true, "passed"), (false, "failed"))
    ]
    lines = [line for line, _ in cases]

    results = ran(tmp_path, plan_with(*lines))

    assert list(zip(lines, (each.verdict for each in results), strict=True)) == cases


def test_the_tree_and_the_formatted_text_are_those_of_the_standard_form():
    written, standard = (
        plan_with(*(row[column].replace("?", row[2]) + "  # why" for row in CHECKS))
        for column in (0, 1)
    )
    standard = standard.replace("auth basic", "auth")

    tree, errors = parse(from_text(written))
    chunk = Chunk(written)

    assert not errors
    assert tree.declarations == parse(from_text(standard))[0].declarations == chunk.items[1:]
    assert format_source(written) == format_source(standard) == join_chunks([chunk.layout])[0]
    assert chunk.is_valid


@pytest.mark.parametrize(
    "line",
    [
        "expect r.name is none",
        "expect call api.get(200) == 200",
        "expect call api.get(200) != 2",
        "expect call api.get(200) == value",
        'expect call api.get(200) == "{value}"',
        "expect call api.get(200) fails with 401 or 403",
        "expect call api.get(200) fails with 401\n or 403",
        "let y = call api.get(200) succeeds",
        "expect r.a + r.b is empty",
        "set x -= 1 + 2",
        "kill n1 now",
        'sleep 1s "',
    ],
)
def test_a_line_that_needs_a_guess_stays_an_error(line):
    assert parse(from_text(plan_with(line)))[1]


def test_strings_and_comments_are_left_alone():
    kept = ('"""\nsleep 1s\n"""', '"{{ kill n1 }} is between 1 and 2 and"', "# { sleep 1s }")
    line = f'expect {kept[1]} does not contain "a" {kept[2]}'
    text = format_source(plan_with(f"mark {kept[0]}\n{line}"))

    assert [each for each in kept if each not in text] == []


def test_errors_point_at_the_text_as_written(tmp_path):
    text = plan_with("sleep 1s\nexpect missing is empty and absent == 1\nkill nobody")
    (tmp_path / "a.plan").write_text(text)

    found = check([tmp_path / "a.plan"], root=tmp_path, cache=False).diagnostics

    places = [text[each.span.start : each.span.end] for each in found]
    assert places == ["missing", "absent", "nobody"]
    assert [each.code for each in found] == ["PLC0201"] * 3


def test_a_later_syntax_error_keeps_its_place_and_its_fix():
    text = plan_with("sleep 1s\nassert x == 1")

    (found,) = parse(from_text(text))[1]

    assert text[found.span.start : found.span.end] == "assert"
    assert apply(text, found.fix) == text.replace("assert", "expect")
