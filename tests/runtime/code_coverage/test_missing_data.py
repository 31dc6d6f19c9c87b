"""Go programs that are built and ended in different ways, and what planc says about lost data."""

import json
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

import pytest

from planc_runtime.code_coverage import jacoco_installation
from planc_runtime.code_coverage.node_folder import GO, SAVERS
from planc_runtime.linux.coverage_snapshot.snapshot import save_processes
from support.coverage_projects import (
    PATH,
    PLAN,
    SCENARIOS,
    SERVICES,
    TRUTH,
    build,
    command_of,
    planc,
    ran,
    reported,
    require_tools,
    shell,
    write,
)

# These tests mostly compile, which would starve real-time tests, and they judge no durations.
pytestmark = [pytest.mark.system, pytest.mark.deterministic]

CALM = 'scenario "calm" { expect call caller.ask("plain") has value == "1" }'
GATED = "backend: local\ngates: {code-coverage: 10%}\n"
WAITER = """package main

import (
	"bufio"
	"fmt"
	"os"

	"example.com/shop/internal/unused"
)

func main() {
	for range 7 {
		unused.Unused()
	}
	fmt.Println("up")
	bufio.NewReader(os.Stdin).ReadByte()
}
"""


@pytest.mark.parametrize(
    "flags",
    [
        "-covermode=count",
        "-covermode=atomic -trimpath -ldflags='-s -w'",
        pytest.param("-covermode=count -buildmode=pie", marks=pytest.mark.nightly),
        pytest.param("-covermode=count -ldflags=-linkmode=external", marks=pytest.mark.nightly),
    ],
)
def test_a_copy_of_go_counters_equals_what_go_writes_at_exit(flags, tmp_path):
    root = build("go", tmp_path / "shop", "true")
    write(root, {"main.go": WAITER})
    shell(f"go build -buildvcs=false -cover {flags} -o server", root)
    for folder in (GO, SAVERS):
        (tmp_path / folder).mkdir()
    env = {"GOCOVERDIR": str(tmp_path / GO)}
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen(["/bin/sh", "-c", "./server; :"], cwd=root, env=env, **pipes) as process:
        process.stdout.readline()
        (saved,) = save_processes(process.pid, tmp_path, signal.SIGTERM, is_paused=False)
        shutil.copytree(tmp_path / GO, tmp_path / "copied")
        saved.go_counters.unlink()

    for folder in (GO, "copied"):
        shell(f"go tool covdata textfmt -i={folder} -o {folder}.out", tmp_path)
    assert " 7\n" in (tmp_path / "go.out").read_text()
    assert (tmp_path / "copied.out").read_text() == (tmp_path / "go.out").read_text()


def test_linked_code_without_counters_is_not_reported_as_never_run(tmp_path: Path) -> None:
    root = build("go", tmp_path, "true")
    function = "func F() int {\n\treturn %s\n}\n"
    sources = {
        "go.mod": (root / "go.mod").read_text()
        + "require x.io/lib v0.0.0\nreplace x.io/lib => ./lib\n",
        "votes.go": 'package main\nimport "x.io/lib"\nvar _ = lib.F()\n',
        "lib/go.mod": "module x.io/lib\n",
        "lib/a.go": 'package lib\nimport (\n// (old) "x.io/lib/idle"\nd "x.io/lib/deep"\n)\n'
        + function % "d.F()",
        "lib/deep/b.go": "package deep\n" + function % 1,
        "lib/idle/c.go": "package idle\n" + function % 1,
        "side/main.go": 'package main\nimport "time"\nfunc main() { time.Sleep(time.Hour) }\n',
    }
    scenario = f"""service side {{ command "{root}/bin/side" }}
scenario "both" {{
  cluster two {{ nodes 1 of side as bystander }}
  expect call caller.ask("plain") on one.n1 has value == "1"
}}"""
    plan, gates = PLAN % (command_of("go", root), scenario), "{lib: 50%, .: 10%}"
    write(root, {**sources, "plans/shop.plan": plan, "planc.yaml": GATED.replace("10%", gates)})
    shell(f"{SERVICES['go'].build} && go build -buildvcs=false -o bin/side ./side", root)

    status, output = planc(root, "run")

    counted = re.findall(r"SF:(.*)", (root / "reports/_coverage/lcov.info").read_text())
    assert counted == ["internal/unused/unused.go", "lib/idle/c.go", "main.go"], output
    assert "-coverpkg" in output
    assert status == 3, output
    assert "inconclusive code coverage, lib" in output
    # The other files reach their share even if none of the code without counters ran.
    assert "inconclusive code coverage, other" not in output
    gaps = planc(root, "gaps")[1]
    assert "lib/idle/c.go:" in gaps
    assert "lib/a.go:" not in gaps
    assert "-coverpkg" in gaps


