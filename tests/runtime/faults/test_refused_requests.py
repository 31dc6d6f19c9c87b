"""A refused request is answered at its end, however its bytes are divided."""

import pytest

from planc_runtime.backend_support.refused_requests import Refusals

REQUESTS = (
    b"GET /a HTTP/1.1\r\nHost: db\r\n\r\n",
    b"PUT /a HTTP/1.0\r\ncontent-LENGTH: 8\r\n\r\nab\r\n\r\ncd",
    b"POST /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n0\r\n\r\n",
    b"POST /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
    b"PUT /a HTTP/1.1\r\nContent-Length: 8\r\nExpect: 100-continue\r\n\r\n",
)


@pytest.mark.parametrize("whole", REQUESTS)
def test_a_request_is_complete_with_its_last_byte(whole: bytes) -> None:
    for size in range(1, len(whole) + 1):
        request = Refusals(1.0, 503, "seed").choose(whole)
        assert request is not None
        for start in range(0, len(whole), size):
            assert not request.is_complete
            request.receive(whole[start : start + size])
        assert request.is_complete


def test_only_the_share_of_the_http_requests_is_refused() -> None:
    refusals = Refusals(0.3, 503, "seed")
    for other in (b"GET key\r\n", b"*1\r\n$4\r\nPING\r\n", b"PRI * HTTP/2.0\r\n\r\n") * 100:
        assert refusals.choose(other) is None
    refused = sum(refusals.choose(REQUESTS[0]) is not None for _ in range(1000))
    assert 250 < refused == refusals.count < 350
