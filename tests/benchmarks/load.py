"""Benchmark of the load generator and its peers, which alternate against the same server.

    unshare -n sh -c "ip link set lo up; python tests/benchmarks/load.py"

It needs Go, and Debian's `wrk`, `redis-server` and `redis-tools`. It also measures k6
(from conda-forge) and Locust (`pip install locust`) if they are on the PATH. Each tool has 32
connections and one thread. As in a scenario, planc generates keys and values, reads every response
and records a history. The open loop runs at half the rate of the closed loop.
"""

import argparse
import asyncio
import contextlib
import csv
import itertools
import json
import os
import random
import re
import resource
import shutil
import socket
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextvars import copy_context
from pathlib import Path
from random import Random
from typing import Any, NamedTuple

import planc_runtime.api as planc
from planc_runtime.clients import ClientSpec, Endpoint, connect
from planc_runtime.engine.clients.factory import _operation as bound
from planc_runtime.engine.clients.flow_binding import with_flows
from planc_runtime.engine.loads.load_spec_builder import _operation_shape as shape_of
from planc_runtime.history.history import History
from planc_runtime.history.operation_kinds import whole_flows
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.plan.declarations.entities import Operation
from planc_runtime.plan.values.scope import Scope
from planc_runtime.workloads import KeySpace, LoadSpec, LoadStats, Ramp, drive
from planc_vocabulary.form_bodies import MEDIA_TYPES

CONNECTIONS = 32
HOST = "127.0.0.1"
K, V = planc.var("k"), planc.var("v")
HTTP = (
    Operation("read", ("k",), planc.http("GET", planc.text("/kv/", K)), planc.var("json")["value"]),
    Operation("write", ("k", "v"), planc.http("PUT", planc.text("/kv/", K), json={"value": V})),
)
REDIS = (
    Operation("read", ("k",), planc.redis("GET", K), planc.var("reply")),
    Operation("write", ("k", "v"), planc.redis("SET", K, V)),
)
ID, CLIENT = planc.var("id"), planc.var("client")
JOB = planc.text("/jobs/", ID)
LOGIN = planc.http(
    "POST",
    "/login",
    headers={"Content-Type": MEDIA_TYPES["form"]},
    body=planc.form_body({"user": CLIENT, "password": "secret"}),
)
FLOW = (
    Operation("login", ("client",), LOGIN),
    Operation(
        "create", ("v",), planc.http("POST", "/jobs/", json={"value": V}), planc.var("json")["id"]
    ),
    Operation("state", ("id",), planc.http("GET", JOB)),
    Operation(
        "result",
        ("id",),
        planc.http("GET", planc.text("/jobs/", ID, "?result")),
        planc.var("json")["value"],
    ),
    Operation("discard", ("id",), planc.http("DELETE", JOB)),
    Operation(
        "job",
        ("client", "v"),
        planc.flow(
            planc.flow_call("login", CLIENT),
            planc.flow_call("create", V, name="id"),
            planc.flow_call("state", ID, until=planc.var("code") == 200, every=0.001, within=5),
            planc.flow_call("result", ID, name="found"),
            planc.flow_expect(planc.var("found") == V),
            planc.flow_call("discard", ID),
        ),
    ),
)
K6_FLOW = """
const v = `${__VU}-${__ITER}`;
http.post(`${base}/login`, { user: `c${__VU}`, password: 'secret' });
const headers = { 'Content-Type': 'application/json' };
const id = http.post(`${base}/jobs/`, JSON.stringify({ value: v }), { headers }).json('id');
while (http.get(http.url`${base}/jobs/${id}`).status === 202) sleep(0.001);
if (http.get(http.url`${base}/jobs/${id}?result`).json('value') !== v) exec.test.abort('wrong');
http.del(http.url`${base}/jobs/${id}`);
"""
"""The same six requests. `http.url` keeps k6 from creating a time series for each id."""


class Speed(NamedTuple):
    """Operations per second, p99 latency in milliseconds, and CPU time in microseconds."""

    rate: float
    p99: float
    cost: float
    """The client's CPU time per operation."""


class Driven(NamedTuple):
    load: LoadStats
    history: History
    spent: float
    """CPU seconds."""


async def driven(
    over: str,
    operations: tuple[Operation, ...],
    port: int,
    seconds: float,
    rate: float = 0.0,
    limit: int | None = None,
) -> Driven:
    """Drive a load, closed where it has no rate."""
    scope, declared = Scope(), planc.client("c", over=over, operations=operations)
    specs = with_flows(
        declared, {each.name: bound(each, scope) for each in operations}, scope, Random(0)
    )
    client = ClientSpec("c", over, specs, cookies=operations is FLOW)
    mix = {"job": 1.0} if operations is FLOW else {"read": 0.6, "write": 0.4}
    spec = LoadSpec(
        "w",
        {name: shape_of(declared, name) for name in mix},
        mix,
        clients=CONNECTIONS,
        keys=KeySpace(100),
        rate=Ramp(rate, rate) if rate else None,
        limit=limit,
    )
    nodes = [Endpoint("n1", HOST, port)]
    connections = [
        connect(client, nodes, clock=time.monotonic, rng=random.Random(n))
        for n in range(CONNECTIONS)
    ]
    history = History()
    before = time.process_time()
    load = await drive(
        spec,
        connections,
        [copy_context() for _ in connections],
        history=history,
        clock=time.monotonic,
        rng=random.Random(1),
        values=itertools.count(1),
        processes=itertools.count(),
        seconds=seconds,
    )
    spent = time.process_time() - before
    for each in connections:
        await each.close()
    return Driven(load, history, spent)


