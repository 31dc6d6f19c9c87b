"""`{each of LIST}` and `{peers "TEXT"}` give a command several arguments."""

from pathlib import Path

import pytest
from tests.support.running import ran

from planc.pipeline import check
from planc.pipeline import compile as compile_plans
from planc_runtime import api as planc
from planc_runtime.engine.nodes.template_rendering import render_arguments, render_argv
from planc_runtime.errors import CannotRun
from planc_runtime.plan.values.scope import Scope

HOSTILE = ["a b", "'", '"; touch x', "$HOME", "", "\U000f0000"]
PROGRAM = '''
"""Prints its arguments, or with `serve` answers each request with them."""
import json
import socket
import sys

arguments = json.dumps(sys.argv[1:])
if sys.argv[1] != "serve":
    sys.exit(print(arguments))
with socket.create_server((sys.argv[2], int(sys.argv[3]))) as server:
    while True:
        with server.accept()[0] as connection:
            if connection.recv(4096):
                connection.sendall(b"HTTP/1.0 200 OK\\r\\n\\r\\n" + arguments.encode())
'''
PLAN = """plan "Arguments"
let words = ["a b", "$HOME;"]
service app {
  command \"\"\"python {project}/show.py serve {node.ip} {port.http} {each of param.flags}
             {peers "--peer {data}" when name != node.name}\"\"\"
  args    "{each of param.more}"
  ports   http 8000
  param   flags = []
  param   more = []
}
cluster store {
  nodes 2 of app
  set   flags = ["-v", 3]
}
client tool over exec {
  tag(tags) run "python {project}/show.py --tag={each of tags}" returns json(output)
}
scenario "every command takes lists" {
  let started = http GET "{url(store.n1)}/"
  expect count(started.json) == 7
  expect [started.json[3], started.json[4], started.json[5]] == ["-v", "3", "--peer"]
  expect started.json[6] == n2.data
  expect call tool.tag(words) on n1 has value == ["--tag=a b", "--tag=$HOME;"]
  let shown = exec "python {project}/show.py {each of words} {each of store.name} {words}" on n1
  expect json(shown.output) == words + ["n1", "n2", "{words}"]
}
"""


@pytest.mark.parametrize(
    ("pieces", "arguments"),
    [
        (("x ", HOSTILE, " y"), ("x", *HOSTILE, "y")),
        (("x ", [], " '' y"), ("x", "", "y")),
        (("x --n=", [1, 2.0], ".txt"), ("x", "--n=1.txt", "--n=2.txt")),
        (("x --n=", []), ("x",)),
    ],
)
def test_each_item_is_one_argument(pieces, arguments):
    parts = (planc.each_argument(e) if isinstance(e, list) else e for e in pieces)

    assert render_arguments(planc.text(*parts), Scope()) == arguments


@pytest.mark.parametrize(("value", "words"), [("-a -b", "needs a list"), ([], "only empty lists")])
def test_a_value_that_gives_no_command_is_an_error(value, words):
    with pytest.raises(CannotRun, match=words):
        render_argv(planc.text(planc.each_argument(value)), Scope())


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("command \"sh -c 'x {each of flags}'\"", "inside quotes"),
        ('command "sh -c \'x {peers "{ip}"}\'"', "inside quotes"),
        ('command "x {each of flags}{each of flags}"', "two lists"),
        ('command "x --peers={peers "{ip}"}"', "no text can be attached"),
        ('command "x {each of word}"', "needs a list"),
        ('command "x"\nenv A = "{peers "{ip}"}"', "no command"),
        ('command "x"\nenv A = "{each of flags}"', "no command"),
        ("command \"x {each of flags} '{word}' {word}={each of flags}\"", None),
    ],
)
def test_a_list_that_cannot_be_split_is_reported(tmp_path, line, words):
    path = tmp_path / "a.plan"
    path.write_text(f'library "a"\nlet flags = ["-v"]\nlet word = "w"\nservice s {{\n{line}\n}}\n')

    found = check([path], root=tmp_path, cache=False).diagnostics

    assert [words in each.message for each in found] == ([True] if words else [])


def test_the_plans_own_data_keeps_its_meaning_among_peers(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("plans/a.plan").write_text(
        'library "a"\nlet data = "/disk"\nservice s { command "x {peers "{ip}{data}" join ","}" }'
    )

    [module] = compile_plans([tmp_path / "plans/a.plan"], root=tmp_path, cache=False).modules

    assert 'planc.var("data")' not in module.text
    assert 'planc.var("ip")' in module.text


@pytest.mark.system
def test_real_programs_receive_the_arguments(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").touch()
    Path("show.py").write_text(PROGRAM)

    [result] = ran(tmp_path, PLAN, on="local")

    assert result.verdict == "passed", result.because
