"""Tests of `use "compose.yaml"` and `extend`, from the plan to the runtime's services."""

import runpy
from pathlib import Path
from typing import Any

import pytest
from tests.support.compose_oracle import write_files

from planc import pipeline
from planc_formats.compose.loader import read_file
from planc_formats.compose.secret_values import secret_values
from planc_runtime.engine.compose.compose_stacks import (
    lower_cluster,
    read_stacks,
)
from planc_runtime.engine.secrets.private_env_files import private_values
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.container import Mount, Ulimit
from planc_runtime.plan.declarations.entities import Cluster
from planc_runtime.plan.scenario import DECLARATION

COMPOSE = """
name: shop
services:
  db:
    image: postgres:15
    env_file: db.env
    container_name: the-db
    healthcheck: {test: pg_isready -q, interval: 1s, timeout: 2s, retries: 15}
    volumes: ['data:/data', './init:/init:ro']
    secrets: [key]
    tmpfs: ['/run:size=1m,mode=755,exec']
    ulimits: {nofile: 99}
    stop_grace_period: 1m
  migrate:
    image: app
    command: migrate --all
    depends_on: {db: {condition: service_healthy}}
  shop-api:
    image: app:${TAG}
    restart: on-failure:3
    environment: {MODE: fast, TOKEN: '${TOKEN}'}
    ports: ['18080:8080', '9090']
    deploy: {replicas: '${N:-2}'}
    networks: {default: {aliases: [api.internal]}}
    depends_on: {migrate: {condition: service_completed_successfully}}
  shell: {image: app, profiles: [debug]}
volumes: {data: }
secrets: {key: {environment: TOKEN}}
"""
FILES = {
    "planc.yaml": "backend: docker\n",
    "compose.yaml": COMPOSE,
    "db.env": "POSTGRES_PASSWORD=file-secret\n",
    ".env": "TAG=dot-env-tag\nTOKEN=dot-env-secret\n",
}
USE = 'use "compose.yaml"\n'
SCENARIO = 'scenario "s" { crash db }\n'
CLIENT = 'client c over http{} {{ read(k) GET "/{{k}}" }}\n'


def compiled(root: Path, plan: str, **libraries: str) -> pipeline.Result:
    files = {f"plans/{name}.plan": f'library "l"\n{text}' for name, text in libraries.items()}
    write_files(root, FILES | files | {"plans/a.plan": f'plan "a"\n{plan}'})
    return pipeline.compile([root / "plans/a.plan"], root=root)


def started(root: Path, plan: str, **libraries: str) -> dict[str, Cluster]:
    """Return the clusters that the plan's scenario starts, with the values of the Compose file."""
    result = compiled(root, plan, **libraries)
    assert [each.message for each in result.diagnostics] == []
    pipeline.write(result)
    declaration = getattr(runpy.run_path(str(root / "generated/test_a.py"))["test_s"], DECLARATION)
    stacks = read_stacks(declaration.clusters, root)
    names = [each.name for each in declaration.clusters]
    assert len(names) == len(set(names))
    return {each.name: lower_cluster(each, stacks) for each in declaration.clusters}


def service_of(cluster: Cluster) -> Any:
    return cluster.members[0].service


