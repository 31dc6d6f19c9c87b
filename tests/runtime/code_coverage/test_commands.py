"""The project's code that commands run is measured, or the report says why it is not."""

import json
import sys

import pytest

from planc_runtime.backend_support.launch import command_coverage
from planc_runtime.code_coverage.conversion import convert
from planc_runtime.code_coverage.run_coverage import MeasuredScenario, merge
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.interfaces.node_commands import Unmeasured
from planc_runtime.results.scenario_coverage import FileCoverage, ScenarioCoverage
from planc_vocabulary.source_languages import language_of
from support.coverage_projects import planc, reported, require_tools, shell, write

WORKER = 'import time\nprint("started", flush=True)\ntime.sleep(600)\n'
LOAD = 'import os\nprint("PLANC_COVERAGE" in os.environ)\n'
SERVICE = f"""plan "jobs"
service worker {{
  command "{sys.executable} shop/worker.py"
  cwd "{{project}}"
  ready log "started" within 1min
  %s
}}
"""
PYTHON_PLAN = """
client tool over exec {
  ask() run "PYTHON shop/call.py" returns output
  timeout 1min
}
client loader over exec {
  ask() run "PYTHON shop/load.py" returns output
  timeout 1min
}
cluster one { nodes 1 of worker }
workload asks on one {
  client loader
  mix ask 100%
}
scenario "commands" {
  expect exec "PYTHON shop/step.py" on n1 has errors == ""
  exec "sh -c 'PYTHON tools/anywhere.py'" on n1
  exec "PYTHON tests/check.py" on n1
  exec "PYTHON -I shop/isolated.py" on n1
  call tool.ask()
  inject drain into n1
  run asks for 1s at 1/s
}
"""


@pytest.mark.system
def test_python_in_each_kind_of_command(tmp_path):
    settings = """setup "PYTHON {project}/shop/prepare.py"
  hook drain exec "PYTHON shop/hook.py" undo nothing"""
    measured = ["shop/step.py", "shop/call.py", "shop/hook.py", "tools/anywhere.py"]
    others = ["shop/prepare.py", "shop/isolated.py"]
    scripts = [*measured, *others, "tests/check.py", "tools/other.py"]
    plan = (SERVICE % settings + PYTHON_PLAN).replace("PYTHON", sys.executable)
    write(tmp_path, dict.fromkeys(scripts, "print(1)\n"))
    write(tmp_path, {"shop/worker.py": WORKER, "shop/load.py": LOAD, "plans/jobs.plan": plan})
    shell("git init -q", tmp_path)

    status, output = planc(tmp_path, "run", "--on", "local", "--coverage")

    assert status == 0, output
    ran = {path: hit for (path, _), hit in reported(tmp_path, "jobs").items()}
    # The check that the system has recovered calls the client of the load too.
    del ran["shop/load.py"]
    (history,) = tmp_path.glob("reports/jobs/scenarios/*/history.jsonl")
    operations = map(json.loads, history.read_text().splitlines())
    assert {each["value"] for each in operations if each["workload"] == "asks"} == {"False\n"}
    assert ran == dict.fromkeys([*measured, "shop/worker.py"], True) | dict.fromkeys(others, False)
    assert ("tests/check.py", 1) not in reported(tmp_path)
    assert "does not measure `setup` commands" in output
    assert "does not measure an exec client in a load" in output
    assert "left no data of shop/isolated.py" in output
    assert output.count("not measured") == 3, output
    # An unmeasured command may run other lines of a script, so `--changed-since` takes it whole.
    (stored,) = json.loads((tmp_path / "reports/lines.json").read_text())["scenarios"].values()
    assert list(stored["lines"]) == ["shop/worker.py"]


@pytest.mark.system
def test_go_and_node_in_steps(tmp_path):
    require_tools("go")
    require_tools("typescript")
    main = "package main\nimport `os`\nfunc main() {\n\tprintln(1 / (2 - len(os.Args)))\n}\n"
    steps = """scenario "commands" {
  exec "bin/counted" on worker
  expect exec "bin/counted panic" on worker has errors contains "panic"
  exec "sh -c 'bin/plain'" on worker
  exec "node cli/main.js" on worker
}"""
    files = {f"cmd/{name}/main.go": main for name in ("counted", "plain")}
    files |= {"go.mod": "module x.io/shop\n", "cli/main.js": "1;\n", "web/page.js": "1;\n"}
    write(tmp_path, {**files, "shop/worker.py": WORKER, "plans/jobs.plan": SERVICE % "" + steps})
    shell("go build -buildvcs=false -cover -o bin/counted ./cmd/counted", tmp_path)
    shell("go build -buildvcs=false -o bin/plain ./cmd/plain", tmp_path)

    status, output = planc(tmp_path, "run", "--on", "local", "--coverage")

    assert status == 0, output
    for report in ("jobs", "_coverage"):
        ran = {path: hit for (path, _), hit in reported(tmp_path, report).items()}
        assert ran == dict.fromkeys(["shop/worker.py", "cmd/counted/main.go", "cli/main.js"], True)
    assert "not measured: exec: `plain` has no coverage counters" in output
    assert "partly lost: exec: a Go process ended abruptly" in output


@pytest.mark.skipif(sys.platform != "linux", reason="commands are measured on Linux")
@pytest.mark.parametrize(
    ("kind", "argv", "is_named"),
    [
        (Unmeasured.PROBE, ["cat", "ready"], False),
        (Unmeasured.SETUP, ["sh", "-c", "mkdir data"], False),
        (Unmeasured.SETUP, ["sh", "-c", f"cd .;{sys.executable} -m shop --key=secret"], True),
        (Unmeasured.PROBE, ["./healthy"], True),
        (Unmeasured.CONTAINER, ["only-in-the-image"], True),
        (Unmeasured.CLIENT_PROGRAM, [sys.executable, "shop.py"], True),
        (Unmeasured.TESTS, ["true"], True),
    ],
)
def test_a_skipped_command_is_named_if_it_can_run_the_project(kind, argv, is_named, tmp_path):
    write(tmp_path, {"shop.py": "x = 1\n", "healthy": "#!/bin/sh\n"})
    (tmp_path / "healthy").chmod(0o755)
    with command_coverage.measuring_commands(tmp_path / "coverage"):
        command_coverage.skip(kind, argv, tmp_path, {})

    record = convert(tmp_path, SourceTree(tmp_path), ())

    assert len(record.omissions) == is_named
    assert "secret" not in (tmp_path / "coverage/commands.jsonl").read_text()


@pytest.mark.parametrize(
    ("by_nodes", "counted"),
    [(["server.py"], "cli.js server.py"), ([], "cli.js idle.js")],
)
def test_a_language_that_only_commands_run_counts_whole_only_without_nodes(
    by_nodes, counted, tmp_path
):
    paths = [*by_nodes, "cli.js"]
    write(tmp_path, dict.fromkeys([*paths, "idle.js"], "x = 1\n"))
    files = {e: FileCoverage(lines={1}, hit={1}, language=language_of(e)) for e in paths}
    record = ScenarioCoverage(root="", files=files, by_commands={"cli.js"})

    total, _ = merge(SourceTree(tmp_path), [MeasuredScenario("a", "a.plan", "s", False, record)])

    assert " ".join(total.files) == counted
