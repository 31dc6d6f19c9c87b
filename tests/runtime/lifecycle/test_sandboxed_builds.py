"""A build in the sandbox keeps its outputs and downloads packages, but spares everything else."""

import json
import os
import random
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from tests.support import sandboxes
from tests.support.sandboxes import as_user

from planc_host.system_calls import landlock
from planc_runtime.backend_support.sandbox_request import LAUNCHER, SandboxRequest, find_gaps
from support import launch

pytestmark = [pytest.mark.system, pytest.mark.only_on("Linux")]
folder, user = sandboxes.folder, sandboxes.user

LISTING = "find . -name .planc -prune -o -printf '%p %y %m %l\\n' -type f -exec cksum {} + | sort"
PLAN = """plan "p"
service app {
  sandbox
  BUILDS
  command "sh -c 'cat page; echo done; exec sleep 600'"
  ready log "done" within 60s
}
cluster c { nodes 1 of app }
scenario "s" { expect ready(n1) }
"""


class Project:
    def __init__(self, folder, user):
        # A project in a cache is no cache.
        self.root = folder / "home/node_modules/project"
        self.root.mkdir(parents=True)
        self._folder, self._user, self._report = folder, user, folder / "report"
        self.store = "commands/own"

    def outside(self, script):
        return shell(script, self.root)

    def start(self, script, *, is_build=True):
        report = str(self._report) if is_build else None
        request = SandboxRequest(
            ["/bin/sh", "-c", script],
            build_report=report,
            begins_with=self.store,
            withholds_in=self.store,
        )
        settings = as_user(self._user, self._folder, **request.variables())
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        return subprocess.Popen(LAUNCHER, cwd=self.root, **pipes, **settings)

    def build(self, script):
        with self.start(script) as process:
            assert process.wait() == 0
        return json.loads(self._report.read_text())

    def inside(self, script):
        return self.start(script, is_build=False).communicate()[0]


def shell(script, cwd):
    return subprocess.run(["sh", "-c", script], cwd=cwd, capture_output=True, text=True).stdout


@pytest.fixture
def project(folder, user):
    return Project(folder, user)


def random_script(draw, length):
    def path():
        return "/".join(draw.choices("abc", k=draw.randint(1, 3)))

    forms = [
        *["mkdir -p {0}", "mkdir -p $(dirname {0}); echo {2} >{0}", "echo {2} >>{0}"] * 2,
        *("rm -rf {0}", "rm -rf {0}; mkdir {0}", "rm -rf {0}; echo {2} >{0}"),
        *("test -f {0} && mv {0} {1}", "test -f {0} && chmod +x {0}", "ln -s no/where {0}"),
    ]
    lines = (draw.choice(forms).format(path(), path(), draw.random()) for _ in range(length))
    return "\n".join(["exec 2>/dev/null", *lines, "true"])


@pytest.mark.sampled(2)
@pytest.mark.parametrize("seed", range(20))
def test_the_sandbox_sees_what_a_real_build_makes_and_no_own_file_changes(project, tmp_path, seed):
    draw = random.Random(seed)
    project.outside(random_script(draw, 30))
    reference = shutil.copytree(project.root, tmp_path / "reference", symlinks=True)
    own = set(project.outside(LISTING).splitlines())
    for _ in range(3):
        project.build(script := random_script(draw, 12))
        shell(script, reference)
        assert own <= set(project.outside(LISTING).splitlines())
    assert project.inside(LISTING) == shell(LISTING, reference)


def test_outputs_and_caches_are_real_and_data_is_not(project):
    project.outside(
        "mkdir -p node_modules/a store .cache; cp /bin/false api;"
        "echo mine | tee node_modules/a/old store/head .cache/sessions yarn.lock"
    )
    script = """
        rm -rf node_modules dist; mkdir -p node_modules dist ~/go/N; cp /bin/true api
        echo N | tee node_modules/new dist/app.js ~/go/N/a yarn.lock
        chmod a-w ~/go/N
    """
    for version in "12":
        assert project.build(script.replace("N", version)) == ["yarn.lock"]
    protected = project.build("echo 3 | tee store/head store/3.log .cache/sessions")
    assert protected == [".cache/sessions", "store/head", "yarn.lock"]

    real = project.outside("./api && cat node_modules/* dist/* ../../go/*/a store/* .cache/*")
    assert real.split() == ["2", "2", "1", "2", "mine", "mine"]


@pytest.mark.parametrize("state", ["node_modules/.cache", "node_modules", ".", "new", "~/.cache/x"])
@pytest.mark.sampled(2)
def test_the_developers_next_build_is_not_stale(project, state):
    state = state.replace("~", "../..")
    script = f"stamp={state}/$(cat source); test -e $stamp && exit; mkdir -p {state} dist;"
    script += "cp source dist/page; touch $stamp"
    project.outside("mkdir node_modules dist; echo old >dist/page; echo edited >source")

    project.build(script)

    assert (project.inside("cat dist/page"), project.outside("cat dist/page")) == (
        "edited\n",
        "old\n",
    )
    project.outside(script)
    assert project.outside("cat dist/page") == "edited\n"


def served_pages(project, *builds):
    """Run a plan for each list of build commands, and return the page that its node has read."""
    project.outside("rm -rf plans reports; mkdir plans")
    (project.root / "planc.yaml").write_text("backend: local\n")
    for number, commands in enumerate(builds):
        lines = "\n".join(f"build command \"sh -c '{each}'\"" for each in commands)
        (project.root / f"plans/p{number}.plan").write_text(PLAN.replace("BUILDS", lines))
    done = launch.planc("run", cwd=project.root)
    assert done.returncode == 0, done.stdout + done.stderr
    logs = sorted(project.root.glob("reports/*/scenarios/*/logs/n1.log"))
    return [each.read_text().split()[:-1] for each in logs]


