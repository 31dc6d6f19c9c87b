"""The kinds of data for which `planc init --nodes` writes a workload and checks."""

from dataclasses import dataclass

from planc_vocabulary.operation_verbs import READING_VERBS


@dataclass(frozen=True)
class Operation:
    """An operation with its usual request in each protocol. `TODO` marks what a team fills in."""

    name: str
    parameters: tuple[str, ...]
    http: str
    redis: str
    sql: str
    ending: str = ""
    """What the response must be interpreted for, in a protocol without conventions."""


@dataclass(frozen=True)
class DataKind:
    operations: tuple[Operation, ...]
    mix: str
    """The shares of the operations. It is empty if they are equal."""
    checks: tuple[str, ...]
    """The statements that follow each load."""
    contract: str
    """What the checks assume about the operations."""
    table: str
    """The columns of the table that the SQL statements use, if the plan creates one."""
    keys: int = 0
    """The number of keys of the workload, or 0 if the operations have none."""
    has_missing_keys: bool = True
    has_leader: bool = True
    has_copies: bool = True
    """Whether each node can have its own copy of what a read returns."""
    first_call: str = "read()"
    """Without a leader, the cluster has formed when this call succeeds."""
    think: str = "40ms"

    @property
    def has_changes(self) -> bool:
        return any(each.name not in READING_VERBS for each in self.operations)

    @property
    def keyed_write(self) -> str | None:
        """The name of the operation that gives one key a value, which a later read returns."""
        return next((each.name for each in self.operations if each in (_WRITE, APPEND)), None)


_RETURNS, _FAILS = "returns TODO", "fails when TODO"
_UNCHANGED = "fails when changed == 0"
_READ = Operation(
    "read",
    ("k",),
    'GET "/{TODO}/{k}" returns text',
    '["GET", k] returns reply',
    'query "select v from planc where k = {k}" returns rows[0].v or none',
    _RETURNS,
)
_UPSERT = "on conflict (k) do update set v ="
_WRITE = Operation(
    "write",
    ("k", "v"),
    'PUT "/{TODO}/{k}" body "{v}"',
    '["SET", k, v]',
    f'query "insert into planc values ({{k}}, {{v}}) {_UPSERT} excluded.v"',
)
_IF_HOLDS = "if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end"
_CAS = Operation(
    "cas",
    ("k", "old", "new"),
    'POST "/{TODO}/{k}" json { old: old, new: new } fails when code == 409',
    f"""["EVAL", "{_IF_HOLDS} redis.call('SET', KEYS[1], ARGV[2]) return 1", 1, k, old, new]"""
    " fails when reply == 0",
    'query "update planc set v = {new} where k = {k} and v = {old}" ' + _UNCHANGED,
    _FAILS,
)
_DELETE = Operation(
    "delete",
    ("k",),
    'DELETE "/{TODO}/{k}"',
    '["DEL", k]',
    'query "delete from planc where k = {k}"',
)
READ_LIST = Operation(
    "read",
    ("k",),
    'GET "/{TODO}/{k}" returns json',
    '["LRANGE", k, 0, -1] returns reply',
    _READ.sql,
    _RETURNS,
)
APPEND = Operation(
    "append",
    ("k", "v"),
    'POST "/{TODO}/{k}" body "{v}"',
    '["RPUSH", k, v]',
    f'query "insert into planc values ({{k}}, array[{{v}}::bigint]) '
    f'{_UPSERT} planc.v || excluded.v"',
)
_ENQUEUE = Operation(
    "enqueue", ("k", "v"), APPEND.http, APPEND.redis, 'query "insert into planc values ({k}, {v})"'
)
_DEQUEUE = Operation(
    "dequeue",
    ("k",),
    'DELETE "/{TODO}/{k}" returns text',
    '["LPOP", k] returns reply',
    'query "delete from planc where v = (select min(v) from planc where k = {k}) returning v"'
    " returns rows[0].v or none",
    _RETURNS,
)
_ADD = Operation(
    "add",
    ("v",),
    'POST "/{TODO}" body "{v}"',
    '["SADD", "planc", v]',
    'query "insert into planc values ({v})"',
)
_READ_SET = Operation(
    "read",
    (),
    'GET "/{TODO}" returns json',
    '["SMEMBERS", "planc"] returns reply',
    'query "select v from planc" returns rows.v',
    _RETURNS,
)
_ACQUIRE = Operation(
    "acquire",
    ("lock", "owner"),
    'PUT "/{TODO}/{lock}/{owner}" fails when code == 409',
    '["SETNX", lock, owner] fails when reply == 0',
    'query "insert into planc values ({lock}, {owner}) on conflict do nothing" ' + _UNCHANGED,
    _FAILS,
)
_RELEASE = Operation(
    "release",
    ("lock", "owner"),
    'DELETE "/{TODO}/{lock}/{owner}" fails when code == 409',
    f"""["EVAL", "{_IF_HOLDS} return redis.call('DEL', KEYS[1])", 1, lock, owner]"""
    " fails when reply == 0",
    'query "delete from planc where k = {lock} and v = {owner}" ' + _UNCHANGED,
    _FAILS,
)
TRANSACTION = Operation(
    "txn",
    ("steps",),
    'POST "/{TODO}" json { steps: steps } returns json',
    "[TODO, str(steps)] returns json(reply)",
    "transaction of read, append",
    _RETURNS,
)
OWNERS = Operation(
    "owners",
    ("k",),
    'GET "/{TODO}/{k}" returns json',
    "[TODO, k] returns reply",
    'query "select {TODO} as node where k = {k}" returns rows.node',
    _RETURNS,
)
_ISSUE = Operation(
    "issue",
    ("v",),
    'POST "/{TODO}" body "{v}" returns text',
    '["RPUSH", "planc", v] returns reply',
    'query "insert into planc (v) values ({v}) returning id" returns rows[0].id',
    _RETURNS,
)
_SUBMIT = Operation(
    "add", ("v",), _ADD.http, '["RPUSH", TODO, v]', 'query "insert into {TODO} values ({v})"'
)
_READ_RUNS = Operation(
    "read",
    (),
    _READ_SET.http,
    '["LRANGE", TODO, 0, -1] returns reply',
    'query "select v from {TODO}" returns rows.v',
    _RETURNS,
)

