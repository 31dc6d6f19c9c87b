"""Benchmark of three tests on a slow cluster, as separate scenarios and as titled parts.

    python tests/benchmarks/parts.py [--start 15]

Three real processes each need `--start` seconds until they listen for the first time. The times are
those of the whole `planc run`, with one scenario at a time.
"""

import argparse
import subprocess
import sys
import tempfile
import time
from pathlib import Path

SERVER = """import http.server, pathlib, socketserver, sys, time
if not (initialized := pathlib.Path("initialized")).exists():
    time.sleep(float(sys.argv[3]))
    initialized.touch()
socketserver.TCPServer.allow_reuse_address = True
address = sys.argv[1], int(sys.argv[2])
socketserver.ThreadingTCPServer(address, http.server.SimpleHTTPRequestHandler).serve_forever()
"""
HEAD = """plan "Parts"
service slow {
  command "PYTHON {project}/server.py {node.ip} {port.http} START"
  ports   http 8000
  ready   GET "/" within 5min
}
cluster store { nodes 3 of slow }
"""
NODES = ("n1", "n2", "n3")
OUTAGE = 2


def three_tests(keyword: str) -> str:
    return "".join(
        f"""{keyword} "{node} returns" {{
    crash {node} for {OUTAGE}s
    eventually within 20s http GET "{{url({node})}}/initialized"
  }}
"""
        for node in NODES
    )


def seconds_of(scenarios: str, start: float) -> float:
    with tempfile.TemporaryDirectory() as folder:
        head = HEAD.replace("PYTHON", sys.executable).replace("START", str(start))
        Path(folder, "planc.yaml").touch()
        Path(folder, "server.py").write_text(SERVER)
        Path(folder, "parts.plan").write_text(head + scenarios)
        command = (sys.executable, "-m", "planc", "run", "parts.plan", "--on", "local", "-n", "1")
        began = time.perf_counter()
        subprocess.run(command, cwd=folder, check=True, stdout=sys.stderr)
        return time.perf_counter() - began


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--start", type=float, default=15.0)
    start = parser.parse_args().start
    alone = seconds_of('scenario "it starts" { expect ready(store) }\n', start)
    ideal = alone + len(NODES) * OUTAGE
    rows = {
        "one start": alone,
        "one start plus the three outages (computed)": ideal,
        "three parts": seconds_of(f'scenario "all return" {{\n{three_tests("  steps")}}}\n', start),
        "three scenarios": seconds_of(three_tests("scenario"), start),
    }
    print("| plan | seconds | ratio |\n| --- | ---: | ---: |")
    for name, seconds in rows.items():
        print(f"| {name} | {seconds:.1f} | {seconds / ideal:.2f} |")


if __name__ == "__main__":
    main()