def test_one_service_starts_the_stack_with_its_settings(tmp_path: Path) -> None:
    clusters = started(tmp_path, USE + SCENARIO)
    assert sorted(clusters) == ["db", "migrate", "shop_api"]
    db, migrate, api = (service_of(clusters[name]) for name in sorted(clusters))
    assert db.compose_env == {"POSTGRES_PASSWORD": "file-secret"}
    assert (db.ready.probe.text, db.ready.within) == ("/bin/sh -c 'pg_isready -q'", 45)
    assert db.container.mounts == (
        Mount("volume", "/data", "shop_data"),
        Mount("bind", "/init", str(tmp_path / "init"), read_only=True),
        Mount("tmpfs", "/run", size=2**20, mode=0o755, options="exec"),
        Mount("file", "/run/secrets/key", read_only=True, content="dot-env-secret"),
    )
    assert (db.container.ulimits, db.stop.kill_after) == ({"nofile": Ulimit(99, 99)}, 60)
    assert (migrate.container.command, bool(migrate.job), db.job) == (
        ("migrate", "--all"),
        True,
        None,
    )
    assert (api.container.image, api.restart.when, api.restart.limit) == (
        "app:dot-env-tag",
        "on-failure",
        3,
    )
    assert api.ports == {"http": 8080, "p9090": 9090}
    assert clusters["shop_api"].members[0].count == 2
    assert clusters["shop_api"].aliases == ("shop-api", "api.internal")
    assert "the-db" in clusters["db"].aliases
    waits = {name: [(d.cluster, d.condition) for d in e.depends] for name, e in clusters.items()}
    assert waits == {"db": [], "migrate": [("db", "ready")], "shop_api": [("migrate", "completed")]}