def by_planc(
    over: str, operations: tuple[Operation, ...], port: int, seconds: float, rate: float = 0.0
) -> Speed:
    """Drive a load; what its connections need to open is not counted."""
    first = asyncio.run(driven(over, operations, port, seconds, rate, CONNECTIONS))
    whole = asyncio.run(driven(over, operations, port, seconds, rate))
    sent = whole.load.sent
    cost = (whole.spent - first.spent) / (sent - first.load.sent) * 1e6
    assert whole.load.outcomes[Outcome.OK] == sent, whole.load.outcomes
    latencies = [each.latency or 0.0 for each in whole_flows(whole.history.operations)]
    return Speed(sent / seconds, p99(latencies), cost)


def p99(seconds: list[float]) -> float:
    return sorted(seconds)[int(len(seconds) * 0.99)] * 1000


def by_wrk(port: int, seconds: float, *options: str) -> Speed:
    address = f"http://{HOST}:{port}/kv/w-1"
    many = ["-t1", f"-c{CONNECTIONS}", f"-d{max(1, round(seconds))}", "--latency"]
    said, spent = run("wrk", *many, *options, address)
    rate = re.search(r"Requests/sec:\s+([\d.]+)", said)
    slow = re.search(r"99%\s+([\d.]+)(us|ms|s)", said)
    sent = re.search(r"(\d+) requests in", said)
    assert rate is not None
    assert slow is not None
    assert sent is not None
    late = float(slow[1]) * {"us": 0.001, "ms": 1, "s": 1000}[slow[2]]
    return Speed(float(rate[1]), late, spent / int(sent[1]) * 1e6)


def by_wrk_alike(port: int, seconds: float) -> Speed:
    """Send the same requests as planc, because a PUT costs the server more than a GET."""
    return by_wrk(port, seconds, "-s", str(Path(__file__).parent / "servers" / "mix.lua"))


def by_redis_benchmark(port: int, seconds: float) -> Speed:
    """Return the mean of its GET and SET; it runs so many requests, not so long."""
    count = round(20_000 * seconds)
    many = ["-p", str(port), "-c", str(CONNECTIONS), "-n", str(count), "--csv", "-t", "get,set"]
    said, spent = run("redis-benchmark", *many)
    rows = [line.replace('"', "").split(",") for line in said.splitlines()[1:]]
    return Speed(
        statistics.harmonic_mean([float(row[1]) for row in rows]),
        statistics.mean([float(row[6]) for row in rows]),
        spent / count / len(rows) * 1e6,
    )


def by_k6(port: int, seconds: float, rate: float = 0.0, *, flow: bool = False) -> Speed:
    """Drive a load, closed where it has no rate; what k6 needs to start is not counted."""
    iteration = K6_FLOW if flow else f"http.get('http://{HOST}:{port}/kv/w-1');"
    open_loop = {
        "executor": "constant-arrival-rate",
        "rate": round(rate),
        "duration": f"{seconds}s",
        "preAllocatedVUs": CONNECTIONS,
    }
    closed_loop = {"executor": "constant-vus", "vus": CONNECTIONS, "duration": f"{seconds}s"}
    once = {"executor": "shared-iterations", "vus": 1, "iterations": 1}
    with tempfile.TemporaryDirectory() as folder:

        def measure(scenario: dict[str, Any]) -> tuple[dict[str, Any], float]:
            options = {"scenarios": {"load": scenario}, "summaryTrendStats": ["p(99)"]}
            Path(folder, "load.js").write_text(
                "import http from 'k6/http'; import exec from 'k6/execution';"
                f"import {{ sleep }} from 'k6'; const base = 'http://{HOST}:{port}';"
                f"export const options = {json.dumps(options)};"
                f"export default function () {{ {iteration} }}"
            )
            summary = f"{folder}/summary.json"
            flags = ["--quiet", "--no-usage-report", f"--summary-export={summary}"]
            _, spent = run("k6", "run", *flags, f"{folder}/load.js", GOMAXPROCS="1")
            return json.loads(Path(summary).read_text())["metrics"], spent

        start = measure(once)[1]
        found, spent = measure(open_loop if rate else closed_loop)
    sent = found["iterations"]["count"]
    late = found["iteration_duration" if flow else "http_req_duration"]["p(99)"]
    return Speed(sent / seconds, late, (spent - start) / sent * 1e6)


