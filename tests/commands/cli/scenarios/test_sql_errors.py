"""Tests of database and driver errors: each names the plan's line, the response and a fix."""

from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc
from tests.support.running import ran

from planc_host.program_lookup import install_module

pytestmark = pytest.mark.system

PLAN = """plan "What databases refuse"

service server {
  command "sleep 1000"
}

cluster db {
  nodes 1 of server
}

client locked over sql "guarded" {
  connect password "wrong"
  read(k) query "select {k}" returns rows[0][0]
}

client deaf over sql "guarded" {
  connect port 1
  read(k) query "select {k}"
}

client lax over sql "guarded" {
  connect   password "right"
  isolation "serialisable"
  read(k)   query "select {k}"
}

client right over sql "guarded" {
  connect password "right"
  read(k) query "selct {k}"
}

client strange over sql "no_such_driver" {
  connect password "right"
  read(k) query "select {k}"
}

workload load on db {
  client     locked
  operations 10
}

scenario "a call" { call locked.read("a") }
scenario "a load" {
  run load
  expect history is linearizable
}
scenario "nobody listens" { call deaf.read("a") }
scenario "a level" { call lax.read("a") }
scenario "a query" { call right.read("a") }
scenario "a refusal that is wanted" {
  let refused = call locked.read("a")
  expect refused.error contains "password authentication failed"
}
"""
DRIVER = """
import sqlite3

from sqlite3 import OperationalError, ProgrammingError, paramstyle


def connect(password="", port=0):
    if port:
        raise OperationalError(f"port {port}: Connection refused")
    if password != "right":
        raise OperationalError('FATAL: password authentication failed for user "postgres"')
    return sqlite3.connect(":memory:")
"""


@pytest.mark.nightly
def test_each_names_its_line_the_response_and_a_fix(project: Path, planc: Planc) -> None:
    (project / "plans/small.plan").write_text(PLAN)
    (project / "plans/guarded.py").write_text(DRIVER)
    done = planc("run", "--on", "local")
    said = " ".join(done.out.split())
    refused = "'locked' cannot connect to n1: FATAL: password authentication failed for user"
    assert f"small.plan:42: client {refused}" in said, done.out + done.err
    assert f"small.plan:44: client {refused}" in said
    assert "fix `connect` of the client, which gives password" in said
    assert "failed small.plan:47 nobody listens" in said
    assert "measured: deaf.read ended fail: connection refused: port 1: Connection" in said
    assert "the log of n1 says whether it listens there" in said
    assert "small.plan:48: client 'lax' cannot connect to n1: isolation:" in said
    assert "fix `isolation` of the client" in said
    assert 'near "selct": syntax error, in: selct ?' in said
    assert "1 passed" in said


@pytest.mark.nightly
def test_a_missing_driver_is_named_with_its_package(project: Path, planc: Planc) -> None:
    text = PLAN.partition("scenario")[0]
    (project / "plans/small.plan").write_text(f'{text}scenario "a" {{ call strange.read("a") }}\n')
    (project / "plans/guarded.py").write_text(DRIVER)
    done = planc("run", "--on", "local")
    said = " ".join(done.out.split())
    assert "small.plan:32: there is no module 'no_such_driver'" in said, done.out + done.err
    assert f"client 'strange' needs it: {install_module('no_such_driver')}" in said


SECURED = """plan "A driver that is given certificates"
service server {
  command "sleep 1000"
  ports   sql 5432 tls
  ready   exec "true" within 10s
}
cluster db { nodes 1 of server }
client known over sql "secured" on port sql {
  tls     as "alice"
  connect ca tls.ca, cert tls.cert
  read(k) query "select 1 as v" returns rows[0].val or none
}
client nameless over sql "secured" on port sql {
  connect ca tls.ca, cert tls.cert
  read(k) query "select 1"
}
workload load on db {
  client     known
  operations 2
}
scenario "a misspelt column" { run load }
scenario "no certificate" { call nameless.read("a") }
"""
SECURED_DRIVER = """
import pathlib
import sqlite3

from sqlite3 import ProgrammingError, paramstyle


def connect(**files):
    assert all("CERTIFICATE" in pathlib.Path(each).read_text() for each in files.values())
    return sqlite3.connect(":memory:")
"""


@pytest.mark.nightly
def test_certificates_and_columns_that_are_not_there(project: Path, planc: Planc) -> None:
    (project / "plans/small.plan").write_text(SECURED)
    (project / "plans/secured.py").write_text(SECURED_DRIVER)
    done = planc("run", "--on", "local")
    said = " ".join(done.out.split())
    assert "inconclusive: no request of the workload load succeeded" in said, done.out + done.err
    assert "no column 'val'; there is v" in said
    assert "small.plan:22: `connect` of client 'nameless'" in said
    assert "`tls mutual`" in said


ENDINGS = """plan "How queries end"
service server { command "sleep 1000" }
cluster db { nodes 1 of server }
client lite over sql "sqlite3" {
  connect  database ":memory:"
  typo()   query "selct 1"
  halves() query ["create table a (v)", "commit", "select * from nowhere"]
  whole()  query ["select 'commit'", "select * from nowhere"]
}
scenario "endings" {
  expect call lite.typo() fails
  expect call lite.halves() has outcome == "unknown"
  expect call lite.whole() has outcome == "fail"
  expect call lite.whole() fails
}
"""


def test_neither_a_typo_nor_half_a_transaction_is_a_refusal(project: Path) -> None:
    typo, *others = ran(project, ENDINGS, "local")[0].expectations
    assert [each.result.value for each in (typo, *others)] == ["failed", *["passed"] * 3]
    assert "fix the query" in typo.measured