def test_an_unmeasured_service_keeps_the_gate_from_passing(tmp_path):
    """The Python service is covered well, but the figure says nothing about the one in Go."""
    build("python", tmp_path)
    root = build("go", tmp_path / "server", "go build -buildvcs=false -o bin/server").parent
    others = f"""
service other {{ {command_of("go", root / "server")} }}
service idle {{ command "sleep 1000" }}
scenario "both" {{
  cluster two {{ nodes 1 of other as api }}
  cluster three {{ nodes 1 of idle as bystander }}
  expect call caller.ask("plain") on one.n1 has value == "1"
}}"""
    plan = PLAN % (command_of("python", root), others)
    write(root, {"plans/shop.plan": plan, "planc.yaml": GATED})

    status, output = planc(root, "run")

    assert status == 3, output
    assert re.search(r"not measured: api1?: `server` has no .* `go build -cover`", output), output
    assert re.search(r"not measured: bystander1?: `sleep` is in no language", output)
    assert "inconclusive code coverage" in output

    write(root, {"planc.yaml": GATED.replace("10%", "{server: 0%, .: 10%}")})
    status, output = planc(root, "run")
    assert status == 0, output


@pytest.mark.parametrize("is_wrapped", [False, True])
def test_a_panic_is_reported_as_lost_data(is_wrapped, tmp_path):
    root = build("go", tmp_path)
    scenario = """scenario "panic" {
  mortal
  expect call caller.ask("panic") fails
  wait until not n1.running within 1min
  start n1
  wait until ready(n1) within 1min
}"""
    command = command_of("go", root)
    if is_wrapped:
        command = f"command \"sh -c '{root}/bin/server {{node.ip}}; exit 1'\""
    gates = GATED.replace("10%", "100%")
    write(root, {"plans/shop.plan": PLAN % (command, scenario), "planc.yaml": gates})

    status, output = planc(root, "run")

    how = "a Go process ended abruptly," if is_wrapped else "`server` exited with status 2"
    assert f"partly lost: n1: {how} without saving the lines that ran since" in output
    # The lost lines might have reached the share.
    assert status == 3, output
    assert "but some data was lost" in output


@pytest.mark.parametrize("name", ["gcc", "typescript"])
@pytest.mark.realtime
def test_a_crash_of_a_paused_node(name, tmp_path):
    """The heal starts the node again, so the scenario also ends a process that has just begun."""
    root = build(name, tmp_path)
    scenario = CALM.replace("{ ", "{\n").replace(" }", "\npause n1\ncrash n1\n}")
    write(root, {"plans/shop.plan": PLAN % (command_of(name, root), scenario), "planc.yaml": GATED})

    status, output = planc(root, "run")

    assert status == 0, output
    assert not re.search("not measured|lost", output), output
    assert ran(name, root)["plain"]


def test_a_missing_tool_is_named(tmp_path):
    root = build("typescript", tmp_path)
    plan = PLAN % (command_of("typescript", root), CALM)
    write(root, {"plans/shop.plan": plan, "planc.yaml": GATED})
    folders = [each for each in PATH.split(os.pathsep) if not os.path.exists(f"{each}/c8")]
    node = Path(shutil.which("node", path=PATH))
    (root / ".bin").mkdir()
    (root / ".bin/node").symlink_to(node)

    status, output = planc(root, "run", path=os.pathsep.join([str(root / ".bin"), *folders]))

    assert status == 3, output
    assert "not measured: n1: c8" in output
    assert "npm install --save-dev c8" in output


def test_a_jvm_with_its_own_jacoco_agent_still_starts(tmp_path):
    root = build("java", tmp_path)
    if (agent := jacoco_installation.find_agent()) is None:
        pytest.skip(jacoco_installation.INSTALL)
    command = command_of("java", root).replace("java ", f"java -javaagent:{agent} ")
    write(root, {"plans/shop.plan": PLAN % (command, CALM), "planc.yaml": GATED})

    status, output = planc(root, "run")

    assert status == 3, output
    assert "1 passed" in output
    assert "the service's own JaCoCo agent sends the data elsewhere" in output


def test_a_program_that_is_older_than_its_source(tmp_path):
    root = build("go", tmp_path)
    os.utime(root / "bin/server", (0, 0))
    write(root, {"plans/shop.plan": PLAN % (command_of("go", root), CALM), "planc.yaml": GATED})

    status, output = planc(root, "run")

    assert status == 3, output
    assert "outdated: n1: `server` is older than main.go" in output