def by_locust(port: int, seconds: float) -> Speed:
    """Drive a closed loop by its faster client; what Locust needs to start is not counted."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "locustfile.py").write_text(
            "from locust import FastHttpUser, task\n"
            "class Visitor(FastHttpUser):\n"
            "    @task\n"
            "    def read(self):\n"
            "        self.client.get('/kv/w-1')\n"
        )

        def measure(users: int, seconds: int) -> tuple[dict[str, str], float]:
            _, spent = run(
                "locust", "--headless", "--only-summary", "--csv", f"{folder}/locust",
                "-f", f"{folder}/locustfile.py", "--host", f"http://{HOST}:{port}",
                "-u", str(users), "-r", str(users), "-t", f"{seconds}s",
            )  # fmt: skip
            with Path(folder, "locust_stats.csv").open() as rows:
                return list(csv.DictReader(rows))[-1], spent

        # In a second it gets no further than its start.
        short, first = measure(CONNECTIONS, 1)
        long, second = measure(CONNECTIONS, round(seconds) + 2)
    sent = int(long["Request Count"])
    more = max(1, sent - int(short["Request Count"]))
    return Speed(float(long["Requests/s"]), float(long["99%"]), (second - first) / more * 1e6)


def run(*argv: str, **environment: str) -> tuple[str, float]:
    """Return a program's output and its CPU seconds."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    around = {**os.environ, **environment}
    said = subprocess.run(argv, capture_output=True, text=True, check=True, env=around).stdout
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return said, after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


@contextlib.contextmanager
def serving(*argv: str, port: int) -> Iterator[int]:
    process = subprocess.Popen(argv, stdout=subprocess.DEVNULL)
    try:
        while socket.socket().connect_ex((HOST, port)):
            time.sleep(0.01)
        yield port
    finally:
        process.kill()
        process.wait()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=3.0, help="of each turn")
    parser.add_argument("--runs", type=int, default=5, help="of each side")
    parser.add_argument("--only-wrk", action="store_true", help="print only the rows of wrk")
    options = parser.parse_args()
    source = Path(__file__).parent / "servers" / "kv.go"
    rows = [
        "| one thread, 32 connections | planc | peer | rate ratio | p99 ratio "
        "| planc's CPU time per operation, µs | the peer's, µs |",
        "| --- | ---: | ---: | ---: | ---: | ---: | ---: |",
    ]
    with tempfile.TemporaryDirectory(prefix="planc-bench-") as folder:
        server = f"{folder}/kv"
        subprocess.run(["go", "build", "-o", server, str(source)], check=True)
        with serving(server, f"{HOST}:8123", port=8123) as port:
            others = {
                "wrk with the same requests": by_wrk_alike,
                "wrk with one GET": by_wrk,
                "k6": by_k6,
                "locust": by_locust,
            }
            found = {name: other for name, other in others.items() if shutil.which(name.split()[0])}
            if options.only_wrk:
                found = {name: other for name, other in found.items() if name.startswith("wrk")}
            asked = [
                (
                    by_planc("http", HTTP, port, options.seconds),
                    {name: other(port, options.seconds) for name, other in found.items()},
                )
                for _ in range(options.runs)
            ]
            rows += [
                row(
                    f"HTTP, closed loop, against {name}",
                    [(ours, all_[name]) for ours, all_ in asked],
                )
                for name in found
            ]
            if options.only_wrk:
                print("\n".join(rows))
                return
            if "k6" in found:
                flows = [
                    (
                        by_planc("http", FLOW, port, options.seconds),
                        by_k6(port, options.seconds, flow=True),
                    )
                    for _ in range(options.runs)
                ]
                rows.append(row("HTTP flows of six requests, closed loop, against k6", flows))
            half = statistics.median(ours.rate for ours, _ in asked) / 2
            opened = [
                (
                    by_planc("http", HTTP, port, options.seconds, half),
                    by_k6(port, options.seconds, half) if "k6" in found else None,
                )
                for _ in range(options.runs)
            ]
        with serving("redis-server", "--port", "8124", "--save", "", port=8124) as port:
            turns = [
                (
                    by_planc("redis", REDIS, port, options.seconds),
                    by_redis_benchmark(port, options.seconds),
                )
                for _ in range(options.runs)
            ]
            rows.append(row("Redis, closed loop, against redis-benchmark", turns))
    beside = [(ours, theirs) for ours, theirs in opened if theirs is not None]
    if beside:
        rows.append(row(f"HTTP, open loop at {half:,.0f}/s, against k6", beside))
    print("\n".join(rows))


def row(name: str, turns: list[tuple[Speed, Speed]]) -> str:
    ours, theirs = (statistics.median(pair[side].rate for pair in turns) for side in (0, 1))
    rate = statistics.median(ours.rate / theirs.rate for ours, theirs in turns)
    slow = statistics.median(ours.p99 / theirs.p99 for ours, theirs in turns)
    # Other work on the host can only increase the cost.
    costs = (min(pair[side].cost for pair in turns) for side in (0, 1))
    spent = " | ".join(f"{cost:.0f}" for cost in costs)
    return f"| {name} | {ours:,.0f}/s | {theirs:,.0f}/s | {rate:.2f} | {slow:.2f} | {spent} |"


if __name__ == "__main__":
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)  # Users have bytecode caches.
    main()
