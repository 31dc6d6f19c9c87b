"""A stored result is whole or absent, whenever a signal, a kill, a cut or a full disk comes."""

import errno
import json
import os
import random
import shutil
import signal
from pathlib import Path

import pytest

from planc_host.private_folders import parent_of_private_folders
from planc_host.written_files.claims import RECORD
from planc_runtime.engine import work_folder
from planc_runtime.errors import CannotRun
from planc_runtime.recheck import command as recheck
from planc_runtime.results.summary import ScenarioSummary
from support import launch

pytestmark = [pytest.mark.process, pytest.mark.only_on("Linux")]
TOKEN = "h8s2k6d9x1Zq77ab"
FOLDER = Path("reports/small/scenarios/test_it_fails")
SERVICE = """
import asyncio, os

async def main(node):
    (node.data / "pages.db").write_text(os.environ["API_TOKEN"] * 1000)
    print("the cause", flush=True)
    folder = os.open(node.data, os.O_RDONLY) if node.params["depth"] else None
    for _ in range(int(node.params["depth"])):
        os.mkdir("folder", dir_fd=folder)
        parent, folder = folder, os.open("folder", os.O_RDONLY, dir_fd=folder)
        os.close(parent)

    async def forget(reader, writer):
        try:
            while True:
                head = (await reader.readuntil(b"\\r\\n\\r\\n")).decode().lower()
                size = head.partition("content-length:")[2].partition("\\r")[0]
                await reader.readexactly(int(size or 0))
                writer.write(b'HTTP/1.1 200 -\\r\\nContent-Length: 15\\r\\n\\r\\n{"value": null}')
        except (asyncio.IncompleteReadError, ConnectionError):
            writer.close()

    await (await asyncio.start_server(forget, node.ip, node.ports["http"])).serve_forever()
"""
PLAN = """plan "Small"
service store {{
  python "forgetful:main"
  ports  http 8000
  ready  tcp on http within 60s
  param  depth = {depth}
  env    API_TOKEN = env.API_TOKEN
}}
client kv {{
  read(k)     GET "/values/{{k}}" returns json.value
  write(k, v) PUT "/values/{{k}}" json {{ value: v }}
}}
scenario "it fails" {{
  {body}
}}
"""
ONE_RUN = 'expect http GET "/" has code == 404'
TWO_RUNS = """run kv for 1s at 40/s with clients 2, keys 2 uniform
  expect history is linearizable
  expect p99 latency < 10s"""
SIGNALLER = """
import os, sys
from planc_runtime.engine import single_run

left, write_run, publish = [], single_run.write_run, single_run.WorkFolder.publish

def count(event, _):
    if left and event.startswith(("open", "os.")):
        left[0] -= 1
        if left[0] < 0:
            left.clear()
            os.killpg(0, {number})

def armed(function, name):
    def call(*arguments):
        if name == {step!r} and os.path.exists({mark!r}):
            left[:] = [{events}]
        return function(*arguments)
    return call

sys.addaudithook(count)
single_run.write_run = armed(write_run, "write")
single_run.WorkFolder.publish = armed(publish, "publish")
single_run.copy_plan = armed(single_run.copy_plan, "next run")
"""


@pytest.fixture(autouse=True)
def environment(monkeypatch, tmp_path_factory):
    monkeypatch.setenv("API_TOKEN", TOKEN)
    monkeypatch.setenv("PLANC_VOLUMES", str(tmp_path_factory.mktemp("volumes")))


def write(body: str, depth: int = 0) -> None:
    Path("plans/forgetful.py").write_text(SERVICE)
    Path("plans/small.plan").write_text(PLAN.format(body=body, depth=depth))


def signal_at(step: str, events: int, number: int) -> None:
    """Signal the session's group after so many file operations of one step of a run."""
    mark = str((FOLDER / "stress" if step == "next run" else FOLDER).absolute())
    text = SIGNALLER.format(step=step, events=events, number=int(number), mark=mark)
    Path("conftest.py").write_text(text)


def require_whole_failure() -> None:
    assert ScenarioSummary.read(FOLDER).verdict == "failed"
    assert "the cause" in (FOLDER / "logs/n1.log").read_text()
    assert recheck.main([str(FOLDER)]) == 1
    files = [each for each in Path("reports").rglob("*") if each.is_file()]
    assert not [each for each in files if TOKEN.encode() in each.read_bytes()]
    assert os.listdir(parent_of_private_folders()) == []


@pytest.mark.cold
@pytest.mark.parametrize(
    ("command", "step", "number", "body"),
    [
        ("planc run", "write", signal.SIGINT, TWO_RUNS),
        ("pytest plans", "write", signal.SIGTERM, ONE_RUN),
        ("pytest plans", "publish", signal.SIGINT, TWO_RUNS),
        ("pytest plans", "next run", signal.SIGINT, TWO_RUNS),
        pytest.param(
            "pytest plans -n 2", "write", signal.SIGTERM, ONE_RUN, marks=pytest.mark.nightly
        ),
        pytest.param(
            "planc run --on local", "write", signal.SIGTERM, TWO_RUNS, marks=pytest.mark.realtime
        ),
    ],
    ids=["planc", "pytest", "two runs", "next run", "xdist", "local"],
)
def test_a_first_signal_waits_until_a_failure_is_stored(project, command, step, number, body):
    write(body)
    signal_at(step, random.Random(command + step).randrange(12), number)

    done = launch.module(*command.split(), start_new_session=True)

    assert done.returncode == 2, done.stdout + done.stderr
    require_whole_failure()


