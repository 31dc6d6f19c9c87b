"""The same behaviour of a service gets the same reply class in every protocol, and in a flow."""

import asyncio
import json
import sqlite3
from dataclasses import replace
from typing import Any

import pytest

import planc_runtime.api as planc
from planc_runtime.checkers.measures import counted
from planc_runtime.checkers.realtime_order import was_refused
from planc_runtime.clients import ClientSpec, Endpoint, OperationSpec
from planc_runtime.clients.flows.flow_steps import flow_steps
from planc_runtime.clients.grpc.transport import GrpcTransport
from planc_runtime.clients.http.parser import HttpResponse
from planc_runtime.clients.http.transport import HttpTransport
from planc_runtime.clients.python import Conflict, PythonTransport, Refused
from planc_runtime.clients.redis.transport import RedisTransport
from planc_runtime.clients.sql.driver import _to_sql_error
from planc_runtime.clients.sql.transport import SqlTransport, TransactionAborted
from planc_runtime.engine.clients.answers import Answer, answer_to
from planc_runtime.history import Operation, Outcome
from planc_runtime.history.http_not_found import with_absences
from planc_runtime.history.jsonl import decode, encode
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.reply_class import DECLARED_FAILURE, ReplyClass
from planc_runtime.plan.declarations.entities import Client
from planc_runtime.plan.declarations.entities import Operation as DeclaredOperation
from support.web import client_spec

KEY = planc.var("k")
GET, POST = planc.http("GET", "/"), planc.http("POST", "/")


def recorded(reply: Reply, f: str = "cas") -> Operation:
    made = Operation(0, 0, f, ("k",), 0.0, 0.0, 1.0, reply.outcome, reply.value, reply.error)
    return replace(made, error_class=reply.error_class)


def has_code(code: int | str) -> Any:
    return lambda fields: fields["code"] == code


def http(status: int, name: str = "cas", **conditions: Any) -> Reply:
    spec = client_spec("http", planc.operation(name, (), GET))
    operation = replace(spec.operations[name], **conditions)
    reply = HttpTransport(spec).interpret(HttpResponse(status, {}, b""), operation, {})
    assert reply is not None
    return reply


def grpc(code: str, name: str = "cas", **conditions: Any) -> Reply:
    operation = OperationSpec(name, (), **conditions)
    fields = {"code": code, "details": "some words"}
    return GrpcTransport(ClientSpec("c", "grpc", {}))._reply(operation, {}, fields, partial=False)


STATUSES = pytest.mark.parametrize(
    ("status", "code", "expected"),
    [
        (409, "ALREADY_EXISTS", ReplyClass.REJECTED),
        (409, "ABORTED", ReplyClass.REJECTED),
        (412, "FAILED_PRECONDITION", ReplyClass.REJECTED),
        (404, "NOT_FOUND", ReplyClass.NOT_FOUND),
        (400, "INVALID_ARGUMENT", ReplyClass.DENIED),
        (403, "PERMISSION_DENIED", ReplyClass.DENIED),
        (401, "UNAUTHENTICATED", ReplyClass.ERROR),
        (429, "RESOURCE_EXHAUSTED", ReplyClass.ERROR),
        (500, "INTERNAL", ReplyClass.ERROR),
        (500, "UNKNOWN", ReplyClass.ERROR),
        (507, "DATA_LOSS", ReplyClass.ERROR),
        (501, "UNIMPLEMENTED", ReplyClass.ERROR),
        (503, "UNAVAILABLE", ReplyClass.ERROR),
    ],
)


@STATUSES
def test_http_and_grpc_agree(status: int, code: str, expected: ReplyClass) -> None:
    assert http(status).error_class is grpc(code).error_class is expected
    declared = http(status, fails_when=has_code(status))
    assert declared.error_class is grpc(code, fails_when=has_code(code)).error_class
    is_error = expected is ReplyClass.ERROR
    assert recorded(declared).served == was_refused(recorded(declared)) == (not is_error)


@STATUSES
@pytest.mark.parametrize("name", ["read", "cas"])
def test_a_condition_for_any_error_changes_no_class(
    name: str, status: int, code: str, expected: ReplyClass
) -> None:
    replies = [
        http(status, name),
        http(status, name, fails_when=lambda fields: fields["code"] != 200),
        http(status, name, fails_when=lambda fields: 400 <= fields["code"] < 500),
        grpc(code, name),
        grpc(code, name, fails_when=lambda fields: fields["code"] != "OK"),
    ]

    assert {each.reply_class for each in replies} == {expected}


@pytest.mark.parametrize("found", [each for each in ReplyClass if each != ReplyClass.NOT_FOUND])
@pytest.mark.parametrize("extra", [{}, {"refused_by_all": True}], ids=["at once", "retried"])
def test_recovery_and_the_measures_agree_on_what_is_served(
    found: ReplyClass, extra: dict[str, bool]
) -> None:
    operations = {"cas": DeclaredOperation("cas", ("k", "old", "new"))}
    operation = recorded(Reply(Outcome.FAIL, error="some words", error_class=found))
    operation.extra = extra

    answer = answer_to(Client("kv", "http", operations=operations), operation)

    assert (answer is Answer.SERVED) == counted("availability", [operation], None)[0].served


@pytest.mark.parametrize(
    ("query", "is_served"),
    [("insert into t values (1)", True), ("insert into t values (null)", False), ("selct", False)],
)
def test_a_violated_sql_constraint_is_a_conflict(query: str, is_served: bool) -> None:
    database = sqlite3.connect(":memory:")
    database.executescript("create table t (n int not null unique); insert into t values (1)")
    with pytest.raises(sqlite3.Error) as error:
        database.execute(query)
    database.close()
    with pytest.raises(TransactionAborted) as aborted:
        SqlTransport(ClientSpec("c", "sql", {}))._require(_to_sql_error(error.value, lost=False))
    assert recorded(aborted.value.reply).served == is_served


