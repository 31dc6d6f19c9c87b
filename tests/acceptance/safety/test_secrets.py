"""A secret from any source is in no output, in any escaping, and ordinary values stay readable."""

import json
import os
import random
import shutil
from pathlib import Path

import pytest

from planc_host.kept_secrets import kept_secrets, secrets_file
from planc_host.private_folders import private_paths
from support import launch, sandboxes
from support.outputs import texts_below
from support.running_scenarios import running_files

pytestmark = [pytest.mark.system, pytest.mark.only_on("Linux")]
folder = sandboxes.folder

SOURCES = ("plan", "named", "private", "nested", "inherited", "url", "kept", "login", "shared")
ORDINARY = {
    "AUTH_PORT": "48213",
    "TOKEN_EXPIRY": "2031-04-05",
    "STARTS": "2031-04-06T10:00:00Z",
    "JWT_ALGORITHM": "HS256",
    "GIT_AUTHOR_NAME": "Example Team",
    "SSH_AUTH_SOCK": "/run/ssh-x8f3k2ab/agent",
}
ENCODINGS = ("utf-8", "utf-8-sig", "utf-16")
DIALECTS = ("export MAIL_PASS={}\r\n", "# für den Versand\nMAIL_PASS = {} # comment\n")
PLAN = """plan "Leaks"
service app {
  SETTING
  command "python3 {project}/leaky_service.py {node.ip} {project}/../values.json"
  env from "settings"
  env GIVEN = "{env.HANDOVER} {env.KEPT} {env.AUTH_PORT}"
  ports http 8000
  ready tcp on http within 60s
}
cluster c { nodes 1 of app }
client entry over http on port http {
  enter(other name) GET "/enter/{name}" returns text
}
client own over http on port http {
  auth call entry.enter("login")
  page() GET "/" returns text
}
client common over http on port http {
  auth once call entry.enter("shared")
  page() GET "/" returns text
}
scenario "it leaks" {
  call common.page() on n1
  let page = call own.page() on n1
  ENDING
}
"""
RECORD = """sh -c 'curl -s "$PLANC_URL/api.json"'"""
KILL = "import os\ndef kill(): os.kill(int(os.environ['SESSION']), 9)\n"


class LeakyProject:
    def __init__(self, folder, seed, ending, setting=""):
        draw = random.Random(seed)
        # No escaping changes these parts, so that a plain search finds what a mask has missed.
        self.marks = {each: f"Zq{draw.getrandbits(64):016x}" for each in SOURCES}
        odd = {name: "".join(draw.sample("'\"%&<{/+=ö", 5)) for name in SOURCES}
        odd |= dict.fromkeys(("url", "login", "shared"), "-")
        values = {name: f"x{odd[name]}{mark}" for name, mark in self.marks.items()}
        self.root = folder / "project"
        files = {
            "../values.json": json.dumps(values | ORDINARY),
            "planc.yaml": "backend: local\npytest: project\n",
            "conftest.py": "import os\nos.environ['SESSION'] = str(os.getpid())\n",
            "plans/p.plan": PLAN.replace("ENDING", ending).replace("SETTING", setting),
            "plans/steps.py": KILL,
            "settings": f"LICENCE={values['named']}\n",
            ".env.example": "SIGNING=\n",
            ".env": "".join(
                f"{k}={v}\n" for k, v in (ORDINARY | {"SIGNING": values["private"]}).items()
            ),
            "apps/api/.env.local": draw.choice(DIALECTS).format(values["nested"]),
            secrets_file(self.root): json.dumps({"KEPT": values["kept"]}),
        }
        self.root.mkdir()
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            is_private = str(name).endswith((".env", ".env.local"))
            (self.root / name).write_text(text, draw.choice(ENCODINGS) if is_private else "utf-8")
        shutil.copy(Path(__file__).with_name("leaky_service.py"), self.root)
        self.variables = (
            os.environ
            | ORDINARY
            | {
                "HANDOVER": values["plan"],
                "BILLING_SECRET_KEY": values["inherited"],
                "BROKER": f"amqp://app:{values['url']}@broker.invalid",
            }
        )

    def run(self, command, *, is_killed=False):
        done = launch.module(*command.split(), cwd=self.root, env=self.variables)
        outputs = {"terminal": done.stdout + done.stderr}
        for name in ("reports", "generated", ".planc"):
            outputs |= texts_below(self.root / name)
        leaks = [
            (e, place) for place, text in outputs.items() for e in SOURCES if self.marks[e] in text
        ]
        assert leaks == []
        log = outputs.get(self.root / "reports/p/scenarios/test_it_leaks/logs/n1.log", "")
        if is_killed:
            assert not log
        else:
            assert "****" in log, outputs["terminal"]
            assert [each for each in ORDINARY.values() if each not in log] == []
        return done.returncode, outputs


