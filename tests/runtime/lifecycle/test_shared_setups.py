"""Tests of when the scenarios of one run share the result of `setup once` in a sandbox."""

import json
import os
import shlex
import subprocess
import sys
from pathlib import Path

import pytest
from tests.support import sandboxes

from planc_runtime.backends.local.setups import view_changes
from planc_runtime.results.status_differences import with_whole_statuses
from support import launch, stores

pytestmark = [pytest.mark.system, pytest.mark.only_on("Linux")]
folder = sandboxes.folder

NOBODY = 65534
"""An ordinary user with a name, on which initdb insists."""
KEPT, COPIED = "the other scenarios of this run get a copy", "copied the result"
SERVERS = {
    "postgres": """use "planc/postgres" as pg
        cluster db { nodes 1 of pg.postgres as db }""",
    "redis": """use "planc/redis" as rd
        cluster cache { nodes 1 of rd.redis as cache }""",
}
SLEEPER = 'command "sleep 1000"'
MIGRATE = """
psql -h localhost -U postgres -v ON_ERROR_STOP=1 <<SQL
create table users (id serial, name text);
create unlogged table drafts (name text);
create view names as select name from users union all select name from drafts;
insert into users (name) values ('ada');
insert into drafts values ('unsaved');
SQL
redis-cli set greeting hello
echo own > "$1/state"
mkdir -p made/deep; echo new > made/deep/file; ln -s deep made/link
echo more >> changed; rm removed built/draft
rm -r replaced; mkdir replaced; echo > replaced/new
"""
CHECKS = """
  expect call tables.add() on db has value == 2
  expect call tables.names() on db has value == "ada,bob,unsaved"
  expect call rd.kv.read("greeting") on cache has value == "hello"
  call rd.kv.write("greeting", "overwritten") on cache
  call pg.registers.write("pooled", "connection") on db
  expect exec "cat {web.data}/state made/link/file" on web has output == "own\\nnew\\n"
  expect exec "sh -c 'cat changed; echo x > changed'" on web has output == "old\\nbuilt\\nmore\\n"
  expect exec "ls built" on web has output == "program\\n"
  expect exec "ls removed replaced" on web has output == "replaced:\\nnew\\n"
  expect not (log(db) contains "shutdown request")
  expect db.restarts == 0 and workers.n1.running
"""
TABLES = """
client tables over sql "psycopg" on port sql {
  connect host node.ip, port node.port, user "postgres", dbname "postgres"
  add()   query "insert into users (name) values ('bob') returning id" returns rows[0][0]
  names() query "select string_agg(name, ',' order by name) from names" returns rows[0][0]
}
"""


def web(*lines: str, needs: str = "") -> str:
    dependency = f"depends on {needs}" if needs else ""
    settings = "\n".join(["sandbox", SLEEPER, *lines])
    return (
        f"service app {{\n{settings}\n}}\ncluster web {{\nnodes 1 of app as web\n{dependency}\n}}\n"
    )


def once(script: str) -> str:
    return f'setup once "sh -ec {shlex.quote(script)} {{node.data}}"'


def scenarios(body: str, count: int = 2) -> str:
    return "".join(
        f'scenario "s{number}" {{\nexpect web.running\n{body}\n}}\n' for number in range(count)
    )


def write(root: Path, files: dict[str, str]) -> None:
    for name, text in {"planc.yaml": "plans: plans\nbackend: local\n", **files}.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)


def sentences(root: Path, plan: str = "*") -> list[str]:
    """Return what each scenario says about the first `setup` of the node `web`."""
    logs = root.glob(f"reports/**/{plan}/scenarios/*/setups.log")
    lines = (line for log in logs for line in log.read_text().splitlines())
    return sorted(line.partition(": ")[2] for line in lines if line.startswith("setup 1 of web."))


def kinds(said: list[str]) -> list[str]:
    return [next((kind for kind in (KEPT, COPIED) if kind in line), line) for line in said]


