"""Tests of services that are built from the project's files, or that run among them."""

import os
import shutil
import subprocess
import sys
import time
import zipfile
from pathlib import Path

import pytest

from planc.cli.main import main
from planc.execution.impact.edit_tracker import EditTracker
from planc.execution.runner.result import RunProgress, RunResult
from planc.mutate.source.mutant_result import classify_run
from planc.project.project import Project as PlanProject
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.engine.startup.stale_programs import newer_source
from planc_runtime.results.progress_messages import ScenarioResult

from .conftest import service

pytestmark = [pytest.mark.system, pytest.mark.only_on("Linux")]

SERVER = "#!/bin/sh\necho listening\nexec sleep 1000\n"
CLUSTER = "cluster c { nodes 1 of app }\n"


def write(files: dict[str, str]) -> None:
    for name, text in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text)
        Path(name).chmod(0o755 if text.startswith("#!") else 0o644)


def app(*lines: str) -> str:
    return "\n".join(["service app {", *lines, 'ready log "listening" within 60s', "}", CLUSTER])


def test_one_build_serves_all_workers_and_services_and_fixtures_are_passed(project, monkeypatch):
    build = 'build command "sh build.sh {project}/builds"'
    text = 'plan "p"\n' + service("app", build) + service("other", build)
    for name in ("app", "other"):
        text += f'scenario "{name}" {{\n cluster c {{ nodes 1 of {name} }}\nexpect n1.running\n}}\n'
    write({"plans/p.plan": text, "build.sh": 'echo once >>"$1"'})
    assert main(["compile"]) == main(["check", "--on", "sim"]) == 0
    assert main(["eject", "other", "--to", "test_mine.py"]) == 0
    assert not Path("builds").exists()
    ejected = Path("test_mine.py").read_text().replace("Scenario)", "Scenario, request)")
    write({"test_mine.py": ejected + "    assert request.node.name.endswith('0]'), 'second'\n"})
    command = "-m pytest -n2 --planc-repeat 2 generated test_mine.py -p xdist.plugin"
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    monkeypatch.setenv("PYTEST_ADDOPTS", "-p planc_runtime.pytest_plugin")

    done = subprocess.run([sys.executable, *command.split()], capture_output=True, text=True)

    assert "1 failed, 5 passed" in done.stdout, done.stdout + done.stderr
    assert "AssertionError" not in done.stdout
    assert Path("builds").read_text() == "once\n"


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("cp server.sh made", ""),
        ("sh fail.sh", "main.go:3: undefined"),
        ("true", "did not create made"),
        ("true && cp server.sh made", "has no shell"),
        ("no-such-compiler", "not on the PATH"),
    ],
)
def test_a_build_makes_the_program_or_is_an_error(project, command, expected):
    write({"server.sh": SERVER, "fail.sh": "echo main.go:3: undefined >&2; seq 99; exit 1"})
    lines = f'build command "{command}"', 'command "made"', 'needs binary made from path "made"'

    summary = project.run(app(*lines), "expect n1.running", "local")

    assert summary.verdict == ("error" if expected else "passed"), summary.because
    assert expected in summary.because
    progress = RunProgress(outcomes=[ScenarioResult.of("it", summary, "")])
    assert not classify_run(None, RunResult(1, progress, 0.0, False)).killed
    if not expected:
        Path("made").unlink()
        assert main(["check", "--on", "local"]) == 0


def test_a_failed_build_ends_a_hunt_with_its_output(project, capsys):
    text = 'plan "p"\n' + app('build command "sh build.sh"', 'command "api"', "ports http 80")
    text += 'workload w on c { command "true" }\nscenario "s" { run w }'
    write({"plans/p.plan": text, "build.sh": "echo once >>builds; seq 9; echo undefined; exit 1"})

    assert main(["hunt", "--on", "local"]) == 2

    output = capsys.readouterr()
    assert "building app: sh build.sh" in output.out
    assert "    undefined" in output.err
    assert Path("builds").read_text() == "once\n"
    assert not Path("plans/found").exists()


def test_a_build_ends_when_its_run_is_killed(project):
    os.mkfifo("alive")
    code = "from planc_runtime.engine.builds.build_process import run_build\n"
    code += "run_build(['sh', '-c', 'sleep 1000 >alive & wait'], '.', {})"
    with subprocess.Popen([sys.executable, "-c", code]) as run, open("alive") as pipe:
        run.kill()
        assert pipe.read() == ""


def test_a_declared_name_hides_the_project_root(project):
    assert project.run('let project = "x"', 'expect "{project}" == "x"').verdict == "passed"
    assert project.run("", f'expect project == "{project.root}"').verdict == "passed"


@pytest.mark.parametrize(
    "command", ["./run.sh", "sh web/run.sh", "make serve", "api", "python3 -m shop", "python3 -m a"]
)
def test_the_advice_for_a_usual_command_works(project, command):
    write(dict.fromkeys(["run.sh", "web/run.sh", "bin/api"], SERVER))
    write({"Makefile": "serve:\n\t./run.sh\n", "a.py": "exec(open('src/shop.py').read())"})
    write({"src/shop.py": "import time\nprint('listening')\ntime.sleep(1000)"})

    failed = project.run(app(f'command "{command}"'), "expect n1.running", "local")
    assert "help:" in failed.because
    line = failed.because.splitlines()[-1]
    fixed = project.run(app(f'command "{command}"', line), "expect n1.running", "local")

    assert (fixed.verdict, fixed.remarks) == ("passed", []), fixed.because


