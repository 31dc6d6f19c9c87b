"""Credentials are read from a node's settings as the official images read them."""

from types import SimpleNamespace

import pytest

from planc_runtime.clients.credentials import logins_of, of_driver, of_product
from planc_vocabulary.products import MONGODB, RABBITMQ, REDIS, Credentials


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
    assert of_product(REDIS, env, command).password == password


def test_mongodb() -> None:
    assert of_product(MONGODB, {}) == Credentials()
    for prefix in ("MONGO", "MONGODB"):
        env = {f"{prefix}_INITDB_ROOT_USERNAME": "u", f"{prefix}_INITDB_ROOT_PASSWORD": "p"}
        assert of_product(MONGODB, env) == Credentials("u", "p")


def test_rabbitmq() -> None:
    assert of_product(RABBITMQ, {}) == Credentials("guest", "guest", "/")
    env = {"RABBITMQ_DEFAULT_USER": "u", "RABBITMQ_DEFAULT_VHOST": "v"}
    assert of_product(RABBITMQ, env) == Credentials("u", "guest", "v")


@pytest.mark.parametrize(
    ("env", "expected"),
    [
        ({"DATABASE_URL": "postgresql+asyncpg://a:p%40w@db/shop?x=1"}, ("a", "p@w", "shop")),
        ({"URI": "mongodb://a:pw@db/shop?authSource=users"}, ("a", "pw", "users")),
        ({"BROKER": "redis://:pw@cache:6379"}, ("", "pw", "")),
        ({"DB_DSN": "a:p%w@tcp(db:3306)/shop"}, ("a", "p%w", "shop")),
        ({"DB": "host=db user=a password='p w'"}, ("a", "p w", "")),
        ({"ConnectionStrings__Main": "Host=db;User Id=a;Password=pw"}, ("a", "pw", "")),
        ({"URL": "jdbc:mysql://db/shop?user=a&password=pw"}, ("a", "pw", "")),
        ({"DB_USER": "a", "DB_PASSWORD": "pw", "DB_NAME": "shop"}, ("a", "pw", "shop")),
        ({"MYSQL_ROOT_PASSWORD": "pw"}, ("root", "pw", "")),
        ({"TIMESCALE_USER": "a", "TIMESCALE_PASSWORD": "pw"}, ("a", "pw", "")),
        ({"ADMIN_PASSWORD": "pw", "MAIL_URL": "smtp://a:pw@mail"}, None),
        ({"DATABASE_URL": "postgres://a@db:5432/shop"}, None),
    ],
)
def test_a_service_s_variables_give_logins_to_databases(
    env: dict[str, str], expected: tuple[str, str, str] | None
) -> None:
    launch = SimpleNamespace(env=env, container=None)
    node = SimpleNamespace(service=SimpleNamespace(name="stack.api"), launch=launch)

    found = [(e.service, e.user, e.password, e.database) for e in logins_of([node])]

    assert found == ([("api", *expected)] if expected else [])
