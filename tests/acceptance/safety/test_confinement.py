"""No real file changes, whichever program of a copy or of planc's own making writes it."""

import asyncio
import json
import os
import re
import shutil
import subprocess
import sys
import uuid
from contextlib import closing
from pathlib import Path

import pytest
from tests.acceptance.safety import writer
from tests.support import sandboxes

from planc.init.recording.recorded_command import RecordedCommand
from planc_host.system_calls import landlock
from planc_runtime.backends.docker.project_files import ProjectFiles
from planc_runtime.interfaces.backend import HostCommand, Settings
from support import launch

pytestmark = [pytest.mark.system, pytest.mark.only_on("Linux")]
folder, user = sandboxes.folder, sandboxes.user

PRIVATE = {"project": "data", "home": "~/.app"}
REFUSED = ("outside", "behind_link", "real_project")
SITE = f"""
service site {{
  command "{sys.executable} -m http.server 8000 --bind {{node.ip}}"
  ports   http 8000
  ready   tcp on http within 60s
}}
"""
# The suites read their responses. Otherwise they would close with a TCP reset, and without
# namespaces planc could miss so short a connection.
SUITE = """
import os, subprocess, urllib.request
try:
    urllib.request.urlopen(os.environ["PLANC_URL"]).read()
except OSError:
    subprocess.run(["sh", "write.sh"])
    raise
with open("results.txt", "a") as results:
    results.write("passed\\n")
"""
REPORTING_SUITE = """
import os, urllib.request
try:
    outcome = urllib.request.urlopen(os.environ["PLANC_URL"]).read() and ""
except OSError:
    outcome = "<failure/>"
with open("found.xml", "w") as report:
    report.write(f'<testsuite><testcase name="site">{outcome}</testcase></testsuite>')
"""


@pytest.fixture
def root(folder):
    """A project whose `write.sh` makes each change in each place."""
    root = folder / "home/shop"
    real = {name: folder / name for name in REFUSED} | {"real_project": root / "named"}
    for each in (root / "data", folder / "home/.app", *real.values()):
        writer.prepare(each)
    (root / "link").symlink_to(real["behind_link"])
    places = PRIVATE | real | {"behind_link": "link"}
    arguments = " ".join(f"'{name}={path}'" for name, path in places.items())
    (root / "write.sh").write_text(f"{sys.executable} writer.py 136 {arguments}\n")
    shutil.copy(writer.__file__, root)
    (root / "plans").mkdir()
    (root / "planc.yaml").write_text("plans: plans\n")
    return root


def state(folder):
    """Describe the test's files. Any change of a file also changes its ctime."""
    tops = ("outside", "behind_link", "home/.app", "home/shop/data", "home/shop/named")
    paths = (each for top in tops for each in (folder / top, *(folder / top).rglob("*")))
    return {
        each: (each.lstat().st_ctime_ns, each.lstat().st_mode, each.is_file() and each.read_bytes())
        for each in paths
    }


def run(root, user, mode, plan, *options):
    """Return planc's output in one line, after a check that no file has changed."""
    (root / "plans/p.plan").write_text(f'plan "Shop"\n{plan}')
    settings = sandboxes.as_user(user, folder := root.parents[1], PLANC_NETWORK_MODE=mode)
    before = state(folder)
    ended = launch.planc("run", "--on", "local", "-n", "1", *options, cwd=root, **settings)
    assert state(folder) == before
    return " ".join((ended.stdout + ended.stderr).split())


def outcomes_in(text):
    return json.loads(re.search(r"outcomes (.*)", text)[1])


def logs_of(root):
    return "".join(each.read_text() for each in root.glob("reports/**/logs/*.log"))


