"""Rows from a file and the marks of a row, as the commands see them."""

import json
import subprocess
from pathlib import Path

import pytest

from planc.execution.impact.edit_tracker import EditTracker
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.project.project import Project
from planc_runtime import api
from planc_runtime.engine.nodes.template_rendering import render_argv
from planc_runtime.plan.values.scope import Scope
from support import launch

PLAN = """plan "Rows"

scenario "{word}" {
  cases from "words.csv"
  expect count(word) == length
}
"""
ROWS = "word,length,tags,xfail\npen,3\n{1+1},5,slow\nbad,-1\nknown,1,,BUG-1\nfixed,5,,BUG-2\n"
INLINE = """cases
    | word      | length |
    | "pen"     | 3      |
    | "{{1+1}}" | 5      | tags slow
    | "bad"     | -1     |
    | "known"   | 1      | xfail "BUG-1"
    | "fixed"   | 5      | xfail "BUG-2"
"""
INLINE_PLAN = PLAN.replace('cases from "words.csv"\n', INLINE)
PLAN_FILE, ROWS_FILE = Path("plans/small.plan"), Path("plans/words.csv")


@pytest.fixture(autouse=True)
def files(project):
    PLAN_FILE.write_text(PLAN)
    ROWS_FILE.write_text(ROWS)


def verdicts() -> dict[str, str]:
    rows = json.loads(Path("reports/small/summary.json").read_text())["scenarios"]
    return {row["title"]: row["verdict"] for row in rows}


@pytest.mark.process
@pytest.mark.parametrize("command", ["planc run", "pytest plans"])
def test_marks_concern_only_their_row(command):
    done = launch.module(*command.split())
    assert done.returncode == 1
    assert "`xfail` to the check" not in done.stdout
    passed = {"pen": "passed", "{1+1}": "passed"}
    assert verdicts() == passed | {"bad": "failed", "known": "xfailed", "fixed": "failed"}
    assert launch.module(*command.split(), "-m", "slow").returncode == 0
    assert verdicts() == {"{1+1}": "passed"}


@pytest.mark.process
def test_diff_compares_rows_and_not_their_spelling(planc):
    for command in ("init -q", "add .", "-c user.name=a -c user.email=a@b commit -qm rows"):
        subprocess.run(["git", *command.split()], check=True)

    def changes(rows: str) -> list[tuple[str, str]]:
        ROWS_FILE.write_text(rows)
        document = json.loads(planc("diff", "--against", "HEAD", "--format", "json").out)
        return [(each["verdict"], each["kind"]) for each in document["changes"]]

    assert changes(ROWS.replace(",", ";").replace("pen;3\n", "") + "pen;3") == []
    assert changes(ROWS.replace("pen,3\n", "")) == [("weaker", "cases")]
    assert changes(ROWS + "cup,3") == [("stronger", "cases")]
    assert changes(ROWS.replace("pen,3", "pen,4")) == [("different", "cases")]
    assert changes(ROWS.replace("pen,3", "pen,3.0")) == [("different", "cases")]
    assert changes(ROWS.replace("pen,3", "pen,3,,BUG")) == [("weaker", "xfail")]
    assert changes(ROWS.replace("pen,3", "pen,3,skip")) == [("weaker", "tags")]
    PLAN_FILE.write_text(INLINE_PLAN)
    assert changes(ROWS) == []
    PLAN_FILE.write_text(INLINE_PLAN.replace("tags slow", 'tags slow xfail "BUG"'))
    assert changes(ROWS) == [("weaker", "xfail")]


def test_the_cache_and_the_watcher_see_an_edit_of_a_broken_file_too(planc):
    assert planc("compile").status == 0
    project = Project.of([])
    tracker = EditTracker(project, [])
    for rows in (ROWS + "cup", ROWS + "cup,3"):
        tracker.checkpoint()
        tracker.track_inputs(project.generate([]))
        assert not tracker.has_edits()
        ROWS_FILE.write_text(rows)
        assert tracker.has_edits()
        assert planc("compile", "--check").status == 1


def test_marks_are_formatted_and_their_words_are_still_names(planc):
    names = "| tags | xfail |\n| tags | xfail |\n| tags in [1] | xfail + 1 |"
    PLAN_FILE.write_text(INLINE_PLAN)
    assert planc("fmt", "--check").status == 0
    PLAN_FILE.write_text(
        f'plan "x"\nlet tags = 1\nlet xfail = 2\nscenario "s" {{\ncases\n{names}\nwait 1s\n}}'
    )
    assert planc("check").status == 0


@pytest.mark.parametrize(
    ("plan", "rows", "message"),
    [
        (PLAN, ROWS + "pen,3", "plans/words.csv:7 repeats plans/words.csv:2"),
        (PLAN + "\nlet length = 3\n", ROWS, "`length` hides a name"),
        (PLAN.replace("words.csv", "../../words.csv"), ROWS, "not a file in this project"),
        (PLAN.replace("count(word) == length", "true"), ROWS, "reads no column"),
    ],
    ids=["duplicate", "hidden", "outside", "unread"],
)
def test_mistakes_are_reported(planc, plan, rows, message):
    PLAN_FILE.write_text(plan)
    ROWS_FILE.write_text(rows)
    done = planc("lint")
    assert message in done.out + done.err


