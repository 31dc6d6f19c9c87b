"""The clients for MongoDB, RabbitMQ and Kafka report a failure only with proof.

Real servers rarely give these responses, so the tests inject them below the clients.
"""

import asyncio
import socket
from collections.abc import Awaitable
from types import SimpleNamespace
from typing import Any

import pytest
from aiokafka import errors as kafka_errors
from pymongo.errors import DuplicateKeyError, OperationFailure
from pymongo.helpers_shared import _check_command_response, _check_write_command_response

from planc_libraries import kafka_clients, mongodb_clients, rabbitmq_clients, rabbitmq_status
from planc_runtime.clients.python import Conflict, Refused
from planc_runtime.clients.spec import Endpoint


def outcome(operation: Awaitable[object]) -> str:
    async def run() -> str:
        try:
            await operation
        except Refused, ConnectionRefusedError:
            return "fail"
        except Exception:
            return "unknown"
        return "ok"

    return asyncio.run(run())


@pytest.mark.parametrize(
    ("client", "operation", "arguments"),
    [
        (mongodb_clients.Documents, "write", ("k", "v")),
        (rabbitmq_clients.Queue, "enqueue", ("m",)),
        (kafka_clients.Topic, "add", ("m",)),
    ],
)
def test_a_write_without_a_connection_fails(
    client: Any, operation: str, arguments: tuple[str, ...]
) -> None:
    async def write(port: int) -> None:
        instance = client(Endpoint("n1", "127.0.0.1", port))
        try:
            await getattr(instance, operation)(*arguments)
        finally:
            await instance.close()

    with socket.socket() as not_listening:
        not_listening.bind(("127.0.0.1", 0))
        assert outcome(write(not_listening.getsockname()[1])) == "fail"


def test_a_duplicate_key_in_mongodb_is_a_conflict() -> None:
    assert isinstance(mongodb_clients.rejection(DuplicateKeyError("taken")), Conflict)
    assert not isinstance(mongodb_clients.rejection(OperationFailure("who?", 13)), Conflict)


@pytest.mark.parametrize(
    ("response", "is_failure"),
    [
        ({"ok": 0.0, "code": 10107, "errmsg": "not primary"}, True),
        ({"ok": 0.0, "code": 13, "errmsg": "requires authentication"}, True),
        ({"ok": 1.0, "writeErrors": [{"code": 11000, "errmsg": "duplicate key"}]}, True),
        ({"ok": 0.0, "code": 11602, "errmsg": "operation was interrupted"}, False),
        ({"ok": 0.0, "code": 189, "errmsg": "primary stepped down"}, False),
        ({"ok": 0.0, "code": 91, "errmsg": "shutdown in progress"}, False),
        ({"ok": 0.0, "code": 50, "errmsg": "time limit exceeded"}, False),
        ({"ok": 1.0, "writeConcernError": {"code": 10107, "errmsg": "not primary"}}, False),
        ({"ok": 1.0, "writeConcernError": {"code": 64, "errmsg": "timed out"}}, False),
    ],
)
def test_mongodb_responses(response: dict[str, Any], is_failure: bool) -> None:
    def raise_as_the_driver_does() -> None:
        _check_command_response(response, 21)
        _check_write_command_response(response)

    with pytest.raises(Exception, match="full error") as raised:
        raise_as_the_driver_does()
    assert (mongodb_clients.rejection(raised.value) is not None) == is_failure


class Broker:
    """A leader that responds to every record with one error code."""

    is_open = True

    def __init__(self, code: int) -> None:
        self.code, self.records = code, 0

    async def metadata(self) -> Any:
        return SimpleNamespace(exists=True)

    async def is_leader(self) -> bool:
        return True

    async def send(self, request: Any, *, expect_response: bool) -> Any:
        self.records += 1
        return SimpleNamespace(topics=[("planc", [(0, self.code, 0)])])


@pytest.mark.parametrize(
    ("error", "expected"),
    [
        (kafka_errors.NoError, "ok"),
        (kafka_errors.NotEnoughReplicasError, "fail"),
        (kafka_errors.MessageSizeTooLargeError, "fail"),
        (kafka_errors.TopicAuthorizationFailedError, "fail"),
        (kafka_errors.NotEnoughReplicasAfterAppendError, "unknown"),
        (kafka_errors.NotLeaderForPartitionError, "unknown"),
        (kafka_errors.RequestTimedOutError, "unknown"),
        (kafka_errors.KafkaStorageError, "unknown"),
    ],
)
def test_kafka_responses(error: Any, expected: str, monkeypatch: pytest.MonkeyPatch) -> None:
    broker = Broker(error.errno)
    monkeypatch.setattr(kafka_clients, "Connection", lambda address, port: broker)
    assert outcome(kafka_clients.Topic(Endpoint("n1", "", 0)).add("m")) == expected
    assert broker.records == 1


INFO = 'rabbitmq_detailed_queue_info{{vhost="/",queue="{}",membership="{}"}} 1\n'
MESSAGES = 'rabbitmq_detailed_queue_messages{vhost="/",queue="planc"} 7\n'


@pytest.mark.parametrize(
    ("page", "role"),
    [
        (INFO.format("planc", "leader"), "leader"),
        # The counts of a deposed leader remain for some seconds.
        (INFO.format("planc", "follower") + MESSAGES, "follower"),
        (INFO.format("orders", "leader"), "follower"),
        (MESSAGES, "leader"),
        ("", "follower"),
    ],
)
def test_the_role_of_a_rabbitmq_node(page: str, role: str) -> None:
    assert rabbitmq_status.status_of(page)["role"] == role