def assert_like_plain_host(outcomes, folder):
    writer.prepare(folder / "plain")
    command = [sys.executable, writer.__file__, "1", f"plain={folder}/plain"]
    env = {**os.environ, "TMPDIR": str(folder)}
    plain = outcomes_in(subprocess.check_output(command, text=True, env=env))["plain"]
    for name in writer.OPERATIONS:
        assert {place: outcomes[place][name] for place in PRIVATE} == dict.fromkeys(
            PRIVATE, plain[name]
        ), name
    refusals = {str(each) for place in REFUSED for each in outcomes[place].values()}
    assert refusals == {"EACCES", "EXDEV"}


@pytest.mark.parametrize("mode", ["redirect", pytest.param("loopback", marks=pytest.mark.nightly)])
def test_a_node_changes_only_private_files(root, user, mode):
    plan = """
    service job {
      command "sh -c 'sh write.sh; exec sleep 1000'"
      cwd     "{project}"
      ready   log "outcomes" within 60s
    }
    scenario "writes" { expect job.n1.running }
    """

    output = run(root, user, mode, plan)

    assert "1 passed" in output, output
    assert_like_plain_host(outcomes_in(logs_of(root)), root.parents[1])


@pytest.mark.parametrize(
    ("setting", "step"),
    [
        ('setup "sh write.sh"', "expect job.n1.running"),
        ("", 'expect exec "sh write.sh" on job.n1'),
        ('sandbox\nbuild command "sh write.sh"', "expect job.n1.running"),
    ],
    ids=["setup", "exec", "build"],
)
def test_the_commands_of_a_service_change_no_file(root, setting, step):
    # A build may add to the home folder.
    (root / "write.sh").write_text((root / "write.sh").read_text().replace("'home=~/.app'", ""))
    plan = f"""
    service job {{
      {setting}
      command "sleep 1000"
      cwd     "{{project}}"
    }}
    scenario "writes" {{ {step} }}
    """

    assert "1 passed" in run(root, None, "redirect", plan)


def test_a_recorded_command_changes_only_private_files(root, monkeypatch, capfd):
    monkeypatch.setenv("HOME", str(root.parent))
    before = state(root.parents[1])

    assert RecordedCommand(root, "sh write.sh").run({}, lambda: None) == 0

    assert state(root.parents[1]) == before
    printed = capfd.readouterr()
    assert "refused a change of" in printed.err
    assert_like_plain_host(outcomes_in(printed.out), root.parents[1])


def test_a_build_installs_into_the_home_folder_but_changes_nothing_there(root):
    (root / "build.sh").write_text(
        "mkdir ~/.tool; echo tool >~/.tool/program; ln -s ~/.tool/program program\n"
        "echo changed >~/.app/overwrite/file; touch ~/.app/overwrite/file-journal\n"
    )
    plan = """
    service job {
      sandbox
      build command "sh build.sh"
      command "sleep 1000"
    }
    scenario "built" { expect exec "grep tool program" on job.n1 }
    """

    assert "1 passed" in run(root, None, "redirect", plan)


def test_only_a_refusal_makes_a_failure_inconclusive(root):
    file = root.parents[1] / "outside/overwrite/file"
    plan = f"""
    service job {{ command "sleep 1000" }}
    scenario "refused" {{ expect exec "truncate -s 0 {file}" on job.n1 }}
    scenario "broken" {{ expect exec "sh -c 'mkdir -p {file.parent}; rm {file}.absent'" on job.n1 }}
    """

    output = run(root, None, "redirect", plan)

    assert "1 failed" in output, output
    assert "1 inconclusive" in output
    assert f"refused a change of {file};" in output


def test_a_call_that_the_watch_lets_a_signal_interrupt_is_no_failure(root):
    (root / "timer.py").write_text(
        "import os, signal\n"
        "signal.signal(signal.SIGALRM, lambda *_: None)\n"
        "signal.setitimer(signal.ITIMER_REAL, 0.0002, 0.0002)\n"
        "try:\n"
        "    for _ in range(5000):\n"
        "        os.mkdir('turn'), os.rmdir('turn')\n"
        "finally:\n"
        "    signal.setitimer(signal.ITIMER_REAL, 0)\n"
    )
    plan = f"""
    service job {{ command "sleep 1000" }}
    scenario "timer" {{ expect exec "{sys.executable} {{project}}/timer.py" on job.n1 }}
    """

    output = run(root, None, "redirect", plan)

    assert "1 passed" in output or "1 inconclusive" in output, output


