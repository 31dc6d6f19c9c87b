"""Reproduces the outage of the NATS twin without planc: a partition, and then a stalled leader.

It needs root, `ip` and `nft`, and runs in namespaces of its own that have no route out.
"""

import argparse
import asyncio
import os
import signal
import subprocess
import sys
import time
from contextlib import suppress
from pathlib import Path

import nats

ADDRESSES = {f"n{number}": f"10.0.0.{number}" for number in (1, 2, 3)}
STREAM = "orders"
PARTITION, LONGEST_OUTAGE = 12.0, 45.0
PUBLISH_TIMEOUT = 0.5
"""The shorter it is, the more uncommitted entries a leader collects while it is cut off."""


def shell(line: str) -> None:
    subprocess.run(["sh", "-ec", line], check=True)


def start_server(program: Path, name: str, out: Path) -> subprocess.Popen[bytes]:
    address = ADDRESSES[name]
    shell(f"""
        ip netns add {name}
        ip link add {name} type veth peer name eth0 netns {name}
        ip link set {name} master hub up
        ip -n {name} address add {address}/24 dev eth0
        ip -n {name} link set eth0 up
    """)
    routes = ",".join(f"nats://{each}:6222" for each in ADDRESSES.values() if each != address)
    config = out / f"{name}.conf"
    config.write_text(f"""
        server_name: {name}, debug: true, log_file: "{out / name}.log"
        jetstream {{ sync_interval: always, store_dir: "{out / name}" }}
        cluster {{ name: store, listen: "{address}:6222", routes: [{routes}] }}
    """)
    return subprocess.Popen(["ip", "netns", "exec", name, program, "-c", config])


def cut_off(victim: str) -> None:
    """Also end the connections, or TCP would deliver every message after the partition."""
    for name in ADDRESSES:
        peers = ", ".join(ip for peer, ip in ADDRESSES.items() if victim in (name, peer))
        rule = f"ip saddr {{ {peers} }} tcp flags & rst == 0 reject with tcp reset"
        chain = f"type filter hook input priority 0; {rule};"
        shell(f"ip netns exec {name} nft 'table ip cut {{ chain input {{ {chain} }}; }}'")


async def leader_of(client: nats.js.JetStreamContext) -> str:
    while True:
        with suppress(nats.errors.Error):
            if leader := (await client.stream_info(STREAM)).cluster.leader:
                return leader
        await asyncio.sleep(0.2)


async def publish(client: nats.js.JetStreamContext, acknowledged: asyncio.Event) -> None:
    while True:
        with suppress(nats.errors.Error):
            await client.publish(STREAM, b"order", timeout=PUBLISH_TIMEOUT)
            acknowledged.set()
        await asyncio.sleep(0.04)


async def measure(servers: dict[str, subprocess.Popen[bytes]], options: argparse.Namespace) -> str:
    await asyncio.sleep(3)
    clients = {
        name: (await nats.connect(f"nats://{address}:4222")).jetstream(timeout=2)
        for name, address in ADDRESSES.items()
    }
    while True:
        with suppress(nats.errors.Error):
            await clients["n1"].add_stream(name=STREAM, subjects=[STREAM], num_replicas=3)
            break
        await asyncio.sleep(0.2)
    acknowledged = asyncio.Event()
    load = [asyncio.create_task(publish(each, acknowledged)) for each in [*clients.values()] * 4]
    await asyncio.sleep(2)
    first_leader = await leader_of(clients["n1"])
    if not options.no_partition:
        cut_off(first_leader)
        await asyncio.sleep(PARTITION)
        for name in ADDRESSES:
            shell(f"ip netns exec {name} nft delete table ip cut")
    await asyncio.sleep(options.rest)
    leader = await leader_of(next(clients[name] for name in clients if name != first_leader))
    servers[leader].send_signal(signal.SIGSTOP)
    began, clock = time.monotonic(), time.strftime("%X")
    await asyncio.sleep(1)  # Earlier acknowledgements may still be on their way.
    acknowledged.clear()
    with suppress(TimeoutError):
        await asyncio.wait_for(acknowledged.wait(), LONGEST_OUTAGE - 1)
    for task in load:
        task.cancel()
    result = "the next acknowledgement came after" if acknowledged.is_set() else "no answer for"
    seconds = time.monotonic() - began
    return f"{first_leader} led first, and {leader} stalled at {clock}: {result} {seconds:.1f} s"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="the path of nats-server")
    parser.add_argument("out", type=Path, help="a new folder for the data and the logs")
    parser.add_argument("--rest", type=float, default=4.0, help="seconds between the two faults")
    parser.add_argument("--no-partition", action="store_true", help="run the control")
    parser.add_argument("--unshared", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if not options.unshared:
        # The servers end with the namespace of their processes.
        unshare = ["unshare", "--net", "--mount-proc", "--pid", "--kill-child"]
        os.execvp("unshare", [*unshare, sys.executable, *sys.argv, "--unshared"])
    options.out.mkdir(parents=True)
    shell("""
        mount -t tmpfs none /run
        ip link add hub up type bridge
        ip address add 10.0.0.254/24 dev hub
    """)
    servers = {name: start_server(options.program, name, options.out) for name in ADDRESSES}
    print(asyncio.run(measure(servers, options)))


if __name__ == "__main__":
    main()
