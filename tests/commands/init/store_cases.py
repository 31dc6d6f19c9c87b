"""Writes that stand for an application, and the `python` steps that send them to a real database.

In a statement, `#N` is the write's own number, `#S` that of its subject, and `#R` is random.
"""

import json
import pickle
import random
import socket
import sqlite3
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path
from typing import Any

lazy import psycopg
lazy import pymysql
lazy import redis
lazy from bson import ObjectId
lazy from pymongo import MongoClient

from planc.init.learning.stores.footprints import Replays
from planc.init.learning.stores.system_stores import SystemStores


@dataclass(frozen=True)
class Case:
    marks: list[str]
    """The descriptions that are expected, after `late`, `no` or `subject` if that applies."""
    write: str
    job: str = ""
    subject: str = ""
    left_out: tuple[str, ...] = ()
    """The starts of the phrases that are expected."""


_RANDOM = random.Random(0)
PASSWORD = "hunter@2/2"
APPLICATION = """service app {
  command "sleep 999"
  env DATABASE_URL = "postgres://app:hunter%402%2F2@db/shop"
  env REDIS_URL = "redis://:hunter%402%2F2@db"
}
cluster apps { nodes 1 of app }"""
"""Only its variables have the password, which PostgreSQL and Redis require."""
SCHEMA = """
create table users (id KEY, name WORD, last_seen WORD);
insert into users (name) values ('tester');
create table orders (id KEY, user_id integer, item WORD, slug WORD, status WORD default 'pending',
  attempts integer default 0, done boolean default false, version integer default 1,
  updated_at WORD, deleted_at WORD, foreign key (user_id) references users (id));
create table payments (id KEY, bought integer, foreign key (bought) references orders (id));
create table receipts (id KEY, payment_id integer, sent_at WORD);
create table likes (id KEY, order_id integer);
create table audit_entries (id KEY, message WORD);
create table order_events (id KEY, order_id integer);
create table order_versions (id KEY, item WORD);
create table jobs (id KEY, payload WORD);
create table mails (id KEY, item WORD);
create table tasks (id KEY, title WORD, status WORD default 'open');
create table tags (id KEY, name WORD);
create table task_tags (task_id integer, tag_id integer);
create table "order" ("group" WORD, "Select" integer);
create table pages (id KEY, slug WORD);
create table documents (id UUID primary key, data JSON);
create table shares (id KEY, target WORD);
create table seats (id KEY, guest WORD);
create table amounts (id KEY, cents integer);
create table blobs (id KEY, content BYTES);
create table seeded (id KEY, title WORD);
create table seeded_names (id WORD primary key, title WORD)UNNUMBERED;
create table seeded_parts (id WORD primary key, name_id WORD)UNNUMBERED;
create table auditions (id KEY, body WORD);
create table food_logs (id KEY, data JSON);
create table queue_tickets (id KEY, message WORD);
create table walk_logs (id KEY, order_id integer);
create table trail (id KEY, what WORD);
create table polls (id KEY, question WORD, votes integer);
create table old_polls (entry KEY, id integer, question WORD, votes integer);
create table digits (d integer);
insert into digits values (0), (1), (2), (3), (4), (5), (6), (7), (8), (9);
insert into seeded (title) select 'old' from digits a, digits b, digits c, digits d;
insert into seeded_names select cast(id as CAST), 'old' from seeded;
insert into seeded_parts select id, id from seeded_names
"""
_TYPES = ("KEY", "WORD", "UUID", "JSON", "BYTES", "CAST", "UNNUMBERED")
DIALECTS = {
    "postgres": ("serial primary key", "text", "uuid", "jsonb", "bytea", "text", ""),
    "mariadb": (
        *("integer auto_increment primary key", "varchar(99)", "char(36)", "json", "blob", "char"),
        "",
    ),
    "sqlite": ("integer primary key", "text", "text", "json", "blob", "text", " without rowid"),
}
_ORDER = "insert into orders (user_id, item, slug) values (1, 'tea#S', 'tea#S-#R')"
_OF_ORDER = "select id from orders where item = 'tea#N'"
_OF_SUBJECT = "version = version + 1, updated_at = '#R' where item = 'tea#S'"
SQL = {
    "order": Case(
        [
            "a row in orders",
            "late a row in orders where status is 'shipped'",
            "late a row in receipts",
            "a row in payments",
        ],
        f"""{_ORDER.replace("#S", "#N")}; insert into payments (bought) {_OF_ORDER};
        insert into audit_entries (message) values ('tea#N'); update users set last_seen = '#R';
        insert into order_events (order_id) {_OF_ORDER}; insert into mails (item) values ('tea#N');
        insert into jobs (payload) values ('ship tea#N')""",
        f"""update orders set status = 'shipped', attempts = 1 where item = 'tea#N';
        insert into receipts (payment_id) select id from payments where bought = ({_OF_ORDER});
        delete from mails""",
        left_out=("audit_entries", "order_events", "jobs", "mails"),
    ),
    "fast job": Case(
        ["a row in orders", "late a row in orders where status is 'shipped'"],
        "insert into orders (item, status) values ('50% o''k {\"#N\"}', 'shipped')",
    ),
    "slow job": Case(
        ["a row in orders"],
        "insert into orders (item) values ('tea#N')",
        "update orders set status = 'processing' where item = 'tea#N'",
        left_out=("the status of orders",),
    ),
    "update": Case(
        ["a row in orders"],
        f"update orders set item = 'milk#N', {_OF_SUBJECT}",
        subject=f"{_ORDER}; insert into payments (bought) {_OF_ORDER.replace('#N', '#S')}",
    ),
    "delete": Case(
        ["subject no a row in orders"], "delete from orders where item = 'tea#S'", subject=_ORDER
    ),
    "delete with a history": Case(
        ["subject no a row in orders"],
        """insert into order_versions (item) values ('tea#S');
        delete from orders where item = 'tea#S'""",
        subject=f"{_ORDER}; insert into order_versions (item) values ('tea#S')",
        left_out=("order_versions",),
    ),
    "soft delete": Case(
        ["subject no a row in orders where deleted_at is null"],
        f"update orders set deleted_at = '#R', {_OF_SUBJECT}",
        subject=_ORDER,
    ),
    "delete by status": Case(
        ["subject no a row in orders where status is not 'deleted'"],
        f"update orders set status = 'deleted', {_OF_SUBJECT}",
        subject=_ORDER,
    ),
    "flag": Case(
        ["subject a row in orders where done is TRUE"],
        f"update orders set done = true, {_OF_SUBJECT}",
        subject=_ORDER,
    ),
    "touch": Case([], f"update orders set {_OF_SUBJECT}", subject=_ORDER),
    "like": Case(
        ["subject a row in likes"],
        "insert into likes (order_id) select id from orders where item = 'tea#S'",
        subject=_ORDER,
    ),
    "task": Case(
        ["a row in tasks", "a row in tags", "a row in task_tags"],
        """insert into tasks (title) values ('wash#N'); insert into tags (name) values ('home#N');
        insert into task_tags select max(tasks.id), max(tags.id) from tasks, tags""",
    ),
    "name with a part of a log's": Case(
        ["a row in auditions"], "insert into auditions (body) values ('tea#N')"
    ),
    "name of a log": Case(
        ["a row in food_logs"], """insert into food_logs (data) values ('{"dish": "tea#N"}')"""
    ),
    "name of a queue, and a text of its own": Case(
        # Equal tables keep the order of their catalog, which is by name or by age.
        ["a row in auditions", "a row in queue_tickets"],
        """insert into queue_tickets (message) values ('tea#N');
        insert into auditions (body) values ('home#N')""",
    ),
    "name of a log, and the only effect": Case(
        ["subject a row in walk_logs"],
        "insert into walk_logs (order_id) select id from orders where item = 'tea#S'",
        subject=_ORDER,
    ),
    "remark in a log": Case(
        ["a row in audit_entries", "subject a row in orders where done is TRUE"],
        f"""insert into audit_entries (message) values ('because#N');
        update orders set done = true, {_OF_SUBJECT}""",
        subject=_ORDER,
    ),
    "copies with any name": Case(
        ["a row in polls"],
        """insert into polls (question, votes) values ('tea#N', 0);
        insert into old_polls (id, question, votes) select * from polls where question = 'tea#N';
        insert into trail (what) values ('user 1 added tea#N')""",
        left_out=("old_polls", "trail"),
    ),
    "reserved words": Case(["a row in order"], """insert into "order" values ('tea#N', 1)"""),
    "random suffix": Case(["a row in pages"], "insert into pages (slug) values ('tea#N-#R')"),
    "date": Case(["a row in pages"], "insert into pages (slug) values ('2031-05-04/tea#N')"),
    "json": Case(
        ["a row in documents", "late a row in documents where done is true", "a row in shares"],
        """insert into documents values ('#U', '{"a b": [{"name": "tea#N"}], "done": false}');
        insert into shares (target) values ('#U')""",
        """update documents set data = '{"a b": [{"name": "tea#N"}], "done": true}'
        where id = '#U'""",
    ),
    "uuid": Case(
        ["a row in documents"],
        "insert into documents values ('3f2a9c1e-0b7d-4e55-9a10-10000#N', '{}')",
    ),
    "two rows": Case(["2 rows in seats"], "insert into seats (guest) values ('a#N'), ('a#N')"),
    "integer": Case(["a row in amounts"], "insert into amounts (cents) values (#N)"),
    "binary": Case(["a row in blobs"], "insert into blobs (content) values ('#R tea#N.')"),
    "seeded": Case(["a row in seeded"], "insert into seeded (title) values ('tea#N')"),
    "seeded without a sequence": Case(
        ["a row in seeded_names", "a row in seeded_parts"],
        """insert into seeded_names values ('#U', 'tea#N');
        insert into seeded_parts values ('#R', '#U')""",
    ),
}
POSTGRES_SCHEMA = """; create schema "Billing";
create table "Billing".bills (id serial, names text[]);
create table vehicles (id serial primary key);
create table cars (plate text) inherits (vehicles);
create unlogged table scratch (item text);
create table parts (item text) partition by hash (item);
create table parts_0 partition of parts for values with (modulus 1, remainder 0)"""
SQLITE_SCHEMA = "; create virtual table finder using fts5 (item)"
SPECIAL = {
    "postgres": Case(
        ["a row in parts", "a row in bills"],
        """insert into "Billing".bills (names) values (array['x', 'tea#N']);
        insert into scratch values ('tea#N'); insert into parts values ('tea#N')""",
        left_out=("scratch",),
    ),
    "sqlite": Case(
        ["a row in pages"],
        "insert into pages (slug) values ('tea#N'); insert into finder values ('tea#N')",
        left_out=("finder_content",),
    ),
}
INDIRECT = {
    "postgres": Case(["a row in cars"], "insert into cars (plate) values ('tea#N')"),
    "sqlite": Case(
        ["a row in finder_content"],
        "insert into finder values ('tea#N')",
    ),
}


