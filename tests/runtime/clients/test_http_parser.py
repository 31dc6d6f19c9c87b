"""The HTTP parser agrees with h11, however a response is fragmented."""

import itertools

import pytest
from hypothesis import given
from hypothesis import strategies as st

from planc_runtime.clients.http import parser as http_parser
from planc_runtime.clients.http.parser import HttpResponse, ResponseParser, parse_simple_head

OK = b"HTTP/1.1 200 OK\r\n"
CHUNKED = OK + b"Transfer-Encoding: chunked\r\n\r\n"
ANSWERS = [
    OK + b"Content-Length: 5\r\nETag: a\r\netag: b\r\n\r\nhello",
    OK + b"content-length:0\r\n\r\n",
    OK + b"Content-Length: 5, 5\r\n\r\nhello",
    OK + b"Content-Length: 5\r\nContent-Length: 6\r\n\r\nhello!",
    OK + b"Content-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n0\r\n\r\n",
    OK + b"Content-Length: +5\r\n\r\nhello",
    OK + b"Content-Length: 5\r\nConnection: Keep-Alive, Close\r\n\r\nhello",
    OK + b"X: a\r\n b\r\nContent-Length: 1\r\n\r\n1",
    OK + b"X : a\r\nContent-Length: 1\r\n\r\n1",
    OK + b"\r\nuntil the end",
    b"HTTP/1.1 200 OK\nContent-Length: 2\n\nhi",
    b"HTTP/1.1 200\r\nContent-Length: 2\r\n\r\nhi",
    b"HTTP/1.0 200 OK\r\nContent-Length: 2\r\n\r\nhi",
    b"HTTP/1.1 204 No Content\r\n\r\n",
    b"HTTP/1.1 304 Not Modified\r\nContent-Length: 17\r\n\r\n",
    b"HTTP/1.1 100 Continue\r\n\r\n" + OK + b"Content-Length: 2\r\n\r\nhi",
    b"HTTP/1.1 101 Switching Protocols\r\nUpgrade: x\r\n\r\n",
    b"HTTP/1.1 2000 OK\r\n\r\n",
    b"SSH-2.0-OpenSSH_9.2\r\n\r\n",
    CHUNKED + b"5\r\nhello\r\n6\r\n world\r\n0\r\n\r\n",
    CHUNKED + b"5;a=b\r\nhello\r\n0\r\nTrailer: x\r\n\r\n",
    CHUNKED + b"0\r\n\r\n",
    CHUNKED + b"5\r\nhelloo\r\n0\r\n\r\n",
    CHUNKED + b"0x5\r\nhello\r\n0\r\n\r\n",
    OK + b"Transfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n",
    OK + b"Content-Length: 2\r\n\r\nhi and more than announced",
    b"",
]


def read(pieces: list[bytes]) -> tuple[HttpResponse | str | None, bool]:
    """Parse a fragmented response followed by EOF, and return it with the keep-alive flag."""
    reader = ResponseParser()
    for piece in [*filter(None, pieces), b""]:
        try:
            answer = reader.feed(piece)
        except ValueError:
            return "no answer", False
        if answer is not None:
            return answer._replace(headers=dict(answer.headers)), reader.keep_alive
    return None, False


@given(st.sampled_from(ANSWERS), st.lists(st.integers(0, 120), max_size=4))
def test_any_fragmentation_gives_the_result_of_h11(whole: bytes, cuts: list[int]) -> None:
    edges = [0, *sorted(cuts), len(whole)]
    pieces = [whole[a:b] for a, b in itertools.pairwise(edges)]
    with pytest.MonkeyPatch.context() as without:
        without.setattr(http_parser, "parse_simple_head", lambda head: None)
        wanted = read([whole])
    found = read(pieces)
    assert found[0] == wanted[0]
    # Trailing data is either present immediately or detected when it arrives.
    assert found[1] == wanted[1] or whole.endswith(b"more than announced")


def test_simple_responses_need_no_h11() -> None:
    for usual in (OK + b"Content-Length: 5\r\nServer: a\r\n\r\n", CHUNKED):
        assert parse_simple_head(usual) is not None


def test_the_response_to_head_has_no_body() -> None:
    reader = ResponseParser()
    reader.expect("HEAD")
    answer = reader.feed(OK + b"Content-Length: 5\r\n\r\n")
    assert answer is not None
    assert (answer.body, reader.keep_alive) == (b"", True)