def test_a_hunt_starts_from_each_row():
    Path("app.py").write_text("async def main(node): ...")
    PLAN_FILE.write_text(
        """plan "Hunt"
service app { python "app:main"; ports http 8000 }
client kv over http on port http {
  read(k) GET "/{k}" returns json.value
  write(k, v) PUT "/{k}" json { value: v }
}
cluster store { nodes 3 of app }
workload load on store { client kv; rate 10/s }
scenario "{word}" {
  cases from "words.csv"
  call kv.write("a{word}", length)
  run load for 2s { at 1s crash n1 for 100ms }
  expect history is linearizable
}
""".replace("; ", "\n")
    )
    assert len(list(load_base_scenarios(Project.of([]), [str(PLAN_FILE)]))) == 5
    ROWS_FILE.write_text("word,length\n3.10,3.20\n")
    [base] = load_base_scenarios(Project.of([]), [str(PLAN_FILE)])
    assert "3.10" in repr(base.steps)


TYPED = """plan "Cells"

mock site {
  POST "/*" -> 200 json { url: "{path}?{query}", note: headers["note"] or none, sent: text }
}

scenario "{version} {flag} {zip} <{name}>" {
  cases from "words.csv"
  let r = http POST "{site.url}/{version}?f={flag}" header Note "{version} {flag}" body "{zip}"
  expect "{r.json.url} {r.json.note} {r.json.sent} <{name}>" == wanted
  let kept = version
  expect str(kept) == "{version}"
  expect http POST "{site.url}/" form { v: version } has json.sent == "v={version}"
  expect http POST "{site.url}/" json [version, flag] has json.sent == "[3.1, true]"
  expect version * 10 == 31 and flag == true and zip != ""
  when flag {
    expect python "checks:is_plain"(version)
  }
  when zip == "01067" {
    expect amount * 2 == 4
  }
}
"""


@pytest.mark.process
def test_a_string_gets_a_cell_as_it_was_typed():
    PLAN_FILE.write_text(TYPED)
    Path("plans/checks.py").write_text("def is_plain(value):\n    return type(value) is float\n")
    ROWS_FILE.write_text(
        "version,flag,zip,name,amount,wanted\n"
        "3.1,true,01067,a,2,/3.1?f=true 3.1 true 01067 <a>\n"
        "3.10,TRUE,10115, a ,n/a,/3.10?f=TRUE 3.10 TRUE 10115 < a >\n"
    )
    done = launch.planc("run")
    assert done.returncode == 0, done.stdout + done.stderr
    assert verdicts() == {"3.1 true 01067 <a>": "passed", "3.10 TRUE 10115 < a >": "passed"}


PASSED_ON = """plan "Booleans"

service echo {
  python "echo:main"
  ports  http 8000
}

cluster echoes { nodes 2 of echo }

client api {
  send(x)  POST "/{x}" header Note "{x}" body "{x}" returns text
  fill(x)  POST "/" form [{ a: x }, { b: [true, x] }] returns text
  typed(r) POST "/{r.f}" json r returns "{text} {r.f}"
  plain(x) GET "/{x}" returns text
  chain(x) as read flow {
    let kept = [x]
    for each_one in kept + [x] {
      let sent = call plain(each_one)
      expect sent == "/TRUE"
    }
    set kept = [true]
    expect call plain(kept[0]) has value == "/true"
  }
  relay(x) flow {
    expect call plain(x) has value == "/TRUE"
  }
}

steps shows(x) {
  expect "{x}" == "TRUE"
}

scenario "a cell is passed on" {
  cases from "words.csv"
  expect call api.send(flag) has value == "/TRUE TRUE TRUE"
  expect call api.send(true) has value == "/true true true"
  expect call api.plain(flag) on all of echoes has value == "/TRUE"
  expect call api.fill(flag) has value == "/ a=TRUE&b=true&b=TRUE"
  expect call api.typed({ f: flag }) has value == "/TRUE {{\\"f\\": true}} TRUE"
  call api.chain(flag)
  call api.relay(flag)
  let kept = flag
  let rows = [{ f: true }]
  repeat 2 times { set rows = rows + [{ f: kept }] }
  expect "{kept} {rows[0].f} {rows[1].f} {last(rows.f)}" == "TRUE true TRUE TRUE"
  expect "{rows.f}" == "[true, true, true]"
  expect "{if kept then kept else false} {not kept} {str(kept)}" == "TRUE false TRUE"
  expect kept == true and rows[2] == { f: true }
  for row in [rows[1]] {
    shows(row.f)
  }
  over 100ms {
    for each_one in [kept] { shows(each_one) }
  }
  set kept = true
  expect "{kept}" == "true"
}
"""
ECHO = """import asyncio, re

async def answer(reader, writer):
    while data := (await reader.read(4096)).decode():
        head, _, body = data.partition("\\r\\n\\r\\n")
        text = " ".join([head.split()[1], *re.findall("(?i)note: (\\\\w+)", head), body]).strip()
        writer.write(f"HTTP/1.1 200 OK\\r\\nContent-Length: {len(text)}\\r\\n\\r\\n{text}".encode())

async def main(node):
    await (await asyncio.start_server(answer, node.ip, node.ports["http"])).serve_forever()
"""


@pytest.mark.process
def test_a_boolean_cell_keeps_its_text_wherever_it_is_passed():
    PLAN_FILE.write_text(PASSED_ON)
    Path("plans/echo.py").write_text(ECHO)
    ROWS_FILE.write_text("flag\nTRUE\n")
    done = launch.planc("run")
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize("value", [(3.1, "3.10"), (True, "TRUE"), (3, " 3")])
def test_a_command_gets_a_cell_as_one_argument(value):
    command = api.text("install --version ", api.let("version", api.cell(*value)))
    assert render_argv(command, Scope()) == ("install", "--version", value[1])
