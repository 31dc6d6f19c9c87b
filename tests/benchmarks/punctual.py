"""Benchmark of the send lag that an open loop reports.

    unshare -n sh -c "ip link set lo up; python tests/benchmarks/punctual.py"

It needs Go and root. This process and the server get priority over all others, so that only planc's
own lag is measured. The rates are low, and leave most of the CPU to other work.
"""

import argparse
import asyncio
import os
import statistics
import subprocess
import tempfile
from pathlib import Path

from load import HOST, HTTP, driven, serving

RATES = 250, 500, 1000
PORT = 8125


def late(rate: float, seconds: float) -> list[float]:
    """Return the 50th, 90th and 99th percentile of the lag."""
    lags = sorted(asyncio.run(driven("http", HTTP, PORT, seconds, rate)).load.lags)
    return [lags[int(len(lags) * share)] * 1000 for share in (0.5, 0.9, 0.99)]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=1.0, help="of each turn")
    parser.add_argument("--runs", type=int, default=5, help="of each rate; their medians count")
    options = parser.parse_args()
    rows = [
        "| send lag, ms | p50 | p90 | p99 |",
        "| --- | ---: | ---: | ---: |",
    ]
    source = Path(__file__).parent / "servers" / "kv.go"
    with tempfile.TemporaryDirectory(prefix="planc-bench-") as folder:
        subprocess.run(["go", "build", "-o", f"{folder}/kv", str(source)], check=True)
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
        with serving(f"{folder}/kv", f"{HOST}:{PORT}", port=PORT):
            for rate in RATES:
                turns = [late(rate, options.seconds) for _ in range(options.runs)]
                found = map(statistics.median, zip(*turns, strict=True))
                rows.append(f"| {rate:,}/s | " + " | ".join(f"{each:.2f}" for each in found) + " |")
    print("\n".join(rows))


if __name__ == "__main__":
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)  # Users have bytecode caches.
    main()