def _mongo(operation: str, collection: str, *arguments: object) -> str:
    return json.dumps([operation, collection, *arguments]) + ";"


_DOCUMENT = _mongo("insert_one", "orders", {"item": "tea#S", "likes": 0, "__v": 0})
MONGODB = {
    "order": Case(
        [
            "a document in orders",
            "late a document in orders where status is 'shipped'",
            "late a document in payments",
        ],
        _mongo(
            "insert_one", "orders", {"_id": "$#O", "lines": [{"item": "tea#N"}], "status": "new"}
        )
        + _mongo(
            "update_one", "codes", {"item": "tea#N"}, {"$currentDate": {"created": True}}, True
        ),
        _mongo("update_one", "orders", {"_id": "$#O"}, {"$set": {"status": "shipped"}})
        + _mongo("insert_one", "payments", {"order": "#O"}),
        left_out=("codes",),
    ),
    "shared array": Case(
        ["a document in carts"],
        _mongo("update_one", "carts", {}, {"$push": {"items": {"name": "tea#N"}}}, True),
    ),
    "two documents": Case(
        ["2 documents in seats"], _mongo("insert_one", "seats", {"guest": "a#N"}) * 2
    ),
    "delete": Case(
        ["subject no a document in orders"],
        _mongo("delete_one", "orders", {"item": "tea#S"}),
        subject=_DOCUMENT,
    ),
    "soft delete": Case(
        ["subject no a document in orders where deletedAt is null"],
        _mongo("update_one", "orders", {"item": "tea#S"}, {"$currentDate": {"deletedAt": True}}),
        subject=_DOCUMENT,
    ),
    "counter": Case(
        ["subject a document in orders where likes is 1"],
        _mongo("update_one", "orders", {"item": "tea#S"}, {"$inc": {"likes": 1, "__v": 1}}),
        subject=_DOCUMENT,
    ),
    "seeded": Case(["a document in seeded"], _mongo("insert_one", "seeded", {"title": "tea#N"})),
}
REDIS = {
    "hash": Case(
        [
            "a record in order:*",
            "late a record in order:* where status is 'shipped'",
            "late a record in order:*:payment",
        ],
        """hset order:#U item tea#N status new; set page:#N tea#N ex 999; rpush todo tea#N;
        hset bull:mail:#R data tea#N; lpush recent tea#N; hset order:latest item tea#N""",
        "hset order:#U status shipped; set order:#U:payment 5; del todo",
        left_out=(
            *(f"the keys that match `{each}`" for each in ("page:*", "bull:mail:*")),
            *("todo", "recent", "order:latest"),
        ),
    ),
    "json": Case(["a record in task:*"], 'set task:#R {"title":"tea#N"}'),
    "shared hash": Case(["a record in notes"], "hset notes #R tea#N"),
    "list": Case(["a record in guests"], "rpush guests tea#N"),
    "set": Case(["a record in names"], "sadd names tea#N"),
    "sorted set": Case(["a record in scores"], "zadd scores 1 tea#N"),
    "stream": Case(["a record in sales"], "xadd sales * item tea#N"),
    "other database": Case(["a record in pet:*"], "select 3; set pet:#N 1; select 0"),
    "delete": Case(["subject no a record in pet:*"], "del pet:#S", subject="set pet:#S 1"),
}


