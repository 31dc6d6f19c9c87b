"""Reading and restoring real databases under a running service, and refusing those of the user."""

import json
import os
import re
import shutil
import socket
import sqlite3
import subprocess
import sys
from contextlib import closing
from pathlib import Path

import pytest
lazy import docker

from support.docker import python_image, require_engine
from support.sandboxes import as_user

pytestmark = [pytest.mark.system, pytest.mark.deterministic]
nightly = pytest.mark.nightly

LOGINS = {
    "postgres": ("psycopg", '{user: "postgres"}'),
    "mariadb": ("pymysql", '{user: "root", database: "planc"}'),
    "mysql": ("pymysql", '{user: "root", database: "planc"}'),
    "mongodb": ("pymongo", "{port: 27017}"),
}


def application(settings: str = "") -> str:
    command = f'command "{sys.executable} {{project}}/application.py"'
    return f"service application {{\n{command}\nports main 7000\n{settings}\n}}\n" + (
        "cluster app { nodes 1 of application }\n"
    )


def server(product: str) -> str:
    return f'use "planc/{product}"\ncluster db {{ nodes 1 of {product} }}\n'


def step(name: str, *arguments: object) -> str:
    return f'python "checks:{name}"({", ".join(map(json.dumps, arguments))})'


def connect(driver: str, settings: str) -> str:
    return f'python "checks:connect"(nodes(app), "{driver}", {settings})'


def sqlite(path: object) -> str:
    return connect("sqlite3", f'{{database: "{path}"}}')


def check(project: Path, system: str, *scenarios: list[str], backend="local", uid=None) -> None:
    shutil.copytree(Path(__file__).with_name("project"), project, dirs_exist_ok=True)
    head = ["timeout 3min", *["expect ready(db)"] * ("cluster db" in system)]
    blocks = ("\n".join((f'scenario "s{n}" {{', *head, *e, "}")) for n, e in enumerate(scenarios))
    (project / "checks.plan").write_text("\n".join(('plan "Checks"', system, *blocks)))
    (project / "planc.yaml").touch()
    project.chmod(0o755)
    command = [sys.executable, "checks.py", backend]
    done = subprocess.run(command, cwd=project, capture_output=True, **as_user(uid, project))
    verdicts = re.findall(r"(?m)^verdict: (\w+)", done.stdout)
    if "unavailable" in verdicts:
        pytest.skip(done.stdout)
    if verdicts != ["passed"] * len(scenarios):
        pytest.fail(done.stdout + done.stderr)


@pytest.mark.parametrize(
    ("product", "backend"),
    [
        ("postgres", "local"),
        ("mariadb", "local"),
        *(pytest.param(each, "local", marks=nightly) for each in ("mysql", "mongodb")),
        pytest.param("postgres", "docker", marks=nightly),
    ],
)
def test_a_server_is_restored_exactly(folder, product, backend):
    if backend == "docker":
        require_engine()
    steps = [connect(*LOGINS[product]), step("restores_exactly")]
    if product == "postgres":
        steps += [step("rewinds_sequences"), step("reads_huge_numbers")]
    if product == "mariadb":
        steps.insert(1, step("knows_volatile_ids"))
    if product != "mongodb":
        steps.append(step("locks_only_some_rows"))
        steps += [step("follows_the_schema"), step("meets_locks"), "crash db", "start db"]
        steps += ["wait until ready(db) within 60s", step("restores_again")]
    check(folder, server(product) + application(), steps, backend=backend)


@pytest.mark.parametrize(
    ("product", "mode"),
    [
        ("postgres", "redirect"),
        pytest.param("postgres", "loopback", marks=nightly),
        ("mariadb", None),
        ("mongodb", None),
    ],
)
def test_only_the_nodes_own_server_is_written(folder, monkeypatch, product, mode):
    if mode is not None:
        monkeypatch.setenv("PLANC_NETWORK_MODE", mode)
    system = server(product) + f"cluster other {{ nodes 1 of {product} as stranger }}\n"
    check(folder, system, ['expect python "misdirection:is_refused"(nodes(db), nodes(other))'])


def test_a_login_that_is_no_superuser_restores_its_tables(folder):
    setup = (
        "create role shop login; create extension file_fdw; alter database postgres owner to shop",
        "grant all on schema public to shop; grant all on all tables in schema public to shop",
        "alter role postgres nologin",
    )
    foreign = "create server s foreign data wrapper file_fdw; create foreign table far (a int) "
    steps = [
        connect(*LOGINS["postgres"]),
        step("run", "\n".join(setup)),
        connect("psycopg", '{user: "shop", dbname: "postgres"}'),
        step("restores_exactly"),
        connect(*LOGINS["postgres"]),
        step("run", foreign + "server s options (filename 'missing')"),
        step("leaves_out", "far (the rows are stored elsewhere)", False),
        step("run", "alter table jars enable row level security, force row level security"),
        step("leaves_out", "jars (the login may not read all rows)", True),
        step("is_named_by_init", "without jars (the login may not read all rows)"),
    ]
    check(
        folder,
        server("postgres") + application('env DATABASE_URL = "postgres://shop:x@db/postgres"'),
        steps,
    )


@pytest.mark.parametrize("journal", ["wal", pytest.param("delete", marks=nightly)])
def test_an_sqlite_file_is_restored_exactly(folder, journal):
    numbers = "with n (i) as (select 0 union all select i + 1 from n where i < 200000)"
    steps = [
        sqlite("DATA/app.db"),
        step("run", f"pragma journal_mode = {journal}"),
        *map(step, ("restores_exactly", "follows_the_schema", "meets_locks")),
        *("crash app", "start app", "wait until ready(app) within 30s", step("restores_again")),
        step("run", f"create table huge as {numbers} select i from n"),
        step("leaves_out", "huge (the database exceeds 200,000 rows", True),
    ]
    check(folder, application(), steps)