def test_a_folder_is_copied_with_its_programs(project):
    write({"web/bin/run": SERVER, "web/conf": "old"})
    Path("web/loop").symlink_to(".")
    lines = 'command "app/bin/run"', 'file "app" from "web/"', 'file "app/conf" = "new"'
    summary = project.run(app(*lines), 'expect file(n1, "app/conf") == "new"', "local")
    assert summary.verdict == "passed", summary.because


@pytest.mark.parametrize(("folder", "verdict"), [(".", "inconclusive"), ("{node.data}", "passed")])
def test_a_power_cut_neither_touches_nor_vouches_for_data_in_the_project(project, folder, verdict):
    write({"run.sh": SERVER.replace("echo", 'echo row >>"$1/rows"; echo')})
    lines = f'command "./run.sh {folder}"', 'cwd "{project}"'
    body = "lose unsynced writes of n1; start n1; expect n1.running"

    summary = project.run(app(*lines), body, "local")

    assert summary.verdict == verdict, summary.because
    if folder == ".":
        assert "rows, outside `{node.data}`" in summary.because
        assert not Path("rows").exists()


def edited(name: str) -> None:
    os.utime(name, (time.time() + 60,) * 2)


GO = {
    "go.mod": "module example.com/m\n",
    "cmd/api/main.go": 'package main\nimport "example.com/m/conf"\nfunc main() {print(conf.A)}',
    "conf/a.go": "package conf\nconst A = 1",
    "cmd/other/main.go": "package main",
}
C = {"main.c": '#include "a.h"\nint main() {}', "a.h": "", "other.c": ""}
RUST = {"src/main.rs": "mod a; fn main() {}", "src/a.rs": "", "tool/other.rs": ""}
JAVA = {"src/a/Api.java": "package a;", "src/b/Api.java": "package b;"}
TS = dict.fromkeys(["dist/api.js", "dist/a.js", "src/api.ts", "src/a.ts", "ui/api.ts"], "")


@pytest.mark.parametrize(
    ("files", "build", "program"),
    [
        pytest.param(GO, "go build -buildvcs=false ./cmd/api", "api", marks=pytest.mark.nightly),
        (C, "cc main.c -o api", "api"),
        pytest.param(RUST, "rustc src/main.rs -o api", "api", marks=pytest.mark.nightly),
        (JAVA, "true", "api.jar"),
        (TS, "touch dist/api.js dist/a.js", "dist/api.js"),
    ],
)
def test_only_its_own_sources_make_a_program_old(project, files, build, program):
    if shutil.which(build.split()[0]) is None:
        pytest.skip(f"cannot run {build}")
    write(files)
    with zipfile.ZipFile("api.jar", "w") as jar:
        jar.writestr("BOOT-INF/classes/a/Api.class", "")
    subprocess.run(build.split(), check=True)
    shutil.copy(shutil.which("sleep"), "foreign")
    *_, source, unrelated = files
    tree = SourceTree(project.root)

    edited(unrelated)
    assert newer_source(program, tree) is None
    edited(source)
    assert newer_source(program, tree) == source
    assert newer_source("foreign", tree) is None


@pytest.mark.parametrize("command", ["{project}/run.sh", "npm start"])
def test_an_old_program_behind_a_start_script_gets_a_remark(project, command):
    if command == "npm start" and shutil.which("npm") is None:
        pytest.skip("npm is not installed")
    write({"package.json": '{"scripts": {"start": "./run.sh"}}', ".npmrc": "update-notifier=false"})
    write({**TS, "dist/api.js": SERVER, "run.sh": '#!/bin/sh\nexec "$(dirname "$0")/dist/api.js"'})
    edited("src/a.ts")
    summary = project.run(app(f'command "{command}"'), "expect n1.running", "local")
    assert summary.verdict == "passed", summary.because
    assert summary.remarks[0].startswith("dist/api.js is older than src/a.ts")


def test_watch_reruns_for_sources_but_not_for_what_builds_write(project, monkeypatch):
    monkeypatch.setattr("planc.execution.impact.source_tracker._PAUSE_FACTOR", 0)
    text = 'plan "p"\n' + app('build command "make"', 'command "api"')
    write({"plans/p.plan": text + 'scenario "s" { expect n1.running }', "a.go": "", "gen.go": ""})
    plans = PlanProject.find()
    tracker, moments = EditTracker(plans, []), iter(range(99))

    def causes_another_round(saved: dict[str, str]) -> bool:
        tracker.checkpoint()
        tracker.track_inputs(result := plans.generate([]))
        assert tracker.changed_tests(result) == {"plans/p.plan": ["test_s"]}
        write({"bin/api": "x" * next(moments), **saved})
        os.utime("gen.go", (next(moments),) * 2)
        assert not tracker.has_edits()
        tracker.mark_as_run()
        tracker.end_round()
        return tracker.has_edits()

    assert causes_another_round({})
    assert not causes_another_round({})
    write({"README.md": "text"})
    assert not tracker.has_edits()
    write({"new.go": ""})
    assert tracker.has_edits()
    assert causes_another_round({"a.go": "1"})
    assert causes_another_round({"a.go": "22"})
    assert not causes_another_round({})
