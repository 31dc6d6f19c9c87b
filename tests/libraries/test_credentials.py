"""Credentials are read from a node's settings as the official images read them."""

from __future__ import annotations

import pytest

from planc_runtime.clients.credentials import (
    Credentials,
    of_driver,
    of_mongodb,
    of_rabbitmq,
    of_redis,
)


@pytest.mark.parametrize(
    ("driver", "variables", "expected"),
    [
        ("psycopg", "", ("postgres", "", "postgres")),
        ("psycopg", "POSTGRES_USER=u POSTGRES_PASSWORD=p", ("u", "p", "u")),
        ("pg8000", "POSTGRES_DB=d MYSQL_ROOT_PASSWORD=r", ("postgres", "", "d")),
        ("pymysql", "MYSQL_ROOT_PASSWORD=r POSTGRES_DB=d", ("root", "r", "mysql")),
        ("pymysql", "MARIADB_ROOT_PASSWORD=r MYSQL_DATABASE=d", ("root", "r", "d")),
        ("pymysql", "MYSQL_USER=u MYSQL_PASSWORD=p MYSQL_DATABASE=d", ("u", "p", "d")),
        ("pymysql", "MYSQL_USER=u MYSQL_ROOT_PASSWORD=r", ("root", "r", "mysql")),
        ("sqlite3", "POSTGRES_PASSWORD=p", ("", "", "")),
    ],
)
def test_sql(driver: str, variables: str, expected: tuple[str, str, str]) -> None:
    env = dict(each.split("=") for each in variables.split())
    assert of_driver(driver, env) == Credentials(*expected)


@pytest.mark.parametrize(
    ("command", "password"),
    [
        (["redis-server", "--requirepass", "a b"], "a b"),
        (["--requirepass secret"], "secret"),
        (["/bin/sh", "-c", 'exec redis-server --requirepass "${SECRET}"'], "expanded"),
        (["redis-server", "--requirepass", "$SECRET"], "$SECRET"),
        (["redis-server"], "from the environment"),
        ([], "from the environment"),
    ],
)
def test_redis(command: list[str], password: str) -> None:
    env = {"SECRET": "expanded", "REDIS_PASSWORD": "from the environment"}
    assert of_redis(env, command).password == password


def test_mongodb() -> None:
    assert of_mongodb({}) == Credentials()
    for prefix in ("MONGO", "MONGODB"):
        env = {f"{prefix}_INITDB_ROOT_USERNAME": "u", f"{prefix}_INITDB_ROOT_PASSWORD": "p"}
        assert of_mongodb(env) == Credentials("u", "p")


def test_rabbitmq() -> None:
    assert of_rabbitmq({}) == Credentials("guest", "guest", "/")
    env = {"RABBITMQ_DEFAULT_USER": "u", "RABBITMQ_DEFAULT_VHOST": "v"}
    assert of_rabbitmq(env) == Credentials("u", "guest", "v")