@pytest.mark.cold
@pytest.mark.sampled(1)
@pytest.mark.parametrize("seed", range(8))
def test_a_kill_costs_no_file_of_the_user_and_breaks_no_run(project, planc, seed):
    draw = random.Random(seed)
    write(ONE_RUN)
    signal_at("publish", draw.randrange(40), signal.SIGKILL)
    assert launch.pytest("plans", start_new_session=True).returncode == -signal.SIGKILL
    Path("conftest.py").unlink()
    assert recheck.main([str(FOLDER)]) in (1, 2)
    folders = [Path("reports/_coverage"), FOLDER.with_name("mine"), FOLDER / "coverage", FOLDER]

    for folder in folders:
        folder.mkdir(exist_ok=True)
        (mine := folder / draw.choice(["notes.md", ".hidden", "stack-2"])).write_text("mine")
        assert (planc("run").status, mine.read_text()) == (2, "mine")
        mine.unlink()

    assert planc("run").status == 1
    require_whole_failure()


def test_recheck_refuses_each_cut(project, planc, capfd):
    write(TWO_RUNS)
    assert planc("run").status == 1
    files = sorted(each for name in ("history", "record") for each in FOLDER.rglob(f"{name}.jsonl"))
    assert len(files) == 4
    draw = random.Random(0)

    for path in files:
        whole = path.read_bytes()
        ends = [position + 1 for position, byte in enumerate(whole[:-1]) if byte == ord("\n")]
        for size in (
            0,
            ends[-1],
            len(whole) - 1,
            *draw.sample(ends, 5),
            *draw.sample(range(len(whole)), 5),
        ):
            path.write_bytes(whole[:size])
            assert recheck.main([str(FOLDER)]) == 2, (path, size)
        path.unlink()
        assert recheck.main([str(FOLDER)]) == 2
        assert recheck.main([str(path.parent), "--property", "linearizable"]) == 2
        assert capfd.readouterr().err.count("the stored run is incomplete") == 15
        path.write_bytes(whole)

    assert recheck.main([str(FOLDER)]) == 1


def test_a_cut_of_a_release_that_stated_no_lengths_is_refused_too(tmp_path):
    stored = Path(__file__).parents[2] / "compatibility/thirteenth_release/stored"
    (source,) = stored.rglob("test_nodes_and_measures_are_values")
    folder = Path(shutil.copytree(source, tmp_path / "scenario"))

    for path in (*folder.rglob("history.jsonl"), *folder.rglob("record.jsonl")):
        lines = path.read_text().splitlines(keepends=True)
        for count in (0, 1, len(lines) // 2, len(lines) - 1):
            path.write_text("".join(lines[:count]))
            assert recheck.main([str(folder)]) == 2, (path, count)
        path.write_text("".join(lines))


@pytest.mark.parametrize("name", ["data", "logs", "history.jsonl"])
@pytest.mark.parametrize("verdict", ["failed", "passed"])
def test_a_full_disk_costs_files_and_keeps_a_failure(tmp_path, monkeypatch, name, verdict):
    move, output = work_folder._move, tmp_path / "test_it"

    def move_until_full(source, target):
        move(source, target)
        if target == output / name:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    monkeypatch.setattr(work_folder, "_move", move_until_full)
    output.mkdir()
    with work_folder.work_folder(output, is_passable=False) as work:
        for each in ("data/n1/db", "logs/n1.log", "history.jsonl"):
            (work.path / each).parent.mkdir(parents=True, exist_ok=True)
            (work.path / each).touch()
        ScenarioSummary(plan="p", source="p", title="t", test="t", verdict=verdict).write(work.path)
        if verdict == "passed":
            with pytest.raises(CannotRun, match="No space left"):
                work.publish()
            assert ScenarioSummary.find(output) is None
            return
        work.publish()

    summary = ScenarioSummary.read(output)
    assert summary.verdict == "failed"
    assert summary.remarks == [f"`{name}` is not stored, because the disk is full"]
    assert {*os.listdir(output)} == {"data", "logs", "history.jsonl", "summary.json"} - {name}


@pytest.mark.realtime
def test_deeply_nested_data_breaks_neither_its_run_nor_the_next(project, planc):
    write(ONE_RUN, depth=1200)

    for _ in range(2):
        assert planc("run", "--on", "local").status == 1
        require_whole_failure()

    assert "the deepest folders of `data` are not stored" in ScenarioSummary.read(FOLDER).remarks


@pytest.mark.parametrize(
    "command",
    [
        "run --coverage",
        pytest.param("run --lf", marks=pytest.mark.nightly),
        pytest.param("mutate", marks=pytest.mark.nightly),
        pytest.param("mutate --controls", marks=pytest.mark.nightly),
        "hunt --runs 3 --plant stale_read",
    ],
)
def test_a_command_lists_all_that_it_writes(tmp_path, monkeypatch, planc, command):
    planc("init", str(tmp_path))
    monkeypatch.chdir(tmp_path)
    if "--lf" in command:
        assert planc("run", "--plant", "stale_read").status == 1

    assert planc(*command.split()).status in (0, 1)

    entries = json.loads(Path("reports", RECORD).read_text()).values()
    assert any(each["files"] for each in entries)
    assert [name for each in entries for name in each["foreign"]] == []