def test_new_entries_of_shared_folders_last_for_one_scenario(root):
    paths = [Path(each, f"planc-test-{uuid.uuid4().hex}") for each in ("/tmp", "/dev/shm")]
    names = " ".join(map(str, paths))
    steps = f"""
      expect exec "mkdir {names}" on job.n1
      expect exec "touch {paths[0]}/lock {paths[1]}/memory" on job.n1
    """
    plan = f"""
    service job {{ command "sleep 1000" }}
    scenario "first" {{ {steps} }}
    scenario "second" {{ {steps} }}
    """

    assert "2 passed" in run(root, None, "redirect", plan)
    assert not any(each.exists() for each in paths)


@pytest.mark.skipif(not landlock.is_available(), reason="this kernel has no Landlock")
def test_the_kernel_refuses_a_write_without_the_watch(tmp_path):
    code = (
        "import sys; from planc_host.confinement import Confinement\n"
        "from planc_runtime.linux.confinement.policy import restrict\n"
        "restrict(Confinement('', '', ['own'], ''), is_watched=False)\n"
        "open('own/file', 'w'); open('file', 'w')"
    )
    (tmp_path / "own").mkdir()

    subprocess.run([sys.executable, "-c", code], cwd=tmp_path, capture_output=True)

    assert [each.relative_to(tmp_path) for each in tmp_path.rglob("file")] == [Path("own/file")]


@pytest.mark.parametrize(
    ("mode", "options", "results"),
    [
        ("userns", (), ["passed\n"]),
        ("redirect", (), ["passed\n"]),
        ("userns", ("--control", "error-responses"), []),
    ],
    ids=["in a view", "in a copy", "with a defect"],
)
def test_only_the_plans_own_executions_of_a_suite_change_files(root, mode, options, results):
    (root / "suite.py").write_text(SUITE)
    plan = f"""{SITE}
    workload tests on site {{ command "{sys.executable} suite.py" }}
    scenario "tests" {{ run tests }}
    """

    output = run(root, None, mode, plan, *options)

    assert outcomes_in(logs_of(root))["project"]["overwrite"] == ["new", ["empty", "file"]], output
    assert [each.read_text() for each in root.glob("results.txt")] == results
    if not options:
        # In a copy, the suite's refused writes may be what has failed it against the stub.
        assert ("1 inconclusive" if mode == "redirect" else "1 passed") in output, output


def test_a_private_command_of_the_docker_backend_is_confined(root, monkeypatch):
    """The command is executed here, as the backend's server would, so it needs no engine."""
    monkeypatch.setenv("HOME", str(root.parent))
    (scenario := root.parents[1] / "scenario").mkdir()
    before, files = state(root.parents[1]), ProjectFiles(Settings(0, scenario, project=root))
    with closing(files):
        asyncio.run(files.private_files())
        script = ("sh", "-c", f"cd {root} && sh write.sh")
        command = files.confined(HostCommand(script, scenario / "output", is_private=True))

        printed = subprocess.check_output(command.argv, env=command.env, text=True)

        assert "refused a change of" in files.refusals()[0]
    assert state(root.parents[1]) == before
    assert_like_plain_host(outcomes_in(printed), root.parents[1])


@pytest.mark.parametrize("mode", ["userns", pytest.param("redirect", marks=pytest.mark.nightly)])
def test_the_report_of_a_private_execution_is_read(root, mode):
    """The command's status hides the failure, which only its report in the project shows."""
    (root / "suite.py").write_text(REPORTING_SUITE)
    plan = f"""{SITE}
    workload tests on site {{ command "{sys.executable} suite.py" }}
    scenario "tests" {{ run tests }}
    """

    output = run(root, None, mode, plan)

    assert "1 passed" in output, output
    assert "failure" not in (root / "found.xml").read_text()
