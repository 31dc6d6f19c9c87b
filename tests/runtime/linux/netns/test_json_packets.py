import socket
from concurrent.futures import ThreadPoolExecutor

import pytest

from planc_runtime.linux.netns import json_packets


@pytest.mark.parametrize("length", [0, (1 << 16) - 3, (1 << 16) - 2, 1_000_000])
def test_a_message_of_any_size_arrives_whole_and_apart_from_the_next(length: int) -> None:
    near, far = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    with near, far, ThreadPoolExecutor(1) as sender:
        sender.submit(json_packets.send, near, "x" * length)
        sender.submit(json_packets.send, near, None)
        sender.submit(near.close)
        assert [json_packets.receive(far)[0] for _ in range(2)] == ["x" * length, None]
        with pytest.raises(ConnectionError):
            json_packets.receive(far)
