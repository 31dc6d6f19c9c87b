"""Plans whose commands, clients, users and faults must reach the inside of a container."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from support.base_image import import_image
from support.docker import python_image, require_engine
from support.ordinary_user import OrdinaryUser

pytestmark = pytest.mark.system

RUN = [sys.executable, "-m", "planc", "run"]
ENTRY_POINT = """#!/bin/sh
chown -R redis /data && chmod 700 /data && ln -sfn /data /tmp/link
exec setpriv --reuid=999 --regid=999 --clear-groups "$@"
"""


def redis_image() -> str:
    """Return an image like the official one: it starts as root and serves as another user."""
    require_engine()
    if shutil.which("redis-server") is None:
        pytest.skip("apt install redis-server")
    return import_image(
        "planc-test/parity-redis:1",
        ["redis-server", "redis-cli", "timeout"],
        users={"redis": 999},
        files={"/usr/local/bin/start": ENTRY_POINT},
        changes=["VOLUME /data", "VOLUME /spare", "WORKDIR /data"],
    )


def write_project(root: Path, plan: str, files: dict[str, object] | None = None) -> Path:
    (root / "plans").mkdir(parents=True)
    (root / "plans" / "a.plan").write_text(plan)
    for name, content in {"planc.yaml": {"backend": "docker"}, **(files or {})}.items():
        (root / name).write_text(json.dumps(content))
    return root


def run(root: Path, *options: str) -> subprocess.CompletedProcess[str]:
    env = {**os.environ, "COLUMNS": "300"}
    return subprocess.run([*RUN, *options], cwd=root, env=env, capture_output=True, text=True)


def verdicts(ended: subprocess.CompletedProcess[str]) -> list[str]:
    return [line.split()[1] for line in ended.stdout.splitlines() if line.startswith("[")]


def test_commands_and_sql_work_with_an_image(tmp_path: Path) -> None:
    plan = """plan "inside"
service cache {
  command "sh -c 'echo here > /tmp/inside; exec redis-server --bind 127.0.0.1'"
  ready   exec "redis-cli ping" within 60s
}
cluster c { nodes 1 of cache }
client books over sql "sqlite3" {
  connect database ":memory:"
  one() query "select 1 as n" returns rows[0].n
  timeout 60s
}
scenario "all" {
  expect exec "cat /tmp/inside" on n1 has output == "here\\n"
  expect exec "uname" on n1 fails
  expect call books.one() on n1 has value == 1
}
"""
    config = {"backend": "docker", "backends": {"docker": {"image": redis_image()}}}
    ended = run(write_project(tmp_path, plan, {"planc.yaml": config}))
    assert verdicts(ended) == ["passed"], ended.stdout + ended.stderr
    assert "cannot execute 'uname'" in ended.stdout


@pytest.mark.nightly
def test_a_service_without_an_image_runs_as_its_user(tmp_path: Path) -> None:
    require_engine()
    if os.geteuid() != 0:
        pytest.skip("`user` applies only under root")
    plan = """plan "user"