def test_a_plan_sees_only_what_its_own_builds_have_withheld(folder):
    project = Project(folder, None)
    project.outside("echo real >page")
    first, second = "echo first >>page", "echo second >>page"

    pages = served_pages(project, [first, second], [], [second], ["true"])

    assert pages == [["real", "first", "second"], ["real"], ["real", "second"], ["real"]]
    assert served_pages(project, [], [second]) == [["real"], ["real", "second"]]


def error_of(project, plan):
    (project.root / "error.plan").write_text(plan)
    done = launch.planc("run", "error.plan", "--on", "local", cwd=project.root)
    assert done.returncode != 0, done.stdout
    return " ".join(done.stdout.split())


TWO_USERS = """plan "p"
service app {
  sandbox
  build command "sh -c 'echo new >page'"
  command "tail -f page"
}
service other {
  SETTINGS
}
cluster c {
  nodes 1 of app
  nodes 1 of other as m1
}
workload suite on c { command "cat page" }
scenario "s" {
  STEP
  expect ready(n1)
}
"""


@pytest.mark.parametrize(
    ("settings", "step", "error"),
    [
        (['command "sleep 600"'], "run suite", "the workload suite would use the old page"),
        (
            ["sandbox", """build command "sh -c 'echo own >page'\"""", 'command "tail -f page"'],
            "",
            "wrote page, which the build of service 'other' has replaced",
        ),
    ],
)
def test_no_command_gets_the_wrong_version_of_a_withheld_file(folder, settings, step, error):
    project = Project(folder, None)
    project.outside("echo old >page")
    plan = TWO_USERS.replace("SETTINGS", "\n".join(settings)).replace("STEP", step)

    assert error in error_of(project, plan)


def test_an_indirect_use_of_an_old_output_is_an_error(folder):
    settings = 'build command "sh use.sh 0"\ncommand "sleep 600"'
    project = Project(folder, None)
    project.outside("echo old >page")
    (project.root / "use.sh").write_text("cd $(dirname $0); cat pag?; echo used; exec sleep $1")
    plan = TWO_USERS.replace("SETTINGS", settings).replace("STEP", "")

    assert "has used the old page" in error_of(project, plan)


def test_a_service_without_the_setting_gets_the_new_output_too(folder):
    project = Project(folder, None)
    project.outside("echo old >page; mkdir plans")
    plan = TWO_USERS.replace("SETTINGS", 'command "tail -f {project}/page"')
    plan = plan.replace("STEP", 'eventually within 60s log(m1) contains "new"')
    (project.root / "plans/mixed.plan").write_text(plan)

    done = launch.planc("run", "--on", "local", cwd=project.root)

    assert done.returncode == 0, done.stdout


def test_a_withheld_file_from_elsewhere_is_named_and_cannot_be_committed(project, folder):
    project.outside("git init -q; echo private >../../notes")

    assert project.build("echo more >>~/notes") == [str(folder / "home/notes")]
    assert project.inside("git status --short && echo clean") == "clean\n"


def test_the_later_write_wins_in_the_sandbox(project):
    project.outside("echo old | tee kept edited saved")
    project.build("echo built | tee kept edited saved made")
    project.outside("echo mine | tee edited made")
    with project.start("echo again >made; echo started; read _") as build:
        build.stdout.readline()
        project.outside("echo mine >saved")
        build.communicate("\n")

    assert project.inside("cat kept edited saved made").split() == [
        "built",
        "mine",
        "mine",
        "again",
    ]
    assert project.outside("cat kept made").split() == ["old", "mine"]


@pytest.mark.parametrize("is_killed", [False, True])
@pytest.mark.sampled(2)
def test_an_unfinished_build_leaves_no_file_and_no_process(project, folder, is_killed):
    with project.start("touch made; setsid sleep 1000 & echo started; read _") as build:
        build.stdout.readline()
        build.kill() if is_killed else build.stdin.close()
        # The output ends with the last process.
        assert build.stdout.read() == ""

    assert build.returncode != 0
    assert (os.listdir(folder), os.listdir(project.root)) == (["home"], [])


@pytest.mark.parametrize(
    ("variables", "more"),
    [
        ({"DATABASE_URL": "postgres://registry.test:5432", "INDEX_URL": "https://localhost"}, []),
        (
            {
                "PIP_INDEX_URL": "http://localhost:3141/simple",
                "PLANC_BUILD_SERVERS": "10.77.2.2:443,registry.test:3141",
            },
            ["127.0.0.1:3141", "10.77.2.2:443", "registry.test:3141"],
        ),
    ],
)
def test_a_build_reaches_only_registries(folder, variables, more):
    if os.geteuid() != 0:
        pytest.skip("the simulated host needs root")
    command = [sys.executable, Path(__file__).with_name("build_network.py")]

    reached = subprocess.check_output(command, cwd=folder, env=variables, text=True)

    assert set(reached.split()) == {"registry.test:443", *more}


def test_a_host_without_namespaces_is_named(folder, monkeypatch):
    assert find_gaps(folder).warning("it") == ""
    monkeypatch.setenv("PLANC_NETWORK_MODE", "loopback")
    warning = find_gaps(folder).warning("it")
    assert "reach your own databases" in warning
    assert ("can change files outside the project" in warning) != landlock.is_available()
