"""Benchmark of the gRPC load beside k6, which alternate against the same Go server.

    unshare -n sh -c "ip link set lo up; python tests/benchmarks/grpc_load.py"

It needs Go and k6 on the PATH. Build the server once with a network: `go build -o /dev/null .` in
tests/runtime/grpc_clients/server. Each tool has 32 connections and one thread, sends the same
unary call with a key and a value, and reads a field of the response. planc also records a history.
What a tool needs to start and to connect is subtracted from its CPU time.
"""

import argparse
import json
import statistics
import sys
import tempfile
from pathlib import Path
from typing import Any

from load import CONNECTIONS, HOST, Speed, by_planc, run

sys.path.insert(0, str(Path(__file__).parents[1]))

import planc_runtime.api as planc
from planc.analysis.protobuf.embedding import embed
from planc_formats.grpc.schema import find_method
from planc_runtime.plan.declarations.entities import Operation
from support.grpc_servers import build_go_server, go_server, probe_proto

SCRIPT = """
import grpc from 'k6/net/grpc';
export const options = %s;
const client = new grpc.Client();
export default function () {
  if (__ITER === 0) client.connect('%s', { plaintext: true, reflect: true });
  const response = client.invoke('probe.Probe/Put', { key: 'w-1', value: `${__ITER}` });
  if (response.status !== grpc.StatusOK || !response.message.value) throw new Error('failed');
}
"""


def with_planc(port: int, seconds: float) -> Speed:
    proto = probe_proto()
    schema = embed(find_method("Probe.Put", proto.services), proto)
    key, value = planc.var("k"), planc.var("v")

    def operation(name: str, parameters: tuple[str, ...], sent: Any) -> Operation:
        message = planc.record({"key": key, "value": sent})
        request = planc.request("grpc", "Probe.Put", message, {}, schema)
        return Operation(name, parameters, request, planc.var("message")["value"])

    operations = (operation("read", ("k",), key), operation("write", ("k", "v"), value))
    return by_planc("grpc", operations, port, seconds)


def with_k6(port: int, seconds: float) -> Speed:
    def measure(scenario: dict[str, Any]) -> tuple[dict[str, Any], float]:
        options = {"scenarios": {"load": scenario}, "summaryTrendStats": ["p(99)"]}
        with tempfile.TemporaryDirectory() as folder:
            script, summary = Path(folder, "load.js"), Path(folder, "summary.json")
            script.write_text(SCRIPT % (json.dumps(options), f"{HOST}:{port}"))
            flags = ["--quiet", "--no-usage-report", f"--summary-export={summary}"]
            _, spent = run("k6", "run", *flags, str(script), GOMAXPROCS="1")
            return json.loads(summary.read_text())["metrics"], spent

    start = measure({"executor": "per-vu-iterations", "vus": CONNECTIONS, "iterations": 1})[1]
    metrics, spent = measure(
        {"executor": "constant-vus", "vus": CONNECTIONS, "duration": f"{seconds}s"}
    )
    count = metrics["iterations"]["count"]
    cost = (spent - start) / (count - CONNECTIONS) * 1e6
    return Speed(count / seconds, metrics["grpc_req_duration"]["p(99)"], cost)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=5.0)
    parser.add_argument("--rounds", type=int, default=3)
    given = parser.parse_args()
    tools = {"planc": with_planc, "k6": with_k6}
    with tempfile.TemporaryDirectory() as folder, go_server(build_go_server(Path(folder))) as port:
        rounds = [
            [tool(port, given.seconds) for tool in tools.values()] for _ in range(given.rounds)
        ]
    table = [
        "| unary calls, one thread, 32 connections | rate | p99, ms | CPU time per call, µs |",
        "| --- | ---: | ---: | ---: |",
    ]
    for name, speeds in zip(tools, zip(*rounds, strict=True), strict=True):
        rate, p99, cost = map(statistics.median, zip(*speeds, strict=True))
        table.append(f"| {name} | {rate:,.0f}/s | {p99:.1f} | {cost:.0f} |")
    print("\n".join(table))


if __name__ == "__main__":
    main()