def test_generated_files_hold_no_value_and_ignore_the_environment(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    started(tmp_path, USE + SCENARIO)
    for folder in ("generated", ".planc"):
        for file in (each for each in (tmp_path / folder).rglob("*") if each.is_file()):
            assert not any(word in file.read_bytes() for word in (b"file-secret", b"dot-env-")), (
                file
            )
    module = (tmp_path / "generated/test_a.py").read_text()
    monkeypatch.setenv("N", "5")
    monkeypatch.setenv("TAG", "from-shell")
    assert (
        pipeline.compile([tmp_path / "plans"], root=tmp_path, cache=False).plans[0].text == module
    )
    with pytest.raises(CannotRun, match="5 replicas in this environment"):
        started(tmp_path, USE + SCENARIO)
    api = started(tmp_path, USE + "extend shop_api { replicas 3 }\n" + SCENARIO)["shop_api"]
    assert (api.members[0].count, service_of(api).container.image) == (3, "app:from-shell")


def test_extensions_accumulate_through_libraries(tmp_path: Path) -> None:
    clusters = started(
        tmp_path,
        'use "clients.plan"\nuse "other.plan"\n' + USE
        + 'extend shop_api {\nenv B = "plan"\nplant bug "b" { env MODE = "broken" }\n}\n'
        + 'extend shop_api { replicas 3 }\n'
        + 'scenario "s" {\ncatches bug\nrun w for 1s { crash shop_api3 }\n}\n',
        stack=USE + 'extend shop_api {\nenv MODE = "slow"\nenv B = "library"\nports admin 81\n}\n',
        clients='use "stack.plan"\n' + CLIENT.format(" on port admin")
        + "workload w on shop_api { client c }\n",
        other=USE,
    )  # fmt: skip
    api = service_of(clusters["shop_api"])
    assert {**api.compose_env, **api.env} == {
        "MODE": "slow",
        "TOKEN": "dot-env-secret",
        "B": "plan",
    }
    assert (list(api.ports), list(api.plants)) == (["http", "p9090", "admin"], ["bug"])
    assert clusters["shop_api"].members[0].count == 3


def test_an_extension_does_not_reach_another_plan(tmp_path: Path) -> None:
    write_files(
        tmp_path, {"plans/0.plan": f'plan "0"\nuse "s.plan"\nextend db {{ mortal }}\n{SCENARIO}'}
    )
    compiled(tmp_path, f'use "s.plan"\n{SCENARIO}', s=USE)
    plans, _ = pipeline.models([tmp_path / "plans"], root=tmp_path)
    mortal = [
        any(getattr(e, "mortal", False) for e in plan.declarations) for plan in plans.values()
    ]
    assert mortal == [True, False]


def test_options_select_files_and_services(tmp_path: Path) -> None:
    write_files(tmp_path, {"test.yaml": "services: {db: {user: tester}}"})
    write_files(tmp_path, {"compose.override.yaml": "services: {db: {hostname: default}}"})
    use = 'use "compose.yaml" with "test.yaml" profiles debug without migrate as shop\n'
    plan = use + 'extend shop.db { env A = "1" }\nscenario "s" { crash shop.shop_api.shop_api2 }\n'
    clusters = started(tmp_path, plan)
    assert (sorted(clusters), clusters["shop_api"].depends) == (["db", "shell", "shop_api"], ())
    db = service_of(clusters["db"])
    assert (db.container.user, db.container.hostname, db.env["A"]) == ("tester", None, "1")
    assert service_of(started(tmp_path, USE + SCENARIO)["db"]).container.hostname == "default"


def test_like_takes_roles_and_a_hand_written_cluster_can_be_extended(tmp_path: Path) -> None:
    library = """service server {
      command "server"
      ports   admin 81
      status  GET "/status" on admin
      role    leader when status.leads
    }
    cluster plain { nodes 2 of server }
    """
    plan = f'use "s.plan"\n{USE}extend db like server {{}}\n'
    plan += 'extend plain {\nreplicas 3\nenv A = "1"\n}\n'
    steps = "crash leader(db)\ncrash n3\ncrash plain\n  cluster own { nodes 1 of server as x }"
    clusters = started(tmp_path, plan + f'scenario "s" {{\n{steps}\n}}\n', s=library)
    db, plain = service_of(clusters["db"]), service_of(clusters["plain"])
    assert (db.command, list(db.roles), db.ports) == (None, ["leader"], {"sql": 5432, "admin": 81})
    assert (
        plain.command,
        {**plain.compose_env, **plain.env},
        clusters["plain"].members[0].count,
    ) == (
        "server",
        {"A": "1"},
        3,
    )


@pytest.mark.parametrize(
    "steps",
    [
        "call c.read(1) on shop_api", "call n.read(1)", "call u.read(1) on db", "wait 1s",
        'http GET "{url(shop_api1)}/{url(db, 5432)}"', "crash any 1 of shop_api",
        "partition shop_api | db for 1s", "expect count(running(db)) == 1", 'exec "id" on db',
        "restart each of db",
    ],
)  # fmt: skip
def test_targets_and_ports_are_accepted(steps: str, tmp_path: Path) -> None:
    clients = CLIENT.format("") + CLIENT.format(" on port 9090").replace("client c", "client n")
    clients += CLIENT.format(" on port 1234").replace("client c", "client u")
    extension = 'extend shop_api {\nready GET "/" within 9s\nstatus GET "/" on 9090\n}\n'
    assert len(started(tmp_path, f'{USE}{clients}{extension}scenario "s" {{ {steps} }}\n')) == 3


@pytest.mark.parametrize(
    ("plan", "expected"),
    [
        (USE + CLIENT.format("") + 'scenario "s" { call c.read(1) }', "could call `db`"),
        (USE + 'scenario "s" { expect url(shop_api1, 18080) == "" }', "container's port: 8080"),
        (USE + 'scenario "s" { expect url(migrate) == "" }', "no port is specified"),
        (USE + "extend dbb {}\n" + SCENARIO, "did you mean `db`?"),
        (USE + "extend db { replicas 0 }\n" + SCENARIO, "number of replicas"),
        (USE + 'service db { command "x" }\n' + 'scenario "s" { wait 1s }', "write `extend db"),
        ('use "docker-compose.yml"\n' + SCENARIO, "did you mean `compose.yaml`?"),
        ('use "one.plan"\nuse "two.plan"\n' + SCENARIO, "both extend `db`"),
        ('use "one.plan"\nuse "compose.yaml" profiles debug\n' + SCENARIO, "already used with"),
        ('use "one.plan" profiles debug\n' + SCENARIO, "only a Compose file"),
        ('use "outside.yaml"\n' + SCENARIO, "is outside the project"),
    ],
)
def test_a_mistake_is_explained(plan: str, expected: str, tmp_path: Path) -> None:
    write_files(tmp_path, {"p/outside.yaml": "include: [../x.yaml]", "x.yaml": COMPOSE})
    extended = USE + "extend db { mortal }\n"
    (error,) = compiled(tmp_path / "p", plan + "\n", one=extended, two=extended).diagnostics
    assert expected in f"{error.message} {error.help}"


def test_a_file_in_the_dialect_of_compose_is_masked(tmp_path: Path) -> None:
    override = "services: {db: {env_file: own.env}}"
    write_files(tmp_path, {"compose.override.yaml": override, "own.env": "DB_PASS: q7Lw2x"})
    pipeline.write(compiled(tmp_path, USE + SCENARIO))
    test = runpy.run_path(str(tmp_path / "generated/test_a.py"))["test_s"]

    (stack,) = read_stacks(getattr(test, DECLARATION).clusters, tmp_path).values()

    assert "q7Lw2x" in secret_values(stack, read_file)
    assert "q7Lw2x" in private_values([tmp_path / "own.env"], tmp_path)


def test_planc_yaml_allows_host_access(tmp_path: Path) -> None:
    write_files(tmp_path, {"compose.override.yaml": "services: {db: {privileged: true}}"})
    assert [each.code for each in compiled(tmp_path, USE + SCENARIO).diagnostics] == ["PLC0910"]
    write_files(tmp_path, {"planc.yaml": "compose: {allow: [privileged]}"})
    assert pipeline.check([tmp_path / "plans"], root=tmp_path).clean


def test_a_run_refuses_what_only_its_environment_enables(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    write_files(tmp_path, {"compose.override.yaml": "services: {db: {privileged: '${P:-false}'}}"})
    monkeypatch.setenv("P", "true")
    with pytest.raises(CannotRun, match=r"compose\.override\.yaml:1: `db` is refused"):
        started(tmp_path, USE + SCENARIO)


@pytest.mark.parametrize(
    "change",
    [
        {"compose.yaml": COMPOSE.replace("N:-2", "N:-3")},
        {"compose.override.yaml": "services: {db: {scale: 2}}"},
        {".env": "N=4"},
        {"db.env": "not valid"},
    ],
)
def test_the_cache_notices_a_change(change: dict[str, str], tmp_path: Path) -> None:
    before = compiled(tmp_path, USE + SCENARIO).plans[0].text
    write_files(tmp_path, change)
    assert pipeline.compile([tmp_path / "plans"], root=tmp_path).plans[0].text != before


@pytest.mark.parametrize(
    ("check", "waits"),
    [
        ("pg_isready -U shop", True),
        ("mysqladmin ping -h localhost", True),
        ("/usr/bin/mongosh --host=127.0.0.1 --eval 1", True),
        ("pg_isready -h db", False),
        ("pg_isready -h $$DB_HOST", False),
        ("test -e /tmp/alive", False),
    ],
)
def test_the_check_of_a_database_waits_for_its_port(
    check: str, waits: bool, tmp_path: Path
) -> None:
    write_files(
        tmp_path,
        {"own.yaml": f"services: {{own: {{image: x, healthcheck: {{test: '{check}'}}}}}}\n"},
    )
    clusters = started(tmp_path, 'use "own.yaml"\nscenario "s" { crash own }')
    assert bool(service_of(clusters["own"]).ready.after_port) == waits


@pytest.mark.parametrize(
    ("plan", "name"),
    [
        (USE + 'scenario "s" { crash the_db }', "db"),
        (USE + 'scenario "s" { crash api_internal }', "shop_api"),
        (USE + "extend api_internal { replicas 3 }\n" + SCENARIO, "shop_api"),
        (USE + 'extend db { env A = "1" }\nscenario "s" { crash the_db }', "db"),
        ('use "compose.yaml" as shop\nscenario "s" { crash shop.api_internal }', "shop_api"),
    ],
)
def test_another_host_name_of_a_service_gets_its_name(tmp_path: Path, plan: str, name: str) -> None:
    [error] = compiled(tmp_path, plan + "\n").diagnostics
    assert "is a host name of a Compose service" in error.help
    assert error.help.endswith(f"`{name}`")
    assert len(error.fix) == 1