def cases_of(kind: str) -> dict[str, Case]:
    special = {"special": SPECIAL[kind], "indirect": INDIRECT[kind]} if kind in SPECIAL else {}
    return {"mongodb": MONGODB, "redis": REDIS}.get(kind, SQL) | special


def numbers_of(kind: str, name: str, first: int) -> Replays:
    case, start = cases_of(kind)[name], first + 10 * list(cases_of(kind)).index(name)
    own, subject = tuple(range(start, start + 3)), tuple(range(start + 5, start + 8))
    return Replays(own * ("#N" in case.write), subject * bool(case.subject))


def learn(kind: str, file: str, nodes: Any, apps: Any) -> bool:
    """Pickle the footprint of each case."""
    send, found = _application(kind, next(iter(nodes))), {}
    with closing(SystemStores({"db": nodes, "app": apps})) as stores:
        assert (stores.readable, stores.notes) == (True, [])
        for name in cases_of(kind):
            replays = numbers_of(kind, name, 7_310_001)
            numbers = (*replays.own, *replays.subject)
            before, early, settled = (
                stores.snapshot(numbers) for _ in _phases(send, cases_of(kind)[name], replays, 3)
            )
            assert settled == stores.snapshot(numbers), name
            assert (early != settled) == bool(cases_of(kind)[name].job), name
            found[name] = stores.footprint(replays, before, [early], settled)
    Path(file).write_bytes(pickle.dumps(found))
    return True