@pytest.mark.parametrize("user", [None, pytest.param(NOBODY, marks=pytest.mark.nightly)])
def test_a_run_migrates_once_and_every_scenario_finds_the_result(folder, user):
    stores.program("postgres"), stores.program("redis-server")
    if user is not None and os.geteuid() != 0:
        pytest.skip("only root can change the user")
    root = folder / "project"
    stack = "\n".join(SERVERS.values()) + TABLES
    # The change of a real file makes planc withhold the build, so each sandbox begins with it.
    build = "echo built >> changed; mkdir -p built; touch built/program built/draft"
    migration = 'setup once "sh -e migrate.sh {node.data}"'
    stack += web(f'build command "sh -c {shlex.quote(build)}"', migration, needs="db, cache")
    stack += f"service job {{\nsandbox\n{SLEEPER}\n}}\n"
    stack += "cluster workers {\nnodes 1 of job\ndepends on db, cache, web\n}\n"
    power_cut = "lose unsynced writes of db\nstart db\nwait until ready(db) within 60s\n"
    power_cut += 'expect call tables.names() on db has value == "ada,bob"'
    head = 'use "start.plan"\nuse "planc/postgres" as pg\nuse "planc/redis" as rd\n'
    files = {
        # The two plans name their clusters in different orders.
        "plans/start.plan": f'library "Start"\n{stack}',
        "plans/one.plan": f'plan "One"\n{head}scenario "s" {{\nexpect cache.running\n{CHECKS}}}',
        "plans/two.plan": f'plan "Two"\n{head}{scenarios(CHECKS + power_cut)}',
        "migrate.sh": MIGRATE,
    }
    write(root, files | dict.fromkeys(["changed", "removed", "replaced/old"], "old\n"))
    folder.chmod(0o755)

    ended = subprocess.run(
        [sys.executable, "-m", "planc", "run"],
        cwd=root,
        capture_output=True,
        **sandboxes.as_user(user, folder),
    )

    assert ended.returncode == 0, ended.stdout + ended.stderr
    assert "3 passed" in ended.stdout
    assert kinds(sentences(root)) == [COPIED, COPIED, KEPT]
    [log] = root.glob("reports/**/one/scenarios/*/events.jsonl")
    events = [json.loads(line) for line in log.read_text().splitlines()]
    assert [event["state"] for event in events if event["kind"] == "node"] == ["running"] * 4
    statuses = (event for event in with_whole_statuses(events) if event["kind"] == "status")
    assert all(event["fields"] for event in statuses)
    assert (root / "changed").read_text() == "old\n"
    assert (root / "removed").exists()
    assert not (root / "made").exists()
    assert not list(folder.glob("planc-tmp-*"))


def test_a_command_whose_effect_no_copy_has_runs_in_each_scenario(folder):
    stores.program("redis-server")
    greets = 'expect call rd.kv.read("greeting") on cache has value == "hello"'
    redis, seed = SERVERS["redis"] + "\n", "redis-cli set greeting hello"
    volatile = redis.replace("as cache", 'as cache\nset appendonly = "no"')
    other = f"service other {{\n{SLEEPER}\n}}\ncluster others {{ nodes 1 of other }}\n"
    server = f"""service files {{
        command "{sys.executable} -m http.server 8000"
        ports http 8000
        }}
        cluster site {{ nodes 1 of files as site }}
        """
    mock = 'mock billing {\nGET "/" -> 200 body "ok"\n}\n'
    cases = {
        "memory": (volatile + web(once(seed), needs="cache"), greets, "no append-only file"),
        "expiry": (redis + web(once(f"{seed} ex 900"), needs="cache"), greets, "keys that expire"),
        "server": (
            server + web(once("curl -s localhost:8000"), needs="site"),
            'expect log(site) contains "GET /"',
            "may keep state in its memory",
        ),
        "mock": (
            mock + web('setup once "curl -s {billing.url}"'),
            "expect count(billing.requests) == 1",
            "no node that it depends on",
        ),
        "neighbour": (other + web(once("true")), "expect others.n1.running", "may use the same"),
        "process": (web(once("sleep 1000 &")), "", "leaves a process"),
        "path": (
            web(once("echo $0 > place")),
            'expect exec "grep -x {web.data} place" on web has exit == 0',
            "the path of this scenario's directory",
        ),
    }
    plans = {
        f"plans/{name}.plan": f'plan "{name}"\n{stack}{scenarios(check)}'
        for name, (stack, check, _) in cases.items()
    }
    write(folder, plans)

    ended = launch.planc("run", cwd=folder)

    assert ended.returncode == 0, ended.stdout + ended.stderr
    for name, (_, _, reason) in cases.items():
        assert [reason in line for line in sentences(folder, name)] == [True, True], name