@pytest.mark.parametrize(
    ("error", "expected"),
    [
        ("BUSYKEY Target key name already exists.", ReplyClass.REJECTED),
        ("WRONGTYPE Operation against a key", ReplyClass.DENIED),
        ("READONLY You can't write against a read only replica.", ReplyClass.ERROR),
    ],
)
def test_redis_errors(error: str, expected: ReplyClass) -> None:
    assert (
        RedisTransport(ClientSpec("c", "redis", {}))._refused(["SET"], error).error_class
        is expected
    )


@pytest.mark.parametrize(
    ("error", "is_served"),
    [(Conflict("it differs"), True), (Refused("not leader"), False), (Refused("409"), False)],
)
def test_a_python_client_declares_a_conflict(error: Exception, is_served: bool) -> None:
    class Client:
        def __init__(self, endpoint: Endpoint) -> None: ...

        async def cas(self) -> None:
            raise error

    transport = PythonTransport(ClientSpec("c", "python", {}, python=Client))
    reply = asyncio.run(transport.ask(Endpoint("n1", "", 0), OperationSpec("cas", ()), {}))
    assert (reply.outcome, recorded(reply).served) == (Outcome.FAIL, is_served)


def flow(name: str, steps: list[Any], *replies: Reply) -> Operation:
    """Return a flow as the history has it. The last reply repeats."""
    requests = [planc.operation(each, ("k",), GET) for each in ("get", "other")]
    requests.append(planc.operation("login", (), POST))
    spec = client_spec("http", *requests, planc.operation(name, ("k",), planc.flow(*steps)))
    operation, now, sent, reply = spec.operations[name], 0.0, 0, None
    generator = flow_steps(operation, operation.flow, ("k",), lambda: now)
    try:
        while True:
            if isinstance(action := generator.send(reply), tuple):
                reply, sent = replies[min(sent, len(replies) - 1)], sent + 1
            else:
                now += action
    except StopIteration as end:
        return recorded(end.value, name)


def interpreted(operation: Operation, *, as_data: bool = False) -> Operation:
    working = recorded(Reply(Outcome.OK), operation.f)
    return with_absences([working, operation], as_data=as_data)[1]


OK = Reply(Outcome.OK)
LOGIN, FETCH, OTHER = (
    planc.flow_call("login"),
    planc.flow_call("get", KEY),
    planc.flow_call("other", KEY),
)


@pytest.mark.parametrize("before", [[], [FETCH], [LOGIN]])
@pytest.mark.parametrize("status", [400, 404, 409, 410, 412, 429, 500, 503])
@pytest.mark.parametrize("name", ["read", "cas", "delete"])
def test_a_flow_passes_on_the_class_of_its_last_request(
    name: str, status: int, before: list[Any]
) -> None:
    reply = http(status, name)
    direct = interpreted(recorded(reply, name))
    chained = interpreted(flow(name, [*before, OTHER], *[OK] * len(before), reply))
    assert (chained.reply_class, chained.served) == (direct.reply_class, direct.served)


def test_a_404_that_does_not_concern_the_key_of_a_flow_is_no_absence() -> None:
    assert not interpreted(flow("read", [LOGIN, FETCH], http(404))).served
    assert not interpreted(flow("order", [OTHER, FETCH], OK, http(404))).served


@pytest.mark.parametrize("last", [http(404), http(404, "read", absent_when=has_code(404))])
def test_a_read_that_polls_in_vain_found_no_key_and_was_not_served(last: Reply) -> None:
    poll = planc.flow_call("get", KEY, until=planc.var("code") == 200, every=1.0, within=2.0)
    read = flow("read", [poll], last)
    assert interpreted(read, as_data=True).outcome is Outcome.OK
    assert not interpreted(read).served
    assert interpreted(flow("read", [poll], http(503)), as_data=True).outcome is Outcome.FAIL


def test_a_stored_class_outranks_the_text_and_an_unknown_one_is_not_served() -> None:
    row = json.loads(encode(recorded(http(409))))
    assert decode(json.dumps(row | {"error": "timeout"})).served
    newer = decode(json.dumps(row | {"error_class": "of_a_later_release"}))
    assert not newer.served
    assert not was_refused(newer)
    del row["error_class"]
    assert decode(json.dumps(row)).served


@pytest.mark.parametrize("status", [400, 401, 404, 408, 409, 410, 412, 429, 500, 503, 202])
def test_the_class_of_an_old_history_equals_that_of_a_new_one(status: int) -> None:
    for reply in (http(status), http(status, fails_when=has_code(status))):
        row = json.loads(encode(recorded(reply)))
        del row["error_class"]
        row["error"] = reply.error.replace(DECLARED_FAILURE, "the plan calls it failed")

        old = decode(json.dumps(row))

        assert (old.error, old.reply_class) == (reply.error, reply.error_class)


@pytest.mark.parametrize("outcome", [Outcome.FAIL, Outcome.UNKNOWN])
def test_no_text_changes_the_class_of_a_live_reply_or_of_its_record(outcome: Outcome) -> None:
    texts = ["", "busy", "timeout", "absent", "202", "404", "409", "503", "40001 x", "no client"]
    replies = [Reply(outcome, error=each) for each in texts]
    stored = [decode(encode(recorded(each))) for each in replies]

    assert {each.reply_class for each in (*replies, *stored)} == {ReplyClass.ERROR}