_DURABLE = "expect no acknowledged write is lost"
_CONSISTENT = ("expect history is linearizable", _DURABLE)
_TEXTS, _LISTS = "k text primary key, v text", "k text primary key, v bigint[]"

READS_AND_WRITES = DataKind(
    (_READ, _WRITE), "", _CONSISTENT, "A read returns the string that was written.", _TEXTS, keys=5
)
"""The default, which every store has."""
DATA_KINDS = {
    "registers": DataKind(
        (_READ, _WRITE, _CAS, _DELETE),
        "read 45%, write 30%, cas 20%, delete 5%",
        _CONSISTENT,
        "A read returns the string that was written. `cas` fails unless the key holds `old`.",
        _TEXTS,
        keys=5,
    ),
    "log": DataKind(
        (APPEND, READ_LIST),
        "append 70%, read 30%",
        _CONSISTENT,
        "A read returns the list of all entries of the log `k`, the oldest first.",
        _LISTS,
        keys=5,
    ),
    "queue": DataKind(
        (_ENQUEUE, _DEQUEUE),
        "enqueue 60%, dequeue 40%",
        ("expect history is at-least-once",),
        "`dequeue` takes one message, or returns none. Expect `exactly-once` if you promise it.",
        "k text, v text primary key",
        keys=2,
    ),
    "set": DataKind(
        (_ADD, _READ_SET),
        "add 95%, read 5%",
        ("expect history is set-total", _DURABLE),
        "A read returns the list of all elements, in any order. It may lag until the faults end.",
        "v text primary key",
        has_missing_keys=False,
        has_leader=False,
    ),
    "lock": DataKind(
        (_ACQUIRE, _RELEASE),
        # With fewer locks or more releases, the holders give up all of them during an outage.
        "acquire 75%, release 25%",
        ("expect history is mutually-exclusive",),
        "`acquire` fails while the lock is held. If locks expire, give it a parameter `ttl`.\n"
        "If they belong to a session, add its timeout, as in `lease for 10s per session`,\n"
        "and let the session expire instead of closing it.",
        _TEXTS,
        keys=10,
        has_missing_keys=False,
    ),
    "map": DataKind(
        (_READ, _WRITE, _DELETE),
        "read 30%, write 45%, delete 25%",
        ("expect history is replicas-equal", _DURABLE),
        "A read returns the string that was written. It may lag until the faults end.",
        _TEXTS,
        # With few keys, later writes would repair each change that a node has missed.
        keys=100,
        has_leader=False,
        first_call='write("start", "1")',
    ),
    "ids": DataKind(
        (_ISSUE,),
        "issue 100%",
        ("expect history is unique-ids",),
        "`issue` returns a new id. `v` is a new string, in case the request needs a name.",
        "id bigserial primary key, v text",
        has_missing_keys=False,
        has_leader=False,
        first_call='issue("start")',
    ),
    "jobs": DataKind(
        (_SUBMIT, _READ_RUNS),
        "add 90%, read 10%",
        (
            # It ends when the last job has run, whereas the final reads wait only for 10 s.
            "expect every acknowledged kv.add appears at least once in call kv.read() within 1min",
            "expect history is exactly-once",
        ),
        "`add` submits the job `v`. A read returns a list with the `v` of each run, on any node.\n"
        "Delete `exactly-once` if a job may run twice.",
        "",
        has_missing_keys=False,
        has_leader=False,
        has_copies=False,
        think="1s",
    ),
    "cron": DataKind(
        (_READ_RUNS,),
        "read 100%",
        (
            "wait until call kv.read() within 30s",
            "let runs = call kv.read()",
            "invariant eventually within 1min call kv.read() has count(value) > count(runs)",
            "invariant expect call kv.read() has sorted(value) == sorted(distinct(value))",
        ),
        "A read returns a list with the due time or the number of each run, on any node.\n"
        "Let the job be due about once a second, so that each fault meets a run.",
        "",
        has_missing_keys=False,
        has_leader=False,
        has_copies=False,
        think="1s",
    ),
    "transactions": DataKind(
        (TRANSACTION,),
        "txn 100%",
        ("expect history is strict-serializable", _DURABLE),
        '`txn` gets [["append", k, 7], ["r", k, none]], and returns that with each list it read.',
        _LISTS,
        keys=10,
        has_missing_keys=False,
    ),
}