def test_a_sandbox_restores_its_own_copy_of_the_users_file(folder, user):
    with closing(sqlite3.connect(file := folder / "app.db")) as connection:
        connection.execute("pragma journal_mode = wal")
    before = file.read_bytes()
    check(folder, application("sandbox"), [sqlite(file), step("restores_exactly")], uid=user)
    assert [each.read_bytes() for each in folder.glob("app.db*")] == [before]


def test_the_users_sqlite_file_is_only_read(folder, monkeypatch):
    # From a copy of the project, a node can create real files in the host's temporary folders.
    monkeypatch.setenv("PLANC_NETWORK_MODE", "redirect")
    real = Path("/var/tmp", folder.name + "-real")
    links = f"""
      setup "install -D /dev/null {real}/soft"
      setup "touch {real}/hard"
      setup "ln -s {real}/soft soft"
      setup "ln {real}/hard hard"
    """
    paths = (real / "app.db", "DATA/soft", "DATA/hard")
    held = [sqlite("DATA/app.db"), step("hold"), step("only_reads", "the cluster is held")]
    refused = step("only_reads", "may outlast the scenario")
    scenarios = ([sqlite(each), refused] for each in paths)
    check(folder / "project", application(links), *scenarios, held)


@pytest.fixture
def users_postgres(folder):
    """The command of a server with the user's own data directory, and the account to run it."""
    programs = max(Path("/usr/lib/postgresql").glob("*/bin"), default=None)
    if programs is None:
        pytest.skip("PostgreSQL is not installed")
    account = {"user": "postgres"} if os.geteuid() == 0 else {}
    folder.chmod(0o777)
    create = [programs / "initdb", "-N", "-U", "postgres", "-A", "trust", folder / "pg"]
    subprocess.run(create, check=True, capture_output=True, cwd=folder, **account)
    (folder / "pg/pg_hba.conf").write_text("host all all all trust")
    return f"{programs}/postgres -c unix_socket_directories= -c fsync=off", account


def test_a_server_on_the_users_data_directory_is_only_read(folder, users_postgres, monkeypatch):
    monkeypatch.setenv("PLANC_NETWORK_MODE", "redirect")
    # The kernel would refuse the server a directory that was there before.
    real = Path("/var/tmp", folder.name + "-real")
    service = f"""service own {{
      command "{users_postgres[0]} -h {{node.ip}} -D {{node.data}}/pg"
      setup "cp -a {folder}/pg {real}"
      setup "ln -s {real} pg"
      user "postgres"
      ports sql 5432
      ready log "ready to accept connections" within 60s
    }}
    cluster db {{ nodes 1 of own }}
    """
    steps = [connect(*LOGINS["postgres"]), step("only_reads", f"{real} may outlast")]
    check(folder / "project", service + application(), steps)


def test_an_external_server_is_only_read_with_the_plans_client(folder, users_postgres):
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
    system = f"""service own {{ ports sql 5432 }}
    cluster db {{
      nodes 1 of own
      addresses "127.0.0.1:{port}"
    }}
    client tables over sql "psycopg" on port sql {{
      connect host node.ip, port node.port, user "postgres"
      one() query "select 1"
    }}"""
    login = connect("psycopg", f'{{user: "postgres", port: {port}}}').replace("app", "db")
    command, account = users_postgres
    argv = f"{command} -h 127.0.0.1 -p {port} -D pg".split()
    with subprocess.Popen(argv, cwd=folder, stderr=subprocess.PIPE, **account) as process:
        try:
            assert any(b"ready to accept" in line for line in process.stderr)
            steps = [login, step("only_reads", "was running before")]
            check(folder, system, steps, backend="external")
        finally:
            process.terminate()


def test_a_server_behind_a_proxy_is_only_read(folder, users_postgres):
    """The proxy even has the name of the server, and a working directory that planc has made."""
    service = f"""service proxy {{
      command "{sys.executable} {folder}/proxy.py {users_postgres[0]} -D {folder}/pg -h ''"
      user "postgres"
      ports sql 5432
    }}
    cluster db {{ nodes 1 of proxy }}
    """
    steps = [connect(*LOGINS["postgres"]), step("only_reads", "not a process of that node")]
    (folder / "pg/pg_hba.conf").write_text("local all all trust")
    check(folder, service + application(), steps)


@nightly
def test_only_the_private_files_of_a_container_are_restored(folder):
    require_engine()
    (folder / "bound").mkdir()
    with closing(docker.from_env()) as engine:
        volume = engine.volumes.create()
        app = {
            "image": python_image(),
            "command": "python3 /application.py",
            "expose": [7000],
            "volumes": [
                "./application.py:/application.py:ro",
                "./bound:/bound",
                "new:/new",
                "old:/old",
            ],
        }
        volumes = {"new": {}, "old": {"external": True, "name": volume.name}}
        stack = {"services": {"app": app}, "volumes": volumes}
        (folder / "compose.yaml").write_text(json.dumps(stack))
        (folder / "planc.yaml").write_text("compose: {allow: [external-volumes]}")
        private = [
            [sqlite(f"{e}/app.db"), step("restores_exactly")] for e in ("", "/new", "/bound")
        ]
        external = [sqlite("/old/app.db"), step("only_reads", "/old/app.db may outlast")]
        try:
            check(folder, 'use "compose.yaml"', *private, external, backend="docker")
        finally:
            volume.remove()
    assert not any((folder / "bound").iterdir())
