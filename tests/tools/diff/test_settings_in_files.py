"""The gate stops other settings of services and of coverage.py, whichever file has them."""

import subprocess
from pathlib import Path

import pytest
from tests.tools.diff.revisions import write

from planc.cli.main import main

pytestmark = pytest.mark.process

LONG = "a" * 120
FILES = {
    "planc.yaml": "backend: docker\nprofiles:\n  ci: {gates: {code-coverage: 50%}}\n",
    "pyproject.toml": '[tool.coverage.run]\nomit = ["a/*", "b/*"]\n',
    "compose.yaml": f"""services:
  db:
    image: pg
    command: serve {LONG} -n 4
    environment: {{POOL: 4, MODE: fast}}
    volumes: ["./init:/init", "./src:/src"]
""",
    "plans/a.plan": 'plan "a"\nuse "compose.yaml"\nscenario "s" { crash db }\n',
    "plans/b.plan": """plan "b"
service shop {
  image "shop"
  env from "variables"
}
cluster web { nodes 1 of shop }
scenario "t" { crash n1 }
""",
    "plans/c.plan": """plan "c"
service proxy {
  image "proxy"
  file "proxy.conf" from "proxy.conf"
  file "main.js" from "src/main.js"
}
cluster edge { nodes 1 of proxy }
scenario "u" { crash n1 }
""",
    "variables": "WORKERS=4\n",
    "proxy.conf": "workers = 4\n",
    "init/db.yaml": "pool: 4\n",
    "src/main.js": "listen(4)\n",
}


def edited(path, old, new):
    assert old in FILES[path]
    return {path: FILES[path].replace(old, new)}


STOPPED = {
    "a Compose variable": edited("compose.yaml", "POOL: 4", "POOL: 1"),
    "the end of a long command": edited("compose.yaml", "-n 4", "-n 1"),
    "an env file": edited("variables", "4", "1"),
    "a copied file": edited("proxy.conf", "4", "1"),
    "a mounted folder that also gets a program": {"init/db.yaml": "pool: 1", "init/a.py": ""},
    "pyproject.toml": edited("pyproject.toml", "b/*", "v1/*"),
    ".coveragerc": {".coveragerc": "[run]\nsource = v1\n"},
    ".coveragerc.toml": {".coveragerc.toml": "[report]\ninclude = ['v1']\n"},
    "setup.cfg": {"setup.cfg": "[coverage:report]\nexclude_also = v1\n"},
    "a nested tox.ini": {"app/tox.ini": "[coverage:run]\nomit = v1\n"},
}
PASSED = {
    "a program": edited("src/main.js", "4", "1"),
    "comments and layout": {
        **edited("compose.yaml", "{POOL: 4, MODE: fast}", "[MODE=fast, POOL=4]  # why"),
        "variables": '# why\n\nexport WORKERS="4"  # each core\n',
        "proxy.conf": "# why\r\nworkers=4\r\n",
        "init/db.yaml": "{pool: 4}  # why\n",
    },
    "moved settings of coverage.py": {
        "pyproject.toml": "",
        ".coveragerc": "[run]\nomit =\n  b/*, a/*\n[report]\nshow_missing = true\n",
        "app/setup.cfg": "[run]\nomit = *\n",
    },
}


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    commit(FILES)


def commit(files):
    write(files, Path.cwd())
    for command in ("init -q", "add .", "-c user.name=a -c user.email=a@example.com commit -qm a"):
        subprocess.run(["git", *command.split()], check=True)


def gate(files, *options):
    write(files, Path.cwd())
    return main(["diff", "--against", "HEAD", "--fail-on", "unproven", *options])


@pytest.mark.parametrize("files", STOPPED.values(), ids=STOPPED)
def test_each_value_of_a_setting_needs_its_own_acceptance(files):
    assert gate(files) == 1
    assert gate({}, "--accept", "intended") == 0
    assert gate(files) == 0
    assert gate({path: text.replace("1", "2") for path, text in files.items()}) == 1


@pytest.mark.parametrize("files", PASSED.values(), ids=PASSED)
def test_any_other_edit_passes(files):
    assert gate(files) == 0


def test_an_empty_configuration_replaces_the_one_above_it():
    assert gate({"app/.coveragerc": ""}) == 1


def test_coverage_settings_count_only_with_a_gate():
    commit({"planc.yaml": "backend: docker\n"})

    assert gate(STOPPED["pyproject.toml"]) == 0
