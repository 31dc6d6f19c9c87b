"""An application reaches each bundled server by an alias, with the login that the plan sets."""

import sys
from pathlib import Path

import pytest

from support import launch

pytestmark = pytest.mark.system

PLAN = """plan "An application"
use "planc/{library}" as bundled
cluster store {{
  nodes {count} of bundled.{service}
  alias "store.test"
  {settings}
}}
service migration {{
  command "{python} {{project}}/migrate.py"
  job
}}
cluster app {{
  nodes 1 of migration
  depends on store
}}
scenario "it migrates" {{
  expect log(app.n1) contains "migrated"
  expect ready(store)
}}
"""
POSTGRES = """import psycopg
with psycopg.connect("postgres://Shop-App:any@store.test/Shop%20dev") as db:
    db.execute("create extension pgcrypto")
    assert db.execute("select count(*) from planc_registers").fetchone() == (0,)
"""
MYSQL = """import pymysql
db = pymysql.connect(
    host="store.test", user="{}", password="it's", database="shop-dev", ssl_disabled=True
)
db.cursor().execute("select * from planc_registers")
"""
MONGODB = """import pymongo
for login, options in ("", ""), ("app:pw@", ""), ("app:pw@", "?authSource=admin"):
    db = pymongo.MongoClient(f"mongodb://{login}store.test/shop{options}").get_database()
    db.items.insert_one({})
"""
REDIS = 'import redis\nredis.from_url("redis://store.test:6379/1").set("k", 1)\n'
RABBITMQ = """import asyncio, aio_pika
async def main():
    async with await aio_pika.connect("amqp://guest:guest@store.test:5672/") as broker:
        await (await broker.channel()).declare_queue("jobs", durable=True)
asyncio.run(main())
"""
NATS = """import asyncio, nats
async def main():
    await (await nats.connect("nats://store.test:4222")).jetstream().add_stream(name="jobs")
asyncio.run(main())
"""
LOGIN = {"password": "it's", "database": "shop-dev"}


def nightly(name: str, *values: object) -> object:
    return pytest.param(*values, id=name, marks=pytest.mark.nightly)


@pytest.mark.parametrize(
    ("service", "count", "settings", "program"),
    [
        pytest.param(
            "postgres", 1, {"user": "Shop-App", "database": "Shop dev"}, POSTGRES, id="pg"
        ),
        nightly("mariadb", "mariadb", 1, {"user": "a-b", **LOGIN}, MYSQL.format("a-b")),
        nightly("mariadb-root", "mariadb", 2, {"user": "root", **LOGIN}, MYSQL.format("root")),
        nightly("mysql-root", "mysql", 2, {"user": "root", **LOGIN}, MYSQL.format("root")),
        nightly(
            "mongo", "mongodb", 1, {"user": "app", "password": "pw", "database": "shop"}, MONGODB
        ),
        nightly("redis", "redis", 1, {}, REDIS),
        nightly("rabbitmq", "rabbitmq", 1, {}, RABBITMQ),
        nightly("nats", "nats", 1, {}, NATS),
    ],
)
def test_an_application_connects(
    tmp_path: Path, service: str, count: int, settings: dict[str, str], program: str
) -> None:
    text = PLAN.format(
        library="mariadb" if service == "mysql" else service,
        service=service,
        count=count,
        settings="\n  ".join(f'set {name} = "{value}"' for name, value in settings.items()),
        python=sys.executable,
    )
    (tmp_path / "planc.yaml").write_text("backend: local\n")
    (tmp_path / "p.plan").write_text(text)
    (tmp_path / "migrate.py").write_text(f'{program}print("migrated")\n')

    done = launch.planc("run", "p.plan", cwd=tmp_path, timeout=600)

    if " could not run)" in done.stdout:
        pytest.skip(done.stdout)
    assert done.returncode == 0, done.stdout + done.stderr