def learn_by_lines(file: str, *groups: Any) -> bool:
    """Pickle the footprint of each service, which stores the lines of a port."""
    found, numbers = {}, (7_310_001, 7_310_002, 7_310_003)
    for (node,) in groups:
        name = node.service.name.rpartition(".")[2]
        with closing(SystemStores({name: [node]})) as stores:
            before = stores.snapshot(numbers)
            with socket.create_connection((node.host, 7000)) as connection:
                for number in numbers:
                    connection.sendall(b"tea%d\n" % number)
                    connection.recv(9)
            found[name] = stores.footprint(Replays(numbers), before, [], stores.snapshot(numbers))
    Path(file).write_bytes(pickle.dumps(found))
    return True


def repeat(kind: str, nodes: Any) -> bool:
    """Send each write once in a fresh system. The other replays get only their subjects."""
    send = _application(kind, next(iter(nodes)))
    for name, case in cases_of(kind).items():
        list(_phases(send, case, numbers_of(kind, name, 1_000_001), 1))
    return True


def _random_hex(pairs: int) -> str:
    """Letters and digits alternate, so that it never contains the number of a write."""
    return "".join(_RANDOM.choice("abcdef") + _RANDOM.choice("0123456789") for _ in range(pairs))


def _phases(
    send: Callable[[str], None], case: Case, replays: Replays, count: int
) -> Iterator[None]:
    uuids = [_random_hex(16) for _ in range(3)]
    for script, times in ((case.subject, 3), (case.write, count), (case.job, count)):
        for index, digits in enumerate(uuids[:times]):
            marks = {"#N": replays.own[index:][:1], "#S": replays.subject[index:][:1]}
            text = script.replace("#R", f"r{_random_hex(4)}0").replace("#O", digits[:24])
            parts = (digits[:8], digits[8:12], digits[12:16], digits[16:20], digits[20:])
            text = text.replace("#U", "-".join(parts))
            for mark, number in marks.items():
                text = text.replace(mark, "".join(map(str, number)))
            for statement in filter(str.strip, text.split(";")):
                send(statement)
        yield