@pytest.mark.parametrize("seed", range(2))
@pytest.mark.parametrize(
    "command", ["planc run -v", "pytest plans --planc-backend=local --junitxml=reports/own.xml"]
)
@pytest.mark.sampled(2)
def test_no_output_has_a_secret(folder, seed, command):
    project = LeakyProject(folder, f"{seed} {command}", 'expect page == "nothing"')

    status, outputs = project.run(command)

    assert status == 1
    assert "this line is packed" in outputs[project.root / "reports/p/index.html"]


@pytest.mark.parametrize("command", ["planc run", "planc run -n 2"])
def test_the_command_cleans_up_after_a_killed_session(folder, command):
    setting = "sandbox\nsetup \"sh -c 'echo more >>dev.db'\""
    project = LeakyProject(folder, command, 'python "steps:kill"()\nwait 10min', setting)
    (project.root / "dev.db").write_text("rows of the developer")

    status, outputs = project.run(command, is_killed=True)

    assert status != 0
    assert running_files(project.root / "reports", "logs/*") == []
    assert [place for place, text in outputs.items() if "rows of the developer" in text] == []


def test_a_killed_job_leaves_its_files_outside_the_project_until_the_next_run(folder):
    project = LeakyProject(folder, "job", 'python "steps:kill"()\nwait 10min')
    project.variables["PLANC_VOLUMES"] = str(scratch := folder / "scratch")

    project.run("pytest plans --planc-backend=local", is_killed=True)

    assert any(project.marks["plan"] in each for each in texts_below(scratch).values())
    (project.root / "plans/q.plan").write_text('plan "Next"\nscenario "s" { expect 1 == 1 }\n')
    launch.planc("run", "plans/q.plan", "--on=sim", cwd=project.root, env=project.variables)
    assert texts_below(scratch) == {}


def test_verbose_names_the_private_folder_and_the_records_do_not(folder):
    project = LeakyProject(folder, "verbose", 'expect "{n1.data} {n1.log}" == "elsewhere"')

    _, outputs = project.run("planc run -v")

    output = project.root / "reports/p/scenarios/test_it_leaks"
    private = private_paths(output)[0]
    assert f"works in {private}/scenarios/test_it_leaks\n" in outputs["terminal"]
    assert f"{output}/data/n1" in outputs[output / "summary.json"]
    assert [place for place, text in outputs.items() if str(private) in text] == ["terminal"]


@pytest.mark.parametrize(
    "kind",
    [("--record", RECORD), ("--nodes=3", "--env=PORT={port.http}")],
    ids=["service", "cluster"],
)
def test_init_keeps_the_secrets_of_its_options_outside_the_project(folder, kind):
    secrets = ["made'up-6t2y8u4p", "madeup-9d4k1x", "x9Yk3LmQ7pZr2Wv", "madeup-3h7n5c"]
    variables = {
        "PAYMENT_SECRET_KEY": secrets[0],
        "MAIL_URL": f"smtp://app:{secrets[1]}@mail.invalid",
        "HOOK": f"https://hooks.invalid/{secrets[2]}",
        **ORDINARY,
    }
    (folder / "api.json").write_text("{}")
    options = [f"--env={name}={value}" for name, value in variables.items()]
    command = f"env API_TOKEN={secrets[3]} sh -c 'env; exec python3 -m http.server 8000'"

    done = launch.planc("init", *kind, *options, "--command", command, cwd=folder)

    assert done.returncode == 0, done.stdout + done.stderr
    text = "".join([done.stdout, done.stderr, *texts_below(folder).values()])
    assert [each for each in secrets if each[-6:] in text] == []
    assert [each for each in ORDINARY.values() if each not in text] == []
    assert set(kept_secrets(folder).values()) == {*secrets[:2], variables["HOOK"], secrets[3]}
