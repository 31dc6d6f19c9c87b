"""Pipelines are matched with their answers, however the bytes are split."""

import pytest

from planc_runtime.backend_support.io_steps.sql_sessions import session_for

pytestmark = pytest.mark.parametrize("size", [1, 7, 1000])


def answered(login: bytes, requests: bytes, answers: bytes, size: int) -> list[str]:
    session = session_for(login)
    assert session is not None
    session.receive(login)
    for start in range(0, len(requests), size):
        session.receive(requests[start : start + size])
    writes = (answers[start : start + size] for start in range(0, len(answers), size))
    return [each.label + "!" * each.commits for data in writes for each in session.answer(data)]


def postgres(*messages: bytes) -> bytes:
    return b"".join(each[:1] + (len(each) + 3).to_bytes(4) + each[1:] for each in messages)


def mysql(number: int, *packets: bytes) -> bytes:
    return b"".join(len(each).to_bytes(3, "little") + bytes([number]) + each for each in packets)


def test_postgres_skips_the_rest_of_a_pipeline_after_an_error(size: int) -> None:
    execute = (b"B\0s\0", b"E\0")
    requests = postgres(b"Ps\0delete from a\0", *execute, *execute, b"S", b"Qdelete from b\0")
    answers = postgres(b"R", b"ZI", b"1", b"2", b"E", b"ZI", b"CDELETE 1\0", b"ZI")

    assert answered(b"\0\0\0\x08\0\3\0\0", requests, answers, size) == ["DELETE a", "DELETE b!"]


def test_mysql_names_a_prepared_statement_by_its_id_or_as_the_last(size: int) -> None:
    requests = mysql(0, b"\x16delete from a", b"\x16delete from b", b"\x17\xff\xff\xff\xff")
    requests += mysql(0, b"\x19\2\0\0\0", b"\x0e", b"\x17\1\0\0\0")
    answers = mysql(1, b"\0\1\0\0\0", b"\0\2\0\0\0", *[b"\0\xfc\1\1\0\2\0"] * 3)

    assert answered(mysql(1, bytes(32)), requests, answers, size) == ["DELETE b!", "DELETE a!"]