def _application(kind: str, node: Any) -> Callable[[str], None]:
    """Create the application's database, which is not the default one."""
    if kind == "redis":
        server = redis.Redis(node.host, single_connection_client=True)
        server.config_set("requirepass", PASSWORD)
        server.mset({f"old:{each}": "x" for each in range(500)})
        return lambda statement: server.execute_command(*statement.split())
    if kind == "mongodb":
        return _mongodb_application(node)
    cursor = _sql_connection(kind, node).cursor()
    schema = SCHEMA + {"postgres": POSTGRES_SCHEMA, "sqlite": SQLITE_SCHEMA}.get(kind, "")
    for placeholder, text in zip(_TYPES, DIALECTS[kind], strict=True):
        schema = schema.replace(placeholder, text)
    for statement in schema.split(";"):
        cursor.execute(statement)
    return cursor.execute


def _sql_connection(kind: str, node: Any) -> Any:
    if kind == "postgres":
        with psycopg.connect(host=node.host, user="postgres", autocommit=True) as connection:
            connection.execute(f"create user app password '{PASSWORD}'")
            connection.execute("create database shop owner app")
            found = psycopg.connect(host=node.host, user="app", dbname="shop", autocommit=True)
            rules = "host postgres postgres all trust\nhost all app all scram-sha-256\n"
            (node.placement.data / "hba.conf").write_text(rules)
            connection.execute("select pg_reload_conf()")
        return found
    if kind == "mariadb":
        found = pymysql.connect(
            host=node.host, user="root", autocommit=True, sql_mode="ansi_quotes"
        )
        found.cursor().execute("create database shop")
        found.select_db("shop")
        return found
    file = sqlite3.connect(node.placement.data / "shop data", isolation_level=None)
    file.executescript("pragma journal_mode = wal; pragma synchronous = off")
    _OPEN.append(file)
    return file


_OPEN: list[sqlite3.Connection] = []
"""Closing the last connection would move the rows out of the write-ahead log."""


def _mongodb_application(node: Any) -> Callable[[str], None]:
    def with_ids(fields: dict[str, Any]) -> dict[str, Any]:
        return fields | ({"_id": ObjectId(fields["_id"][1:])} if "_id" in fields else {})

    def send(statement: str) -> None:
        call: Sequence[Any] = json.loads(statement, object_hook=with_ids)
        getattr(database[call[1]], call[0])(*call[2:])

    database = MongoClient(node.host, directConnection=True)["shop"]
    database.orders.create_index("deletedAt", expireAfterSeconds=999)
    database.codes.create_index("created", expireAfterSeconds=999)
    database.seeded.insert_many({"title": "old"} for _ in range(10_000))
    return send
