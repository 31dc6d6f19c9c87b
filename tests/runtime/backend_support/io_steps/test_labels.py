"""Labels of messages and files, and the patterns that match them.

`sessions.json` has the bytes that real drivers exchanged with MariaDB and PostgreSQL, in hex. `>`
marks a write of the client.
"""

import json
from pathlib import Path

import pytest
import redis
from hypothesis import given, settings
from hypothesis import strategies as st

from planc_runtime.backend_support.io_steps.conversation import Conversation
from planc_runtime.backend_support.io_steps.file_steps import FileSteps
from planc_runtime.backend_support.io_steps.stable_labels import stable_label
from planc_runtime.interfaces.io_steps import StepPattern
from planc_vocabulary.io_steps import Verb

SESSIONS = json.loads((Path(__file__).parent / "sessions.json").read_text())
REQUESTS = {
    "PyMySQL": "LOGIN, SET, SET, UPDATE orders, COMMIT, PING, QUIT",
    "go-sql-driver": "LOGIN, PREPARE, PREPARE, DELETE orders, INSERT orders, START, COMMIT, "
    "DEALLOCATE+QUIT",
    "psycopg": "LOGIN, LOGIN, BEGIN, CREATE+SELECT, PREPARE, INSERT orders, INSERT orders, COMMIT, "
    "QUIT",
}


def labels(*writes: bytes) -> list[str]:
    client = Conversation("", accepted=False)
    return [client.send(data).texts[0] for data in writes]


@pytest.mark.parametrize("driver", REQUESTS)
def test_both_ends_of_a_database_connection_use_the_same_labels(driver: str) -> None:
    client, server = Conversation("", accepted=False), Conversation("", accepted=True)
    sent, answered = [], []
    for line in SESSIONS[driver]:
        data = bytes.fromhex(line[1:])
        if line[0] == ">":
            sent.append(client.send(data).texts[0])
            server.receive(data)
        else:
            answered.append(server.send(data).texts[0])
            if client.needs_input:
                client.receive(data)

    assert ", ".join(sent) == REQUESTS[driver]
    # A MySQL server speaks first, and no server answers the farewell.
    assert answered[-len(sent) + 1 :] == sent[:-1]


def test_a_commit_and_its_answer_inherit_the_marker_of_their_transaction() -> None:
    server, marked = Conversation("", accepted=True), []
    for line in SESSIONS["PyMySQL"]:
        if line[0] == ">":
            server.receive(bytes.fromhex(line[1:]))
        elif b"why; not" in (answer := server.send(bytes.fromhex(line[1:]))).content:
            marked.append(answer.texts[0])

    assert marked == ["UPDATE orders", "COMMIT"]


def test_a_redis_value_that_looks_like_a_command_is_no_command() -> None:
    pack = redis.Connection().pack_commands
    trap = b"".join(pack([("DEL", "k")]))
    pipeline = b"".join(pack([("multi",), ("XADD", "s", b"\r\n" + trap), ("EXEC",)]))

    assert labels(pipeline) == ["MULTI+XADD+EXEC"]


def test_the_rest_of_a_request_keeps_its_label() -> None:
    head = b"PUT http://host/orders/17?fast=1 HTTP/1.1\r\nContent-Length: 2\r\n\r\n"

    assert labels(head, b"{}", b"GET / HTTP/1.1\r\n\r\n") == [*["PUT /orders/17"] * 2, "GET /"]


def test_other_traffic_has_no_names() -> None:
    assert labels(b"put 0 0 60 2\r\n", b"\x00\x01") == ["data", "data"]
    assert labels(b"\x16\x03\x01\x02\x00\x01", b"GET / HTTP/1.1\r\n") == ["TLS", "TLS"]
    assert labels(bytes.fromhex("0000000804d2162f"), b"\x16\x03\x01") == ["LOGIN", "TLS"]


@settings(derandomize=True, max_examples=200, deadline=None)
@given(st.sampled_from(sorted(SESSIONS)), st.lists(st.binary(max_size=40), max_size=4))
def test_any_bytes_get_a_label(driver: str, writes: list[bytes]) -> None:
    login = next(bytes.fromhex(line[1:]) for line in SESSIONS[driver] if line[0] == ">")

    assert all(labels(login, *writes, *(b"B\0\0\0" + each for each in writes)))


@pytest.mark.parametrize(
    ("name", "label"),
    [
        ("binlog.12", "binlog.*"),
        ("db.sqlite3-journal", "db.sqlite3-journal"),
        ("tmpab_3kd9z", "tmp*"),
        ("objects/ab/cdef0123456789", "objects/*/*"),
        ("POST /v1/orders/17/items", "POST /v1/orders/*/items"),
        ("PUT /550e8400-e29b-41d4-a716-446655440000", "PUT /*"),
        ('GET /{a}"', "GET /*a*"),
    ],
)
def test_a_label_has_no_variable_parts(name: str, label: str) -> None:
    assert stable_label(name) == label


@settings(derandomize=True, max_examples=300, deadline=None)
@given(st.text("ab1tmp/ .*_{\n", min_size=1), st.text("ab1", max_size=2), st.sampled_from(Verb))
def test_a_label_matches_its_step(name: str, marker: str, verb: Verb) -> None:
    assert StepPattern("n", verb, stable_label(name, marker)).matches("n", verb, [name], "")


@pytest.mark.parametrize(
    ("verb", "label", "name", "matches"),
    [
        (Verb.SENDS, "insert", "INSERT orders", True),
        (Verb.SENDS, "SET", "SETEX", False),
        (Verb.SENDS, "POST /orders/*", "POST /orders/1/items", False),
        (Verb.SENDS, "*", "POST /orders/1/items", True),
        (Verb.WRITES, "*.log", "wal/1.log", True),
        (Verb.WRITES, "wal/*", "old/wal/1", False),
        (Verb.WRITES, "app.db", "app.db-wal", False),
        (Verb.WRITES, "*a" * 40 + "b", "a" * 200, False),
    ],
)
def test_a_pattern_matches(verb: Verb, label: str, name: str, matches: bool) -> None:
    assert StepPattern("n", verb, label).matches("n", verb, [name], "") is matches


def test_a_file_is_named_in_its_volume_and_in_its_container() -> None:
    files = FileSteps(["/host/v"], {"/host/v": "/data"})

    renamed = files.attempt(Verb.RENAMES, ["/host/v/a", "/host/v/b"])

    assert renamed is not None
    assert renamed.texts == ("a", "b", "/data/a", "/data/b")
    assert files.attempt(Verb.WRITES, ["/host/v2/a"]) is None