def test_a_panic_during_a_stop_is_reported_and_the_end_sends_no_stop_signal(tmp_path):
    root = build("go", tmp_path, "true")
    handler = """package main
import ("os"; "os/signal"; "syscall")
func init() {
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	go func() { panic(<-stop) }()
}
"""
    plan = PLAN % (command_of("go", root), CALM)
    write(root, {"stop.go": handler, "plans/shop.plan": plan, "planc.yaml": GATED})
    shell(SERVICES["go"].build, root)

    assert "lost" not in planc(root, "run")[1]
    assert ran("go", root)["plain"]

    stops = CALM.replace("{ ", "{\n").replace(" }", "\nrestart n1\n}")
    write(root, {"plans/shop.plan": PLAN % (command_of("go", root), stops)})
    assert "without saving the lines that ran after its stop signal" in planc(root, "run")[1]


BUSY = """#!/usr/bin/env node
const fs = require("fs");
require("net").createServer((connection) => {
  connection.on("error", () => {});
  connection.on("data", () => {
    fs.writeSync(connection._handle.fd, "1\\n");
    // This loop ends as soon as planc begins to save, so the next line would certainly run.
    while (!fs.existsSync(freeze)) work();
    work();
    fs.writeFileSync(`${__dirname}/../flushed`, "");
  });
}).listen(7000, process.argv[2]);
const freeze = `${process.env.PLANC_COVERAGE_SAVERS}/freeze`;
// It stays out of the runtime: a process that is stopped at one of its locks cannot save.
function work() {
  for (let turn = 0; turn < 1e7; turn++) step();
}
function step() {}
"""


@pytest.mark.realtime
def test_a_busy_script_does_not_finish_its_work_during_the_save(tmp_path):
    require_tools("typescript")
    scenario = CALM.replace("{ ", "{\n").replace(" }", "\ncrash n1\n}")
    plan = PLAN % (f'command "node {tmp_path}/bin/server {{node.ip}}"', scenario)
    write(tmp_path, {"bin/server": BUSY, "plans/shop.plan": plan, "planc.yaml": GATED})

    # A stop can still meet a lock. planc must then give up the data, and not resume the script.
    for _ in range(4):
        status, output = planc(tmp_path, "run")
        assert not (tmp_path / "flushed").exists()
        if "partly lost" not in output:
            break

    assert status == 0, output
    assert "lost" not in output
    assert reported(tmp_path)["bin/server", 6]


def test_gaps_reads_go_also_from_the_reports_of_earlier_releases(tmp_path):
    root = build("go", tmp_path)
    write(root, {"plans/shop.plan": PLAN % (command_of("go", root), CALM), "planc.yaml": GATED})
    assert planc(root, "run")[0] == 0
    assert "internal/unused/unused.go" in planc(root, "gaps")[1]

    # Those releases stored only Go's own files, in `coverage/go`.
    data = "reports/shop/scenarios/*/coverage"
    shell(f"rm -r {data}/nodes {data}/lines.json reports/shop/coverage reports/shop/*e.xml", root)

    output = planc(root, "gaps")[1]
    assert "internal/unused/unused.go" in output
    assert "main.go" not in output


def test_workers_of_dask_are_merged(tmp_path):
    distributed = pytest.importorskip("distributed")
    root = build("go", tmp_path)
    service = 'command "server {node.ip}"\n  needs binary server from path "bin/server"'
    calm, crash = SCENARIOS.split('scenario "crash"')
    plans = {"calm": calm, "crash": f'scenario "crash"{crash}'}
    write(root, {f"plans/{name}.plan": PLAN % (service, text) for name, text in plans.items()})
    settings = {"n_workers": 2, "threads_per_worker": 1, "dashboard_address": None}
    with distributed.LocalCluster(host="127.0.0.1", env={"PATH": PATH}, **settings) as cluster:
        options = ["--on", "local", "--coverage", "--dask", cluster.scheduler_address]
        status, output = planc(root, "run", *options)

    assert status == 0, output
    assert ran("go", root) == TRUTH
    table = (root / "reports/summary.md").read_text()
    assert "| component | lines | covered | calm | crash | only with faults |" in table


def test_a_scenario_that_lost_data_is_not_selected_by_its_lines(tmp_path):
    root = build("python", tmp_path)
    suicide = 'ctypes.CDLL(None)._exit(1) if word == "die" else None\n    if word == "plain"'
    source = (root / "shop/server.py").read_text().replace('if word == "plain"', suicide)
    dies = """
scenario "dies" {
  mortal
  expect call caller.ask("die") fails
  wait until not n1.running within 1min
  start n1
  wait until ready(n1) within 1min
}"""
    plan = PLAN % (command_of("python", root), CALM + dies)
    write(root, {"shop/server.py": f"import ctypes\n{source}", "plans/shop.plan": plan})
    shell("git init -q", root)

    status, output = planc(root, "run", "--on", "local", "--coverage")

    assert status == 0, output
    stored = json.loads((root / "reports/lines.json").read_text())
    assert list(stored["scenarios"]) == ["plans/shop.plan::test_calm"]