service who {
  command "sh -c 'touch {node.data}/own && echo uid=$(id -u); exec sleep 1000'"
  user    "nobody"
  ready   log "uid=" within 60s
}
cluster c { nodes 1 of who }
scenario "it is not root" {
  expect log(n1) contains "uid=65534"
  expect exec "id -u" on n1 has output == "65534\\n"
}
"""
    (tmp_path / "closed").mkdir(mode=0o700)
    ended = run(write_project(tmp_path / "closed", plan))
    assert verdicts(ended) == ["passed"], ended.stdout + ended.stderr


FAULTS = """plan "faults"
use "../compose.yaml"
client kv over redis on port 6379 {
  put(text) command ["SET", "k", text]
  fetch()   command ["GET", "k"] returns reply
  time()    command ["TIME"] returns int(reply[0])
  save()    command ["SAVE"]
  grow()    command ["SETRANGE", "big", 400000000, "x"]
  timeout 30s
}
client shell over exec {
  ping() run "redis-cli ping" returns output
  timeout 30s
}
scenario "a power cut loses exactly the unsynced write" {
  call kv.put("synced") on cache
  exec "redis-cli config set appendfsync no" on cache
  call kv.put("unsynced") on cache
  lose unsynced writes of cache for 100ms
  eventually within 60s call kv.fetch() on cache has value == "synced"
}
scenario "a command's sync, a flush and a pattern decide what a power cut loses" {
  exec "redis-cli config set appendfsync no" on cache
  call kv.put("synced by a command") on cache
  exec "sync -f /data" on cache
  call kv.put("unsynced") on cache
  lose unsynced writes in "/data/*.aof" of cache for 100ms
  eventually within 60s call kv.fetch() on cache has value == "synced by a command"
  exec "redis-cli config set appendfsync no" on cache
  call kv.put("flushed") on cache
  exec "sync" on cache
  lose unsynced writes of cache for 100ms
  eventually within 60s call kv.fetch() on cache has value == "flushed"
  exec "redis-cli config set appendfsync no" on cache
  call kv.put("synced while down") on cache
  crash cache
  exec "sync -f /data" on cache
  lose unsynced writes of cache
  start cache
  eventually within 60s call kv.fetch() on cache has value == "synced while down"
}
scenario "a crash alone loses nothing" {
  exec "redis-cli config set appendfsync no" on cache
  call kv.put("unsynced") on cache
  crash cache for 100ms
  eventually within 60s call kv.fetch() on cache has value == "unsynced"
}
scenario "a full disk, a slow disk and a failing fsync" {
  fill disk of cache
  expect call kv.save() on cache fails
  heal
  fail fsync of cache
  expect call kv.save() on cache fails
  heal
  slow disk of cache by 10ms
  expect call kv.save() on cache
  heal
}
scenario "files are damaged by either of their names" {
  call kv.save() on cache
  expect files(cache, "*.rdb") == ["/data/dump.rdb"]
  let before = exec "cat dump.rdb" on cache
  flip 64 bits in "*.rdb" of cache
  expect exec "cat dump.rdb" on cache has output != before.output
  truncate "/data/dump.rdb" of cache
  delete "dump.rdb" of cache
  expect exec "test -e dump.rdb" on cache has exit == 1
}
scenario "a command edits the volume of a node that is down" {
  call kv.put("old") on cache
  crash cache
  expect exec "redis-cli ping" on cache fails
  exec "sh -c 'rm -r appendonly*; echo edited > note'" on cache
  start cache
  eventually within 60s call kv.fetch() on cache has value == none
  expect file(cache, "/data/note") == "edited\\n"
  expect call shell.ping() on cache has value == "PONG\\n"
}
scenario "the clock is wrong, also after a restart" {
  let real = call kv.time() on cache
  skew cache by 1000h
  expect call kv.time() on cache has value > real + 3500000
  restart cache
  eventually within 60s call kv.time() on cache has value > real + 3500000
  heal
}
scenario "the limits reach a process of another user" {
  exhaust files of cache
  expect exec "timeout 2 redis-cli ping" on cache fails
  heal
  limit memory of cache to 200MiB
  expect call kv.grow() on cache fails
}
scenario "a fault without an effect" {
  fill disk of cache for 200ms
}
"""
EXPECTED = [*["passed"] * 8, "inconclusive"]


def faults_project(root: Path, *, init: bool = True) -> Path:
    options = "--dir /tmp/link --appendonly yes --appendfsync always --protected-mode no"
    cache = {
        "image": redis_image(),
        "entrypoint": ["start"],
        "command": f"redis-server {options}",
        "healthcheck": {"test": ["CMD", "redis-cli", "ping"], "start_period": "60s"},
        "init": init,
    }
    return write_project(root, FAULTS, {"compose.yaml": {"services": {"cache": cache}}})


@pytest.mark.nightly
@pytest.mark.parametrize("init", [True, False])
def test_faults_reach_the_volume_and_the_server_of_an_image(tmp_path: Path, init: bool) -> None:
    ended = run(faults_project(tmp_path, init=init))
    assert verdicts(ended) == EXPECTED, ended.stdout + ended.stderr


@pytest.mark.nightly
def test_faults_need_only_access_to_the_engine() -> None:
    with OrdinaryUser() as user:
        ended = user.run(RUN, faults_project(user.home / "project"))
        assert verdicts(ended) == EXPECTED, ended.stdout + ended.stderr
        assert user.foreign_directories() == []


@pytest.mark.nightly
def test_coverage_of_a_built_image_names_the_files_of_the_project(tmp_path: Path) -> None:
    require_engine()
    plan = """plan "coverage"
use "../compose.yaml"
scenario "it runs" { wait until log(app) contains "started" within 60s }
"""
    root = write_project(tmp_path, plan, {"compose.yaml": {"services": {"app": {"build": "app"}}}})
    (root / "app").mkdir()
    (root / "app" / "Dockerfile").write_text(
        f'FROM {python_image()}\nCOPY main.py /srv/\nUSER 4321\nCMD ["python3", "/srv/main.py"]\n'
    )
    (root / "app" / "main.py").write_text(
        'import os, time\nif os.getuid() == 0:\n    print("root")\n'
        'print("started", flush=True); time.sleep(1000)\n'
    )
    ended = run(root, "--coverage")
    assert "(75 % of 4 lines)" in ended.stdout, ended.stdout + ended.stderr
    assert "app/main.py" in (root / "reports" / "a" / "coverage.xml").read_text()