@pytest.mark.nightly
def test_mariadb_is_copied_unless_it_has_state_in_its_memory(folder):
    stores.program("mariadbd")
    server = 'use "planc/mariadb" as my\ncluster db { nodes 1 of my.mariadb as db }\n'
    client = "mariadb --no-defaults -h 127.0.0.1 -u root planc -Ne"
    check = f"""expect exec "{client} 'select a from t'" on web has output == "7\\n" """
    cases = {
        "disk": ("create table t select 7 a", [COPIED, KEPT]),
        "table": ("create table t engine = memory select 7 a", ["keeps the table t"] * 2),
        "setting": (
            "create table t select 7 a; set global wait_timeout = 99",
            ["keeps the setting wait_timeout"] * 2,
        ),
    }
    for name, (query, _) in cases.items():
        stack = server + web(f'setup once "{client} {shlex.quote(query)}"', needs="db")
        write(folder, {f"plans/{name}.plan": f'plan "{name}"\n{stack}{scenarios(check)}'})

    ended = launch.planc("run", cwd=folder)

    assert ended.returncode == 0, ended.stdout + ended.stderr
    for name, (_, expected) in cases.items():
        for part, line in zip(expected, sentences(folder, name), strict=True):
            assert part in line


def test_only_the_same_run_and_configuration_share_a_result(folder):
    check = 'expect exec "cat flavour" on web has output == "{}\\n"'
    script = once("echo $FLAVOUR > flavour")
    plans = {
        f"plans/{name}.plan": f'plan "{name}"\n'
        + web(script, f'env FLAVOUR = "{name}"')
        + scenarios(check.format(name), count)
        for name, count in {"mint": 2, "lime": 1}.items()
    }
    write(folder, plans)

    for workers in ("0", "2"):
        ended = launch.pytest("plans", "-n", workers, cwd=folder)

        assert ended.returncode == 0, ended.stdout + ended.stderr
        assert kinds(sentences(folder, "mint")) == [COPIED, KEPT]
        assert kinds(sentences(folder, "lime")) == [KEPT]

    assert launch.planc("run", "plans/lime.plan", cwd=folder).returncode == 0
    assert sentences(folder, "lime") == [
        "ran, because the files of a `sandbox` belong to one scenario"
    ]


def test_a_failed_command_leaves_no_result(folder):
    stack = web(once("echo half > state; echo broken; exit 3"))
    write(folder, {"plans/p.plan": f'plan "P"\n{stack}{scenarios("")}'})

    launch.planc("run", "-n", "2", cwd=folder)

    summaries = folder.glob("reports/**/scenarios/*/summary.json")
    reasons = [json.loads(summary.read_text())["because"] for summary in summaries]
    assert ["ended with 3: broken" in reason for reason in reasons] == [True, True]


def test_a_copy_follows_no_link_out_of_the_view(tmp_path):
    layer, saved, view, real = (tmp_path / name for name in ("layer", "saved", "view", "real"))
    for path in (layer, saved, view, real):
        path.mkdir()
    changes = view_changes.ViewChanges({"/project": layer})
    (layer / "data").write_text("new")
    changes.save(saved, None)
    (real / "data").write_text("the developer's")
    (view / "project").symlink_to(real)

    with pytest.raises(OSError, match="a link has appeared"):
        view_changes.repeat(saved, view)

    assert (real / "data").read_text() == "the developer's"
