"""The real network agent in a namespace of its own. Real datagrams show whether its cut holds."""

import asyncio
import contextlib
import os
import signal
import socket
import sys
from collections.abc import Iterator

import pytest

from planc_host.system_calls import namespaces
from planc_runtime.backends.kubernetes.faults import agent_session
from planc_runtime.backends.kubernetes.faults.agent_session import AgentError, AgentSession
from planc_runtime.backends.kubernetes.faults.link_rules import Host, LinkFault, link_ends
from planc_runtime.interfaces.fault_rules import LinkRule

pytestmark = [
    pytest.mark.system,
    pytest.mark.skipif(not namespaces.has_sys_admin(), reason="network namespaces need root"),
]
LEASE, WITHIN = 5.0, 60.0


class LocalStream:
    """A child process in place of a command in a container."""

    def __init__(self, process: asyncio.subprocess.Process) -> None:
        self.process, self.stdout, self.stderr = process, process.stdout, b""
        self.silent = False

    async def write(self, data: bytes) -> None:
        if not self.silent:
            self.process.stdin.write(data)

    async def close(self) -> None:
        self.process.stdin.close()


@pytest.fixture
def network() -> Iterator[None]:
    descriptor = namespaces.new_network()
    with contextlib.ExitStack() as stack:
        stack.callback(os.close, descriptor)
        stack.enter_context(namespaces.inside(descriptor))
        assert os.system("ip link set lo up") == 0
        yield


async def arrives(address: str, within: float) -> bool:
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    with socket.socket(family, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK) as own:
        own.bind((address, 0))
        for _ in range(int(within / 0.05)):
            own.sendto(b"x", own.getsockname())
            await asyncio.sleep(0.05)
            with contextlib.suppress(BlockingIOError):
                return bool(own.recv(1))
    return False


@pytest.mark.usefixtures("network")
@pytest.mark.parametrize(
    "loss",
    [
        "the connection closes",
        "the agent is killed",
        pytest.param("the runner hangs", marks=pytest.mark.nightly),
        pytest.param("the agent hangs", marks=pytest.mark.nightly),
    ],
)
def test_a_cut_expires(loss: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(agent_session, "HEARTBEAT", 0.2)
    peers, hangs = ("127.0.0.2", "::1"), "hangs" in loss
    cut = LinkFault(1, frozenset({("a", "b")}), LinkRule(cut=True), None)
    rules = list(link_ends("a", {("a", "b"): [cut]}, {"a": Host(), "b": Host(peers)}, 1))

    async def check(stream: LocalStream) -> None:
        session = AgentSession(stream, "the agent")
        # A lease that outlasts the test shows that the other cases do not depend on it.
        await session.start("network", LEASE if hangs else 10 * WITHIN)
        await session.request("apply", ends=rules, holds=[False, False], known=[])
        assert await arrives("127.0.0.3", WITHIN)
        assert not await arrives(peers[0], LEASE + 1 if hangs else 0.2)
        assert not await arrives(peers[1], 0.2)

        if loss == "the connection closes":
            stream.silent = True
            await stream.close()
        elif loss == "the runner hangs":
            stream.silent = True
        else:
            stream.process.send_signal(signal.SIGSTOP if hangs else signal.SIGKILL)

        assert [await arrives(peer, WITHIN) for peer in peers] == [True, True]
        if loss == "the agent hangs":
            stream.process.send_signal(signal.SIGCONT)
        # The end of the session is what makes the evidence indeterminate.
        await asyncio.wait_for(session.wait_ended(), WITHIN)
        with pytest.raises(AgentError, match="the agent ended"):
            await session.request("state")
        await session.close()

    async def main() -> None:
        process = await asyncio.create_subprocess_exec(
            sys.executable, *agent_session.COMMAND[1:], stdin=-1, stdout=-1
        )
        try:
            await check(LocalStream(process))
        finally:
            with contextlib.suppress(ProcessLookupError):
                process.kill()
            await process.wait()

    asyncio.run(main())
